/** Defines the events of a batch, and the view of each video that they update. */

import type { JobId, PeerId } from "../../base/id.ts";
import type { SubmissionEvent } from "../../client/job/event.ts";
import type { JobResult } from "../../client/job/following.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";

/** One input of a batch. */
export interface BatchVideoView {
  /** As the user named it. */
  readonly name: string;
  /** Its size, or 0 if that is not known here. */
  readonly bytes: number;
  /** Where its predictions are, or will be. */
  readonly predictions: string;
  /** `succeeded` once its predictions are in place. */
  readonly state: TaskState;
  readonly worker?: PeerId;
  /** The run that has started for it. */
  readonly jobId?: JobId;
  /** A summary of its predictions. */
  readonly found?: PredictionCount;
  /** The warnings among its results, such as a missing export or a smaller batch. */
  readonly warnings?: readonly string[];
  /** Why it has no predictions. */
  readonly error?: unknown;
}

/** One step of a batch. */
export type BatchEvent =
  | VideoEvent
  /** Lists the videos, or replaces some from index `from` on. It precedes all events about them. */
  | { readonly type: "videos"; readonly from: number; readonly videos: readonly BatchVideoView[] }
  /** A new batch has its first task, and with it an ID. */
  | { readonly type: "submitted"; readonly jobId: JobId }
  /** A note about one input, such as a substituted video. */
  | { readonly type: "note"; readonly video: number; readonly note: string };

/** One step of a video. `video` is its index in the batch's list. */
export type VideoEvent =
  /** An event of the video's task. */
  | { readonly type: "job"; readonly video: number; readonly event: SubmissionEvent }
  /** Its predictions are in place. */
  | {
    readonly type: "predicted";
    readonly video: number;
    readonly result: JobResult;
    readonly found: PredictionCount;
    readonly warnings?: readonly string[];
  }
  /** Its worker is lost, and it will run on another. */
  | { readonly type: "again"; readonly video: number; readonly reason: string }
  /** No worker can run it. This is reported again after `forMs`. */
  | {
    readonly type: "paused";
    readonly video: number;
    readonly reason: string;
    readonly forMs: number;
  }
  /** It has no predictions, and is no longer followed. */
  | { readonly type: "failed"; readonly video: number; readonly error: unknown };

/** Returns a video's view after `event`. A late report does not revive a failed video. */
export function advanceVideo<Video extends BatchVideoView>(video: Video, event: VideoEvent): Video {
  switch (event.type) {
    case "job": {
      if (video.state === "failed") return video;
      const isKept = event.event.type === "handed_over" && video.jobId === undefined;
      return { ...video, ...runFacts(event.event), state: isKept ? "queued" : "running" };
    }
    case "predicted": {
      const { result: { worker, jobId }, found, warnings } = event;
      return { ...video, state: "succeeded", worker, jobId, found, ...warnings && { warnings } };
    }
    case "again":
    case "paused":
      return { ...video, state: "queued" };
    case "failed":
      return { ...video, state: "failed", error: event.error };
    default:
      return event satisfies never;
  }
}

function runFacts(event: SubmissionEvent): Pick<BatchVideoView, "worker" | "jobId"> {
  if (event.type === "worker_chosen") return { worker: event.worker.peer_id };
  if (event.type === "started") return { jobId: event.jobId };
  const turnAt = event.type === "waiting" ? event.queueStatus.turnAt : undefined;
  return turnAt === undefined ? {} : { worker: turnAt };
}
