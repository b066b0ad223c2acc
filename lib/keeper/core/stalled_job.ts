/**
 * Ends a job that makes no progress, because the machine with its inputs, its model or a suitable GPU
 * never comes back. The room cannot tell such a machine from one that is off, so only time decides.
 */

import type { JobId } from "../../base/id.ts";
import { addMs, DAY_MS, FAR_PAST, HOUR_MS, type Instant } from "../../base/time.ts";
import type { TaskRecord } from "../../protocol/job/task.ts";
import { expectedTasks, submittedTasks } from "./job_summary.ts";
import { lastEventMs } from "./task_expiry.ts";
import { currentTrouble, isFinished, type Task, taskState } from "./task_record.ts";

/** Lower: a holiday ends jobs. Higher: the results of their finished tasks expire first. */
const STALL_DAYS = 60;
/**
 * The hourly checks in a row that must find a job stalled. They give a lab that was switched off, asleep
 * or cut off a day to start it.
 */
const CHECKS_MIN = 24;
/** Leaves room for the rest of the reason, which a record limits to 1,000 characters. */
const TROUBLE_LENGTH_MAX = 900;

/** What a check depends on besides the jobs. */
export interface StallInfo {
  readonly wallMs: number;
  /** Whether the keeper sees the room. */
  readonly isWatching: boolean;
  taskOf(id: JobId): Task | undefined;
}

/** A fact to add to a task's record. */
export interface StallChange {
  readonly id: JobId;
  readonly record: Partial<TaskRecord>;
}

/** Finds the stalled jobs of one keeper. */
export class StalledJobs {
  #checkAt: Instant = FAR_PAST;
  /** How many checks in a row have found each job stalled. */
  #counts = new Map<JobId, number>();

  /**
   * Returns the changes that end them: queued tasks fail, and missing ones count as cancelled.
   *
   * @param jobs Lists the tasks of each job. It is called once an hour.
   */
  check(
    jobs: () => ReadonlyMap<JobId, readonly Task[]>,
    info: StallInfo,
    now: Instant,
  ): StallChange[] {
    if (now < this.#checkAt) return [];
    this.#checkAt = addMs(now, HOUR_MS);
    const earlier = this.#counts;
    this.#counts = new Map();
    return [...info.isWatching ? jobs() : []].flatMap(([jobId, tasks]) => {
      const changes = endingChanges(tasks, info);
      const count = (earlier.get(jobId) ?? 0) + 1;
      if (changes.length > 0) this.#counts.set(jobId, count);
      return count > CHECKS_MIN ? changes : [];
    });
  }
}

function endingChanges(tasks: readonly Task[], { wallMs, taskOf }: StallInfo): StallChange[] {
  const [first] = tasks;
  if (first === undefined) return [];
  const own = new Set(tasks.map(({ info }) => info.id));
  const awaited = [...new Set(tasks.flatMap(({ info }) => info.after)).difference(own)]
    .flatMap((id) => taskOf(id) ?? []);
  const isRecent = (task: Task) =>
    taskState(task) === "running" || wallMs - lastEventMs(task) < STALL_DAYS * DAY_MS;
  if (tasks.some(isRecent) || awaited.some((one) => isRecent(one) || !isFinished(taskState(one)))) {
    return [];
  }
  // This dates the end, for the webhook.
  const trouble = { at_ms: wallMs, reason: `Nothing has run for ${STALL_DAYS} days` };
  const failures = tasks.filter((task) => taskState(task) === "queued")
    .map((task) => ({ id: task.info.id, record: { failure: stallReason(task), trouble } }));
  if (tasks.length >= expectedTasks(tasks)) return failures;
  const job_withdrawn = (submittedTasks(tasks) ?? first.info.count) - tasks.length;
  return [...failures, { id: first.info.id, record: { job_withdrawn, trouble } }];
}

function stallReason(task: Task): string {
  const cause = currentTrouble(task)?.slice(0, TROUBLE_LENGTH_MAX) ??
    "no suitable worker was free, or the computer with its files was offline";
  return `It could not start for ${STALL_DAYS} days: ${cause}`;
}
