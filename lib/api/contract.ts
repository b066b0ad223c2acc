/** The types of the public API. Later releases may add fields and event types, and remove none. */

import type { QualityFlagKind, VideoQuality } from "../sleap/quality/video_quality.ts";
import type { Review, ReviewOptions } from "../client/review/review_types.ts";
import type { ExportOptions, StudyExport } from "../client/tables/export_types.ts";
import type { ExportFormat } from "../sleap/runner/prediction_export.ts";

export type { Review, ReviewCopy, ReviewOptions } from "../client/review/review_types.ts";
export type {
  ExportedRecording,
  ExportOptions,
  StudyExport,
} from "../client/tables/export_types.ts";
export type { StudyFile } from "../client/tables/core/file_accounts.ts";
export type { Proofreading, VideoExport } from "../sleap/quality/core/proofreading.ts";
export type {
  PossibleSwap,
  QualityFigures,
  QualityFlag,
  QualityFlagKind,
  QualityRange,
  VideoQuality,
} from "../sleap/quality/video_quality.ts";

/** How {@linkcode connect} finds its room. */
export interface ConnectOptions {
  /** The room's invite. The default is the room that `sleap-rtc` would use. */
  readonly invite?: string;
  /** Aborts the connection and all its operations. Jobs that were handed over keep running. */
  readonly signal?: AbortSignal;
  /** Receives the notes and warnings that the command line would print. */
  readonly onNote?: (note: string) => void;
}

