/** Answers simple questions about the tasks of a job. */

import type { JobId, PeerId } from "../../base/id.ts";
import { isFinished, type Task, taskState } from "../../keeper/core/task_record.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { eligibleWorkers } from "../../remote/run/queue_status.ts";
import { isAdoptedTask } from "./unkept_job.ts";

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
  return task.info.runs_max > 1 && !isAdoptedTask(task);
}

/** Returns whether a worker in `list`, other than `except`, could take the task's next run. */
export function canRun({ info }: Task, list: WorkerList, except?: PeerId): boolean {
  return eligibleWorkers(list, { ...info.needs, worker: null })
    .some(({ peer_id }) => peer_id !== except);
}

/** Returns the IDs of tasks. */
export function taskIds(tasks: readonly Task[]): JobId[] {
  return tasks.map(({ info }) => info.id);
}

/** Returns the tasks that are queued or running. */
export function unfinished<One extends Task>(tasks: readonly One[]): One[] {
  return tasks.filter((task) => !isFinished(taskState(task)));
}
