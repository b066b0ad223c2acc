/** Decides which jobs are history: nobody has anything left to do or to keep for them. */

import type { JobId } from "../../base/id.ts";
import { expectedTasks } from "./job_summary.ts";
import { isClosedTask, isForgottenTask, keepersOf, type Task, taskState } from "./task_record.ts";

/** Returns whether a task was downloaded or cancelled, or has ended and is no longer kept. */
export function isSettledTask(task: Task): boolean {
  return isClosedTask(task) || taskState(task) === "failed" && keepersOf(task).length === 0 ||
    taskState(task) === "succeeded" && task.info.after.length === 0 && isForgottenTask(task);
}

/** Returns whether a job has all its tasks, and all are settled. */
export function isSettledJob(tasks: readonly Task[]): boolean {
  return tasks.length > 0 && tasks.length >= expectedTasks(tasks) && tasks.every(isSettledTask);
}

/** Returns the latest date that a list may show as the start of a job. */
export function latestStartMs(jobId: JobId, tasks: readonly Task[]): number {
  return tasks.flatMap(({ info, record }) => [
    info.submitted_at_ms,
    ...info.id === jobId ? record.runs.map(({ at_ms }) => at_ms) : [],
  ]).reduce((latest, ms) => Math.max(latest, ms), 0);
}
