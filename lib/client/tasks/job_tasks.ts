/** Finds the tasks of a job, and the workers that have their runs. */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import type { ProgressWatcher } from "../../remote/run/event.ts";
import { withdrawalNotice } from "../../keeper/core/job_summary.ts";
import { sourcesOf, workersToAsk } from "../../keeper/core/run_sources.ts";
import type { KeptTask } from "../../keeper/core/task_decision.ts";
import {
  isFinished,
  newestRun,
  runChange,
  type Task,
  taskState,
  validResults,
} from "../../keeper/core/task_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { shownOwner } from "../../protocol/name/peer_name.ts";
import { adoptOldJob, importOldCopy, isOldJob } from "../compat/old_jobs.ts";
import type { JobContext } from "../connection/job_context.ts";
import { activeRuns } from "../view/active_runs.ts";

/** The longest that a command delays its end to tell a keeper about failures. */
const FAILURE_REPORT_MS = 10 * SECOND_MS;

/** Where a task's log and files are now. */
export interface RunPlace {
  /** Absent if it has never run. */
  readonly runId: JobId | undefined;
  readonly workers: readonly PeerId[];
  /** Whether a later run may still start. */
  readonly mayRun: boolean;
}

/**
 * Loads the records of jobs from this computer and from their keepers, and keeps them up to date.
 *
 * @param drives Whether this process restarts their tasks if no worker does.
 * @throws {Failure} If the room is unreachable.
 */
export async function subscribeToJobs(
  ids: readonly JobId[],
  context: JobContext,
  { drives = false } = {},
): Promise<void> {
  const jobIds = [...new Set(ids.map(parentJobId))];
  const model = jobIds.find(isPublicationId);
  if (model) {
    throw new UsageError(`${model} is a published model, not a job. Run \`sleap-rtc models\`.`);
  }
  for (const id of jobIds) await importOldCopy(id, context);
  await context.keeper.subscribe(jobIds, { drives });
}

/** Returns the known tasks of a job, or the one task that `id` names. */
export function knownTasks(id: JobId, keeper: LocalKeeper): KeptTask[] {
  const own = keeper.scheduler.get(jobOfRunId(id));
  return own === undefined ? keeper.tasksOf(id) : [own];
}

/**
 * Returns the tasks of a subscribed job. It has none while it is in the queue without a keeper.
 *
 * @throws {Failure} If no worker of this room has the job, or it is someone else's.
 */
export async function findTasks(
  id: JobId,
  context: JobContext,
  watch?: ProgressWatcher,
): Promise<KeptTask[]> {
  const { keeper } = context;
  if (knownTasks(id, keeper).length > 0) return knownTasks(id, keeper);
  await adoptOldJob(id, context, watch).catch((cause: unknown) => {
    const { peerId: client_id, membership: { pass } } = keeper.session;
    const other = pass && activeRuns(keeper.list, { client_id, pass })
      .find(({ jobId, isOurs }) => !isOurs && parentJobId(jobId) === parentJobId(id));
    if (!(cause instanceof Failure) || !other?.owner) throw cause;
    // The workers' refusals add nothing, and would be printed if they were kept as the cause.
    const owner = shownOwner(other.owner);
    throw new Failure(
      cause.kind,
      `${id} belongs to someone else (${owner}). Ask them, or the room's owner.`,
    );
  });
  return knownTasks(id, keeper);
}

/** Returns whether these are the tasks of a whole batch. */
export function isBatch(id: JobId, [first]: readonly Task[]): boolean {
  return first !== undefined && first.info.id !== jobOfRunId(id) && first.info.part === undefined;
}

/** Returns whether a task predicts a range of a video, which only the merge reads. */
export function isShard({ info }: Task): boolean {
  return info.part?.role === "shard";
}

/** Returns whether a task gets another run if its worker is lost. */
export function mayRestart(task: Task): boolean {
  return task.info.runs_max > 1 && !isOldJob(task);
}

/** Returns the IDs of tasks. */
export function taskIds(tasks: readonly Task[]): JobId[] {
  return tasks.map(({ info }) => info.id);
}

/** Returns the tasks that are queued or running. */
export function unfinished<One extends Task>(tasks: readonly One[]): One[] {
  return tasks.filter((task) => !isFinished(taskState(task)));
}

/**
 * Returns a task's authoritative run, and the live workers that have it.
 *
 * @throws {Failure} If no worker of this room has the task, or it is someone else's.
 */
export async function locateRun(id: JobId, context: JobContext): Promise<RunPlace> {
  const { keeper } = context;
  const { presence } = keeper.scheduler;
  const [task] = await findTasks(id, context);
  if (task === undefined) return { runId: undefined, workers: [], mayRun: true };
  const run = sourcesOf(task, keeper)[0]?.run ?? newestRun(task.record);
  const isKept = task.record.holders.some(({ worker }) => presence.keepsTasks(worker));
  return {
    runId: run && keeper.store.runId(task.info.id, run),
    workers: run === undefined ? [] : workersToAsk(run, presence),
    mayRun: !isFinished(taskState(task)) &&
      (run === undefined || (isKept && run.number < task.info.runs_max)),
  };
}

/** Marks shards as downloaded, so that workers can delete them. No client really downloads them. */
export function releaseShards(tasks: readonly Task[], keeper: LocalKeeper): void {
  for (const task of tasks.every(isShard) ? [] : tasks.filter(isShard)) {
    const { info } = task;
    const [run] = validResults(task);
    if (run === undefined || keeper.scheduler.isAwaited(info.id)) continue;
    keeper.record(info.id, runChange(run, { is_fetched: true }));
  }
}

/**
 * Tells the keepers of these tasks' jobs about tasks that were cancelled before their handover.
 *
 * @returns The tasks whose records carry the news.
 */
export function reportWithdrawals(ids: readonly JobId[], keeper: LocalKeeper): JobId[] {
  const notices = [...new Set(ids.map(parentJobId))]
    .flatMap((jobId) => withdrawalNotice(keeper.tasksOf(jobId)) ?? []);
  for (const { id, change } of notices) keeper.record(id, change);
  return notices.map(({ id }) => id);
}

/**
 * Waits until a keeper has the records of a job's tasks that have failed on this computer. It would
 * otherwise wait for them, and never report the job's end.
 */
export async function awaitFailureReports(
  jobId: JobId,
  keeper: LocalKeeper,
  signal: AbortSignal,
): Promise<void> {
  const isUnreported = (id: JobId) =>
    keeper.scheduler.operationsOf(id).some(({ type }) => type === "replicate");
  const failed = taskIds(keeper.tasksOf(jobId).filter((task) => taskState(task) === "failed"));
  await keeper.waitFor("a worker to record the failures", () => !failed.some(isUnreported), {
    limitMs: FAILURE_REPORT_MS,
    signal,
  });
}