/** A connection to a room. It keeps the program alive until it is closed. */
export interface PublicRoom extends AsyncDisposable {
  /** The room's ID. */
  readonly id: string;
  /**
   * Submits a training, and resolves when workers hold it.
   *
   * @throws {UsageError} If an option or input cannot be used.
   * @throws {Failure} If no worker would run it.
   *
   * @example Print the loss of each epoch
   * ```ts
   * import { connect } from "../../mod.ts";
   *
   * await using room = await connect();
   * const job = await room.train({ file: "animal.pkg.slp", epochs: 2, runner: "demo" });
   * for await (const event of job.events()) {
   *   if (event.type === "epoch") console.log(`Epoch ${event.epoch}: ${event.valLoss}`);
   *   if (event.type === "saved") console.log(`Saved ${event.files.join(", ")}`);
   * }
   * ```
   */
  train(options: TrainOptions): Promise<SubmittedJob>;
  /**
   * Submits a prediction on one input or a batch, and resolves when workers hold it.
   *
   * @throws {UsageError} If an option or input cannot be used, or the batch was already submitted.
   * @throws {Failure} If no worker would run it.
   *
   * @example Predict with the newest model of the project
   * ```ts
   * import { connect } from "../../mod.ts";
   *
   * await using room = await connect();
   * const job = await room.track({ files: ["animal.pkg.slp"], models: ["latest"], runner: "demo" });
   * const { predictions } = await job.download();
   * for (const { file, frames } of predictions) console.log(`${file}: animals in ${frames} frames`);
   * ```
   */
  track(options: TrackOptions): Promise<SubmittedJob>;
  /**
   * Returns a job by its ID, an ID prefix or its run name.
   *
   * @throws {UsageError} If no job matches, or several do.
   *
   * @example Submit a training, and find it again by its run name
   * ```ts
   * import { connect } from "../../mod.ts";
   *
   * await using room = await connect();
   * await room.train({ file: "animal.pkg.slp", epochs: 2, runner: "demo", runName: "overnight" });
   *
   * // This can be another program, on the next day.
   * const job = await room.job("overnight");
   * const { folder } = await job.download();
   * console.log(`The model is in ${folder}`);
   * ```
   */
  job(id: string): Promise<PublicJob>;
  /**
   * Lists running, queued and finished jobs, in that order. A batch is one job.
   *
   * @example List your own jobs
   * ```ts
   * import { connect } from "../../mod.ts";
   *
   * await using room = await connect();
   * for (const { id, state, runName } of await room.jobs({ mine: true })) {
   *   console.log(id, state, runName);
   * }
   * ```
   */
  jobs(filter?: PublicJobFilter): Promise<JobStatus[]>;
  /**
   * Lists the models on this computer and the published ones, newest first. A pair is one model.
   *
   * @example List the project's models
   * ```ts
   * import { connect } from "../../mod.ts";
   *
   * await using room = await connect();
   * for (const { name, type, folders } of await room.models({ project: "." })) {
   *   console.log(name, type, folders);
   * }
   * ```
   */
  models(filter?: PublicModelFilter): Promise<PublicModel[]>;
  /**
   * Shares a model with the room: `latest`, a run name, a job, or the folders of a model or pair.
   *
   * @throws {UsageError} If the model is incomplete or not on this computer, or the name is taken.
   * @throws {Failure} If no worker takes it.
   *
   * @example Publish a model, download a copy, and withdraw it
   * ```ts
   * import { connect } from "../../mod.ts";
   *
   * await using room = await connect();
   * await room.publishModel("latest", { as: "animal-v1" });
   * await room.getModel("animal-v1", { output: "animal-v1" });
   * await room.withdrawModel("animal-v1");
   * ```
   */
  publishModel(model: string | readonly string[], options: PublishOptions): Promise<PublicModel>;
  /**
   * Downloads a published model, by its name or ID, and verifies it. Nothing is overwritten.
   *
   * @throws {UsageError} If there is no such model, or it was withdrawn.
   * @throws {Failure} If the folder holds other files, or no worker sends the model.
   */
  getModel(name: string, options?: GetModelOptions): Promise<PublicModel>;
  /**
   * Deletes a published model from the workers, by its name or ID.
   *
   * @throws {UsageError} If there is no such model, or the name is ambiguous.
   * @throws {Failure} If you own neither the model nor the room.
   */
  withdrawModel(name: string): Promise<PublicModel>;
  /**
   * Saves the default configurations for editing, and returns their paths for `configs`.
   *
   * @throws {UsageError} If the labels do not suit the type, or one of the files exists.
   */
  writeConfig(options: WriteConfigOptions): Promise<string[]>;
  /**
   * Writes one table for each recording of a study, as `sleap-rtc export` does. When it resolves, every
   * table is current and none is missing.
   *
   * @throws {UsageError} If a recording has a conflict or no predictions, or a table was edited. The
   *   other tables are written first.
   * @throws {Failure} If a tracking or an export has failed, or no worker makes the new tables.
   */
  export(options?: ExportOptions): Promise<StudyExport>;
  /**
   * Aborts the operations in progress and leaves the room. Jobs that were handed over keep running.
   */
  close(): Promise<void>;
}

/** The options of every job. Each means the same as the command-line option of that name. */
export interface PublicJobOptions {
  /** The run's name. The default is the input's name. */
  readonly runName?: string;
  /** `sleap-nn` (the default) or `demo`. */
  readonly runner?: string;
  /** The only version of sleap-nn that may run it, such as `0.3.5`. */
  readonly trainerVersion?: string;
  /** A new folder for the results. The default is `models/` or `predictions/` in the project. */
  readonly output?: string;
  /** The worker to use. */
  readonly worker?: string;
  /** The job's rank in the queue. */
  readonly priority?: "low" | "normal" | "high";
  /** The GPU memory that its worker must have, in MB. */
  readonly minGpuMemory?: number;
  /**
   * Frames per batch. With `auto`, a training that runs out of GPU memory starts again with half as
   * many. A prediction always does.
   */
  readonly batchSize?: number | "auto";
  /** Prefixes of video paths, and their replacements. */
  readonly maps?: readonly { readonly from: string; readonly to: string }[];
}

