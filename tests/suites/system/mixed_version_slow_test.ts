/** Tests rooms with a later version, which shares their jobs, and an outdated one, which is refused. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { EXIT } from "../../../lib/cli/terminal/exit_code.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import { OLDEST_PEER } from "../../../lib/protocol/worker/oldest_peer.ts";
import { HANG_MS } from "./harness/condition.ts";
import { LATER, makeVersion, UNSTATED } from "./harness/other_version.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { trained } from "./harness/training_outcome.ts";
import { type Computer, Workload } from "./harness/workload.ts";

Deno.test("e2e: workers and clients of two versions share a room and its jobs", () =>
  onStage("auto", async (stage) => {
    const later = await makeVersion(join(stage.folder, "later"), "99.0.0", LATER);
    // The later version is the admin, so the other gets the room state from it.
    await stage.workers([{ name: "later", bin: later }, { name: "today" }]);
    const { stdout } = await endsWith(stage.lab.start(["discover"]), 0, HANG_MS);
    assert.match(stdout, /^WORKER .* VERSION/m);
    assert.match(stdout, /^later .* 99\.0\.0 /m);
    assert.ok(stdout.includes(`this program is ${SOFTWARE_VERSION}, later is 99.0.0`), stdout);

    const file = await stage.package();
    const sent: readonly [worker: string, client: string | undefined][] = [
      ["later", undefined],
      ["today", later],
    ];
    for (const [index, [worker, client]] of sent.entries()) {
      const output = ["--output", join(stage.folder, `results-${index}`)];
      const args = ["train", file, "--runner", "demo", "--worker", worker, "--json", ...output];
      const job = trained(await endsWith(stage.lab.start(args, {}, undefined, client), 0, HANG_MS));
      assert.ok(job.worker.startsWith(`${worker}-`), `${job.worker} trained for ${worker}`);
    }
  }));

Deno.test("e2e: an outdated worker or laptop is told to upgrade, and does not wait for a busy room", () =>
  onStage("auto", async (stage) => {
    const outdated = await makeVersion(join(stage.folder, "outdated"), "0.6.0", UNSTATED);
    const advice = `runs sleap-rtc 0.6.0, and must be upgraded to ${OLDEST_PEER} or newer`;
    const computerWith = (bin?: string): Computer => (...args) =>
      stage.lab.start([...args, "--json"], {}, undefined, bin);
    const laptop = computerWith(outdated);
    const workload = await Workload.create(stage, { trainings: 3, videos: 2 });
    await stage.workers([{ name: "gpu", trainer: workload.trainer }]);

    const worker = laptop("worker", "--name", "six", "--runner", "demo");
    const { stdout, stderr } = await endsWith(worker, EXIT.refused, HANG_MS);
    assert.ok(`${stdout}${stderr}`.includes(`six ${advice}`), stdout + stderr);

    const isRefused = async (command: ReturnType<Computer>) => {
      const { stdout } = await endsWith(command, EXIT.noWorker, HANG_MS);
      assert.ok(stdout.includes(`Your computer ${advice}`), stdout);
    };
    await isRefused(await workload.train(laptop, 0));
    const running = await workload.train(computerWith(), 1);
    await workload.awaitStarts(1);
    await isRefused(await workload.train(laptop, 2, "--detach"));
    await isRefused(workload.track(laptop, "--output", stage.results));
    await workload.release();
    await endsWith(running, 0, HANG_MS);
    assert.equal(workload.runs("started").length, 1);
  }));
