/** Lists a room's jobs, with the states that their keepers have recorded. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { withinOr } from "../../os/deadline.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { decodeNames } from "../../protocol/name/name_encoding.ts";
import { followedRuns, isOldJob } from "../compat/old_jobs.ts";
import type { JobContext } from "../connection/job_context.ts";
import { jobViews } from "../view/job_view.ts";
import { type JobView, taskAsJob, type ViewState } from "../view/task_view.ts";
import { subscribeToJobs } from "./job_tasks.ts";

/** Which jobs to list. All conditions must hold. */
export interface JobFilter {
  /** Only this person's jobs, from any of their computers. */
  readonly mine?: boolean | undefined;
  /** Any of these states. Empty for all. */
  readonly states?: readonly ViewState[] | undefined;
  /** Text in the run name or the input's name, ignoring case. */
  readonly name?: string | undefined;
  /** Only jobs that were submitted or started at or after this time, in ms since 1970. */
  readonly sinceMs?: number | undefined;
  readonly limit?: number | undefined;
}

/** What to list. */
export interface JobQuery extends JobFilter {
  /** Lists the tasks of this job instead of the room's jobs. */
  readonly job?: JobId | undefined;
  /** How long to wait for the keepers' records. The default is to wait for all of them. */
  readonly waitMs?: number;
  /** Called for each unreadable local file. The default is a warning in the log. */
  readonly unread?: (reason: string) => void;
}

/**
 * Returns the running jobs, then the queue, then the finished jobs, newest first. A batch is one
 * job. Other people's jobs are listed while they are queued or running. The room's owner sees all.
 *
 * @throws {Failure} If the room is unreachable, or `query.job` is not in it.
 */
export async function listJobs(context: JobContext, query: JobQuery = {}): Promise<JobView[]> {
  const subscribing = subscribeToListed(context, query);
  await (query.waitMs === undefined ? subscribing : withinOr(subscribing, query.waitMs, undefined));
  return await listedJobs(context, query);
}

/**
 * Asks the keepers for the records that a list needs.
 *
 * @throws {Failure} If the room is unreachable.
 */
export function subscribeToListed(context: JobContext, { job }: JobQuery): Promise<void> {
  return job === undefined ? context.keeper.subscribe("all") : subscribeToJobs([job], context);
}

/**
 * Like {@linkcode listJobs}, from the records that the keeper already has.
 *
 * @throws {Failure} If `query.job` is unknown.
 */
export async function listedJobs(context: JobContext, query: JobQuery): Promise<JobView[]> {
  const jobs = await subscribedJobs(context, query.unread);
  return filterJobs(query.job ? viewWithId(jobs, query.job).tasks.map(taskAsJob) : jobs, query);
}

/** Returns the jobs that the keeper has subscribed to, those in the room's view, and those followed here. */
export async function subscribedJobs(
  { keeper, store, options }: JobContext,
  unread = (reason: string): void => options.log.write("warning", `Skipped one job: ${reason}`),
): Promise<JobView[]> {
  const followed = await store.tasks.followed(unread, keeper);
  const partial = new Map(
    followed.flatMap(({ id, run: { heard, saved } }) =>
      saved && heard.done !== "whole" ? [[id, saved.files.map(({ path }) => path)]] : []
    ),
  );
  return jobViews({
    list: keeper.list,
    self: { client_id: keeper.session.peerId, pass: keeper.session.membership.pass },
    tasks: keeper.jobIds.flatMap((id) => keeper.tasksOf(id)).filter((task) => !isOldJob(task)),
    submissions: await store.submissions(unread),
    followed: followedRuns(followed, options.room.roomId, keeper.list),
    runId: (id, run) => keeper.store.runId(id, run),
    nextStep: (task) => keeper.scheduler.nextStep(task),
    partialResults: (id) => partial.get(id),
  });
}

/** Returns the job, or the task as a job of its own, that has this ID. */
export function findView(jobs: readonly JobView[], id: JobId): JobView | undefined {
  const job = jobs.find(({ jobId }) => parentJobId(jobId) === parentJobId(id));
  if (job !== undefined && jobOfRunId(id) === parentJobId(id)) return job;
  const task = job?.tasks.find(({ jobId }) => jobId === jobOfRunId(id));
  return task && taskAsJob(task);
}

/**
 * Returns the same as {@linkcode findView}.
 *
 * @throws {Failure} If there is no such job or task.
 */
export function viewWithId(jobs: readonly JobView[], id: JobId): JobView {
  const view = findView(jobs, id);
  if (view !== undefined) return view;
  throw new Failure(
    "no_worker",
    `${id} is not queued or running in this room. Run \`sleap-rtc jobs\` to list the jobs.`,
  );
}

/** Returns the jobs that pass `filter`, in their order. */
export function filterJobs(
  jobs: readonly JobView[],
  { mine, states = [], name, sinceMs, limit }: JobFilter,
): JobView[] {
  const fold = (text: string) => decodeNames(text).normalize().toLowerCase();
  return jobs.filter((job) =>
    (!mine || job.isOurs) && (states.length === 0 || states.includes(job.state)) &&
    (name === undefined ||
      [job.runName, job.title, job.input].some((text) =>
        text && fold(text).includes(fold(name))
      )) &&
    // Other people's running jobs have no known start.
    (sinceMs === undefined || (job.startedAtMs ?? Infinity) >= sinceMs)
  ).slice(0, limit);
}