/** What to train. */
export interface TrainOptions extends PublicJobOptions {
  /** The labels: a `.slp`, a `.pkg.slp`, or a `.zip` or folder that contains one. */
  readonly file: string;
  /** More labels to train on. */
  readonly moreFiles?: readonly string[];
  /** One sleap-nn configuration for each model. */
  readonly configs?: readonly string[];
  /** The pipeline to train with SLEAP's defaults, in place of `configs`. */
  readonly type?: "single" | "topdown" | "bottomup" | "topdown-id" | "bottomup-id";
  /** Labels for validation. */
  readonly valLabels?: readonly string[];
  /** The maximum number of epochs. */
  readonly epochs?: number;
  /** The optimizer's learning rate. */
  readonly learningRate?: number;
  /** How many GPUs of one worker to use. */
  readonly gpus?: number;
  /**
   * Checkpoints, model folders, run names or `"latest"` to resume. Without `configs`, each model keeps
   * its own configuration.
   */
  readonly resume?: string | readonly string[];
  /** Whether to predict on the labels after training. */
  readonly predict?: boolean;
  /** Whether to train several models on one GPU even if more are free. */
  readonly sequential?: boolean;
  /** Settings to compare, each as `KEY=A,B`. The results include the ranking, as `sweep.csv`. */
  readonly sweep?: readonly string[];
}

/** Which default configurations to save. */
export interface WriteConfigOptions
  extends Pick<TrainOptions, "file" | "type" | "epochs" | "batchSize" | "learningRate"> {
  /** Where to save them. */
  readonly folder: string;
}

/** Which models to list. */
export interface PublicModelFilter {
  /** The project's folder. The default is every project that this computer has downloaded to. */
  readonly project?: string | undefined;
}

/** Where a published model is saved. */
export interface GetModelOptions {
  /** A new or empty folder. The default is `models/NAME` in the project. */
  readonly output?: string | undefined;
  /** A folder in the project. The default is the current one. */
  readonly project?: string | undefined;
}

/** How a model is published. */
export interface PublishOptions {
  /** The name, which always means these files from then on. */
  readonly as: string;
  /** Where `latest` and run names are looked up. The default is the current folder. */
  readonly project?: string;
}

/** `offline`: no worker with the files is online. `ambiguous`: two models have the name; use an ID. */
export type PublicModelState = "available" | "offline" | "ambiguous" | "withdrawn";

/** A trained model, or a pair. */
export interface PublicModel {
  /** Its published name, or else that of its folder or run. */
  readonly name: string;
  /** The ID of its training job or publication. */
  readonly id: string | undefined;
  /** The run name of its training. */
  readonly runName: string | undefined;
  /** Its pipeline, such as `topdown`. */
  readonly type: string;
  /** When its training was submitted, in ms since 1970, or 0 if the model records no date. */
  readonly trainedAtMs: number;
  /** The number of frames that it was trained on. */
  readonly labelledFrames: number | undefined;
  /** Its median error on all validation frames. */
  readonly errorMedianPx: number | undefined;
  /** The number of frames that this error was measured on. */
  readonly validationFrames: number | undefined;
  /** The labels files that those frames are from. A published model has none. */
  readonly validationFiles: readonly string[];
  /** Its median error on the test labels of its configuration. A published model has none. */
  readonly testErrorMedianPx?: number | undefined;
  /** The body parts that its error leaves out, because they were never found or not labelled. */
  readonly unmatchedParts?: readonly string[] | undefined;
  /** Sentences that say why its error is missing or incomplete. */
  readonly warnings: readonly string[];
  /** Its folders on this computer. A published model has none. */
  readonly folders: readonly string[];
  /** Why no name means it, such as a failed training or a missing half of a pair. */
  readonly problem: string | undefined;
  /** Who has published it and when, and how many online workers have it. */
  readonly published:
    | {
      readonly by: string;
      readonly atMs: number;
      readonly copies: number;
      readonly state: PublicModelState;
    }
    | undefined;
}

