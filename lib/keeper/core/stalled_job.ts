/**
 * Ends a job that makes no progress, because the machine with its inputs, its model or a suitable GPU
 * never comes back. The room cannot tell such a machine from one that is off, so only time decides.
 */

import type { JobId } from "../../base/id.ts";
import { DAY_MS } from "../../base/time.ts";
import { parentJobId, type TaskRecord } from "../../protocol/job/task.ts";
import { expectedTasks, submittedTasks } from "./job_summary.ts";
import { nextStep, type RoomFacts } from "./next_step.ts";
import { lastEventMs } from "./task_expiry.ts";
import { isFinished, startFault, type Task, taskState } from "./task_record.ts";
import type { Dependencies } from "./task_results.ts";

/** Lower: a holiday ends jobs. Higher: the inputs of a job that cannot run stay longer. */
export const STALL_DAYS = 60;
/**
 * The hourly checks in a row that must find a job stalled. They give a lab that was switched off, asleep
 * or cut off a day to start it.
 */
const CHECKS_MIN = 24;
/** Leaves room for the rest of the reason, which a record limits to 1,000 characters. */
const FAULT_LENGTH_MAX = 900;

/** A fact to add to a task's record. */
export interface StallChange {
  readonly id: JobId;
  readonly record: Partial<TaskRecord>;
}

/**
 * Returns the date at which a waiting task fails. While it waits for another job, that job's deadline
 * applies instead.
 *
 * @param activeAtMs The last event of any task of its job.
 */
export function deadlineMs({ info }: Task, dependencies: Dependencies, activeAtMs: number): number {
  const awaited = dependencies.flatMap((task) =>
    task && parentJobId(task.info.id) !== parentJobId(info.id) ? task : []
  );
  if (awaited.some((task) => !isFinished(taskState(task)))) return Infinity;
  return Math.max(activeAtMs, ...awaited.map(lastEventMs)) + STALL_DAYS * DAY_MS;
}

/** Returns why a task fails at its deadline. */
export function stallReason(task: Task): string {
  const cause = startFault(task)?.slice(0, FAULT_LENGTH_MAX) ??
    "no suitable worker was free, or the computer with its files was offline";
  return `It could not start for ${STALL_DAYS} days: ${cause}`;
}

/** Finds the stalled jobs of one worker. */
export class StalledJobs {
  /** How many checks in a row have found each job stalled. */
  #counts = new Map<JobId, number>();

  /**
   * Returns the changes that end them: waiting tasks fail, and missing ones count as cancelled. It is
   * called once an hour.
   *
   * @param tasks All tasks of the worker, or none while it is cut off from the room.
   */
  check(tasks: Iterable<Task>, room: RoomFacts, wallMs: number): StallChange[] {
    const earlier = this.#counts;
    this.#counts = new Map();
    return [...Map.groupBy(tasks, ({ info }) => parentJobId(info.id))].flatMap(([jobId, own]) => {
      const changes = endingChanges(own, room, wallMs);
      const count = (earlier.get(jobId) ?? 0) + 1;
      if (changes.length > 0) this.#counts.set(jobId, count);
      return count > CHECKS_MIN ? changes : [];
    });
  }
}

function endingChanges(tasks: readonly Task[], room: RoomFacts, wallMs: number): StallChange[] {
  const [first] = tasks;
  const isInTime = (task: Task) =>
    wallMs < room.deadlineMs(task) || nextStep(task, room).actor === "runner";
  if (first === undefined || tasks.some(isInTime)) return [];
  // This dates the end, for the webhook.
  const trouble = { at_ms: wallMs, reason: `Nothing has run for ${STALL_DAYS} days` };
  const failures = tasks.filter((task) => !isFinished(taskState(task)))
    .map((task) => ({ id: task.info.id, record: { failure: stallReason(task), trouble } }));
  if (tasks.length >= expectedTasks(tasks)) return failures;
  const job_withdrawn = (submittedTasks(tasks) ?? first.info.count) - tasks.length;
  return [...failures, { id: first.info.id, record: { job_withdrawn, trouble } }];
}
