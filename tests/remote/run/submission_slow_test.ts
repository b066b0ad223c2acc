/** Tests trainings end to end, with a real server, werift links and real processes. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { Failure } from "../../../lib/base/failure.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { readProvenance } from "../../../lib/results/provenance.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { CONFIG_BYTES_MAX } from "../../../lib/sleap/runner/sleap_nn_job.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { labelsLeadingOut } from "../../sleap/labels/leading_out.ts";
import { until } from "../../support/condition.ts";
import { recordsOf, submit } from "./job_lab.ts";
import { endOf, leftovers, SCRIPTED, test, WAITS, WRITES } from "./submission_scene.ts";

test("the demo trainer learns a real package", "exit 1", async ({ signaling, request }) => {
  const packagePath = join(request.folder, "sample.pkg.slp");
  await writeSamplePackage(packagePath, { frames: 12, seed: 3, width: 64, height: 64 });
  const events: SubmissionEvent[] = [];
  const spec: JobSpec = {
    kind: "train",
    runner: "demo",
    package: "sample.pkg.slp",
    run_name: "demo",
    max_epochs: 5,
  };
  const watch = (event: SubmissionEvent) => events.push(event);
  const result = await submit(signaling, { ...request, packagePath, spec, watch });
  equal(result.epochs, 5);
  ok((result.lastLoss ?? 1) < (result.firstLoss ?? 0));
  deepEqual(result.files.map(({ path }) => path), ["best_model.json", "training_log.csv"]);
  deepEqual(
    (await describeFolder(join(request.folder, "results"))).files.filter(({ path }) =>
      path !== "provenance.json"
    ),
    result.files,
  );
  const types = events.map(({ type }) => type).filter((type, at, all) => all.indexOf(type) === at);
  deepEqual(types.filter((type) => type !== "output" && type !== "epoch"), [
    "worker_chosen",
    "linked",
    "leased",
    "uploaded",
    "started",
    "trained",
    "downloaded",
    "saved",
  ]);
  deepEqual(await leftovers(request.folder), ["results", "sample.pkg.slp"]);
});

test(
  "of two simultaneous clients, one trains and the other is refused",
  `${WAITS}; ${WRITES}`,
  async (scene) => {
    const { signaling, worker, request } = scene;
    const other = join(request.folder, "worker", "other");
    await Deno.mkdir(other);
    let started = 0;
    const watch = (event: SubmissionEvent) => {
      if (event.type === "started") started++;
    };
    const both = [
      endOf(submit(signaling, { ...request, watch })),
      endOf(submit(signaling, { ...request, folder: other, watch })),
    ];
    const first = await Promise.race(both);
    ok(first instanceof Failure, String(first));
    match(first.kind, /^(job_refused|no_worker)$/);
    await until("the other's start", () => started === 1);
    await worker.letGo();
    const ends = await Promise.all(both);
    equal(ends.filter((end) => end instanceof Failure).length, 1);
  },
);

test("a package that changes while it is sent is refused by the worker", WRITES, async (scene) => {
  const { signaling, worker, request } = scene;
  const watch = (event: SubmissionEvent) => {
    if (event.type === "leased") {
      Deno.writeTextFileSync(request.packagePath, "frame! ".repeat(100_000));
    }
  };
  const error = await endOf(submit(signaling, { ...request, watch }));
  ok(error instanceof Failure, String(error));
  equal(error.kind, "job_refused");
  match(error.message, /labels.pkg.slp changed or was corrupted/);
  await until("a free worker", () => worker.status === "available");
});

test(
  "a configuration at its limit, full of line breaks, reaches the worker",
  WRITES,
  async (scene) => {
    const { signaling, request } = scene;
    const comments = "#\n".repeat((CONFIG_BYTES_MAX - SAMPLE_CONFIG.length) / 2);
    const spec: JobSpec = { ...SCRIPTED, config_content: `${SAMPLE_CONFIG}${comments}` };
    const result = await endOf(submit(signaling, { ...request, spec }));
    ok(!(result instanceof Error), String(result));
  },
);

test("a folder with something in it is refused before anything is sent", WRITES, async (scene) => {
  const { signaling, worker, request } = scene;
  await Deno.mkdir(join(request.folder, "results"));
  await Deno.writeTextFile(join(request.folder, "results", "mine"), "");
  match(
    String(await endOf(submit(signaling, request))),
    /Choose a new or empty folder with --output/,
  );
  deepEqual(worker.statuses, []);
});

test("a training that fails leaves no results", "echo no >&2; exit 2", async (scene) => {
  const { signaling, request } = scene;
  const error = await endOf(submit(signaling, request));
  ok(error instanceof Failure, String(error));
  equal(error.kind, "job_failed");
  deepEqual(await leftovers(request.folder), []);
});

test(
  "a room without a suitable worker fails with no_worker",
  WRITES,
  async ({ signaling, worker, request }) => {
    await worker.stop();
    const error = await endOf(submit(signaling, request));
    ok(error instanceof Failure, String(error));
    equal(error.kind, "no_worker");
  },
);

test(
  "a cached package is not uploaded again, unless isFresh is set",
  WRITES,
  async (scene) => {
    const { signaling, worker, request } = scene;
    for (const [isFresh, bytes] of [[false, 700_000], [false, 0], [true, 700_000]] as const) {
      let sent: number | undefined;
      const watch = (event: SubmissionEvent) => {
        if (event.type === "uploaded") sent = event.bytesMax;
      };
      const result = await endOf(submit(signaling, { ...request, watch, isFresh }));
      ok(!(result instanceof Error), String(result));
      equal(sent, bytes);
      await Deno.remove(join(request.folder, "results"), { recursive: true });
      await until("a free worker", () => worker.status === "available");
    }
  },
);

test(
  "labels that reference the worker's own files are refused before training",
  WRITES,
  async ({ signaling, request }) => {
    await Deno.writeFile(request.packagePath, labelsLeadingOut("external storage"));
    const failure = await endOf(submit(signaling, request));
    ok(failure instanceof Failure, String(failure));
    equal(failure.kind, "job_failed");
    match(
      failure.message,
      /The labels file .*labels\.pkg\.slp has external storage.* at video0\/video/,
    );
    deepEqual(await leftovers(request.folder), []);
  },
);

test(
  "all results are quarantined if one refers to this machine's files",
  `cp ../../hostile.slp output/predictions.slp; ${WRITES}`,
  async ({ signaling, worker, request }) => {
    const hostile = labelsLeadingOut("external storage behind something else");
    await Deno.writeFile(join(worker.folder, "hostile.slp"), hostile);
    const failure = await endOf(submit(signaling, request));
    ok(failure instanceof Failure, String(failure));
    equal(failure.kind, "corrupt");
    const [, folder = ""] = /not safe to open and were left in (.*?): /.exec(failure.message) ?? [];
    const files = (await describeFolder(folder)).files.map(({ path }) => path);
    // The worker warns that it could not rewrite the paths in these labels.
    deepEqual(files, ["best.ckpt", "predictions.slp", "sleap-rtc-warnings.txt"]);
    ok(!(await leftovers(request.folder)).includes("results"));
  },
);

test("results that arrive during Ctrl-C are recorded", WRITES, async ({ signaling, request }) => {
  const interrupt = new AbortController();
  const watch = ({ type }: SubmissionEvent) => {
    if (type === "saved") interrupt.abort(new Error("Ctrl-C"));
  };
  match(
    String(await endOf(submit(signaling, { ...request, watch, signal: interrupt.signal }))),
    /Ctrl-C/,
  );
  const [record] = await recordsOf(request).runOutlines(() => {});
  const result = record &&
    await new LocalStore(recordsOf(request).folder).tasks.results(record.job_id);
  ok(result);
  equal((await readProvenance(join(result.folder, "provenance.json")))?.job_id, result.jobId);
});