/** What to predict. */
export interface TrackOptions extends PublicJobOptions {
  /** Videos, labels, folders of videos or lists. Anything but one video or labels file is a batch. */
  readonly files: readonly string[];
  /** Whether folders include the videos in their subfolders, whose structure is kept in `output`. */
  readonly recursive?: boolean;
  /** The folders of trained models, or `latest`, a run name, a job or a published name. */
  readonly models?: readonly string[];
  /** The ID or run name of a training whose models to use, in place of `models`. */
  readonly after?: string;
  /** Whether to skip the finished videos of a batch, and to complete the results of stopped ones. */
  readonly resume?: boolean;
  /**
   * Whether to track videos again that have predictions from another model or other options. Those move
   * to a folder `.replaced` beside them when the new ones are downloaded, unless they were proofread.
   */
  readonly replace?: boolean;
  /** The minimum score for a predicted point. */
  readonly peakThreshold?: number;
  /** The precision of the network on an NVIDIA GPU. `fp16` is faster, and moves some points. */
  readonly precision?: "fp32" | "32" | "fp16";
  /** Only these frames, such as `0-99,200-299`. */
  readonly frames?: string;
  /** Only suggested, user-labelled or previously predicted frames. */
  readonly only?: "suggested" | "user" | "predicted";
  /** Whether to skip user-labelled frames. */
  readonly excludeUserLabeled?: boolean;
  /** Only this video in the labels file, counted from 0. */
  readonly videoIndex?: number;
  /** Into how many ranges to split one video. The default depends on its length and the free GPUs. */
  readonly shards?: number | "off";
  /**
   * Further formats for the predictions. Without a model or `tracking`, the job is a batch that exports
   * `.slp` files as they are, and skips those whose exports are up to date.
   */
  readonly exports?: readonly ExportFormat[];
  /** The quality rules to turn off, in place of the setting `ignore_flags`. */
  readonly ignoreFlags?: readonly QualityFlagKind[];
  /** Tracking options by their sleap-nn names, such as `{ tracking: true, tracker: "bytetrack" }`. */
  readonly options?: Readonly<Record<string, string | number | boolean>>;
}

/** A job in a room. Its methods throw a `Failure` if the room or the job cannot be reached. */
export interface PublicJob {
  /** The ID, which the command line accepts too. */
  readonly id: string;
  /** Returns the job's current status. */
  status(): Promise<JobStatus>;
  /** Returns the status of each task: one for each model of a split training, shard, or video of a batch. */
  tasks(): Promise<TaskStatus[]>;
  /**
   * Yields the job's progress from its start, and downloads its results as `download` does. Leaving
   * the loop does not affect the job.
   *
   * @throws {Failure} After the last event, if the job or one of its videos has not succeeded.
   */
  events(options?: DownloadOptions): AsyncIterable<PublicJobEvent>;
  /** Yields the trainer's output so far. With `follow`, it continues until the job has finished. */
  logs(options?: PublicLogOptions): AsyncIterable<PublicLogLine>;
  /** Ends the job early and keeps its results. The queued videos of a batch are cancelled. */
  stop(options?: StopOptions): Promise<void>;
  /** Ends the job and discards what is unfinished. */
  cancel(): Promise<void>;
  /**
   * Waits for the job to finish and downloads its results, unless they are already there.
   *
   * @throws {Failure} If the job fails or is cancelled. A batch first downloads its other videos.
   *   A failed export also throws, after the predictions are saved.
   */
  download(options?: DownloadOptions): Promise<Results>;
  /**
   * Returns the quality table of a prediction, with a row for each video. It neither waits nor
   * downloads: it reads the results in `output` or their default place, or else asks a worker.
   * Without `output`, a resumed or watched batch has the rows of its whole study.
   *
   * @throws {UsageError} If the job is no prediction.
   */
  quality(options?: DownloadOptions): Promise<VideoQuality[]>;
  /**
   * Writes a SLEAP project that suggests the worst and most varied frames of a prediction. It
   * downloads finished results first, if necessary. With `swaps`, it instead copies the predictions of
   * each video, suggests its likeliest swaps, and keeps the copies that exist already.
   *
   * @throws {UsageError} If the output file exists, or the job has no predictions to correct.
   */
  review(options: ReviewOptions): Promise<Review>;
}

