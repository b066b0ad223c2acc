/** Tests what becomes of a prediction's frames if it crashes, fails or is shut down. A script stands for Python. */

import { deepEqual, equal, fail } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { selfCommand } from "../../../lib/os/self_command.ts";
import { recordsCheckpoint } from "../../../lib/protocol/job/checkpoint.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { CheckpointStore } from "../../../lib/worker/failover/checkpoint_store.ts";
import type { Verdict } from "../../../lib/worker/core/slot/slot_input.ts";
import { keepFrames } from "../../../lib/worker/jobs/failed_prediction.ts";
import type { JobRun } from "../../../lib/worker/jobs/job_run.ts";
import { WarmFolder } from "../../../lib/worker/trainer/warm_process.ts";
import { MOVING_SPEC } from "../../protocol/job/mandate_scene.ts";
import { until, withFolder } from "../../support/condition.ts";
import { jobOf } from "./job_service_lab.ts";
import { startRun, TRACKING } from "./run_scene.ts";

const RECORDS = "sleap-rtc-checkpoint.bin";
const ADD = `echo frame >> ${RECORDS}`;
const SAVE = "touch predictions.slp";
const SAVE_SOME = `${SAVE} .partial-result`;
/** A shard runs directly, and any other prediction among the stages of its job. */
const SHARD: JobSpec = { ...TRACKING, shards: 2, shard: 1 };
const MERGE: JobSpec = { ...TRACKING, shards: 2 };

interface Scene {
  readonly spec?: JobSpec;
  /** What each attempt does in the output folder. The last is repeated. */
  readonly attempts: readonly string[];
  readonly salvage?: string;
  readonly meanwhile?: (run: JobRun, job: JobFolder) => Promise<void> | void;
}

/** Returns the verdict, the files, and each attempt's batch size and whether it ran alone. */
async function predict(folder: string, scene: Scene) {
  const { spec = TRACKING, attempts, salvage = SAVE_SOME, meanwhile } = scene;
  const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
  await Deno.mkdir(job.output, { recursive: true });
  const paths = job.pathsWith(new Map());
  await Deno.writeTextFile(paths.names, "[]");
  const python = join(folder, "python");
  const log = join(folder, "attempts");
  const script = [
    "#!/bin/sh",
    `ulimit -c 0; cd '${job.output}'`,
    `case "$*" in *'"only_saves":true'*) ${salvage}; exit;; *'"only_saves":false'*) ;; *) exit;; esac`,
    `for size; do :; done; case $size in [0-9]) ;; *) size=4;; esac`,
    `echo $size\${SLEAP_RTC_ALONE:+alone} >> '${log}'`,
    `case $(($(wc -l < '${log}'))) in`,
    ...attempts.map((one, at) => `${at + 1 === attempts.length ? "*" : at + 1}) ${one};;`),
    "esac",
  ];
  await Deno.writeTextFile(python, script.join("\n"), { mode: 0o755 });
  await using labels = new ForeignLabels();
  const prepare = () => Promise.resolve(paths);
  const run = startRun(job, spec, { labels, trainer: python, python, prepare });
  await meanwhile?.(run, job);
  const ended = await run.verdict;
  const executables = { programs: { "sleap-nn": { path: python, python } }, self: selfCommand() };
  return {
    job,
    verdict: ended && await keepFrames(job, { spec, executables, remark: fail }, ended),
    files: readdirSync(job.output).toSorted(),
    tried: (await Deno.readTextFile(log)).trim().replaceAll("\n", " "),
  };
}

function test(what: string, body: (folder: string) => Promise<void>): void {
  Deno.test(
    `failed prediction: ${what}`,
    { ignore: Deno.build.os === "windows" },
    () => withFolder(body),
  );
}

function failure(exitCode: number, how: string): Verdict {
  return { type: "failed", exitCode, reason: `The trainer ${how}`, hasFrames: true };
}

