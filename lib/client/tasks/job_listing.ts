/** Lists a room's jobs, with the states that their keepers have recorded. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { settledJobs } from "../../keeper/settled_jobs.ts";
import { withinOr } from "../../os/deadline.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobParty } from "../../protocol/member/job_access.ts";
import { EVERYONE } from "../../protocol/member/person.ts";
import { peerIdSchema } from "../../protocol/name/name.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { seatsOf } from "../../protocol/worker/pool.ts";
import { followedRuns, isAdoptedTask } from "./unkept_job.ts";
import type { JobContext } from "../connection/job_context.ts";
import { refusalsIn } from "../local/refused_downloads.ts";
import { activeRuns } from "../view/active_runs.ts";
import type { JobRow } from "../view/job_row.ts";
import { jobViews } from "../view/job_view.ts";
import { withRefusals } from "../view/refused_view.ts";
import { isActive, type JobView, taskAsJob, type ViewState } from "../view/task_view.ts";
import { subscribeToJobs } from "./job_tasks.ts";

/** By how much a search widens among the settled jobs. Lower: more rounds; higher: more needless reads. */
const SEARCH_GROWTH = 8;
/** A member to whom no job belongs: its invite is shared, and its ID is bound to no key. */
const ONLOOKER: JobParty = { client_id: peerIdSchema.parse("onlooker"), pass: { name: EVERYONE } };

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
  /** Settled jobs may be left out once the list has this many of the person's newest finished jobs. */
  readonly ownFinishedMin?: number;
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
  const { keeper, options } = context;
  const { job, limit, ownFinishedMin, sinceMs = -Infinity, waitMs } = query;
  const wanted = limit ?? ownFinishedMin ?? Infinity;
  const isPartial = job === undefined && isPartialList(query);
  const settled = isPartial ? await settledJobs(options.jobsFolder) : new Map<JobId, number>();
  const skipped = new Set(settled.keys());
  const candidates = [...settled].filter(([, startMs]) =>
    !isOnlyActive(query) && startMs >= sinceMs
  )
    .toSorted(([, one], [, other]) => other - one);
  const reasons = new Set<string>();
  // Settled jobs are loaded from the newest on, until no older one could be in the list.
  for (let more = Math.max(1, wanted);; more *= SEARCH_GROWTH) {
    for (const [id] of candidates.splice(0, more)) skipped.delete(id);
    const subscribing = subscribeToListed(context, query, skipped);
    await (waitMs === undefined ? subscribing : withinOr(subscribing, waitMs, undefined));
    // A worker may know more of a job than its journal does.
    const revived = skipped.intersection(activeJobIds(keeper).union(new Set(keeper.jobIds)));
    for (const id of revived) skipped.delete(id);
    if (revived.size > 0) continue;
    const isWanted = job === undefined ? (id: JobId) => !skipped.has(id) : isJobOf(job);
    const jobs = selectJobs(
      await subscribedJobs(context, isWanted, (reason) => reasons.add(reason)),
      query,
    );
    const nextMs = candidates[0]?.[1] ?? -Infinity;
    const certain = jobs.filter((view) => limit !== undefined || view.isOurs && !isActive(view))
      .filter((view) => isActive(view) || (view.startedAtMs ?? 0) >= nextMs);
    if (candidates.length > 0 && certain.length < wanted) continue;
    for (const reason of reasons) (query.unread ?? warnOfUnread(context))(reason);
    return jobs;
  }
}

/** Returns whether a list leaves out the oldest settled jobs. */
export function isPartialList(query: JobQuery): boolean {
  return (query.limit ?? query.ownFinishedMin ?? query.sinceMs) !== undefined ||
    isOnlyActive(query);
}

function isOnlyActive({ states = [] }: JobFilter): boolean {
  return states.length > 0 && states.every((state) => isActive({ state }));
}

/** Returns a text that changes with everything that a finished job's view takes from the workers. */
export function workersStamp({ list, scheduler }: LocalKeeper): string {
  return JSON.stringify(list.workers.map((worker) => [
    [worker.peer_id, worker.alive, scheduler.presence.isAlive(worker.peer_id)],
    seatsOf(worker),
  ]));
}

/**
 * Asks the keepers for the records that a list needs.
 *
 * @param skipped Settled jobs that it does not need.
 * @throws {Failure} If the room is unreachable.
 */
export async function subscribeToListed(
  context: JobContext,
  { job }: JobQuery,
  skipped: ReadonlySet<JobId> = new Set(),
): Promise<void> {
  // A record is private, whereas every member has the room's view.
  if (context.options.listsAsMember) await context.keeper.look();
  else if (job === undefined) await context.keeper.subscribe("all", { skipped });
  else await subscribeToJobs([job], context);
}

/**
 * Returns the jobs or tasks that `query` asks for.
 *
 * @throws {Failure} If `query.job` is unknown.
 */
export function selectJobs(jobs: readonly JobView[], query: JobQuery): JobView[] {
  return filterJobs(query.job ? viewWithId(jobs, query.job).tasks.map(taskAsJob) : jobs, query);
}

/** Returns the jobs that the room's view shows as running or queued. */
export function activeJobIds({ list, session }: LocalKeeper): Set<JobId> {
  const runs = activeRuns(list, { client_id: session.peerId, pass: session.membership.pass });
  return new Set(runs.map(({ jobId }) => parentJobId(jobId)));
}

/** Returns a test for the job that a job, task or run belongs to. */
export function isJobOf(id: JobId): (jobId: JobId) => boolean {
  const parent = parentJobId(id);
  return (jobId) => jobId === parent;
}

function warnOfUnread({ options }: JobContext): (reason: string) => void {
  return (reason) => options.log.write("warning", `Skipped one job: ${reason}`);
}

/** Returns the wanted jobs that the keeper has subscribed to, those in the room's view, and those followed here. */
export async function subscribedJobs(
  context: JobContext,
  isWanted: (jobId: JobId) => boolean,
  unread = warnOfUnread(context),
): Promise<JobView[]> {
  const { keeper, store, options } = context;
  const readable = new Map(store.records.readAll(unread, isWanted));
  const refusals = new Map(readable.values().flatMap(refusalsIn));
  const followed = store.tasks.followed(unread, (id) => readable.has(id), keeper);
  const partial = new Map(
    followed.flatMap(({ id, run: { heard, saved } }) =>
      saved && heard.done !== "whole" ? [[id, saved.files.map(({ path }) => path)]] : []
    ),
  );
  const { peerId, membership: { pass } } = keeper.session;
  const self = options.listsAsMember ? ONLOOKER : { client_id: peerId, pass };
  const tasks = keeper.jobIds.filter(isWanted).flatMap((id) => keeper.tasksOf(id))
    .filter((task) => !options.listsAsMember && !isAdoptedTask(task));
  return jobViews({
    list: keeper.list,
    self,
    tasks,
    submissions: await store.submissions(unread, (id) => readable.has(id)),
    followed: options.listsAsMember ? [] : followedRuns(followed, options.room.roomId, keeper.list),
    runId: (id, run) => keeper.store.runId(id, run),
    nextStep: (task) => keeper.scheduler.nextStep(task),
    partialResults: (id) => partial.get(id),
  }).filter(({ jobId }) => isWanted(parentJobId(jobId)))
    .map((job) => withRefusals(job, refusals));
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
export function filterJobs<Job extends JobRow>(
  jobs: readonly Job[],
  { mine, states = [], name, sinceMs, limit }: JobFilter,
): Job[] {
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
