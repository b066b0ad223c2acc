/** Derives a job's state from the records of its tasks. */

import type { JobId } from "../../base/id.ts";
import type { TaskRecord, TaskState } from "../../protocol/job/task.ts";
import { resultRuns, type Task, taskState } from "./task_record.ts";

/** How many of a job's tasks are in each state. */
export type StateCounts = Readonly<Record<TaskState, number>>;

/** The state of a job, and of its tasks. */
export interface JobSummary {
  readonly state: TaskState;
  /** Includes inputs that were never submitted: unusable ones have failed, and the rest are cancelled. */
  readonly counts: StateCounts;
}

/** A job has the first of these states that one of its tasks has. */
const PRECEDENCE: readonly TaskState[] = ["running", "queued", "failed", "cancelled"];

/**
 * Returns how many tasks of a job this machine will have once its submission ends. Only the owner's
 * computer has the withdrawn ones.
 */
export function expectedTasks(tasks: readonly Task[]): number {
  const submitted = submittedTasks(tasks) ?? tasks[0]?.info.count ?? 0;
  const absent = Math.max(0, highest(tasks, "job_withdrawn") - tasks.filter(isWithdrawn).length);
  return Math.max(tasks.length, submitted - absent);
}

/**
 * Returns the change that tells a job's keepers not to wait for its withdrawn tasks. It goes into the
 * record of a task that they have, or will get. The result is `undefined` if there is nothing to tell,
 * or if the room never saw the job.
 */
export function withdrawalNotice(
  tasks: readonly Task[],
): { readonly id: JobId; readonly change: Partial<TaskRecord> } | undefined {
  const job_withdrawn = tasks.filter(isWithdrawn).length;
  const carrier = tasks.findLast(({ record }) => record.holders.length > 0) ??
    tasks.find((task) => !isWithdrawn(task));
  if (job_withdrawn === 0 || carrier === undefined) return undefined;
  // These two are on the job's last task, which may be a withdrawn one.
  const job_size = submittedTasks(tasks);
  const job_rejected = highest(tasks, "job_rejected");
  const change = {
    job_withdrawn,
    ...(job_size !== undefined && { job_size }),
    ...(job_rejected > 0 && { job_rejected }),
  };
  return { id: carrier.info.id, change };
}

/** Returns whether one of the tasks was ended by `stop`. */
export function wasStopped(tasks: readonly Task[]): boolean {
  return tasks.some(({ record }) => resultRuns(record)[0]?.end?.stopped_early);
}

/**
 * Summarizes a job. A job with tasks that have yet to arrive is still queued.
 *
 * @param states Replaces the tasks' own states, if the room's view knows better.
 * @param rejected The unusable inputs, if this is the computer that found them.
 */
export function summarizeJob(
  tasks: readonly Task[],
  { states = tasks.map(taskState), rejected = 0 }: {
    readonly states?: readonly TaskState[];
    readonly rejected?: number;
  } = {},
): JobSummary {
  const counts = { queued: 0, running: 0, succeeded: 0, failed: 0, cancelled: 0 };
  for (const state of states) counts[state]++;
  const unusable = Math.max(rejected, highest(tasks, "job_rejected"));
  const expected = expectedTasks(tasks);
  counts.failed += unusable;
  counts.cancelled += Math.max(0, (tasks[0]?.info.count ?? 0) - expected - unusable);
  const state =
    PRECEDENCE.find((one) => counts[one] > 0 || (one === "queued" && tasks.length < expected)) ??
      "succeeded";
  // `stop` cancels the parts that have not started, and keeps what the others have made.
  const isStopped = state === "cancelled" && tasks[0]?.info.part !== undefined && wasStopped(tasks);
  return { state: isStopped ? "succeeded" : state, counts };
}

/** Returns whether a task was cancelled before any worker had it. */
function isWithdrawn({ record }: Task): boolean {
  return record.request === "cancel" && record.holders.length === 0 && record.runs.length === 0;
}

/** Returns how many tasks were submitted, if the submission ended early. */
export function submittedTasks(tasks: readonly Task[]): number | undefined {
  return tasks.find(({ record }) => record.job_size !== undefined)?.record.job_size;
}

/** Returns a count about the whole job, which any of its tasks may carry. */
export function highest(tasks: readonly Task[], field: "job_rejected" | "job_withdrawn"): number {
  return tasks.reduce((most, { record }) => Math.max(most, record[field] ?? 0), 0);
}
