/** Tells the keepers what has become of tasks on this computer. */

import type { JobId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { withdrawalNotice } from "../../keeper/core/job_summary.ts";
import { runChange, type Task, taskState, validResults } from "../../keeper/core/task_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { isShard, taskIds } from "./task_traits.ts";

/** The longest that a command delays its end to tell a keeper about failures. */
const FAILURE_REPORT_MS = 10 * SECOND_MS;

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
