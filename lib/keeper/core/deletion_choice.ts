/**
 * Decides which stored items are due for deletion, from a listing of their folder and the task records.
 * `../retention_pass.ts` makes the listing, and `files/core/retention.ts` has the periods.
 *
 * Age alone never removes a result that another task still needs. A prediction may wait in the queue
 * for longer than a downloaded model is kept, and would otherwise fail when its turn comes.
 */

import type { JobId } from "../../base/id.ts";
import { type ClockRecord, hasExpired } from "../../files/core/clock_gaps.ts";
import { expiryMs, type Retained, surplusOf } from "../../files/core/retention.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { awaitsDownload, lastEventMs, taskExpiryMs } from "./task_expiry.ts";
import { needsDependencies, type Task } from "./task_record.ts";

/** Why an item is to be removed now. A second clock must confirm that it has `expired`. */
export type DeletionCause = "expired" | "surplus";

/** A file or folder, and the job or task that it is named after. */
export interface TaskFile {
  readonly id: JobId | undefined;
  readonly path: string;
  readonly sinceMs: number;
  /** A `copy` is the folder with a task's inputs and checkpoints. */
  readonly type: "journal" | "copy" | "record" | "other";
}

/** The task records of one folder. */
export interface TaskIndex {
  readonly tasks: ReadonlyMap<JobId, Task>;
  readonly jobs: ReadonlyMap<JobId, readonly Task[]>;
  /** The tasks whose results other tasks need, and their runs. */
  readonly awaited: ReadonlySet<JobId>;
  readonly awaitedRuns: ReadonlySet<JobId>;
}

/** What a worker's folder holds. */
export interface WorkerListing {
  /** The folders of runs, which have a `job`, and partial uploads and notices. */
  readonly stored: readonly (Retained & { path: string; job?: { readonly jobId: JobId } })[];
  readonly journals: readonly TaskFile[];
  /** Copies that belong to no known task. */
  readonly orphans: readonly (Retained & { path: string })[];
}

/** What a laptop's folder holds. */
export interface LaptopListing {
  /** Journals, copies and the other files that expire together with their job. */
  readonly taskFiles: readonly TaskFile[];
  readonly history: readonly HistoryRecord[];
  /** Files that belong to no job, and expire by their own age. */
  readonly caches: readonly TaskFile[];
}

/** A laptop's record that has only runs, dated by the last one's start. Only their number is limited. */
export interface HistoryRecord extends TaskFile {
  readonly isUnfetched: boolean;
  readonly hasFailed: boolean;
}

/** Returns the paths to delete on a worker. A journal stands for all files of its job. */
export function dueOnWorker(
  { stored, journals, orphans }: WorkerListing,
  index: TaskIndex,
  { clock, keepDays }: { readonly clock: ClockRecord; readonly keepDays: number },
): Map<string, DeletionCause> {
  const unneeded = stored.filter(({ job }) => !job || !index.awaitedRuns.has(job.jobId));
  const isOld = (item: Retained) => hasExpired(clock, item.sinceMs, expiryMs(item, keepDays));
  const mayForget = (task: Task) =>
    !index.awaited.has(task.info.id) &&
    hasExpired(clock, lastEventMs(task), taskExpiryMs(task, keepDays));
  const forgotten = journals.filter(({ id }) => id && index.jobs.get(id)?.every(mayForget));
  return causes([...[...unneeded, ...orphans].filter(isOld), ...forgotten], surplusOf(unneeded));
}

/** Returns the paths to delete on a laptop. */
export function dueOnLaptop(
  { taskFiles, history, caches }: LaptopListing,
  index: TaskIndex,
  nowMs: number,
): Map<string, DeletionCause> {
  const isOld = (file: TaskFile) => isOldOnLaptop(file, nowMs);
  const isOver = (task: Task) =>
    !needsDependencies(task) && !awaitsDownload(task) && !index.awaited.has(task.info.id);
  const ofOldJobs = [...Map.groupBy(taskFiles, jobOfFile)].flatMap(([jobId, files]) => {
    if (jobId === undefined || !files.every(isOld)) return [];
    // A journal without readable tasks stays, because a later release may have written it.
    const hasJournal = files.some(({ id, type }) => type === "journal" && id === jobId);
    return (index.jobs.get(jobId)?.every(isOver) ?? !hasJournal) ? files : [];
  });
  // A run that may have succeeded stays until it is fetched.
  const closed = history.filter((run) => !run.isUnfetched || (run.hasFailed && isOld(run)))
    .map((run) => ({ ...run, retention: "history" } as const));
  return causes([...ofOldJobs, ...caches.filter(isOld)], surplusOf(closed));
}

/** Returns whether a laptop's file is old enough to be removed once its job is over. */
export function isOldOnLaptop({ sinceMs }: TaskFile, nowMs: number): boolean {
  return nowMs > expiryMs({ retention: "record", sinceMs });
}

export function jobOfFile({ id }: TaskFile): JobId | undefined {
  return id && parentJobId(id);
}

function causes(
  expired: readonly { path: string }[],
  surplus: readonly { path: string }[],
): Map<string, DeletionCause> {
  return new Map([
    ...expired.map(({ path }) => [path, "expired"] as const),
    ...surplus.map(({ path }) => [path, "surplus"] as const),
  ]);
}