const MEMORY = "echo 'torch.OutOfMemoryError: CUDA out of memory' >&2; exit 1";
const recoveries: [what: string, spec: JobSpec, attempts: string[], tried: string][] = [
  ["a crash without a frame", TRACKING, ["kill -ABRT $$", SAVE], "4 4"],
  ["each crash that adds frames", TRACKING, [
    `${ADD}; kill -SEGV $$`,
    `${ADD}; kill -ILL $$`,
    SAVE,
  ], "4 4 4"],
  ["a kill, alone", SHARD, [`${ADD}; kill -KILL $$`, "touch shard.json"], "4 4alone"],
  ["a crash with a halved batch", SHARD, [MEMORY, "kill -BUS $$", "touch shard.json"], "4 2 2"],
];
for (const [what, spec, attempts, wanted] of recoveries) {
  test(`it continues after ${what}`, async (folder) => {
    const { verdict, tried } = await predict(folder, { spec, attempts, salvage: "exit 9" });
    deepEqual([verdict?.type === "done" && !verdict.isStoppedEarly, tried], [true, wanted]);
  });
}

const PARTIAL = ["partial.predictions.slp", `partial.${RECORDS}`];
const failures: [what: string, scene: Scene, tried: string, Verdict, files: string[]][] = [
  [
    "a second crash at the same frame names its signal",
    { attempts: [`${ADD}; kill -SEGV $$`, "kill -SEGV $$"] },
    "4 4",
    failure(139, "was killed by SIGSEGV"),
    PARTIAL,
  ],
  [
    "an error is not repeated, and a failed salvage leaves the records and that error",
    {
      attempts: [`${ADD}; echo 'OSError: full' >&2; exit 1`],
      salvage: "echo 'KeyError: a' >&2; exit 2",
    },
    "4",
    failure(1, "exited with code 1. Last error: OSError: full"),
    [`partial.${RECORDS}`],
  ],
  [
    "a failed tracker leaves untracked.slp",
    { attempts: [`${ADD}; exit 1`], salvage: "touch untracked.slp" },
    "4",
    failure(1, "exited with code 1"),
    [`partial.${RECORDS}`, "untracked.slp"],
  ],
  [
    "untracked poses that lack frames are named as partial",
    { attempts: [`${ADD}; exit 1`], salvage: "touch untracked.slp .partial-result" },
    "4",
    failure(1, "exited with code 1"),
    [`partial.${RECORDS}`, "partial.untracked.slp"],
  ],
  [
    "a failure after the last frame is no whole result either",
    { attempts: [`${ADD}; exit 1`], salvage: SAVE },
    "4",
    failure(1, "exited with code 1"),
    PARTIAL,
  ],
  [
    "a failure before the first frame has nothing to save",
    { attempts: [`touch ${RECORDS}; exit 1`] },
    "4",
    { type: "failed", exitCode: 1, reason: "The trainer exited with code 1" },
    [RECORDS],
  ],
];
for (const [what, scene, ...wanted] of failures) {
  test(what, async (folder) => {
    const { verdict, tried, files } = await predict(folder, scene);
    deepEqual([tried, verdict, files], wanted);
  });
}

const AWAIT_STOP = `${ADD}; until [ -e "$SLEAP_RTC_STOP_REQUEST" ]; do sleep 0.05; done`;
async function stopAtFirstFrame(run: JobRun, { output }: JobFolder): Promise<void> {
  await until("a frame", () => existsSync(join(output, RECORDS)));
  run.end("stop");
}

test("a shutdown after a stop loses the run, and keeps its records", async (folder) => {
  const attempts = [`${AWAIT_STOP}; kill -TERM $$`];
  const { job, verdict, files } = await predict(folder, { attempts, meanwhile: stopAtFirstFrame });
  deepEqual(verdict, { type: "lost", reason: "The trainer was ended by SIGTERM" });
  deepEqual(files, [`partial.${RECORDS}`]);
  const store = new CheckpointStore(job);
  await store.refresh();
  await store.lend(async (paths) => {
    const texts = await Promise.all(paths.values().map((path) => Deno.readTextFile(path)));
    deepEqual(texts, ["frame\n"]);
  });
});

