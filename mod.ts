/**
 * Runs SLEAP jobs in a room from a Deno program. See docs/scripting.md.
 *
 * The examples need a room with a worker that has `--runner demo`, and the labels that
 * `sleap-rtc demo --sample animal.pkg.slp` writes. Leave out `runner` to use sleap-nn.
 *
 * @example Train a model, and predict with it
 * ```ts
 * import { connect } from "./mod.ts";
 *
 * await using room = await connect();
 * const training = await room.train({ file: "animal.pkg.slp", epochs: 2, runner: "demo" });
 * const tracking = await room.track({
 *   files: ["animal.pkg.slp"],
 *   after: training.id,
 *   runner: "demo",
 * });
 * const { folder } = await training.download();
 * const { files } = await tracking.download();
 * console.log(`The model is in ${folder}, and the predictions in ${files[0]}`);
 * ```
 *
 * @example Tell the kinds of error apart
 * ```ts
 * import { ConfigError, connect, Failure, TrainerFailure, UsageError } from "./mod.ts";
 *
 * try {
 *   await using room = await connect();
 *   const job = await room.train({ file: "missing.slp", runner: "demo" });
 *   await job.download();
 * } catch (error) {
 *   if (error instanceof ConfigError) console.error(`Check the settings: ${error.message}`);
 *   else if (error instanceof UsageError) console.error(`Check the request: ${error.message}`);
 *   // A TrainerFailure is also a Failure, so test for it first.
 *   else if (error instanceof TrainerFailure) console.error(`Trainer exit code: ${error.exitCode}`);
 *   else if (error instanceof Failure) console.error(`${error.kind}: ${error.message}`);
 *   else throw error;
 * }
 * ```
 *
 * @module
 */

export { connect } from "./lib/api/connect.ts";
export { ConfigError } from "./lib/settings/setting.ts";
export type {
  ConnectOptions,
  DownloadOptions,
  ExportedRecording,
  ExportOptions,
  GetModelOptions,
  JobStatus,
  PossibleSwap,
  Proofreading,
  PublicAccuracy as Accuracy,
  PublicHandOver as HandOver,
  PublicJob as Job,
  PublicJobEvent as JobEvent,
  PublicJobFilter as JobFilter,
  PublicJobOptions as JobOptions,
  PublicJobState as JobState,
  PublicLogLine as LogLine,
  PublicLogOptions as LogOptions,
  PublicModel as Model,
  PublicModelFilter as ModelFilter,
  PublicModelMetrics as ModelMetrics,
  PublicModelState as ModelState,
  PublicPredictionSummary as PredictionSummary,
  PublicRoom as Room,
  PublishOptions,
  QualityFigures,
  QualityFlag,
  QualityFlagKind,
  QualityRange,
  Results,
  Review,
  ReviewCopy,
  ReviewOptions,
  StopOptions,
  StudyExport,
  StudyFile,
  SubmittedJob,
  TaskStatus,
  TrackOptions,
  TrainOptions,
  VideoExport,
  VideoQuality,
  WriteConfigOptions,
} from "./lib/api/contract.ts";
export { Failure, type FailureKind, TrainerFailure } from "./lib/base/failure.ts";
export { UsageError, type UsageErrorKind } from "./lib/base/usage_error.ts";
