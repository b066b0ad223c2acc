/**
 * Performs the effects of a `ClientJob`: links, transfers, folder locks and timers. It makes no
 * decisions. All effects of one input are dispatched before the next input is handled.
 */

import { isWorkerLoss } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { type Instant, msBetween } from "../../base/time.ts";
import type { Timers } from "../../net/link/lifecycle/timers.ts";
import { systemTimers } from "../../net/link/system_timers.ts";
import { systemClock } from "../../os/clock.ts";
import { onAbort } from "../../os/deadline.ts";
import { newRequestId } from "../../os/random_ids.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { ClientJobEffect, ClientJobEnd, JobProgressEvent } from "../core/client_effect.ts";
import type { ClientJobInput } from "../core/client_input.ts";
import { ClientJob } from "../core/client_job.ts";
import type { JobOperation } from "../core/job_operation.ts";
import type { JobState } from "../core/job_state.ts";
import type { ResultFolder, SavedResults } from "../../results/result_folder.ts";
import { type SentInputs, WorkerSession, type WorkerSessionParts } from "./worker_session.ts";

/** An operation on one job, and the resources that it needs. */
export interface DrivenJob extends WorkerSessionParts {
  readonly jobId: JobId;
  readonly aim: JobOperation;
  /** The job's progress so far. Updated as events arrive. */
  readonly state: JobState;
  /** How long to keep reconnecting to a lost worker. Defaults to 0. */
  readonly reattachMs?: number;
  /** The inputs. Required to run a job. */
  readonly files?: SentInputs;
  /** The destination of the results. Required to download them. */
  readonly folder?: ResultFolder;
  /** Called when the inputs have arrived. The job does not start if it throws. */
  readonly uploaded?: () => void;
  /** Called once the worker has started the job, so that no other worker is needed. */
  readonly settled?: () => void;
  /** Called once the results are in place, even if the command was interrupted meanwhile. */
  readonly received?: (brought: DownloadedResults) => Promise<void>;
  /** Asked at the end. Returns whether the link is at rest, and the session's next job may use it. */
  readonly isLinkReusable?: () => boolean;
  /** Defaults to the system's timers. */
  readonly timers?: Timers;
}

/** The worker's manifest of the results, and their local paths. */
export interface DownloadedResults {
  readonly results: Manifest;
  readonly home: SavedResults;
}

/** The outcome of an operation that did not throw. */
export type DrivenEnd =
  /** `brought` is set if the operation downloaded results. */
  | { readonly type: "done"; readonly brought: DownloadedResults | undefined }
  | Extract<ClientJobEnd, { type: "rejected" }>;

/**
 * Runs, follows, stops or fetches a job on one worker.
 *
 * @throws {Failure} If the job fails, or the worker is unreachable for too long.
 * @throws The signal's reason, if it is aborted. A running job continues.
 */
export async function driveJob(worker: PeerId, job: DrivenJob): Promise<DrivenEnd> {
  const { signal } = job.options;
  signal.throwIfAborted();
  const driver = new JobDriver(worker, job);
  using _abort = onAbort(signal, () => driver.push({ type: "given_up", reason: signal.reason }));
  driver.push({ type: "started" });
  const end = await driver.ended;
  // Saving cannot be interrupted, and once it has succeeded, the worker is no longer needed.
  if (driver.brought !== undefined && isLoss(end)) return { type: "done", brought: driver.brought };
  switch (end.type) {
    case "failed":
      throw end.reason;
    case "done":
      return { type: "done", brought: driver.brought };
    case "rejected":
      return end;
    default:
      return end satisfies never;
  }
}

/** Returns the results of an operation that must have downloaded them. */
export function downloadedResults(end: DrivenEnd): DownloadedResults {
  return needed(end.type === "done" ? end.brought : undefined, "results");
}

class JobDriver {
  readonly #worker: PeerId;
  readonly #parts: DrivenJob;
  readonly #job: ClientJob;
  readonly #pending = new Set<() => void>();
  readonly #inputs: ClientJobInput[] = [];
  readonly #ended = Promise.withResolvers<ClientJobEnd>();
  #isStepping = false;
  /** The chain of asynchronous effects, which run in sequence. Rejects if a cleanup fails. */
  #work = Promise.resolve();
  /** Aborted when the current link is abandoned. Outcomes of its pending work are then ignored. */
  #linkAbort = new AbortController();
  #session: WorkerSession | undefined;
  #brought: DownloadedResults | undefined;

  constructor(worker: PeerId, parts: DrivenJob) {
    const { aim, jobId, reattachMs = 0, state } = parts;
    this.#worker = worker;
    this.#parts = parts;
    this.#job = new ClientJob({ jobId, worker, aim, state, reattachMs, newRequestId });
  }

