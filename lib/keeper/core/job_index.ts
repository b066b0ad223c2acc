/** Groups a worker's tasks by job, and tells when a job has finished without reading all its tasks. */

import type { JobId } from "../../base/id.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { isFinished, type Task, taskState } from "./task_record.ts";

/** The tasks of one job on this worker. */
interface KeptJob {
  readonly all: Set<JobId>;
  readonly unfinished: Set<JobId>;
  readonly succeeded: Set<JobId>;
  /** How many tasks the job has, including the `withdrawn` ones that will never arrive. */
  size: number;
  withdrawn: number;
}

/** The jobs of which one worker has tasks. */
export class JobIndex {
  readonly #jobs = new Map<JobId, KeptJob>();

  get size(): number {
    return this.#jobs.size;
  }

  get ids(): JobId[] {
    return [...this.#jobs.keys()];
  }

  /** Returns the tasks that this worker has of a job. */
  taskIds(jobId: JobId): Iterable<JobId> {
    return this.#jobs.get(jobId)?.all ?? [];
  }

  /** Adds a task, or records its new state. */
  update(task: Task): void {
    const { id, count } = task.info;
    const jobId = parentJobId(id);
    const job = this.#jobs.get(jobId) ??
      { all: new Set(), unfinished: new Set(), succeeded: new Set(), size: count, withdrawn: 0 };
    const state = taskState(task);
    this.#jobs.set(jobId, job);
    job.all.add(id);
    job.size = Math.min(job.size, task.record.job_size ?? count);
    job.withdrawn = Math.max(job.withdrawn, task.record.job_withdrawn ?? 0);
    if (isFinished(state)) job.unfinished.delete(id);
    else job.unfinished.add(id);
    if (state === "succeeded") job.succeeded.add(id);
    else job.succeeded.delete(id);
  }

  delete(jobId: JobId): void {
    this.#jobs.delete(jobId);
  }

  /** Returns whether a task had succeeded at its last update. */
  hasSucceeded(id: JobId): boolean {
    return this.#jobs.get(parentJobId(id))?.succeeded.has(id) ?? false;
  }

  /** Returns whether the job's tasks on this worker have finished. Others may be elsewhere. */
  hasOnlyFinished(jobId: JobId): boolean {
    return !isPublicationId(jobId) && this.#jobs.get(jobId)?.unfinished.size === 0;
  }

  /** Returns whether this worker has all tasks of a job, and they have finished. */
  isFinished(jobId: JobId): boolean {
    const job = this.#jobs.get(jobId);
    return job !== undefined && this.hasOnlyFinished(jobId) &&
      job.all.size + job.withdrawn >= job.size;
  }
}