/** What to stop. */
export interface StopOptions {
  /** Only this model of a pair or sweep, by its name or its number from 1. The others continue. */
  readonly model?: string;
}

/** A job that was just submitted. */
export interface SubmittedJob extends PublicJob {
  /** How much of the job was handed over to workers when the submission ended. */
  readonly handOver: PublicHandOver;
  /** The inputs of a batch that could not be submitted. */
  readonly rejected: readonly { readonly input: string; readonly reason: string }[];
}

/** How much of a job no longer needs this computer. */
export interface PublicHandOver {
  /** The job's tasks: one for each submitted video of a batch, otherwise one. */
  readonly tasks: number;
  /** The tasks that finish without this computer. The others need an open {@linkcode PublicRoom}. */
  readonly safe: number;
  /** The safe tasks that also survive the loss of one worker. */
  readonly replicated: number;
  /** Why some tasks are not safe, if so. */
  readonly obstacle: string | undefined;
}

/** The state of a job. `unknown` means that no reachable worker knows how it ended. */
export type PublicJobState =
  | "queued"
  | "running"
  | "succeeded"
  | "failed"
  | "cancelled"
  | "unknown";

/** Which jobs to list. All conditions must hold. */
export interface PublicJobFilter {
  /** Only your own jobs, from any of your computers. */
  readonly mine?: boolean;
  /** Only jobs in one of these states. */
  readonly states?: readonly PublicJobState[];
  /** Text in the run name or the input's name. */
  readonly name?: string;
  /** The maximum number of jobs. */
  readonly limit?: number;
}

/** A job at one moment. */
export interface JobStatus {
  /** The job's ID. */
  readonly id: string;
  /** Its state. A batch has failed if any of its videos has, once all have finished. */
  readonly state: PublicJobState;
  /** Its run name, which is not known for other people's jobs. */
  readonly runName: string | undefined;
  /** Whether it is your own job. */
  readonly isMine: boolean;
  /** The worker that runs it or ran it. */
  readonly worker: string | undefined;
  /** Its place in the queue, counted from 1. */
  readonly position: number | undefined;
  /** For a batch, how many videos are in each state. */
  readonly tasks: Readonly<Record<Exclude<PublicJobState, "unknown">, number>> | undefined;
  /** Why it has failed. */
  readonly failure: string | undefined;
  /**
   * The models of a pair that were not trained, because the job was stopped or one of them failed.
   */
  readonly missingModels: readonly string[];
  /** How far it is, while it runs and its worker answers. */
  readonly progress?: PublicProgress;
  /** Set if it is a prediction that was stopped early. `resume` completes it. */
  readonly isPartial?: true;
  /** The quality flags of its finished predictions, most serious first. Absent if they are not known. */
  readonly flags?: readonly QualityFlagKind[];
}

/** One task of a job at one moment. */
export interface TaskStatus
  extends Pick<JobStatus, "worker" | "position" | "failure" | "progress" | "isPartial" | "flags"> {
  /** The task's ID, which is accepted wherever a job's is. */
  readonly id: string;
  /** Its input, or the name of its model or part. */
  readonly name: string | undefined;
  /** Its state. */
  readonly state: PublicJobState;
  /** The IDs of the unfinished tasks whose results it needs. */
  readonly waitsFor: readonly string[];
}

