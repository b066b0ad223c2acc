/** Decides for how long a keeper remembers a task. */

import { DAY_MS } from "../../base/time.ts";
import { expiryMs, SPARE_DAYS } from "../../files/core/retention.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { workersWith } from "./run_copies.ts";
import {
  isClosedTask,
  isEndingConfirmed,
  isFinished,
  type Task,
  taskState,
  validResults,
} from "./task_record.ts";

/**
 * For how long an ending is remembered while somebody may not have heard of it. It must exceed the time
 * for which a laptop may restart a task, which is `STALL_DAYS`.
 */
export const ENDING_DAYS = 90;

/**
 * Returns whether a worker may have results of a task that its owner has not downloaded. A training
 * that has failed may have left a model or a checkpoint.
 */
export function awaitsDownload(task: Task): boolean {
  if (isClosedTask(task)) return false;
  const salvageable = kindTraits(task.info.kind).trains ? task.record.runs : [];
  const runs = taskState(task) === "succeeded" ? validResults(task) : salvageable;
  return runs.some((run) => workersWith(run).length > 0);
}

/**
 * Returns when a keeper may forget a task. A closed task is remembered for longer while its laptop or a
 * holder has not heard of that, and could come back to run it again. A publication is never forgotten,
 * so that its name is never reused, and neither is a task that awaits its download.
 */
export function taskExpiryMs(task: Task, keepDays?: number): number {
  const isOver = isFinished(taskState(task)) && !awaitsDownload(task);
  if (isPublicationId(task.info.id) || !isOver) return Infinity;
  const sinceMs = lastEventMs(task);
  // The laptop may have acknowledged this task before its job was ended, and still have the others.
  const guardsJob = task.record.job_request !== undefined && task.record.request === undefined;
  if (isEndingConfirmed(task) && !guardsJob) {
    return expiryMs({ retention: "spare", sinceMs }, keepDays);
  }
  return sinceMs + Math.max(ENDING_DAYS, keepDays ?? 0) * DAY_MS;
}

/** Returns from when on a holder of any release may have forgotten a task. */
export function earliestExpiryMs(task: Task, keepDays = SPARE_DAYS): number {
  return lastStartMs(task) + Math.min(SPARE_DAYS, keepDays) * DAY_MS;
}

/**
 * Returns when a task was submitted, or its last run started. Unlike the date of an end, this is never
 * too late: a keeper that learns of an end after weeks records the date on which it did.
 */
export function lastStartMs({ info, record }: Task): number {
  return Math.max(info.submitted_at_ms, ...record.runs.map(({ at_ms }) => at_ms));
}

/** Returns when a task was submitted, or its last run started or ended. */
export function lastEventMs({ info, record }: Task): number {
  return Math.max(info.submitted_at_ms, ...record.runs.map((run) => run.end?.at_ms ?? run.at_ms));
}