  /** Resolves with the outcome, after all resources are released. */
  get ended(): Promise<ClientJobEnd> {
    return this.#ended.promise;
  }

  /** Set once the results and their records are saved. */
  get brought(): DownloadedResults | undefined {
    return this.#brought;
  }

  /** Queues an input for the state machine. Safe to call from within an effect. */
  push(input: ClientJobInput): void {
    this.#inputs.push(input);
    if (this.#isStepping) return;
    this.#isStepping = true;
    try {
      for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
        const now = systemClock.now();
        for (const effect of this.#job.step(next, now)) this.#perform(effect, now);
      }
    } finally {
      this.#isStepping = false;
    }
  }

  #perform(effect: ClientJobEffect, now: Instant): void {
    const { files, folder, settled } = this.#parts;
    switch (effect.type) {
      case "link":
        this.#linkAbort = new AbortController();
        return this.#enqueue((signal) => this.#link(signal));
      case "say":
        return this.#session?.say(effect.message);
      case "send_inputs":
        return this.#enqueue(async () => {
          await needed(this.#session, "a connection").send(needed(files, "files to send"));
          this.#parts.uploaded?.();
          return { type: "inputs_sent" };
        });
      case "hold_folder":
        return this.#enqueue(async () => {
          await needed(this.#session, "a connection").hold(needed(folder, "a folder"));
          return { type: "folder_held" };
        });
      case "receive":
        return this.#enqueue(() => this.#receive(effect.results));
      case "close":
        return this.#close();
      case "settled":
        return settled?.();
      case "tell":
        return this.#notify(effect.event);
      case "wake":
        return this.#wake(effect.at, now);
      case "ended":
        for (const cancel of this.#pending) cancel();
        return this.#ended.resolve(this.#work.then(() => effect.end));
    }
    effect satisfies never;
  }

  /**
   * Runs `work` after all earlier work, and feeds its outcome back unless the link was abandoned.
   */
  #enqueue(work: (signal: AbortSignal) => Promise<ClientJobInput>): void {
    const { signal } = this.#linkAbort;
    this.#work = this.#work.then(async () => {
      if (signal.aborted) return;
      const input = await work(signal).catch(faultOf);
      if (!signal.aborted) this.push(input);
    });
  }

  async #link(gone: AbortSignal): Promise<ClientJobInput> {
    const { jobId, options } = this.#parts;
    const signal = AbortSignal.any([options.signal, gone]);
    const parts = { ...this.#parts, options: { ...options, signal } };
    this.#session = await WorkerSession.open(this.#worker, jobId, parts, {
      message: (message) => {
        if (!gone.aborted) this.push({ type: "heard", message });
      },
      lost: (failure) => {
        if (!gone.aborted) this.push({ type: "lost", failure });
      },
    });
    return { type: "linked" };
  }

  async #receive(results: Manifest): Promise<ClientJobInput> {
    const folder = needed(this.#parts.folder, "a folder");
    let brought: DownloadedResults | undefined;
    await needed(this.#session, "a connection").receive(results, folder, async (home) => {
      brought = { results, home };
      await this.#parts.received?.(brought);
    });
    this.#brought = brought;
    return { type: "results_home" };
  }

  /**
   * Closes the link at once, to interrupt its transfers, and releases their resources afterwards.
   */
  #close(): void {
    this.#linkAbort.abort(new Error("The session ended"));
    if (this.#parts.isLinkReusable?.()) this.#session?.park();
    else this.#session?.hangUp();
    this.#work = this.#work.then(async () => {
      const session = this.#session;
      this.#session = undefined;
      await session?.close();
    });
    this.#work.catch((reason) => this.push({ type: "given_up", reason }));
  }

  /** Notifies the observer. If it throws, the operation is aborted. */
  #notify(event: JobProgressEvent): void {
    try {
      this.#parts.options.watch(event);
    } catch (reason) {
      this.push({ type: "given_up", reason });
    }
  }

  #wake(at: Instant, now: Instant): void {
    const { timers = systemTimers } = this.#parts;
    const cancel = timers.set(msBetween(now, at), () => {
      this.#pending.delete(cancel);
      this.push({ type: "woke", at });
    });
    this.#pending.add(cancel);
  }
}

function isLoss(end: ClientJobEnd): boolean {
  if (end.type === "failed") return isWorkerLoss(end.reason);
  return end.type === "rejected" && isWorkerLoss(end.cause);
}

function faultOf(reason: unknown): ClientJobInput {
  return isWorkerLoss(reason) ? { type: "lost", failure: reason } : { type: "given_up", reason };
}

function needed<T>(part: T | undefined, what: string): T {
  if (part === undefined) throw new Error(`The job cannot continue without ${what}`);
  return part;
}