/** How far the current phase of a job is. Later releases may add phases and units. */
export interface PublicProgress {
  /** What the job is doing. */
  readonly phase:
    | "loading"
    | "training"
    | "evaluating"
    | "predicting"
    | "tracking"
    | "merging"
    | "exporting"
    | "checking";
  /** How much of the phase is done, if it can be counted. */
  readonly done: number | undefined;
  /** How much there is to do in the phase. A training counts the batches of all epochs of one model. */
  readonly total: number | undefined;
  /** What `done` and `total` count. */
  readonly unit: "frames" | "batches" | "steps" | "videos" | undefined;
  /** The estimated time until the phase ends, once its pace is known. */
  readonly leftMs: number | undefined;
}

/** One step of a job. In a batch, `input` names the video that it belongs to. */
export type PublicJobEvent =
  & { readonly input: string | undefined }
  & (
    /** It waits for a worker. */
    | { readonly type: "queued"; readonly position: number | undefined }
    /** A run has started. This repeats if the job moves to another worker. */
    | { readonly type: "started" }
    /** How far it is now. This comes about twice a second, and an unread one is replaced. */
    | ({ readonly type: "progress" } & PublicProgress)
    /** An epoch, counted from 0, has ended. */
    | {
      readonly type: "epoch";
      readonly epoch: number;
      readonly trainLoss: number | null;
      readonly valLoss: number | null;
    }
    /** One model of a pair or sweep has changed. `epoch` events report the models one after the other. */
    | {
      readonly type: "model";
      readonly index: number;
      readonly name: string;
      readonly state: Exclude<PublicJobState, "unknown">;
      readonly worker: string | undefined;
      readonly epochs: number;
      readonly epochsMax: number | undefined;
      readonly trainLoss: number | null;
      readonly valLoss: number | null;
    }
    /** Its worker is lost, and it restarts on another. */
    | { readonly type: "moving" }
    /** Results are on this computer, at these absolute paths. */
    | { readonly type: "saved"; readonly files: readonly string[] }
    /** One video of a batch has no predictions: it has failed, unless it `isCancelled` or stopped. */
    | { readonly type: "failed"; readonly reason: string; readonly isCancelled?: true }
  );

/** How results are downloaded. */
export interface DownloadOptions {
  /** A new folder for the results. The default is the place chosen at submission. */
  readonly output?: string;
  /** Aborts the wait and the download. The job continues. */
  readonly signal?: AbortSignal;
}

/** Downloaded results. Those of a batch include the videos that `--resume` has joined with it. */
export interface Results {
  /** The folder that contains them, which `models` accepts for a training. A batch has none. */
  readonly folder: string | undefined;
  /** The absolute paths of the files. For a batch, those of each video's predictions. */
  readonly files: readonly string[];
  /** For a batch, the absolute paths of the videos' exports, if there are any. */
  readonly exports?: readonly string[];
  /** For a training with sleap-nn, one entry for each model and validation set. */
  readonly metrics: readonly PublicModelMetrics[];
  /** The models of a stopped pair that were not trained. */
  readonly missingModels: readonly string[];
  /** Set if the predictions lack frames, because the job was stopped. */
  readonly isPartial?: true;
  /** A summary of each predictions file. */
  readonly predictions: readonly PublicPredictionSummary[];
  /** Empty, inexact or stale exports, and reduced batch sizes. In a batch, each begins with its video's name. */
  readonly warnings: readonly string[];
}

