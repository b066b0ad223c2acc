/**
 * Runs SLEAP jobs in a room from a Deno program. See docs/scripting.md.
 *
 * @module
 */

export { connect } from "./lib/api/connect.ts";
export { ConfigError } from "./lib/settings/setting.ts";
export type {
  ConnectOptions,
  DownloadOptions,
  GetModelOptions,
  JobStatus,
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
  ReviewOptions,
  StopOptions,
  SubmittedJob,
  TaskStatus,
  TrackOptions,
  TrainOptions,
  VideoQuality,
  WriteConfigOptions,
} from "./lib/api/public/contract.ts";
export { Failure, type FailureKind, TrainerFailure } from "./lib/base/failure.ts";
export { UsageError, type UsageErrorKind } from "./lib/base/usage_error.ts";
