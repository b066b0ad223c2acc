/** Watches the records of a job's tasks, and follows each one that leaves the queue until it has an outcome. */

import type { JobId } from "../../base/id.ts";
import { currentTrouble, type Task, taskState } from "../../keeper/core/task_record.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import type { JobContext } from "../connection/job_context.ts";
import {
  type FollowedTask,
  type FollowSettings,
  TaskDriver,
  type TaskOutcome,
} from "./task_driver.ts";

/**
 * Maximum number of concurrent downloads and followed predictions. Each takes a session and a link.
 */
const FOLLOWED_MAX = 8;

/** A task to follow, and what to do when it ends. */
export interface WatchedTask extends FollowedTask {
  /** If this throws, following the whole job is aborted. */
  ended(outcome: TaskOutcome): void | Promise<void>;
}

interface Entry {
  readonly task: WatchedTask;
  readonly follower: TaskDriver;
  readonly watching: Disposable;
}

/** Follows tasks as they are added. Its cost does not grow with the number of queued tasks. */
export class JobFollower implements AsyncDisposable {
  readonly #context: JobContext;
  readonly #settings: FollowSettings;
  readonly #ended = new AbortController();
  readonly #open = new Map<JobId, Entry>();
  /** Open tasks that have had a run or cannot start. The others need nothing until their record changes. */
  readonly #due = new Set<Entry>();
  readonly #working = new Map<Entry, Promise<void>>();
  readonly #listening: Disposable;
  #hasTrainings = false;

  constructor(context: JobContext, settings: FollowSettings) {
    this.#context = context;
    this.#settings = {
      ...settings,
      signal: AbortSignal.any([settings.signal, this.#ended.signal]),
    };
    this.#listening = context.keeper.onChange(({ info }) => this.#review(info.id));
  }

  /** The first task without an outcome, if no task is running or being downloaded. */
  get stalled(): Task | undefined {
    const [id] = this.#working.size === 0 ? this.#open.keys() : [];
    return id && this.#context.keeper.scheduler.get(id);
  }

  /** Adds a task that the keeper knows, or is about to. */
  add(task: WatchedTask): TaskDriver {
    const follower = new TaskDriver(task, this.#context, this.#settings);
    const watching = this.#context.keeper.watch(task.id, follower.watch);
    this.#open.set(task.id, { task, follower, watching });
    this.#review(task.id);
    return follower;
  }

  /** Stops following a task that has not started. */
  remove(id: JobId): void {
    const entry = this.#open.get(id);
    if (entry === undefined) return;
    entry.watching[Symbol.dispose]();
    this.#open.delete(id);
    this.#due.delete(entry);
  }

  /**
   * Resolves when every task has an outcome and no more will be added.
   *
   * @param step Called whenever anything may have changed. Returns whether all tasks were added.
   * @throws The signal's reason, if it is aborted. The tasks keep running.
   */
  async run(step: () => Promise<boolean>): Promise<void> {
    const { keeper } = this.#context;
    for (;; await keeper.next(this.#settings.signal)) {
      const isComplete = await step();
      for (const entry of this.#due) {
        // All tasks of a finished batch are due at once.
        if (this.#working.size >= FOLLOWED_MAX && !this.#hasTrainings) break;
        this.#advance(entry);
      }
      for (const { job_id } of keeper.list.waiting ?? []) {
        this.#open.get(jobOfRunId(job_id))?.follower.reportQueue();
      }
      if (isComplete && this.#open.size === 0) return;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort(new Error("The job is no longer followed"));
    await Promise.all(this.#working.values());
    this.#listening[Symbol.dispose]();
    for (const id of this.#open.keys()) this.remove(id);
  }

  #review(id: JobId): void {
    const [entry, task] = [this.#open.get(id), this.#context.keeper.scheduler.get(id)];
    if (entry === undefined || task === undefined) return;
    this.#hasTrainings ||= task.info.kind === "train";
    const isWaiting = taskState(task) === "queued" && task.record.runs.length === 0;
    if (isWaiting) entry.follower.wait();
    if (!isWaiting || currentTrouble(task) || this.#settings.isFetchOnly) this.#due.add(entry);
  }

  #advance(entry: Entry): void {
    const { task: { id }, follower } = entry;
    const task = this.#context.keeper.scheduler.get(id);
    if (task === undefined || this.#working.has(entry)) return;
    // Running trainings are exempt from the limit: each has a progress row, and a job has few.
    const isExempt = task.info.kind === "train" && taskState(task) === "running";
    if (this.#working.size >= FOLLOWED_MAX && !isExempt) return;
    // A download decides which result of a task is authoritative, so dependencies come first.
    if (task.info.after.some((one) => this.#open.has(one))) return;
    const attempt = follower.advance();
    if (attempt === undefined && follower.outcome === undefined) return follower.reportQueue();
    const working = this.#work(entry, attempt).catch((error: unknown) => this.#ended.abort(error))
      .finally(() => {
        this.#working.delete(entry);
        this.#context.keeper.wake();
      });
    this.#working.set(entry, working);
  }

  async #work({ task, follower }: Entry, attempt: Promise<void> | undefined): Promise<void> {
    await attempt;
    if (follower.outcome === undefined) return;
    await task.ended(follower.outcome);
    this.remove(task.id);
  }
}
