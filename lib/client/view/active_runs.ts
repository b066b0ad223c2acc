/** Lists the runs that the room state shows to every member: those on a worker, and those in the queue. */

import { type QueueStatus, queueStatusOf } from "../../remote/run/queue_status.ts";
import { givenName } from "../../protocol/job/shared_name.ts";
import type { ProgressSummary } from "../../protocol/link/progress_message.ts";
import type { JobParty } from "../../protocol/member/job_access.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { ownerOf, slotOwner } from "../../protocol/worker/queue_message.ts";
import { jobsOf } from "../../protocol/worker/slots.ts";
import type { ProgressPoll } from "../../remote/monitor/progress_poll.ts";
import { trainingName } from "./job_names.ts";
import { jointProgress } from "./joint_progress.ts";
import { type JobView, ownership, type TaskView } from "./task_view.ts";

/** Returns the runs that hold a slot, then the queue in its order. */
export function activeRuns(list: WorkerList, self: JobParty): TaskView[] {
  const unnamed = { runName: undefined, epochs: undefined };
  const held = list.workers.filter(({ alive }) => alive).flatMap((view) =>
    jobsOf(view).map((job): TaskView => ({
      jobId: job.job_id,
      ...job.isStarted ? { state: "running" } : { state: "queued", detail: "reserved" },
      worker: view.peer_id,
      position: undefined,
      ...ownership(slotOwner(job, list.waiting), self),
      ...unnamed,
      startedAtMs: undefined,
      queueStatus: undefined,
    }))
  );
  const queued = queuedRequests(list)
    .filter(({ jobId }) => held.every((run) => run.jobId !== jobId))
    .map(({ party, ...request }): TaskView => ({
      ...request,
      state: "queued",
      worker: undefined,
      ...ownership(party, self),
      ...unnamed,
    }));
  return [...held, ...queued];
}

/** An entry of the room's queue. */
interface QueuedRequest extends Pick<TaskView, "jobId" | "detail" | "position"> {
  readonly party: JobParty;
  readonly startedAtMs: number;
  readonly queueStatus: QueueStatus;
}

/** Returns the queue in its order. */
export function queuedRequests(list: WorkerList): QueuedRequest[] {
  const { waiting = [] } = list;
  const present = waiting.filter(({ is_present }) => is_present);
  return waiting.map((request) => ({
    jobId: request.job_id,
    detail: request.is_present ? undefined : "away",
    position: request.is_present ? present.indexOf(request) + 1 : undefined,
    party: ownerOf(request),
    startedAtMs: request.queued_at_ms,
    queueStatus: queueStatusOf(list, request.job_id, request.needs),
  }));
}

/** Returns the jobs with the current progress of their tasks, and the given names of other people's. */
export async function withPolledProgress(
  jobs: readonly JobView[],
  poll: Pick<ProgressPoll, "read">,
): Promise<JobView[]> {
  const found = await poll.read(
    jobs.flatMap(({ tasks }) => tasks).flatMap(({ jobId, runId = jobId, worker, state }) =>
      worker && state === "running" ? { runId, worker } : []
    ),
  );
  return jobs.map((job) => withProgress(job, ({ jobId, runId = jobId }) => found.get(runId)));
}

/** Adds what workers report about a job's tasks: their progress, and the given names of other people's. */
export function withProgress(
  job: JobView,
  summaryOf: (task: TaskView) => ProgressSummary | undefined,
): JobView {
  const tasks = job.tasks.map((task) => {
    const summary = summaryOf(task);
    const { curve = [], current } = summary ?? {};
    const epochs = curve.at(-1)?.epoch ?? task.epochs;
    const runName = task.runName ?? givenName(summary);
    return { ...task, runName, epochs, ...task.state === "running" && { progress: current } };
  });
  const { runName: name, epochs } = tasks.find(({ runName }) => runName) ?? job;
  const reported = { ...job, tasks, progress: jointProgress(tasks) };
  if (job.counts === undefined) return { ...reported, runName: name, epochs };
  return { ...reported, runName: job.runName ?? (name && trainingName(name)) };
}