/** A summary of one predictions file. */
export interface PublicPredictionSummary {
  /** Its absolute path. */
  readonly file: string;
  /** The frames with at least one animal. */
  readonly frames: number;
  /** The median number of animals in those frames. */
  readonly animalsPerFrame: number;
  /** The most animals in one frame. */
  readonly animalsPerFrameMax: number;
  /** The number of tracks. */
  readonly tracks: number;
  /** The body parts that were never found. */
  readonly missingParts: readonly string[];
  /** Likely mistakes, such as several animals without identities. */
  readonly warnings: readonly string[];
  /** With `only: "user"`, how well the predictions agree with the labels. */
  readonly accuracy?: PublicAccuracy & {
    /** The number of frames that were compared. */
    readonly labelledFrames: number;
    /** How many of them the model was trained on. It is 0, or there is no accuracy. */
    readonly learntFrames: number | null;
    /** How many it was validated on, which is also 0. */
    readonly validatedFrames: number | null;
    /** The animals in those frames. Null, like the next four, if the worker did not count them. */
    readonly labelledAnimals: number | null;
    /** The animals that the model has predicted in those frames. */
    readonly predictedAnimals: number | null;
    /** The labelled animals that have a predicted one. */
    readonly matchedAnimals: number | null;
    /** Matched among predicted animals. Also null if none was predicted. */
    readonly animalPrecision: number | null;
    /** Matched among labelled animals. */
    readonly animalRecall: number | null;
    /** The absolute path of the file with all of sleap-nn's metrics. */
    readonly savedIn: string;
  };
}

/** A model's quality on its validation frames. A figure is null if the trainer did not save it. */
export interface PublicModelMetrics {
  /** The model's folder within the results; `.` for the results folder itself. */
  readonly model: string;
  /** The model type, such as `centroid`. */
  readonly type: string | null;
  /** Which validation set, counted from 0. Null if the model has no metrics. */
  readonly validationSet: number | null;
  /** The labels file that the set was taken from. */
  readonly validationFile: string | null;
  /** The number of frames that the error was measured on. */
  readonly validationFrames: number | null;
  /** Whether the model was trained on any of its validation frames. Unless `none`, it has no figures on them. */
  readonly validationOverlap: "none" | "unknown" | "some";
  /** The figures on all the model's validation sets together. Null unless it has several. */
  readonly allSets:
    | Pick<
      PublicModelMetrics,
      | "validationFrames"
      | "errorMedianPx"
      | "errorP95Px"
      | "map"
      | "precision"
      | "recall"
      | "identityAccuracy"
    >
    | null;
  /** The model's figures on the test labels of its configuration, if it has any. */
  readonly test?: PublicAccuracy;
  /** The median distance between predicted and labelled points. */
  readonly errorMedianPx: number | null;
  /** The 95th percentile of that distance. */
  readonly errorP95Px: number | null;
  /** Mean average precision by object keypoint similarity, from 0 to 1. */
  readonly map: number | null;
  /** The share of predictions that are labelled. */
  readonly precision: number | null;
  /** The share of labels that were found. */
  readonly recall: number | null;
  /** Only for an identity model: the share of the matched animals that have the right name. */
  readonly identityAccuracy?: number;
  /** What precision and recall count. */
  readonly counted: "animals" | "body_parts" | null;
  /** The body parts with the highest median error, worst first. */
  readonly weakestParts: readonly { readonly name: string; readonly errorMedianPx: number }[];
  /** The body parts that were never both labelled and predicted. */
  readonly unmatchedParts: readonly string[];
}

/** How well predictions agree with labels. The figures are those of {@linkcode PublicModelMetrics}. */
export interface PublicAccuracy extends
  Pick<
    PublicModelMetrics,
    | "errorMedianPx"
    | "errorP95Px"
    | "map"
    | "precision"
    | "recall"
    | "identityAccuracy"
    | "counted"
    | "weakestParts"
    | "unmatchedParts"
  > {
  /** The labels files. */
  readonly files: readonly string[];
  /** The number of frames that the error was measured on. */
  readonly frames: number | null;
}

/** How a log is read. */
export interface PublicLogOptions {
  /** Whether to wait for new lines until the job has finished. */
  readonly follow?: boolean;
  /** Aborts the reading. */
  readonly signal?: AbortSignal;
}

/** One line of a trainer's output. */
export interface PublicLogLine {
  /** In a batch, the video that it belongs to. */
  readonly input: string | undefined;
  /** Where the trainer wrote it. */
  readonly stream: "stdout" | "stderr";
  /** The line, without its line feed. */
  readonly text: string;
}
