/**
 * Builds `--json` output with the program's own formatters. One input of each kind is `Full`, so a
 * new field fails the type check here, and a key that is printed from it then needs a meaning.
 */

import { sha256Schema } from "../../lib/protocol/name/name.ts";
import { StoppedVideo } from "../../lib/client/view/partial_results.ts";
import type { PhaseProgress } from "../../lib/protocol/job/progress.ts";
import type { JobId, PeerId } from "../../lib/base/id.ts";
import { batchEventJson } from "../../lib/cli/batch/batch_json.ts";
import { batchReport, printBatchQuality } from "../../lib/cli/batch/batch_summary.ts";
import { errorObject } from "../../lib/cli/command/error_object.ts";
import type { FailureReport } from "../../lib/cli/command/failure_report.ts";
import { handOverJson } from "../../lib/cli/detach/hand_over_text.ts";
import { printMissingVideos } from "../../lib/cli/job/job_screens.ts";
import { batchEndingReport, endingReport, modelEndingReport } from "../../lib/cli/job_end.ts";
import { dryRunReport } from "../../lib/cli/view/dry_run.ts";
import { jsonEvent } from "../../lib/cli/view/event_json.ts";
import { jobReport, type Measured } from "../../lib/cli/view/job_report.ts";
import { jobJson } from "../../lib/cli/view/job_table.ts";
import { modelJson } from "../../lib/cli/view/model_table.ts";
import { whyJson } from "../../lib/cli/view/why_text.ts";
import type { EndedBatch } from "../../lib/client/tasks/job_ending.ts";
import type { BatchVideoView, Note, VideoEvent } from "../../lib/client/view/job_event.ts";
import type { JobRow } from "../../lib/client/view/job_row.ts";
import type { TaskView } from "../../lib/client/view/task_view.ts";
import type { Epoch } from "../../lib/protocol/link/job_message.ts";
import type { ModelProgress, SubmissionEvent } from "../../lib/remote/run/event.ts";
import type { FinishedRun } from "../../lib/remote/run/following.ts";
import type { QueueStatus, WaitReason } from "../../lib/remote/run/queue_status.ts";
import { RefusedByWorkers } from "../../lib/remote/run/refusal.ts";
import type { PredictionAccuracy } from "../../lib/sleap/labels/core/metrics_row.ts";
import { animalFigures } from "../../lib/sleap/labels/core/saved_metrics.ts";
import type { PredictionCount } from "../../lib/sleap/labels/prediction_summary.ts";
import type { QualityFigures, VideoQuality } from "../../lib/sleap/quality/video_quality.ts";
import { fakeIo } from "../cli/fake_io.ts";
import { view } from "../remote/run/waiting_room.ts";

/** `Shape` with a value for every field. */
type Full<Shape> = { readonly [Key in keyof Shape]-?: Exclude<Shape[Key], undefined> };
/** A printed object. */
export type Printed = Readonly<Record<string, unknown>>;

const jobId = "job-aaaaaaaaaaaa" as JobId;
const worker: PeerId = view("gpu-1").peer_id;
const progress = { bytes: 1, bytesMax: 2 };
const missing = { names: ["centroid"], command: "sleap-rtc train a.slp" };

const waitReason = { worker, name: "gpu-1", kind: "free", reason: "is free" } as const;
const unqueued: QueueStatus = {
  position: undefined,
  waiting: 0,
  turnAt: undefined,
  waitReasons: [],
};
const queueStatus: Full<QueueStatus> = {
  position: 1,
  waiting: 1,
  rank: "overdue",
  turnAt: worker,
  waitReasons: [waitReason, { ...waitReason, freeAtMs: 1 } satisfies Full<WaitReason>],
  isCutOff: true,
  trouble: "no answer",
};
const newModel: ModelProgress = {
  index: 0,
  name: "centroid",
  taskId: jobId,
  state: "queued",
  epochs: 0,
  epochsMax: undefined,
};
const model: Full<ModelProgress> = { ...newModel, worker, epochsMax: 2, trainLoss: 1, valLoss: 1 };
const epoch: Full<Epoch> = {
  epoch: 0,
  train_loss: 1,
  val_loss: 1,
  is_diverged: true,
  is_over: true,
};

