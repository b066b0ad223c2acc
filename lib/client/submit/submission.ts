/** Submits a job, and either follows it meanwhile or waits until workers hold it. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import type { Task } from "../../keeper/core/task_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { studyOf } from "../../planning/study.ts";
import { type Observer, operationSignal, type RoomConnection } from "../connection/job_context.ts";
import { BatchDelivery, plannedView } from "../follow/batch_delivery.ts";
import { exportsAmong, makersOf, readPlacedVideos } from "../follow/batch_quality.ts";
import { reportBatch } from "../follow/batch_report.ts";
import { saveDownloadedFlags } from "../follow/downloaded_flags.ts";
import { Following, type FollowOptions } from "../follow/following.ts";
import { awaitHandOver, type JobHandOver, onceStored } from "../tasks/hand_over.ts";
import { withdrawTasks } from "../tasks/job_ending.ts";
import { localJobOf } from "../study/study_videos.ts";
import type { BatchResult, FollowResult } from "../view/follow_result.ts";
import type { BatchVideoView, ObservedEvent } from "../view/job_event.ts";
import { planReattachMs, tellKeeping } from "./prepared_plan.ts";
import { type JobSubmitter, type SubmitParts, UnkeptParts } from "./submitter.ts";

/** A job that was handed over to workers, as far as they accepted it. */
export interface DetachedJob {
  /**
   * For a resumed batch without new tasks, the first job that it continues. Absent if it has no
   * task.
   */
  readonly jobId: JobId | undefined;
  readonly handOver: JobHandOver | undefined;
  /** Present for a batch that was just submitted. */
  readonly batch?: {
    /** With `resume`, some may belong to earlier jobs. */
    readonly taskIds: readonly JobId[];
    readonly videos: readonly BatchVideoView[];
    /** Set if all videos had predictions already. */
    readonly end?: FollowResult;
  };
}

/**
 * Submits a job, follows it and downloads its results.
 *
 * @throws {Failure} If it has no usable results. A batch reports that for each video instead.
 */
export async function submitAndFollow(
  submitter: JobSubmitter,
  connection: RoomConnection,
  options: FollowOptions,
): Promise<FollowResult> {
  await submitter.rememberStudy(connection);
  const finished = await finishedBatch(submitter, connection, options);
  if (finished !== undefined) return finished;
  let hasStarted = false;
  const watch = (given: ObservedEvent) => {
    hasStarted ||= given.event.type === "started";
    options.watch(given);
  };
  const failed = new AbortController();
  const signal = AbortSignal.any([operationSignal(connection, options), failed.signal]);
  const given = { ...options, watch, signal };
  return await withFollowing(
    submitter,
    connection,
    given,
    () => hasStarted,
    async (following, parts) => {
      const { jobId, taskIds, plan } = submitter;
      const { keeper } = parts.context;
      using listeners = new DisposableStack();
      let isSubmitted = false;
      const submitting = submitter.run(parts).then(() => {
        isSubmitted = true;
        if (plan.videos !== undefined && keeper.tasksOf(jobId).length > 0) {
          const report = () => watch({ event: { type: "stored", jobId } });
          listeners.use(onceStored(taskIds, keeper, report));
        }
        keeper.wake();
      });
      const ending = following.end(() => isSubmitted);
      await Promise.all(
        [submitting, ending].map((one) => one.catch((error) => failed.abort(error))),
      );
      failed.signal.throwIfAborted();
      return await ending;
    },
  );
}

/**
 * Submits a job, and waits until workers hold it.
 *
 * @throws {Failure} If no worker would run it. A batch reports that for each video instead.
 */
export async function submitAndDetach(
  submitter: JobSubmitter,
  connection: RoomConnection,
  observer: Observer,
): Promise<DetachedJob> {
  const { jobId, taskIds } = submitter;
  await submitter.rememberStudy(connection);
  const end = await finishedBatch(submitter, connection, observer);
  if (end !== undefined) {
    return { jobId: undefined, handOver: undefined, batch: { taskIds, videos: end.videos, end } };
  }
  const hasRun = ({ record }: Task) => record.runs.length > 0;
  const hasStarted = (keeper: LocalKeeper) => keeper.tasksOf(jobId).some(hasRun);
  return await withFollowing(
    submitter,
    connection,
    observer,
    hasStarted,
    async ({ delivery }, parts) => {
      await submitter.run(parts);
      const jobIds = taskIds.map(parentJobId);
      return {
        jobId: jobIds.includes(jobId) ? jobId : jobIds[0],
        handOver: await awaitHandOver(taskIds, parts.context.keeper, parts.signal),
        ...(delivery instanceof BatchDelivery && { batch: { taskIds, videos: delivery.videos } }),
      };
    },
  );
}

/** A batch whose videos all have predictions needs no connection. */
async function finishedBatch(
  { jobId, plan }: JobSubmitter,
  { store, options: { log } }: RoomConnection,
  observer: Observer,
): Promise<BatchResult | undefined> {
  if (!plan.videos?.every(({ found }) => found !== undefined)) return undefined;
  const videos = plan.videos.map(plannedView);
  observer.watch({ event: { type: "videos", from: 0, videos } });
  const placed = await readPlacedVideos(videos, plan.videos.map(({ place }) => place));
  const table = { log, study: studyOf(plan.description), known: store.predictions };
  const makers = makersOf(placed);
  const end = {
    type: "videos",
    jobId: undefined,
    earlierJobId: localJobOf(makers.values(), store),
    ...await reportBatch(jobId, { videos, placed, all: placed }, table),
    makers,
    exports: exportsAmong(placed),
  } as const;
  await saveDownloadedFlags(jobId, end, store, log);
  return end;
}

/** Interrupting `work` withdraws a job that has not started. The submitted videos of a batch stay. */
async function withFollowing<T>(
  submitter: JobSubmitter,
  connection: RoomConnection,
  options: FollowOptions,
  hasStarted: (keeper: LocalKeeper) => boolean,
  work: (following: Following, parts: SubmitParts) => Promise<T>,
): Promise<T> {
  const { jobId, plan } = submitter;
  const { videos } = plan;
  const signal = operationSignal(connection, options);
  await using _ahead = submitter.readAhead((event) => options.watch({ event }), signal);
  const context = await connection.open();
  await context.keeper.look();
  await tellKeeping(plan, context.keeper, signal);
  const target = videos ? undefined : plan.request;
  const reattachMs = planReattachMs(plan);
  await using following = new Following(jobId, context, target, { ...options, reattachMs });
  const { delivery } = following;
  if (delivery instanceof BatchDelivery) delivery.plan(videos ?? [], plan.description);
  try {
    return await work(following, { context, delivery, signal });
  } catch (error) {
    const isInterrupted = error === signal.reason && !(error instanceof Failure);
    const isAbandoned = videos === undefined && isInterrupted && !hasStarted(context.keeper);
    if (isAbandoned || error instanceof UnkeptParts) {
      await withdrawTasks(submitter.taskIds, context);
    }
    throw error;
  }
}
