/**
 * Drains a worker that accepts no more jobs: waits for the running jobs, then for clients that may
 * want their results. Both waits have a deadline.
 */

import { addMs, earliest, FAR_FUTURE, type Instant, MINUTE_MS } from "../../../base/time.ts";
import type { JobOwner } from "../../../files/core/job_record.ts";
import type { JobOutbox } from "./job_effect.ts";

/**
 * Time for clients to fetch results from a draining worker. Higher: a hung client delays the
 * shutdown; lower: large downloads are interrupted until the worker restarts.
 */
export const SERVE_MS = 15 * MINUTE_MS;

/** The worker state that a drain depends on. */
export interface DrainInfo {
  /** Whether a job holds a slot. */
  readonly isBusy: boolean;
  /** Whether a connected client may still want results. */
  readonly mayWantResults: boolean;
  /** Whether the worker is stopping and waits for nobody. */
  readonly isStopping: boolean;
}

/** The state of a drain, for the worker's log. */
export interface DrainStatus {
  /** The clients that may still want results. */
  readonly downloaders: readonly JobOwner[];
  /** The deadline of the current phase. */
  readonly until: Instant;
}

export class Drain {
  readonly #emit: JobOutbox;
  readonly #serveMs: number;
  #state: "not begun" | "jobs" | "clients" | "over" = "not begun";
  #until: Instant = FAR_FUTURE;
  /** The earliest pending timer. */
  #wakeAt: Instant = FAR_FUTURE;

  constructor(emit: JobOutbox, serveMs: number) {
    this.#emit = emit;
    this.#serveMs = serveMs;
  }

  /** The deadline of the current phase. */
  get until(): Instant {
    return this.#until;
  }

  /** Starts draining, to finish by `until`. If called again, the earlier deadline applies. */
  begin(until: Instant): void {
    if (this.#state === "not begun") this.#state = "jobs";
    this.#until = earliest(this.#until, until);
  }

  /** Handles a timer. If it fired early, `reconcile` sets another. */
  woke(): void {
    this.#wakeAt = FAR_FUTURE;
  }

  /** Advances the drain, and emits `drained` when there is nothing left to wait for. */
  reconcile({ isBusy, mayWantResults, isStopping }: DrainInfo, now: Instant): void {
    if (this.#state === "not begun" || this.#state === "over") return;
    if (!isBusy && this.#state === "jobs") {
      this.#state = "clients";
      this.#until = earliest(this.#until, addMs(now, this.#serveMs));
    }
    if ((isBusy || mayWantResults) && !isStopping && now < this.#until) return this.#wakeUp();
    this.#state = "over";
    this.#emit({ type: "drained" });
  }

  #wakeUp(): void {
    if (this.#until >= this.#wakeAt) return;
    this.#wakeAt = this.#until;
    this.#emit({ type: "wake", at: this.#until, slot: undefined });
  }
}