const phase: Full<PhaseProgress> = {
  phase: "exporting",
  format: "csv",
  done: 1,
  total: 2,
  unit: "frames",
  epoch_size: 1,
  parts: [2],
  per_second: 1,
  left_ms: 1,
};

const SUBMISSION: {
  readonly [Type in SubmissionEvent["type"]]: readonly [
    Full<SubmissionEvent & { type: Type }>,
    ...(SubmissionEvent & { type: Type })[],
  ];
} = {
  reading: [{ type: "reading", ...progress }],
  waiting: [{ type: "waiting", jobId, queueStatus }, {
    type: "waiting",
    jobId,
    queueStatus: unqueued,
  }],
  worker_chosen: [{ type: "worker_chosen", worker: view("gpu-1"), available: 1 }],
  linking: [{ type: "linking", worker }],
  stalled: [{ type: "stalled", worker }],
  answering: [{ type: "answering", worker }],
  linked: [{ type: "linked", backend: "tls", path: "host", tookMs: 1 }],
  leased: [{ type: "leased", jobId }],
  uploaded: [{ type: "uploaded", ...progress, bytesHad: 1 }, { type: "uploaded", ...progress }],
  handed_over: [{ type: "handed_over", jobId, keeper: worker }],
  started: [
    {
      type: "started",
      jobId,
      epochsMax: 2,
      resumed: { run: 2, epochs: 1, epochs_lost: 0, is_exact: true, has_frames: true },
    },
    { type: "started", jobId, epochsMax: undefined },
  ],
  progress: [
    { type: "progress", progress: phase, taskId: jobId },
    { type: "progress", progress: { phase: "loading" } },
  ],
  epoch: [{ type: "epoch", epoch }, {
    type: "epoch",
    epoch: { epoch: 0, train_loss: null, val_loss: null },
  }],
  output: [
    {
      type: "output",
      stream: "stdout",
      text: "a",
      stage: { code: "training", model: 0 },
      isOfWorker: true,
    },
    { type: "output", stream: "stdout", text: "a" },
  ],
  worker_lost: [{ type: "worker_lost", worker, reason: "closed", leftMs: 1 }],
  moving: [{ type: "moving", from: worker, keeper: worker }, {
    type: "moving",
    from: worker,
    keeper: undefined,
  }],
  gathered: [{ type: "gathered", from: worker, ...progress }],
  shards: [{ type: "shards", done: 1, running: 1, total: 2 }],
  model: [{ type: "model", model, isReplayed: false }, {
    type: "model",
    model: newModel,
    isReplayed: false,
  }],
  ranked: [{ type: "ranked", rows: [] }],
  trained: [{ type: "trained", durationMs: 1 }],
  downloaded: [{ type: "downloaded", ...progress }],
  saved: [{ type: "saved", folder: "models", files: [] }],
};

const found: Full<PredictionCount> = {
  animals: 2,
  frames: 1,
  perFrame: 2,
  perFrameMax: 2,
  untrackedMax: 0,
  tracks: 2,
  missingParts: ["tail"],
  hasOnlyCentroids: false,
  hasLabels: true,
};
const accuracy: PredictionAccuracy = {
  ...animalFigures(undefined),
  files: [],
  frames: null,
  error_median_px: null,
  error_p95_px: null,
  map: null,
  precision: null,
  recall: null,
  counted: null,
  weakest_parts: [],
  unmatched_parts: [],
  labelled_frames: 1,
  learnt_frames: null,
  validated_frames: null,
  saved_in: "a.json",
};
const figures: Full<QualityFigures> = {
  framesExpected: 1,
  framesRead: 1,
  animalsPerFrame: 2,
  missingPoints: 0,
  scoreMean: 1,
  scoreP5: 1,
  jumps: 0,
  tracks: 2,
  trackBreaks: 0,
  framesLeftOut: 0,
  statedAnimals: 2,
  completeFrames: 1,
  droppedDetections: 0,
  possibleSwaps: 0,
  swapFrames: 0,
};
const unmeasured: VideoQuality = {
  video: "a.mp4",
  taskId: undefined,
  predictions: undefined,
  videoIndex: 0,
  severity: 0,
  figures: undefined,
  unmeasured: undefined,
  flags: [],
};
const measured: Full<VideoQuality> = {
  ...unmeasured,
  taskId: jobId,
  predictions: "a.slp",
  figures,
  unmeasured: "it has failed",
  possibleSwaps: [],
  proofreading: { state: "untouched", file: "a.slp", versions: [], exports: [] },
};
const rows = [measured, unmeasured];

