/**
 * A program for the TypeScript API of the last release. It prints what each call returns. Do not
 * adapt it to a later release. Its argument is the file that holds the stand-in trainer.
 */

import process from "node:process";
import * as api from "../../../mod.ts";

const [held = ""] = Deno.args;

/** Every option of that release. These objects are only type-checked. */
const common = {
  runName: "name",
  runner: "demo",
  output: "out",
  worker: "a",
  priority: "high",
  minGpuMemory: 1,
  batchSize: 1,
  maps: [{ from: "a", to: "b" }],
} satisfies api.JobOptions;
({
  ...common,
  file: "a",
  moreFiles: ["b"],
  configs: ["c"],
  valLabels: ["d"],
  epochs: 1,
  learningRate: 1,
  gpus: 1,
  resume: "e",
  predict: true,
  sequential: true,
  sweep: ["epochs=1,2"],
}) satisfies api.TrainOptions;
({
  ...common,
  files: ["a"],
  models: ["b"],
  after: "c",
  peakThreshold: 1,
  frames: "0-1",
  only: "user",
  excludeUserLabeled: true,
  videoIndex: 0,
  shards: "off",
  exports: ["csv", "h5", "nwb"],
  options: { tracking: true, max_instances: 2, features: "image" },
}) satisfies api.TrackOptions;
const signal = new AbortController().signal;
({ invite: "a", signal, onNote: (note) => note.length }) satisfies api.ConnectOptions;
({ output: "a", signal }) satisfies api.DownloadOptions;
({ follow: true, signal }) satisfies api.LogOptions;
({ mine: true, states: ["queued", "unknown"], name: "a", limit: 1 }) satisfies api.JobFilter;

function report(call: string, facts: object): void {
  const withNulls = (_key: string, value: unknown) => value ?? null;
  process.stdout.write(`${JSON.stringify({ event: call, ...facts }, withNulls)}\n`);
}

function reportSubmission(call: string, { handOver, rejected }: api.SubmittedJob): void {
  const { tasks, safe, replicated, obstacle }: api.HandOver = handOver;
  const inputs: string[] = rejected.map(({ input }) => input);
  report(call, { tasks, safe, replicated, obstacle, inputs });
}

function reportResults(call: string, { folder, files, metrics }: api.Results): void {
  const maps = metrics.map((row: api.ModelMetrics): number | null => row.map);
  report(call, { folder, files, metrics, maps });
}

function describeStatus(status: api.JobStatus): object {
  const { id, runName, isMine, worker, position, tasks, failure } = status;
  const state: api.JobState = status.state;
  return { id, state, runName, isMine, worker, position, tasks, failure };
}

function describeError(error: unknown): object {
  if (error instanceof api.TrainerFailure) {
    return { class: "TrainerFailure", kind: error.kind, exitCode: error.exitCode };
  }
  if (error instanceof api.Failure) {
    return { class: "Failure", kind: error.kind satisfies api.FailureKind };
  }
  if (error instanceof api.UsageError) {
    return { class: "UsageError", kind: error.kind satisfies api.UsageErrorKind };
  }
  if (error instanceof api.ConfigError) return { class: "ConfigError" };
  throw error;
}

async function reportError(call: string, work: Promise<unknown>): Promise<void> {
  report(call, await work.then(() => ({ class: null }), describeError));
}

/** Reports each event in the stream of its input, without the queue, which depends on timing. */
async function reportEvents(call: string, job: api.Job): Promise<void> {
  for await (const event of job.events()) {
    const { type, input }: api.JobEvent = event;
    if (type !== "queued") report(`${call} ${type}`, { ...event, video: `${call} ${input}` });
  }
}

async function firstEpoch(job: api.Job): Promise<void> {
  for await (const event of job.events()) {
    if (event.type === "epoch") {
      return report("epoch", { losses: [event.trainLoss, event.valLoss] });
    }
  }
}

await reportError("bad invite", api.connect({ invite: "not an invite" }));
await using room: api.Room = await api.connect();
const training = { file: "flies.pkg.slp", configs: ["centroid.yaml"] };

await Deno.writeTextFile(held, "");
const configs = ["centroid.yaml", "centered.yaml"];
const pair = await room.train({ ...training, configs, runName: "pair" });
reportSubmission("train", pair);
const after = await room.track({ files: ["day"], after: pair.id });
reportSubmission("track after", after);
report("status", describeStatus(await after.status()));
await Deno.remove(held);
await reportEvents("pair", pair);
reportResults("pair", await pair.download());
reportResults("batch", await after.download());
const lines: api.LogLine[] = await Array.fromAsync((await room.job("pair")).logs());
report("logs", { lines: lines.filter(({ text }) => text.startsWith("stand-in:")) });

const sweep = await room.train({ ...training, sweep: ["learning-rate=0.1,0.01"], output: "sweep" });
reportResults("sweep", await sweep.download());
const shards = await room.track({ files: ["clip.mp4"], models: ["model"], shards: 2 });
reportResults("shards", await shards.download({ output: "shards" }));
const files = ["clip.mp4", "broken.mp4"];
const batch = await room.track({ files, models: ["model"], output: "batch" });
await reportError("failing batch", reportEvents("batch", batch));
const failing = await room.train({ ...training, learningRate: 0.9 });
await reportError("failing training", failing.download());
await reportError("missing file", room.train({ file: "missing.slp" }));
await reportError("unknown job", room.job("no such job"));

await Deno.writeTextFile(held, "");
const stopped = await room.train({ ...training, runName: "stopped" });
await firstEpoch(stopped);
await stopped.stop();
reportResults("stop", await stopped.download());
const cancelled = await room.train({ ...training, runName: "cancelled" });
await firstEpoch(cancelled);
await cancelled.cancel();
await reportError("cancel", cancelled.download());
report("jobs", { rows: (await room.jobs({ mine: true })).map(describeStatus) });