const EIGHTHS = Array.from({ length: 8 }, (_, at) => `f${at}.1000.ckpt`);
const lostRecords: [bytes: number, checkpoints: string[], wanted: string | undefined][] = [
  [0, [], undefined],
  [20, EIGHTHS.slice(0, 2), undefined],
  [21, EIGHTHS.slice(0, 2), "r.1.ckpt"],
  [11, ["f0.500.ckpt", "r.1.ckpt"], "r.2.ckpt"],
  [81, EIGHTHS, "f0.1001.ckpt"],
];
for (const [bytes, names, wanted] of lostRecords) {
  Deno.test(`lost records of ${bytes} bytes beside ${names.length} checkpoints of 10 are ${wanted}`, () =>
    equal(recordsCheckpoint(bytes, names.map((name) => ({ name, bytes: 10 }))), wanted));
}

test("a crash after a stop is repeated, and the frames are delivered", async (folder) => {
  const attempts = [`${AWAIT_STOP}; kill -SEGV $$`, SAVE_SOME];
  const { verdict, files } = await predict(folder, { attempts, meanwhile: stopAtFirstFrame });
  deepEqual([verdict?.type === "done" && verdict.isStoppedEarly, files], [true, PARTIAL]);
});

test("a stop before the start is there when the prediction begins", async (folder) => {
  const attempts = [`[ -e "$SLEAP_RTC_STOP_REQUEST" ] && ${ADD} && ${SAVE_SOME}`];
  const { files } = await predict(folder, { attempts, meanwhile: (run) => run.end("stop") });
  deepEqual(files, PARTIAL);
});

test("so is the stop of an earlier run", async (folder) => {
  const spec = { ...TRACKING, run: { ...MOVING_SPEC.run, number: 2, is_stopped: true } } as const;
  const attempts = [`[ -e "$SLEAP_RTC_STOP_REQUEST" ] && ${ADD} && ${SAVE_SOME}`];
  const { verdict, files } = await predict(folder, { spec, attempts });
  deepEqual([verdict?.type, files], ["done", PARTIAL]);
});

test("a failed shard is merged, and its merge then fails with its error", async (folder) => {
  const shard = await predict(join(folder, "shard"), {
    spec: SHARD,
    attempts: [`${ADD}; echo 'ValueError: no' >&2; exit 3`],
    salvage: "touch shard.json .partial-result",
  });
  equal(shard.verdict?.type, "done");
  const { verdict, files } = await predict(join(folder, "merge"), {
    spec: MERGE,
    attempts: [`${ADD}; ${SAVE_SOME}`],
    meanwhile: (_run, { inputs }) => {
      Deno.mkdirSync(join(inputs, "shards"), { recursive: true });
      Deno.renameSync(shard.job.output, join(inputs, "shards", "2"));
    },
  });
  const reason = "Shard 2 of 2 failed: The trainer exited with code 3. Last error: ValueError: no";
  deepEqual([verdict, files], [{ type: "failed", exitCode: 3, reason, hasFrames: true }, PARTIAL]);
});

test("a shard that cannot describe its frames fails at once", async (folder) => {
  const { verdict } = await predict(folder, {
    spec: SHARD,
    attempts: ["exit 3"],
    salvage: "false",
  });
  deepEqual(verdict, { type: "failed", exitCode: 3, reason: "The trainer exited with code 3" });
});

test("records that a warm process could not pass on are moved, unless they are a link", async (folder) => {
  const warm = new WarmFolder(join(folder, "warm"));
  await warm.create();
  const transit = join(warm.shared, "output-job-a");
  const output = join(folder, "output");
  for (const path of [transit, output]) await Deno.mkdir(path);
  await Deno.writeTextFile(join(output, RECORDS), "one");
  await Deno.writeTextFile(join(transit, RECORDS), "one two");
  await Deno.symlink(join(transit, RECORDS), join(transit, "sleap-rtc-checkpoint.2.bin"));
  await warm.rescueRecords("job-a", output);
  deepEqual(readdirSync(output), [RECORDS]);
  equal(await Deno.readTextFile(join(output, RECORDS)), "one two");
});
