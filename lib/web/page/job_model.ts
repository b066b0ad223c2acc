/** Defines the data of a job's page, shared by the server and the browser. */

import type { CropBox } from "../../sleap/labels/core/video_crop.ts";
import type { Proofreading } from "../../sleap/quality/core/proofreading.ts";
import type { PossibleSwap } from "../../sleap/quality/video_quality.ts";
import type { PageJob, PagePoint } from "./model.ts";

/** The actions that a job's page can offer. */
export const PAGE_ACTIONS = ["stop", "cancel", "rerun", "rerun-failed", "download"] as const;
/** One of {@linkcode PAGE_ACTIONS}. */
export type PageAction = typeof PAGE_ACTIONS[number];

/** A job or task: `GET /api/jobs/ID`. */
export interface PageDetail {
  readonly job: PageJob;
  /** The job that it is a task of. */
  readonly parent: { readonly id: string; readonly name: string } | null;
  readonly input: string;
  readonly submittedAtMs: number | null;
  /** Why it has failed, or why it waits. */
  readonly causes: readonly string[];
  /** The tasks of a batch or a split job, except those that train a model. */
  readonly tasks: readonly PageTask[];
  /** The options that it was submitted with, if that was on this computer. */
  readonly options: readonly (readonly [name: string, value: string])[];
  readonly mayReadLog: boolean;
  /** The tasks whose results and previews are shown as the job's. */
  readonly sources: readonly ResultSource[];
  readonly actions: readonly PageAction[];
  /** Whether the browser may download results. `GET /api/jobs/ID/archive` has all of them. */
  readonly maySave: boolean;
  /** Changes with `GET /api/jobs/ID/quality`. Empty if there is no such table. */
  readonly qualityVersion: string;
}

/** The state of a job's ZIP: `GET /api/jobs/ID/archive/outline`. */
export interface PageArchive {
  /** Without any, there is no ZIP. */
  readonly hasResults: boolean;
  /** The lines of its text files, which say what it leaves out. */
  readonly omissions: readonly string[];
}

/** A task that can have results: `GET /api/jobs/TASK/results` and `GET /api/jobs/TASK/previews`. */
export interface ResultSource {
  readonly taskId: string;
  readonly isActive: boolean;
  /** Changes whenever results are downloaded to this computer. Empty until then. */
  readonly download: string;
  /** Whether it is this person's training, and has started: its worker may have previews. */
  readonly hasPreviews: boolean;
  /** Whether it is this person's, and has succeeded: its worker may have its results. */
  readonly hasRemoteResults: boolean;
}

/** One video of a batch, or one part of a prediction. Its name is that of its input. */
export interface PageTask extends PageJob {
  readonly failure: string;
}

/** The lines of a log after a given one: `GET /api/jobs/ID/log?after=CURSOR`. */
export interface PageLog {
  readonly cursor: string;
  /** Whether these lines replace the earlier ones. */
  readonly isRestart: boolean;
  readonly lines: readonly string[];
  /** The last state of the progress bars after `lines`. They replace those of the last answer. */
  readonly bars: readonly string[];
  /** How many lines before the first were dropped. */
  readonly dropped: number;
  /** Why no more lines are available for now. */
  readonly note: string;
  readonly isComplete: boolean;
}

/** Lines of a log that the server and the page keep. */
export const LOG_LINES_MAX = 20_000;

/** The previews on a job's worker: `GET /api/jobs/ID/previews`. */
export interface PagePreviews {
  readonly runId: string;
  /** `GET /api/jobs/ID/previews/MODEL/SPLIT/EPOCH` has each. Models count from 1, epochs from 0. */
  readonly models: readonly { readonly previews: readonly number[] }[];
  /** Why the worker has not answered. */
  readonly problem: string;
}

/** The results, downloaded or else on their worker: `GET /api/jobs/ID/results`. */
export interface PageResults {
  /** Empty if they were read from the worker. */
  readonly folder: string;
  /** `GET /api/jobs/ID/files/NUMBER` has each, counted from 0. */
  readonly files: readonly string[];
  /** For each of `files`, why it must not be analysed. Empty if it may be. */
  readonly fileWarnings: readonly string[];
  /** Why some files are not shown. */
  readonly problems: readonly string[];
  readonly trainings: readonly PageTraining[];
  readonly predictions: PagePredictions | null;
}

