/** Defines the dashboard server's view of a job, before it is converted for the page. */

import type { StudyStep } from "../client/study/study_jobs.ts";
import { type JobView, taskAsJob, type TaskView } from "../client/view/task_view.ts";
import type { JobId, PeerId } from "../base/id.ts";
import type { MonitoredRoom } from "../remote/monitor/room_monitor.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { givenName } from "../protocol/job/shared_name.ts";
import type { ProgressSummary } from "../protocol/link/progress_message.ts";

/** A job and its tasks, each under the ID of its run. A job that is not split is its only task. */
export interface ShownJob {
  readonly job: JobView;
  readonly tasks: readonly JobView[];
  /** Set for a batch that this computer has submitted. */
  readonly step?: StudyStep | undefined;
}

/** A snapshot of the room, with the progress that workers no longer report. */
export interface ShownRoom extends MonitoredRoom {
  /** The last summary of each model that a run has finished, by the run's ID. */
  readonly earlierModels: ReadonlyMap<JobId, readonly ProgressSummary[]>;
  /** The name of each job and task whose record this member may read. */
  readonly titles: ReadonlyMap<JobId, string | undefined>;
  readonly isServerDown: boolean;
}

/** Returns the {@linkcode ShownRoom.titles} of jobs. */
export function taskTitles(jobs: readonly ShownJob[]): ShownRoom["titles"] {
  return new Map(
    jobs.flatMap(({ job, tasks }) =>
      [job, ...tasks].map((
        { jobId, title, runName },
      ) => [jobOfRunId(jobId), title ?? job.title ?? runName])
    ),
  );
}

/** Returns the name of a run, or its job's ID if neither its record nor its worker tells it. */
export function runTitle(id: JobId, worker: PeerId | undefined, room: ShownRoom): string {
  return room.titles.get(jobOfRunId(id)) ??
    (worker && givenName(room.workers.get(worker)?.progress.get(id))) ?? jobOfRunId(id);
}

/** Returns a job of the job API as the dashboard uses it. */
export function shownJob(job: JobView): ShownJob {
  const underRunId = (task: TaskView) => taskAsJob({ ...task, jobId: task.runId ?? task.jobId });
  return { job, tasks: job.counts === undefined ? [job] : job.tasks.map(underRunId) };
}

/** Returns what the worker of a task reports about it. */
export function summaryOf(
  { jobId, runId = jobId, worker }: TaskView,
  { workers }: MonitoredRoom,
): ProgressSummary | undefined {
  const progress = worker && workers.get(worker)?.progress;
  // A task that is shown as a job of its own lacks its run's ID.
  return progress?.get(runId) ?? [...progress ?? []].find(([id]) => jobOfRunId(id) === jobId)?.[1];
}