const bareRun: FinishedRun = {
  jobId,
  worker,
  folder: "models",
  files: [],
  epochs: 0,
  firstLoss: undefined,
  lastLoss: undefined,
  isStoppedEarly: false,
};
const run: Full<FinishedRun & Measured> = {
  ...bareRun,
  files: [{
    path: "partial.predictions.slp",
    bytes: 1,
    sha256: sha256Schema.parse("0".repeat(64)),
  }],
  isStoppedEarly: true,
  firstLoss: 2,
  lastLoss: 1,
  valLosses: [2, 1],
  isDiverged: true,
  metrics: [],
  accuracy,
  missing,
  warnings: ["a"],
  isPair: true,
  quality: rows,
};
const bareVideo: BatchVideoView = {
  name: "a.mp4",
  bytes: 1,
  predictions: "a.slp",
  state: "succeeded",
};
const video: Full<Omit<BatchVideoView, "outcomes" | "unwritten">> = {
  ...bareVideo,
  worker,
  jobId,
  exports: ["a.csv"],
  found,
  accuracy,
  warnings: ["a"],
  studyWarning: "a",
  error: new Error("a"),
  isTracked: true,
  isOfOtherJob: true,
};
const BATCH: {
  readonly [Type in Exclude<VideoEvent, SubmissionEvent | Note>["type"]]: Full<
    VideoEvent & { type: Type }
  >;
} = {
  predicted: { type: "predicted", result: run, found, warnings: [], accuracy },
  again: { type: "again", reason: "a" },
  paused: { type: "paused", reason: "a", forMs: 1 },
  failed: { type: "failed", error: new StoppedVideo("a.slp"), isTracked: true },
};

/** Returns an object of each event that has a formatter, with and without its optional parts. */
export function eventSamples(): Printed[] {
  const io = fakeIo();
  const failure = { exitCode: 1, kind: "fault", message: "a" };
  const answers = [undefined, "is busy"].map((refusal) => ({ worker, refusal, missing: [] }));
  const handOver = {
    tasks: 1,
    safe: 0,
    replicated: 0,
    keepers: [],
    isStarted: false,
    refusal: "a",
  };
  printBatchQuality({ rows, file: "quality.csv", studyFile: "quality.csv" }, true, io);
  printBatchQuality({ rows, file: undefined }, true, io);
  printMissingVideos(new RefusedByWorkers("a", [], [{ worker, missing: [] }]), true, io);
  const objects = [
    ...Object.values(SUBMISSION).flat().map(jsonEvent),
    ...Object.values(BATCH).flatMap((event) =>
      [video, bareVideo].map((one) => batchEventJson(event, one))
    ),
    ...["a", undefined].map((obstacle) => ({
      event: "detached",
      job_id: jobId,
      standing: "waiting",
      ...handOverJson({ ...handOver, obstacle }),
    })),
  ];
  return [
    ...objects.map((object) => JSON.stringify(object)),
    ...io.outLines,
    jobReport(run, true, found),
    jobReport(bareRun, true, undefined),
    batchReport([video], true, { exports: ["a.csv"], earlierJobId: jobId }),
    batchReport([bareVideo], true),
    ...dryRunReport({ answers, chosen: worker }, true, io).lines,
    ...dryRunReport({ answers, chosen: undefined, queueStatus }, true, io).lines,
    errorObject(failure),
    errorObject({ ...failure, job: { id: jobId, isQueued: true } } satisfies Full<FailureReport>),
  ].map((line) => JSON.parse(line));
}

