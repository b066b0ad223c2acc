/** Decides for how long a keeper remembers a task. */

import { expiryMs } from "../../files/core/retention.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { isClosedTask, isFinished, type Task, taskState } from "./task_record.ts";

/** Returns when a finished task's results expire, or `Infinity` if it has not finished. */
export function resultExpiryMs(task: Task, keepDays?: number): number {
  if (!isFinished(taskState(task))) return Infinity;
  return expiryMs({ retention: "unfetched", sinceMs: lastEventMs(task) }, keepDays);
}

/**
 * Returns when a keeper may forget a task. A closed task is remembered for the full period while one
 * of its holders has not heard of that, and could come back to run it again. A publication
 * is never forgotten, so that its name is never reused.
 */
export function taskExpiryMs(task: Task, keepDays?: number): number {
  if (isPublicationId(task.info.id)) return Infinity;
  const isAgreed = isClosedTask(task) && task.record.holders.every(({ has }) => has === "nothing");
  if (isAgreed) return earliestExpiryMs(task, keepDays);
  if (!isClosedTask(task)) return resultExpiryMs(task, keepDays);
  return expiryMs({ retention: "unfetched", sinceMs: lastEventMs(task) }, keepDays);
}

/** Returns when a task's holders may forget it at the earliest, if they agree that it is closed. */
export function earliestExpiryMs(task: Task, keepDays?: number): number {
  return expiryMs({ retention: "spare", sinceMs: lastEventMs(task) }, keepDays);
}

/** Returns when a task was submitted, or its last run started or ended. */
export function lastEventMs({ info, record }: Task): number {
  return Math.max(info.submitted_at_ms, ...record.runs.map((run) => run.end?.at_ms ?? run.at_ms));
}
