/** Watches the records of a job's tasks, and follows each one that leaves the queue until it has an outcome. */

import type { JobId } from "../../base/id.ts";
import { type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { isAbandoned } from "../../keeper/core/next_step.ts";
import { awaitsResend } from "../../keeper/core/eviction_choice.ts";
import { nextStepText } from "../../keeper/core/next_step_text.ts";
import { startFault, type Task, taskState } from "../../keeper/core/task_record.ts";
import { systemClock } from "../../os/clock.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { lineOf } from "../../remote/room/own_line.ts";
import type { LinkedEvent } from "../../remote/run/event.ts";
import type { JobContext } from "../connection/job_context.ts";
import { blockedTask } from "./core/blocked_task.ts";
import { isCrowdedOut } from "./crowded_line.ts";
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

/** A wait is explained once it has lasted this long. Lower: every move between workers is reported. */
const QUIET_MS = 5 * SECOND_MS;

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
  /**
   * The first attempt to follow a task, whose connection shows whether the line is slow. Until then the
   * line counts as slow, because on one that is, eight simultaneous handshakes all fail.
   */
  #trial: { readonly startedAt: Instant } | "due" | "over" = "due";
  #hasTrainings = false;
  #hasReportedEviction = false;
  /** What the job waits for while nothing is running, since when, and whether the user was told. */
  #wait: { readonly key: string; readonly since: Instant; isExplained: boolean } | undefined;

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
    const watch: FollowedTask["watch"] = (event, info) => {
      if (event.type === "linked") this.#endTrial(event);
      task.watch(event, info);
    };
    const follower = new TaskDriver({ ...task, watch }, this.#context, this.#settings);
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
      this.#explainWait();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort(new Error("The job is no longer followed"));
    await Promise.all(this.#working.values());
    this.#listening[Symbol.dispose]();
    for (const id of this.#open.keys()) this.remove(id);
  }

  /** Says once for what the job waits, unless the queue or a transfer shows that already. */
  #explainWait(): void {
    const { keeper, options: { log } } = this.#context;
    const { stalled } = this;
    const blocked = stalled && blockedTask(stalled, keeper.scheduler);
    const key = JSON.stringify(blocked ?? null);
    const now = systemClock.now();
    const wallMs = systemClock.wallMs();
    if (this.#wait?.key !== key) this.#wait = { key, since: now, isExplained: false };
    if (stalled === undefined || blocked === undefined) return;
    // Its follower ends it at the deadline, even if it has never run.
    const entry = this.#open.get(stalled.info.id);
    if (entry !== undefined && isAbandoned(blocked.step, wallMs)) this.#due.add(entry);
    if (this.#wait.isExplained || msBetween(this.#wait.since, now) < QUIET_MS) return;
    this.#wait.isExplained = true;
    const text = nextStepText(blocked.id, blocked.step, wallMs);
    log.write("warning", `${blocked.id} is waiting. ${text}`, { event: "job_blocked" });
  }

  #review(id: JobId): void {
    const entry = this.#open.get(id);
    const task = this.#context.keeper.scheduler.get(id);
    if (entry === undefined || task === undefined) return;
    this.#hasTrainings ||= kindTraits(task.info.kind).trains;
    if (task.hasInputs && awaitsResend(task)) this.#reportEviction();
    const isWaiting = taskState(task) === "queued" && task.record.runs.length === 0;
    if (isWaiting) entry.follower.wait();
    if (!isWaiting || startFault(task) || this.#settings.isFetchOnly) this.#due.add(entry);
  }

  /** The user may have been told that this computer can be switched off. */
  #reportEviction(): void {
    if (this.#hasReportedEviction) return;
    this.#hasReportedEviction = true;
    const message = "A worker has reached its disk quota and removed inputs of this job. " +
      "Keep this computer on and the files in place, so that it can send them again.";
    this.#context.options.log.write("warning", message, { event: "inputs_evicted" });
  }

  #advance(entry: Entry): void {
    const { task: { id }, follower } = entry;
    const task = this.#context.keeper.scheduler.get(id);
    // A run that is being started here is followed afterwards, on the same link.
    if (task === undefined || task.isReserved || this.#working.has(entry)) return;
    // Running trainings are exempt from the limit: each has a progress row, and a job has few.
    const isExempt = kindTraits(task.info.kind).trains && taskState(task) === "running";
    if (this.#working.size >= FOLLOWED_MAX && !isExempt) return;
    if (!isExempt && this.#isCrowdedOut(task)) return;
    // A download decides which result of a task is authoritative, so dependencies come first.
    if (task.info.after.some((one) => this.#open.has(one))) return;
    const attempt = follower.advance();
    if (attempt === undefined && follower.outcome === undefined) return follower.reportQueue();
    if (attempt !== undefined && this.#trial === "due") {
      this.#trial = { startedAt: systemClock.now() };
    }
    const working = this.#work(entry, attempt).catch((error: unknown) => this.#ended.abort(error))
      .finally(() => {
        this.#working.delete(entry);
        if (attempt !== undefined) this.#trial = "over";
        this.#context.keeper.wake();
      });
    this.#working.set(entry, working);
  }

  #endTrial({ path }: LinkedEvent): void {
    const { keeper, options } = this.#context;
    const trial = this.#trial;
    this.#trial = "over";
    if (typeof trial === "string") return;
    const tookMs = msBetween(trial.startedAt, systemClock.now());
    if (path !== "machine") lineOf(options.identity).noteDial(tookMs);
    keeper.wake();
  }

  #isCrowdedOut(task: Task): boolean {
    const { keeper, options } = this.#context;
    if (this.#trial === "over" && !lineOf(options.identity).isSlow) return false;
    const ids = [...this.#working.keys()].map(({ task }) => task.id);
    return isCrowdedOut(task, ids.flatMap((id) => keeper.scheduler.get(id) ?? []));
  }

  async #work({ task, follower }: Entry, attempt: Promise<void> | undefined): Promise<void> {
    await attempt;
    if (follower.outcome === undefined) return;
    await task.ended(follower.outcome);
    this.remove(task.id);
  }
}
