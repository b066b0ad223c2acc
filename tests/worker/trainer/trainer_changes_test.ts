/** Tests noticing that an installation of sleap-nn has changed under a worker. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import type { InstalledProgram } from "../../../lib/sleap/runner/runner_command.ts";
import { rankInstallations } from "../../../lib/sleap/runner/trainer_choice.ts";
import { TrainerChanges } from "../../../lib/worker/trainer/trainer_changes.ts";
import { usableTrainers } from "../../../lib/worker/trainer/usable_trainers.ts";
import { until, withFolder } from "../../support/condition.ts";

const JOB: JobSpec = { kind: "track", runner: "sleap-nn", package: "a.mp4", run_name: "a" };
const UPGRADED = "The worker's sleap-nn has changed from 0.3.6 to 0.3.7";

/** Replaces the metadata in the environment `folder`. A version may be followed by `+git`. */
async function install(folder: string, ...versions: string[]): Promise<string> {
  const packages = join(folder, "lib/site-packages");
  const path = join(folder, "bin/sleap-nn");
  for (const each of [packages, join(folder, "bin")]) await Deno.mkdir(each, { recursive: true });
  await Deno.remove(packages, { recursive: true });
  await Deno.writeTextFile(path, "");
  for (const [version, source] of versions.map((one) => one.split("+"))) {
    const metadata = join(packages, `sleap_nn-${version}.dist-info`);
    await Deno.mkdir(metadata, { recursive: true });
    if (source) await Deno.writeTextFile(join(metadata, "direct_url.json"), '{"vcs_info": {}}');
  }
  return path;
}

function changesOf(trainers: InstalledProgram[], ended = new AbortController()): TrainerChanges {
  const executables = rankInstallations(trainers);
  return new TrainerChanges({
    executables,
    folder: ".",
    log: SILENT_LOG,
    changed() {},
    ended: ended.signal,
  });
}

const cases: [what: string, now: string[], change: string | undefined][] = [
  ["an upgrade", ["0.3.7"], UPGRADED],
  ["an upgrade that leaves the old record", ["0.3.6", "0.3.7"], UPGRADED],
  [
    "the same version from a repository",
    ["0.3.6+git"],
    "The worker's sleap-nn has changed from 0.3.6 to 0.3.6 (from source)",
  ],
  ["a repair", ["0.3.6"], undefined],
  ["the middle of a repair", [], undefined],
];
for (const [what, now, change] of cases) {
  Deno.test(`trainer changes: ${what} is ${change ? "a" : "no"} change`, () =>
    withFolder(async (folder) => {
      const changes = changesOf([{ path: await install(folder, "0.3.6"), version: "0.3.6" }]);
      equal(await changes.check(JOB), undefined);
      await install(folder, ...now);
      equal(await changes.check(JOB), change);
      equal(changes.notice, change && `${change}. Restart the worker to use it.`);
      equal(await changes.check({ ...JOB, runner: "demo" }), undefined);
    }));
}

Deno.test("trainer changes: an installation that is away has not changed", () =>
  withFolder(async (folder) => {
    const changes = changesOf([{ path: join(folder, "bin/sleap-nn"), version: "0.3.6" }]);
    equal(await changes.check(JOB), undefined);
  }));

Deno.test("trainer changes: polling withdraws only the version that has changed", () =>
  withFolder(async (folder) => {
    const trainers = await Promise.all(["0.3.5", "0.3.6"].map(async (version) => (
      { path: await install(join(folder, version), version), version }
    )));
    const ended = new AbortController();
    const changes = changesOf(trainers, ended);
    const watching = changes.watch(1);
    await install(join(folder, "0.3.6"), "0.3.7");
    await until("the change", () => changes.versions.length > 0);
    ended.abort();
    await watching;
    deepEqual([changes.versions, changes.notice], [["0.3.6"], undefined]);
    equal(changes.refusalOf("sleap-nn", "0.3.5"), undefined);
    match(changes.refusalOf("sleap-nn", "0.3.6") ?? "", /Restart the worker/);
  }));

Deno.test("trainer changes: a run from before a restart may have lost its version", () =>
  withFolder(async (folder) => {
    const changes = changesOf([{ path: await install(folder, "0.3.7"), version: "0.3.7" }]);
    equal(await changes.check({ ...JOB, trainer_version: "0.3.6" }), UPGRADED);
    equal(changes.notice, undefined);
  }));

Deno.test("trainer changes: the metadata behind a wrapper script counts", () =>
  withFolder(async (folder) => {
    const path = await install(join(folder, "site"), "0.1.0");
    await install(join(folder, "behind"), "0.3.6");
    const packageFolder = join(folder, "behind/lib/site-packages");
    const changes = changesOf([{ path, version: "0.3.6", packageFolder }]);
    equal(await changes.check(JOB), undefined);
    await install(join(folder, "behind"), "0.3.7");
    equal(await changes.check(JOB), UPGRADED);
  }));

Deno.test("trainer changes: a trainer without metadata of its own is asked again", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const path = await install(folder, "0.1.0");
    const answer = (version: string) =>
      Deno.writeTextFile(path, `#!/bin/sh\n: "$@"; echo sleap-nn ${version}\n`, { mode: 0o755 });
    await answer("0.3.6");
    const usable = await usableTrainers(rankInstallations([{ path, version: "0.1.0" }]), {
      env: Deno.env.get,
      log: SILENT_LOG,
      signal: new AbortController().signal,
      spareFolder: ".",
    });
    const changes = changesOf(Object.values(usable?.programs ?? {}));
    equal(await changes.check(JOB), undefined);
    await answer("0.3.7");
    equal(await changes.check(JOB), UPGRADED);
  }));
