/** Rebuilds only those views of a watched list that may have changed. */

import type { JobId } from "../../base/id.ts";
import type { JobStamps } from "../../files/job_file_index.ts";
import { isSettledJob } from "../../keeper/core/settled_job.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobContext } from "../connection/job_context.ts";
import { compareJobs } from "../view/job_view.ts";
import { isActive, type JobView } from "../view/task_view.ts";
import {
  activeJobIds,
  isJobOf,
  type JobQuery,
  selectJobs,
  subscribedJobs,
  workersStamp,
} from "./job_listing.ts";

/**
 * The view of a finished job depends on its tasks, its record, the room's runs and the workers' presence.
 * It stays the same object until one of those changes.
 */
export class JobListCache implements Disposable {
  readonly #context: JobContext;
  readonly #query: JobQuery;
  readonly #listening: Disposable;
  readonly #finished = new Map<JobId, JobView>();
  readonly #changed = new Set<JobId>();
  #recordStamps: JobStamps = new Map();
  #workers: string | undefined;
  #jobs: readonly JobView[] = [];

  constructor(context: JobContext, query: JobQuery) {
    this.#query = query;
    this.#context = context;
    this.#listening = context.keeper.onChange(({ info }) =>
      this.#changed.add(parentJobId(info.id))
    );
  }

  /**
   * Returns the jobs or tasks of the query, from the records that the keeper already has.
   *
   * @throws {Failure} If its job is unknown.
   */
  async list(): Promise<JobView[]> {
    return selectJobs(await this.#current(), this.#query);
  }

  async #current(): Promise<readonly JobView[]> {
    if (!this.#dropChanged() && this.#jobs.length === this.#finished.size) return this.#jobs;
    const { job: only, unread } = this.#query;
    const isListed = only === undefined ? () => true : isJobOf(only);
    const rebuilt = await subscribedJobs(
      this.#context,
      (id) => !this.#finished.has(id) && isListed(id),
      unread,
    );
    this.#jobs = [...this.#finished.values(), ...rebuilt].toSorted(compareJobs);
    for (const job of rebuilt.filter((job) => !isActive(job))) {
      const id = parentJobId(job.jobId);
      const tasks = this.#context.keeper.tasksOf(id);
      // A result can become outdated by a change of another job.
      const isDependent = tasks.some(({ info }) =>
        info.after.some((one) => parentJobId(one) !== id)
      );
      if (!isDependent || isSettledJob(tasks)) this.#finished.set(id, job);
    }
    return this.#jobs;
  }

  [Symbol.dispose](): void {
    this.#listening[Symbol.dispose]();
  }

  /** Returns whether anything has changed since the last call. */
  #dropChanged(): boolean {
    const { keeper, store } = this.#context;
    this.#noteChanges(store.records.stamps());
    const active = activeJobIds(keeper);
    const workers = workersStamp(keeper);
    const hasChanged = workers !== this.#workers || this.#changed.size + active.size > 0;
    if (workers !== this.#workers) this.#finished.clear();
    for (const id of this.#changed.union(active)) this.#finished.delete(id);
    this.#changed.clear();
    // A job changes once more when its run leaves the room's view.
    for (const id of active) this.#changed.add(id);
    this.#workers = workers;
    return hasChanged;
  }

  /** Marks the jobs whose records have changed. */
  #noteChanges(stamps: JobStamps): void {
    const before = this.#recordStamps;
    for (const id of stamps === before ? [] : [...before.keys(), ...stamps.keys()]) {
      const stamp = stamps.get(id);
      if (stamp === undefined || stamp !== before.get(id)) this.#changed.add(id);
    }
    this.#recordStamps = stamps;
  }
}
