/** Lists the runs that the room state shows to every member: those on a worker, and those in the queue. */

import { queueStatusOf } from "../../remote/run/queue_status.ts";
import type { ProgressSummary } from "../../protocol/link/progress_message.ts";
import type { JobParty } from "../../protocol/member/job_access.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { ownerOf } from "../../protocol/worker/queue_message.ts";
import { jobsOf } from "../../protocol/worker/slots.ts";
import { trainingName } from "./job_names.ts";
import { type JobView, ownership, type TaskView } from "./task_view.ts";

/** Returns the runs that hold a slot, then the queue in its order. */
export function activeRuns(list: WorkerList, self: JobParty): TaskView[] {
  const { workers, waiting = [] } = list;
  const unnamed = { runName: undefined, epochs: undefined };
  const held = workers.filter(({ alive }) => alive).flatMap((view) =>
    jobsOf(view).map((job): TaskView => ({
      jobId: job.job_id,
      ...job.isStarted ? { state: "running" } : { state: "queued", detail: "reserved" },
      worker: view.peer_id,
      position: undefined,
      ...ownership(job, self),
      ...unnamed,
      startedAtMs: undefined,
      queueStatus: undefined,
    }))
  );
  const present = waiting.filter(({ is_present }) => is_present);
  const queued = waiting.filter(({ job_id }) => held.every(({ jobId }) => jobId !== job_id))
    .map((request): TaskView => ({
      jobId: request.job_id,
      state: "queued",
      detail: request.is_present ? undefined : "away",
      worker: undefined,
      position: request.is_present ? present.indexOf(request) + 1 : undefined,
      ...ownership(ownerOf(request), self),
      ...unnamed,
      startedAtMs: request.queued_at_ms,
      queueStatus: queueStatusOf(list, request.job_id, request.needs),
    }));
  return [...held, ...queued];
}

/** Adds what workers report about a job's tasks: their epochs, and the names of other people's. */
export function withProgress(
  job: JobView,
  summaryOf: (task: TaskView) => ProgressSummary | undefined,
): JobView {
  const tasks = job.tasks.map((task) => {
    const { run_name, curve } = summaryOf(task) ?? {};
    const epochs = curve?.at(-1)?.epoch ?? task.epochs;
    return { ...task, runName: task.runName ?? run_name, epochs };
  });
  const { runName: name, epochs } = tasks.find(({ runName }) => runName) ?? job;
  if (job.counts === undefined) return { ...job, tasks, runName: name, epochs };
  return { ...job, tasks, runName: job.runName ?? (name && trainingName(name)) };
}
