/** Defines the effects that `ClientJob` asks its driver to perform. */

import type { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { PhaseProgress } from "../../protocol/job/progress.ts";
import type { Resumption } from "../../protocol/job/run.ts";
import type { StageCode } from "../../protocol/job/stage_outcome.ts";
import type { Epoch, JobFromClient } from "../../protocol/link/job_message.ts";
import type { JobRefusedAnswer } from "./job_requests.ts";

/** A progress event for the job's observer. */
export type JobProgressEvent =
  /** The worker has reserved its slot. */
  | { readonly type: "leased"; readonly jobId: JobId }
  /** The trainer has started. */
  | {
    readonly type: "started";
    readonly jobId: JobId;
    readonly epochsMax: number | undefined;
    /** The run's number and resume point. Absent for the first run. */
    readonly resumed?: Resumption & { readonly run: number };
  }
  /** An epoch ended. */
  | { readonly type: "epoch"; readonly epoch: Epoch }
  /** How far the run is. In a job of several parts, `taskId` is the part that it is about. */
  | { readonly type: "progress"; readonly progress: PhaseProgress; readonly taskId?: JobId }
  /** A line of the trainer's output, or a message that the worker inserted into it. */
  | {
    readonly type: "output";
    readonly stream: "stdout" | "stderr";
    readonly text: string;
    readonly stage?: StageCode;
    readonly isOfWorker?: true;
  }
  /** The link is lost, and the client retries for `leftMs`. The job keeps running. */
  | {
    readonly type: "worker_lost";
    readonly worker: PeerId;
    readonly reason: string;
    readonly leftMs: number;
  }
  /** The trainer has succeeded. */
  | { readonly type: "trained"; readonly durationMs: number };

/** The outcome of an operation on one worker. */
export type ClientJobEnd =
  /** The operation has completed. */
  | { readonly type: "done" }
  /** The worker is unreachable or refused, and has not started the job. Another may be tried. */
  | { readonly type: "rejected"; readonly cause: JobRefusedAnswer | Failure }
  /** The job or the link failed, or the client aborted. The job may have started. */
  | { readonly type: "failed"; readonly reason: unknown };

/** An action for the driver. */
export type ClientJobEffect =
  /** Connect after the previous link's transfers have ended. `linked` or `lost` must follow. */
  | { readonly type: "link" }
  /** Send a message to the worker, if the link is still open. */
  | { readonly type: "say"; readonly message: JobFromClient }
  /** Upload the inputs that the worker lacks. `inputs_sent`, `lost` or `given_up` must follow. */
  | { readonly type: "send_inputs" }
  /** Lock the results folder against other clients. `folder_held` or `given_up` must follow. */
  | { readonly type: "hold_folder" }
  /** Download the results. `results_home`, `lost` or `given_up` must follow. */
  | { readonly type: "receive"; readonly results: Manifest }
  /** Close the link, end its transfers and unlock the folder. */
  | { readonly type: "close" }
  /** The worker is known to have started the job. Emitted once, before the job's events. */
  | { readonly type: "settled" }
  /** Notify the observer. */
  | { readonly type: "tell"; readonly event: JobProgressEvent }
  /** Set a timer that delivers `woke` at this time. */
  | { readonly type: "wake"; readonly at: Instant }
  /** The operation is over. Always the last effect. */
  | { readonly type: "ended"; readonly end: ClientJobEnd };
