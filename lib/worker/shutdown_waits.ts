/**
 * Explains and limits every wait between a request to stop and the exit of a worker, pool or `up`.
 *
 * Giving up on a wait is safe, because a worker recovers from a crash at any point. Hanging is not:
 * the worker would stay in its room and never tell the others that it has left.
 */

import type { Log } from "../base/log.ts";
import {
  addMs,
  type Clock,
  formatDuration,
  type Instant,
  msBetween,
  SECOND_MS,
} from "../base/time.ts";
import { onAbort } from "../os/deadline.ts";
import { pause } from "../os/pause.ts";

/** The limit of a step that normally takes a moment. Lower: a slow disk looks like a hang. */
export const STEP_MS = 15 * SECOND_MS;
/** A wait is logged once it has lasted this long. */
const QUIET_MS = 2 * SECOND_MS;
/** Between two checks of a wait. Higher: its deadline is overrun by more. */
export const CHECK_MS = 100;

/** The current state of a wait. */
export interface Wait {
  /** Completes the sentence "Waiting for …". */
  readonly subject: string;
  /** `FAR_FUTURE` only for running jobs, which by default may finish. */
  readonly until: Instant;
  /** Tells the user how to end the wait. */
  readonly hint?: string | undefined;
  /** The name of its log event, if it has one of its own. */
  readonly event?: string;
}

/** Registers a {@linkcode ShutdownWaits.step} that stops a service after the worker has left. */
export type AtExit = (subject: string, stop: () => PromiseLike<void>, limitMs?: number) => void;

/** The waits of one process. */
export class ShutdownWaits {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #begun = Promise.withResolvers<void>();
  /** The waits that were logged. Two requests to stop may wait for the same thing. */
  readonly #logged = new Set<string>();
  #activeCount = 0;
  #lastActiveAt: Instant;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
    this.#lastActiveAt = clock.now();
  }

  /**
   * Waits for `work`, or until the deadline that `describe` returns, which may change meanwhile.
   *
   * @throws The error of `work`, if it fails in time.
   */
  async wait(work: PromiseLike<unknown>, describe: () => Wait): Promise<void> {
    this.#begun.resolve();
    this.#activeCount++;
    try {
      await this.#race(work, describe);
    } finally {
      this.#activeCount--;
      this.#lastActiveAt = this.#clock.now();
    }
  }

  /** Waits for `work` for up to `limitMs`. */
  step(subject: string, work: PromiseLike<unknown>, limitMs = STEP_MS): Promise<void> {
    const until = addMs(this.#clock.now(), limitMs);
    return this.wait(work, () => ({ subject, until }));
  }

  /**
   * Waits for `life`, which is everything that the process does. Once `stop` is aborted or any wait has
   * begun, the time outside {@linkcode ShutdownWaits.wait} counts as a step too. That covers a start
   * that was interrupted, and the release of resources.
   */
  async guard(life: Promise<unknown>, stop: AbortSignal): Promise<void> {
    using _abort = onAbort(stop, () => this.#begun.resolve());
    await Promise.race([life, this.#begun.promise]);
    this.#lastActiveAt = this.#clock.now();
    const subject = "the worker's disks and devices to respond";
    await this.#race(
      life,
      () =>
        this.#activeCount > 0 ? undefined : { subject, until: addMs(this.#lastActiveAt, STEP_MS) },
    );
  }

  async #race(work: PromiseLike<unknown>, describe: () => Wait | undefined): Promise<void> {
    const ended = new AbortController();
    try {
      await Promise.race([work, this.#watch(describe, ended.signal)]);
    } finally {
      ended.abort();
    }
  }

  /** Resolves at the deadline. `describe` returns `undefined` while another wait is responsible. */
  async #watch(describe: () => Wait | undefined, ended: AbortSignal): Promise<void> {
    let since = this.#clock.now();
    for (await pause(CHECK_MS, ended); !ended.aborted; await pause(CHECK_MS, ended)) {
      const wait = describe();
      const now = this.#clock.now();
      if (wait === undefined) {
        since = now;
        continue;
      }
      const waitedMs = msBetween(since, now);
      const isLong = waitedMs >= QUIET_MS;
      if (now >= wait.until) {
        const message = `Stopped waiting for ${wait.subject} after ${formatDuration(waitedMs)}`;
        if (isLong) this.#log.write("warning", message, { event: "shutdown_wait_expired" });
        return;
      }
      if (isLong) this.#explain(wait, msBetween(now, wait.until));
    }
  }

  #explain({ subject, until, hint, event = "shutdown_waiting" }: Wait, leftMs: number): void {
    const key = `${subject} ${until}`;
    if (this.#logged.has(key)) return;
    this.#logged.add(key);
    const isLimited = leftMs < Infinity;
    const limit = isLimited ? `for up to ${formatDuration(leftMs)}` : "with no time limit";
    this.#log.write("info", `Waiting for ${subject}, ${limit}${hint ? `. ${hint}` : ""}`, {
      event,
      ...(isLimited && { until: new Date(this.#clock.wallMs() + leftMs).toISOString() }),
    });
  }
}
