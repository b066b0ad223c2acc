/**
 * Remembers which workers have not taken which tasks.
 *
 * A refusal usually means that the worker's disk is full. Without this memory, a keeper would choose
 * the same worker again at once, and never try the next. And it would offer a full worker each of 10,000
 * videos, so after a few refusals the rest of the job is held back until that worker frees some space.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import { SetMap } from "../../base/set_map.ts";
import { FAR_PAST, type Instant, MINUTE_MS } from "../../base/time.ts";
import { parentJobId, type TaskRecord } from "../../protocol/job/task.ts";
import { jobLane } from "./operation_lanes.ts";
import type { OperationQueue, TaskOperation } from "./operation_queue.ts";
import { keepersOf, type Task, taskState } from "./task_record.ts";

/** How long a worker that did not take a task is normally skipped. */
export const PASSED_OVER_MS = 10 * MINUTE_MS;
/**
 * Refused tasks of one job at which its other tasks are no longer offered. Higher: more useless offers;
 * lower: a few oversized videos hold back the rest.
 */
const REFUSED_MAX = 4;

export class OfferRefusals {
  /** For each task, the workers that did not take it, and until when they are skipped. */
  readonly #passedOver = new Map<JobId, Map<PeerId, Instant>>();
  /** For each job, the waiting tasks that lack a keeper because every candidate has refused them. */
  readonly #refused = new SetMap<JobId, JobId>();
  readonly #operations: OperationQueue;

  constructor(operations: OperationQueue) {
    this.#operations = operations;
  }

  /** Returns until when a task is not offered to a worker. */
  passedOverUntil({ info }: Task, worker: PeerId): Instant {
    return this.#passedOver.get(info.id)?.get(worker) ?? FAR_PAST;
  }

  /** Returns whether a task is offered to nobody for now, because others of its job were refused. */
  isHeldBack(id: JobId): boolean {
    return this.#refused.get(parentJobId(id)).size >= REFUSED_MAX;
  }

  passOver({ info: { id } }: Task, worker: PeerId, until: Instant): void {
    this.#passedOver.set(id, (this.#passedOver.get(id) ?? new Map()).set(worker, until));
  }

  /** Lets every worker be asked about a task again. */
  clear({ info }: Task): void {
    this.#passedOver.delete(info.id);
  }

  forget(task: Task): void {
    this.clear(task);
    this.#setRefused(task, false);
  }

  /**
   * Takes a change to a task's record. Each worker that has deleted the task's inputs has space for one
   * refused task of the same job, for which `mayRetry` holds. Returns those tasks.
   */
  noteChange(task: Task, next: TaskRecord, mayRetry: (id: JobId) => boolean): JobId[] {
    const refused = this.#refused.get(parentJobId(task.info.id));
    const retried = task.record.holders.flatMap(({ worker, has }) => {
      const isKept = next.holders.some((one) => one.worker === worker && one.has === "inputs");
      if (has !== "inputs" || isKept) return [];
      const id = [...refused].findLast((id) =>
        this.#passedOver.get(id)?.has(worker) && mayRetry(id)
      );
      return id !== undefined && this.#passedOver.get(id)?.delete(worker) ? id : [];
    });
    // A worker that had no space for the inputs has space for the record of a failure.
    if (next.failure !== task.record.failure) this.clear(task);
    return retried;
  }

  /** Takes a decision about a task, which counts as refused if it needs a keeper and is offered to none. */
  noteDecision(
    task: Task,
    operations: readonly TaskOperation[],
    wanted: number,
    now: Instant,
  ): void {
    const isRefused = this.#passedOver.get(task.info.id)?.values().some((until) => now < until) &&
      taskState(task) === "queued" && keepersOf(task).length < wanted &&
      !operations.some(({ type }) => type === "replicate");
    this.#setRefused(task, isRefused === true);
  }

  #setRefused({ info: { id } }: Task, isRefused: boolean): void {
    const jobId = parentJobId(id);
    if (this.#refused.get(jobId).has(id) === isRefused) return;
    this.#refused.set(jobId, id, isRefused);
    this.#operations.setClosed(jobLane("replicate", jobId), this.isHeldBack(id));
  }
}
