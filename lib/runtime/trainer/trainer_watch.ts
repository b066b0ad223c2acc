/**
 * Whether a worker's trainer works, as its last trial tells: tried when the worker begins, again for as
 * long as it fails, and when a job ends as if it did. Knows nothing of rooms, and not how a trial is made.
 */

import type { Log } from "../../base/log.ts";
import { type Clock, formatDuration, MINUTE_MS } from "../../base/time.ts";
import type { Property } from "../../protocol/worker/worker.ts";
import { pause } from "../system/pause.ts";
import type { TrialResult } from "./trainer_trial.ts";

/** From a trial that failed to the next. Higher: who has mended a trainer waits longer for its worker. */
const AGAIN_MS = 10 * MINUTE_MS;
/** Characters of a fault, as the room hears them. */
const FAULT_LENGTH_MAX = 300;

/** What a watch works with. */
export interface TrainerWatchOptions {
  readonly attempt: (ended: AbortSignal) => Promise<TrialResult>;
  /** The runner whose trainer it is. */
  readonly runner: string;
  readonly version: string | undefined;
  /** Begins without a trial: there is one when a job's end speaks against the trainer. */
  readonly isTrusted: boolean;
  readonly clock: Clock;
  readonly log: Log;
  /** The first trial is over, or a later one had another result. */
  readonly tell: () => void;
  readonly againMs?: number;
}

/** A watch over one trainer, until it is stopped. */
export class TrainerWatch {
  readonly #options: TrainerWatchOptions;
  readonly #ended = new AbortController();
  readonly #watching: Promise<void>;
  /** Ends the rest between two trials. */
  #woken = new AbortController();
  #last: TrialResult | undefined;

  constructor(options: TrainerWatchOptions) {
    this.#options = options;
    this.#watching = this.#watch();
  }

  /** Why it does not train here; `undefined` where it does, or was not tried yet. */
  get fault(): string | undefined {
    return this.#last?.state === "fails" ? this.#last.reason : undefined;
  }

  /** What a worker's entry says of it: that it is being tried, that it fails, or what it trains on. */
  get properties(): Record<string, Property> {
    const { runner: tried_runner, isTrusted } = this.#options;
    if (this.#last === undefined) return isTrusted ? {} : { tried_runner, is_trying_trainer: true };
    if (this.#last.state === "fails") return { tried_runner, trainer_fault: this.#last.reason };
    return { tried_runner, trainer_device: this.#last.device ?? null };
  }

  /** A job has ended as if every job would: until a trial shows otherwise, the trainer fails. */
  doubt(reason: string): void {
    this.#last = { state: "fails", reason: reason.slice(0, FAULT_LENGTH_MAX) };
    this.#options.tell();
    this.#woken.abort();
  }

  /** Tries no more. Resolves when a running trial is over. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    this.#woken.abort();
    await this.#watching;
  }

  async #watch(): Promise<void> {
    const { tell, isTrusted, againMs = AGAIN_MS } = this.#options;
    const ended = this.#ended.signal;
    if (isTrusted) await this.#rest();
    while (!ended.aborted) {
      const before = this.#last;
      const result = await this.#attempt(ended);
      if (ended.aborted) return;
      this.#last = result;
      const isNews = before === undefined || before.state !== result.state;
      if (isNews) tell();
      await this.#rest(result.state === "works" ? undefined : againMs);
    }
  }

  /** Until a job's end speaks against the trainer, or for `limitMs`. */
  async #rest(limitMs?: number): Promise<void> {
    // Not by `AbortSignal.any`: Deno 2.7 collects such a signal where only its listeners refer to it.
    const over = this.#woken.signal;
    if (limitMs !== undefined) await pause(limitMs, over);
    else if (!over.aborted) await new Promise((resolve) => over.addEventListener("abort", resolve));
    this.#woken = new AbortController();
  }

  async #attempt(ended: AbortSignal): Promise<TrialResult> {
    const { attempt, runner, version, clock, log, againMs = AGAIN_MS } = this.#options;
    const name = `${runner} ${version ?? "(unknown version)"}`;
    log.write("info", `Running a short training self-test with ${name}`);
    const since = clock.now();
    let result: TrialResult;
    try {
      result = await attempt(ended);
    } catch (error) {
      result = { state: "fails", reason: error instanceof Error ? error.message : String(error) };
    }
    if (ended.aborted) return result;
    const event = { event: "trainer_tried", took_ms: Math.round(clock.now() - since) };
    if (result.state === "works" && result.complaint !== undefined) {
      const complaint = result.complaint.slice(0, FAULT_LENGTH_MAX);
      const next = "the worker still accepts jobs, because they may not be affected";
      log.write("warning", `${name} failed its self-test: ${complaint}; ${next}`, event);
      return result;
    }
    if (result.state === "works") {
      const on = result.device === undefined ? "" : `, on ${result.device}`;
      log.write("info", `${name} passed its self-test${on}`, event);
      return result;
    }
    const reason = result.reason.slice(0, FAULT_LENGTH_MAX);
    const next = `the worker rejects jobs that need it and will test again in ${
      formatDuration(againMs)
    }`;
    log.write("error", `${name} cannot train on this computer: ${reason}; ${next}`, event);
    return { state: "fails", reason };
  }
}
