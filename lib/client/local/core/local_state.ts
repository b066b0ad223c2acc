/** Decides from this computer's files whether a task is finished, and where its results are. */

import type { JobId } from "../../../base/id.ts";
import type { RecordedStatus } from "../../../protocol/job/saved_progress.ts";
import {
  fetchedRun,
  isForgottenTask,
  isLostTask,
  newestRun,
  type Task,
  taskState,
  validResults,
} from "../../../keeper/core/task_record.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import { runNumberOf } from "../../../protocol/job/run.ts";
import type { TaskState } from "../../../protocol/job/task.ts";

/**
 * Which task the predictions at a video's place come from. `unrecorded` ones have no provenance.
 * `unread` means that no such place was looked at.
 */
export type PredictionsOrigin = "unread" | "absent" | "own" | "foreign" | "unrecorded";

/** The part of a run's notes that tells how far the run has got. `home` lists its downloaded files. */
export interface RunRecordState {
  readonly job_id: JobId;
  readonly standing: RecordedStatus;
  readonly home?: Manifest;
}

/** What this computer's files say about one task. */
export interface TaskFiles {
  /** From the journal. Jobs of other computers and of early releases have none, and it expires. */
  readonly task: Task | undefined;
  /** The last run that was followed here. The videos of a batch have none. */
  readonly record: RunRecordState | undefined;
  /** Whether the destination has a staging folder for the task. */
  readonly isStaged: boolean;
  readonly predictions: PredictionsOrigin;
  /** Whether a watch has yet to add the task to its quality table. */
  readonly isUnassessed: boolean;
}

/**
 * Where a task's results are.
 *
 * - `none`: there are none yet, or there will be none.
 * - `due`: they wait on a worker.
 * - `partial`: a download was interrupted, and the next command must finish it.
 * - `here`: they were saved on this computer.
 * - `elsewhere`: they were downloaded, but to another computer, or have since been moved away.
 * - `missing`: the workers no longer have them, and no download is known.
 */
export type Download = "none" | "due" | "partial" | "here" | "elsewhere" | "missing";

/** The state of a task, as this computer knows it without asking the room. */
export interface LocalState {
  /** `unknown` if it has no journal, and no end of it was seen. */
  readonly state: TaskState | "unknown";
  /** Whether it has failed because its machine or trainer died. */
  readonly isLost: boolean;
  readonly download: Download;
  /** Whether a `partial` download has saved and recorded everything, and needs no worker to finish. */
  readonly needsOnlyCleanup: boolean;
  readonly predictions: PredictionsOrigin;
  /** Whether a watch must still follow it, to save its results or to add them to its table. */
  readonly isOwed: boolean;
}

const RECORDED_STATES = {
  running: "unknown",
  done: "succeeded",
  failed: "failed",
  cancelled: "cancelled",
  lost: "failed",
} as const satisfies Record<RecordedStatus, LocalState["state"]>;

export function localState(files: TaskFiles): LocalState {
  const { task, record, predictions } = files;
  const state = stateOf(files);
  const download = downloadOf(files, state);
  const isOwed = isOwedByWatch(files, state, download);
  const isLost = state === "failed" && (task ? isLostTask(task) : record?.standing === "lost");
  // A video's provenance is written after all its files are in place.
  const needsOnlyCleanup = download === "partial" && predictions === "own" &&
    task !== undefined && fetchedRun(task.record) !== undefined;
  return { state, isLost, download, needsOnlyCleanup, predictions, isOwed };
}

/** Returns a task's state in the words of a run's notes. */
export function recordedStatus({ state, isLost }: LocalState): RecordedStatus {
  if (state === "succeeded") return "done";
  if (state === "failed") return isLost ? "lost" : state;
  return state === "cancelled" ? state : "running";
}

/** Only a task without a journal is judged by what this computer has seen of it. */
function stateOf({ task, record, predictions }: TaskFiles): LocalState["state"] {
  if (task !== undefined) return taskState(task);
  if (predictions === "own") return "succeeded";
  return record === undefined ? "unknown" : RECORDED_STATES[record.standing];
}

/** A staging folder wins, because some builds up to 0.2.0 recorded a download before they saved it. */
function downloadOf(files: TaskFiles, state: LocalState["state"]): Download {
  const { task, record, isStaged, predictions } = files;
  if (isStaged) return "partial";
  if (predictions === "own") return "here";
  if (state === "queued" || state === "running") return "none";
  if (record?.home !== undefined && (task === undefined || isCurrent(record, task))) return "here";
  if (task !== undefined && fetchedRun(task.record) !== undefined) return "elsewhere";
  if (state !== "succeeded") return "none";
  return task !== undefined && isForgottenTask(task) ? "missing" : "due";
}

/** Predictions of another job or program are never replaced, so they leave nothing to save. */
function isOwedByWatch(
  { predictions, isUnassessed }: TaskFiles,
  state: LocalState["state"],
  download: Download,
): boolean {
  if (download === "partial") return true;
  if (predictions === "foreign" || predictions === "unrecorded") return false;
  if (predictions === "own") return isUnassessed;
  if (download === "due" || state === "queued" || state === "running") return true;
  return predictions === "unread" && state === "succeeded" && isUnassessed;
}

/** Returns whether the notes are about the run that counts, and not one that was replaced. */
function isCurrent({ job_id: runId }: RunRecordState, task: Task): boolean {
  const run = validResults(task)[0] ?? newestRun(task.record);
  return run === undefined || run.number <= runNumberOf(runId);
}