const bareTask: TaskView = {
  jobId,
  state: "queued",
  worker: undefined,
  position: undefined,
  isOurs: true,
  owner: undefined,
  runName: undefined,
  startedAtMs: undefined,
  epochs: undefined,
  queueStatus: undefined,
};
const row: Full<JobRow> = {
  jobId,
  state: "failed",
  detail: "lost",
  worker,
  position: 1,
  isOurs: true,
  owner: "ann@laptop",
  person: "ann",
  runName: "first",
  title: "day1",
  model: "latest",
  kind: "train",
  input: "a.slp",
  failure: "a",
  trouble: "a",
  startedAtMs: 1,
  submittedAtMs: 1,
  epochs: 1,
  keepers: [worker],
  isDownloaded: false,
  downloadError: "a",
  flags: [],
  flaggedTasks: 0,
  counts: { total: 1, queued: 0, running: 0, succeeded: 0, failed: 1, cancelled: 0, partial: 0 },
  missing,
  queueStatus,
  waitsFor: [jobId],
  progress: phase,
  isPartial: true,
  tasks: [],
};

/** Returns jobs as `jobs` lists them. */
export function jobSamples(): Printed[] {
  return [row, { ...bareTask, tasks: [] }].map((job) => jobJson(job, 2));
}

/** Returns the output of `why` for a queued job, a running one and a failed one. */
export function whySamples(): Printed[] {
  const bare = { jobId, job: { ...bareTask, tasks: [bareTask] }, tasksAhead: 0, failures: [] };
  return [
    whyJson({ ...bare, answer: { type: "waiting", isPresent: true, queueStatus } }),
    whyJson({ ...bare, answer: { type: "running", worker: undefined } }),
    whyJson({
      ...bare,
      answer: { type: "remembered", worker, standing: "lost" },
      job: { ...row, tasks: [{ ...row, setback: "a" }] },
      failures: ["a", undefined].map((text) => ({
        jobId,
        input: text,
        reason: text,
        log: [],
        logError: text,
      })),
    }),
  ];
}

/** Returns models as `models` lists them. */
export function modelSamples(): Printed[] {
  const always = {
    name: "a",
    type: "topdown",
    trainedAtMs: 0,
    validationFiles: [],
    warnings: [],
    folders: [],
  };
  const full: Full<Parameters<typeof modelJson>[0]> = {
    ...always,
    id: jobId,
    runName: "first",
    labelledFrames: 1,
    errorMedianPx: 1,
    validationFrames: 1,
    testErrorMedianPx: 1,
    unmatchedParts: [],
    problem: "a",
    published: { by: "ann", atMs: 1, copies: 1, state: "available" },
  };
  return [
    modelJson(full),
    modelJson({
      ...always,
      id: undefined,
      runName: undefined,
      labelledFrames: undefined,
      errorMedianPx: undefined,
      validationFrames: undefined,
      problem: undefined,
      published: undefined,
    }),
  ];
}

/** Returns the output of `stop` and `cancel` for a job, a batch and one model. */
export function endingSamples(): Printed[] {
  const tasks: Full<EndedBatch> = {
    cancelled: 1,
    stopped: 1,
    finished: 1,
    cancelledBefore: 1,
    missing: 1,
  };
  return [
    endingReport({ jobId, worker, ending: { type: "withdrawn" } }, true),
    endingReport({ jobId, worker, ending: { type: "done", isStoppedEarly: true }, missing }, true),
    batchEndingReport(jobId, tasks, true),
    modelEndingReport(jobId, { type: "model", name: "centroid", worker, isLast: false }, true),
  ].map((line): Printed => JSON.parse(line));
}
