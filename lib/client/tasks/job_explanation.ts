/** Finds out why a job waits or has failed. */

import { withPolledProgress } from "../view/active_runs.ts";
import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import {
  holderOf,
  newestRunIn,
  type QueueStatus,
  queueStatusOf,
  waitingJob,
} from "../../remote/run/queue_status.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import type { JobContext } from "../connection/job_context.ts";
import { jsonStanding } from "../view/state_label.ts";
import { isActive, type JobView, type TaskView } from "../view/task_view.ts";
import { isJobOf, subscribedJobs, viewWithId } from "./job_listing.ts";
import { jobLog } from "./job_log.ts";
import { subscribeToJobs } from "./job_tasks.ts";
import { findMissingModels } from "./missing_models.ts";

/** Lines from the end of a failed task's log. */
const TAIL_LINES = 10;
/** Failed tasks of a batch whose logs are read. Each may take a new link. */
const FAILURES_MAX = 3;

/** A job's position in its life cycle. `remembered`: it has ended. */
export type WhyAnswer =
  | { readonly type: "waiting"; readonly isPresent: boolean; readonly queueStatus: QueueStatus }
  | { readonly type: "reserved" | "running"; readonly worker: PeerId | undefined }
  | { readonly type: "remembered"; readonly worker: PeerId | undefined; readonly standing: string };

/** Why one task has failed. */
export interface TaskFailure {
  readonly jobId: JobId;
  readonly input: string | undefined;
  readonly reason: string | undefined;
  /** The last lines of its log. */
  readonly log: readonly string[];
  /** Why its log cannot be read. */
  readonly logError: string | undefined;
}

/** The explanation of a job, a task or a batch. */
export interface Explanation {
  /** For a restarted job, the ID of the newest run. */
  readonly jobId: JobId;
  readonly answer: WhyAnswer;
  readonly job: JobView;
  /** For a queued task of a batch, how many others are queued before it. */
  readonly tasksAhead: number;
  /** For a batch, only the first few. */
  readonly failures: readonly TaskFailure[];
}

/**
 * Explains a job, a task or a batch.
 *
 * @throws {Failure} If the room is unreachable, or the job is unknown.
 */
export async function explainJob(context: JobContext, id: JobId): Promise<Explanation> {
  await subscribeToJobs([id], context);
  const jobs = await subscribedJobs(context, isJobOf(id));
  const listed = viewWithId(jobs, id);
  const [view = listed] = await withPolledProgress([listed], context.progress);
  const whole = viewWithId(jobs, parentJobId(id));
  const job = {
    ...view,
    missing: view.missing ?? await findMissingModels(jobOfRunId(id), context),
  };
  const { list } = context.keeper;
  const jobId = newestRunIn(list, id);
  const failures: TaskFailure[] = [];
  for (const task of job.tasks.filter(({ state }) => state === "failed").slice(0, FAILURES_MAX)) {
    failures.push(await failureOf(context, task));
  }
  const at = job.state === "queued" ? whole.tasks.findIndex((task) => task.jobId === job.jobId) : 0;
  const tasksAhead = whole.tasks.slice(0, Math.max(0, at))
    .filter(({ state }) => state === "queued").length;
  return { jobId, answer: whyAnswer(list, jobId, job), job, tasksAhead, failures };
}

/**
 * Returns whether a job is queued, reserved, running or over, from the worker list and the job's
 * view.
 */
export function whyAnswer(list: WorkerList, jobId: JobId, job: TaskView): WhyAnswer {
  const { worker, queueStatus } = job;
  const standing = jsonStanding(job);
  if (!isActive(job)) return { type: "remembered", worker, standing };
  const request = waitingJob(list, jobId);
  if (request !== undefined) {
    const queueStatus = queueStatusOf(list, jobId, request.needs);
    return { type: "waiting", isPresent: request.is_present, queueStatus };
  }
  const holder = holderOf(list, jobId);
  if (holder !== undefined) {
    const type = holder.status === "reserved" ? "reserved" : "running";
    return { type, worker: holder.peer_id };
  }
  if (standing === "running" || standing === "reserved") return { type: standing, worker };
  const unqueued = { position: undefined, waiting: 0, turnAt: undefined, waitReasons: [] };
  return { type: "waiting", isPresent: standing !== "away", queueStatus: queueStatus ?? unqueued };
}

async function failureOf(context: JobContext, task: TaskView): Promise<TaskFailure> {
  const { jobId, input, failure, worker } = task;
  const log: string[] = [];
  let logError: string | undefined;
  try {
    for await (const { text } of worker === undefined ? [] : jobLog(context, jobId)) {
      if (log.push(text) > TAIL_LINES) log.shift();
    }
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    logError = error.message;
  }
  return { jobId, input, reason: failure, log, logError };
}
