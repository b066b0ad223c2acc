/** Defines the one stream of events of any job, and the view of a video that they update. */

import { isCancellation } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { NoteKind } from "../../base/note.ts";
import type { ProgressWatcher, SubmissionEvent } from "../../remote/run/event.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import type { PredictionAccuracy } from "../../sleap/labels/core/metrics_row.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import type { ExportFormat } from "../../sleap/runner/prediction_export.ts";
import type { ReportedOutcomes } from "../../sleap/runner/warning_outcome.ts";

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
  /** Set if the job only exports it. Has the paths of its exports once the batch has ended. */
  readonly exports?: readonly string[];
  /** A summary of its predictions. */
  readonly found?: PredictionCount;
  /** Set if it was compared with its labels. */
  readonly accuracy?: PredictionAccuracy;
  /** The warnings among its results, such as a missing export or a smaller batch. */
  readonly warnings?: readonly string[];
  /** The one of them that says which of its files and exports no longer count. */
  readonly studyWarning?: string;
  /** The codes of its warnings, once the batch has ended. */
  readonly outcomes?: ReportedOutcomes;
  /** The formats that a stop has kept its job from writing, and that its study still lacks. */
  readonly unwritten?: readonly ExportFormat[];
  /** Why it has no predictions. */
  readonly error?: unknown;
  /** Set if it has failed only because its results cannot be downloaded. */
  readonly isTracked?: true;
  /** Set if it belongs to another job of the study. Its failures are not those of this job. */
  readonly isOfOtherJob?: true;
}

/** An event of a job. In a batch, `task` is the video that it is about, with the event applied. */
export type ObservedEvent =
  | { readonly task?: undefined; readonly event: SubmissionEvent | BatchEvent }
  | { readonly task: BatchVideoView & { readonly index: number }; readonly event: VideoEvent };

/** A remark for the user, such as an outage or a substituted video. */
export interface Note {
  readonly type: "note";
  readonly kind?: NoteKind | undefined;
  readonly note: string;
}

/** One step of a batch as a whole. */
export type BatchEvent =
  /** Lists the videos, or replaces some from index `from` on. It precedes all events about them. */
  | { readonly type: "videos"; readonly from: number; readonly videos: readonly BatchVideoView[] }
  /** A new batch has its first task, and with it an ID. `videos` are those that have not failed. */
  | { readonly type: "submitted"; readonly jobId: JobId; readonly videos: readonly string[] }
  /** A new batch no longer needs this computer: each video is kept by a worker, or has ended. */
  | { readonly type: "stored"; readonly jobId: JobId }
  | Note;

/** One step of a video. */
export type VideoEvent =
  | SubmissionEvent
  | Note
  /** Its predictions are in place. */
  | {
    readonly type: "predicted";
    readonly result: FinishedRun;
    readonly found: PredictionCount;
    readonly warnings: readonly string[];
    readonly accuracy?: PredictionAccuracy;
  }
  /** Its worker is lost, and it will run on another. */
  | { readonly type: "again"; readonly reason: string }
  /** No worker can run it. This is reported again after `forMs`. */
  | { readonly type: "paused"; readonly reason: string; readonly forMs: number }
  /** It has no whole predictions, and is no longer followed. It may also have been cancelled. */
  | { readonly type: "failed"; readonly error: unknown; readonly isTracked?: boolean };

const OTHER_TYPES: Record<Exclude<ObservedEvent["event"], SubmissionEvent>["type"], true> = {
  videos: true,
  submitted: true,
  stored: true,
  note: true,
  predicted: true,
  again: true,
  paused: true,
  failed: true,
};

/** Returns whether an event is a step of an upload, a wait, a run or a download. */
export function isProgress(event: ObservedEvent["event"]): event is SubmissionEvent {
  return !(event.type in OTHER_TYPES);
}

/** Returns a watcher that passes on the progress of a job that is not a batch. */
export function onlyProgress(watch: ProgressWatcher): (event: ObservedEvent) => void {
  return ({ task, event }) => {
    if (task === undefined && isProgress(event)) watch(event);
  };
}

/** Returns a video's view after `event`. A late report does not revive a failed video. */
export function advanceVideo(video: BatchVideoView, event: VideoEvent): BatchVideoView {
  switch (event.type) {
    case "note":
      return video;
    case "predicted": {
      const { result: { worker, jobId }, found, warnings, accuracy } = event;
      const warned = warnings.length > 0 && { warnings };
      return {
        ...video,
        state: "succeeded",
        worker,
        jobId,
        found,
        ...warned,
        ...accuracy && { accuracy },
      };
    }
    case "again":
    case "paused":
      return { ...video, state: "queued" };
    case "failed":
      return {
        ...video,
        state: isCancellation(event.error) ? "cancelled" : "failed",
        error: event.error,
        ...event.isTracked && { isTracked: true },
      };
    default: {
      if (video.state === "failed" || video.state === "cancelled") return video;
      const isKept = event.type === "handed_over" && video.jobId === undefined;
      return { ...video, ...runFields(event), state: isKept ? "queued" : "running" };
    }
  }
}

function runFields(event: SubmissionEvent): Pick<BatchVideoView, "worker" | "jobId"> {
  if (event.type === "worker_chosen") return { worker: event.worker.peer_id };
  if (event.type === "started") return { jobId: event.jobId };
  const turnAt = event.type === "waiting" ? event.queueStatus.turnAt : undefined;
  return turnAt === undefined ? {} : { worker: turnAt };
}