/** One trained model. */
export interface PageTraining {
  /** Such as `centroid`. Empty if the trainer saved no configuration. */
  readonly type: string;
  readonly metrics: readonly PageMetrics[];
  readonly curve: readonly PagePoint[];
  /** The epochs before `curve`, from the trainings that it has resumed. */
  readonly earlierCurve: readonly PagePoint[];
  readonly config: string;
  /** `GET /api/jobs/ID/images/NUMBER` has each. */
  readonly images: readonly {
    readonly number: number;
    readonly epoch: number;
    readonly split: string;
  }[];
}

/** The quality of one model on one validation set, as names and formatted values. */
export interface PageMetrics {
  /** Empty if the model has only one set. */
  readonly setName: string;
  /** Empty if the trainer saved no metrics. */
  readonly figures: readonly (readonly [name: string, value: string])[];
}

/** An overview of one video's predictions. */
export interface PagePredictions {
  /** Says which file is played, unless the video is untouched. */
  readonly version: string;
  /** Sentences about the videos and tracks that are left out. */
  readonly notes: readonly string[];
  readonly videoIndex: number;
  /** The size of the whole recording. */
  readonly width: number;
  readonly height: number;
  /** The part of it that was predicted on, if not all. Poses count from its corner. */
  readonly crop: CropBox | null;
  readonly frames: number;
  /** Set if the job was stopped: how many of the requested frames the file has. */
  readonly partial?: { readonly frames: number; readonly total: number } | undefined;
  /** The first frame that was predicted on. */
  readonly first: number;
  /** `GET /api/jobs/ID/poses/N` has this many frames, from N times this number on. */
  readonly windowFrames: number;
  /**
   * Why there is no video. If empty, `GET /api/jobs/ID/video` has it, and `/frame-times` the second
   * of each frame as 64-bit floats, or nothing if they are unknown.
   */
  readonly videoProblem: string;
  readonly timeline: readonly (readonly [frame: number, animals: number | null])[];
  readonly tracks: readonly PageTrack[];
}

/** The first and last frame of a stretch. */
export type PageRange = readonly [first: number, last: number];

/** A track, and the frames that have it. */
export interface PageTrack {
  /** The `track` of its poses. */
  readonly id: number;
  readonly name: string;
  readonly frames: number;
  readonly first: number;
  /** The stretches in which every frame has it, and those in which only some do. */
  readonly whole: readonly PageRange[];
  readonly partial: readonly PageRange[];
}

/** One row of `GET /api/jobs/ID/quality`. */
export interface PageQuality {
  /** It may belong to another job of the study. Empty if it is not known. */
  readonly taskId: string;
  /** In the answer for one task, the study's next video that has results. Otherwise empty. */
  readonly nextTaskId: string;
  readonly video: string;
  /** Null unless its predictions are on this computer. */
  readonly proofreading: PageProofreading | null;
  /** Its index among the videos of the predictions. */
  readonly videoIndex: number;
  /** Higher is worse. */
  readonly severity: number;
  readonly score: number | null;
  /** These four are null unless they were measured. The shares of frames are from 0 to 1. */
  readonly completeFrames: number | null;
  readonly droppedDetections: number | null;
  readonly possibleSwaps: number | null;
  readonly swapFrames: number | null;
  readonly figures: readonly (readonly [name: string, value: string])[];
  /** Why it has no figures; empty if it has. */
  readonly unmeasured: string;
  readonly flags: readonly PageFlag[];
  /** Names the body parts that were never found. Empty unless the predictions are on this computer. */
  readonly warning?: string;
  /** In order. There may be fewer than `possibleSwaps`. */
  readonly swaps: readonly PossibleSwap[];
}

/** How far a video has been proofread. */
export interface PageProofreading {
  readonly state: Proofreading["state"];
  /** The folder and name of the input that it was tracked from. Empty without proofreading copies. */
  readonly recording: string;
  /** `stale` if some format has exports, but no current one. Empty if there are none at all. */
  readonly exports: "current" | "stale" | "";
  /** The paths of the files that count, and of those that do not. */
  readonly facts: readonly (readonly [name: string, value: string])[];
}

/** A reason to check a video, and the frames that it concerns, worst first. */
export interface PageFlag {
  readonly reason: string;
  readonly ranges: readonly PageRange[];
}

/** The answer to `POST /api/jobs/ID/ACTION`. */
export interface PageOutcome {
  readonly message: string;
  /** The job that a rerun has submitted. */
  readonly newJobId?: string;
}
