/** Sets up the follower and the delivery of a job, and runs them until the job has ended. */

import { stillQueued } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { wasStopped } from "../../keeper/core/job_summary.ts";
import { type Task, taskState } from "../../keeper/core/task_record.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { type JobContext, operationSignal } from "../connection/job_context.ts";
import type { ResultTarget } from "../local/local_tasks.ts";
import { findTasks } from "../tasks/job_tasks.ts";
import { awaitFailureReports } from "../tasks/task_reports.ts";
import { isBatch, isShard } from "../tasks/task_traits.ts";
import type { FollowResult } from "../view/follow_result.ts";
import { BatchDelivery, type BatchObserver, type BatchSelection } from "./batch_delivery.ts";
import { saveDownloadedFlags } from "./downloaded_flags.ts";
import { JobFollower } from "./job_follower.ts";
import { JoinedDelivery } from "./joined_delivery.ts";
import { partTarget } from "./part_results.ts";
import type { FollowSettings } from "./task_driver.ts";
import { checkVanishedFolders } from "./vanished_folder.ts";
import { taskFailure } from "./core/task_failure.ts";

export interface FollowOptions extends BatchObserver, BatchSelection {
  /** Whether to repeat what an earlier command has shown. */
  readonly isFromStart?: boolean | undefined;
  /** How long to keep reconnecting to a lost worker. */
  readonly reattachMs?: number | undefined;
  /** Until this time, in ms since 1970, outages and lost workers are retried, each with a note. */
  readonly persistsUntilMs?: number | undefined;
}

/** Follows one job and delivers its results. */
export class Following implements AsyncDisposable {
  readonly delivery: BatchDelivery | JoinedDelivery;
  readonly #follower: JobFollower;
  readonly #reportFailures: () => Promise<void>;
  readonly #saveFlags: (end: FollowResult) => Promise<void>;

  /**
   * @param target The destination of the results. A batch has none, because each video has its own.
   */
  constructor(
    id: JobId,
    context: JobContext,
    target: ResultTarget | undefined,
    options: FollowOptions,
  ) {
    const { isFetchOnly = false, isFromStart = false, reattachMs = 0, persistsUntilMs } = options;
    const isBatch = target === undefined;
    const settings: FollowSettings = {
      // A batch reports each video's run even when it only downloads.
      isFetchOnly: isFetchOnly && !isBatch,
      isFromStart: isFromStart || isBatch,
      reattachMs,
      waitsForWorkers: isBatch,
      persistsUntilMs,
      onOutage: (reason) =>
        options.watch({ event: { type: "note", note: `Will keep trying: ${reason}` } }),
      signal: operationSignal(context, options),
    };
    this.#follower = new JobFollower(context, settings);
    this.#reportFailures = () =>
      awaitFailureReports(parentJobId(id), context.keeper, settings.signal);
    this.#saveFlags = (end) => saveDownloadedFlags(id, end, context.store, context.options.log);
    this.delivery = isBatch
      ? new BatchDelivery(id, context, this.#follower, options)
      : new JoinedDelivery({
        id,
        context,
        follower: this.#follower,
        emit: (event) => options.watch({ event }),
        target,
        settings,
      });
  }

  /**
   * Waits until every task has an outcome.
   *
   * @param isSubmitted Returns whether this command has finished submitting tasks.
   * @throws {Failure} If the job has no usable results.
   */
  async end(isSubmitted = (): boolean => true): Promise<FollowResult> {
    // The first failed part of a split job ends the following, and must be reported too.
    await this.#follower.run(async () => await this.delivery.step() && isSubmitted())
      .finally(this.#reportFailures);
    const end = await this.delivery.conclude();
    await this.#saveFlags(end);
    return end;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#follower[Symbol.asyncDispose]();
    await this.delivery[Symbol.asyncDispose]();
  }
}

/**
 * Follows a job that was submitted earlier, and downloads its results.
 *
 * @throws {Failure} If it has no usable results. A batch reports that for each video instead.
 */
export async function followJob(
  id: JobId,
  context: JobContext,
  options: FollowOptions,
): Promise<FollowResult> {
  const tasks = await findTasks(id, context, (event) => options.watch({ event }));
  if (tasks.length === 0) throw stillQueued(id);
  const { taskIds: chosen, output, skipsDownloaded } = options;
  const target = chosen !== undefined || isBatch(id, tasks)
    ? undefined
    : await context.store.target(id, output);
  const fetched = tasks.filter((task) => !isShard(task) && taskState(task) !== "cancelled");
  const isSaved = async ({ info }: Task) => {
    if (target === undefined) return false;
    const place = partTarget(info, target, fetched.length);
    const { download } = await context.store.tasks.read(info.id, { place, keeper: context.keeper });
    return download === "here" || download === "elsewhere";
  };
  const saved = skipsDownloaded ? await Promise.all(fetched.map(isSaved)) : [];
  if (saved.length > 0 && saved.every(Boolean)) {
    const failed = fetched.find((task) => taskState(task) === "failed");
    if (failed) throw taskFailure(failed);
    const results = await context.store.tasks.results(id, target);
    return { type: "downloaded", folder: results?.folder, isStoppedEarly: wasStopped(fetched) };
  }
  if (output === undefined) {
    await checkVanishedFolders(id, chosen, context.store, context.options.log);
  }
  await using following = new Following(jobOfRunId(id), context, target, options);
  await following.delivery.load(options);
  return await following.end();
}
