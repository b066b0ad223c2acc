/**
 * Simulates the event loop and clock of a worker's process, which can be slowed, paused, resumed
 * and killed.
 */

import type { Random } from "../../../../lib/base/random.ts";
import { addMs, type Instant, instant, msBetween } from "../../../../lib/base/time.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";

/** The highest processing delay at which a worker must not be declared dead. */
const SLOW_MS = 1_000;

export class WorkerProcess {
  readonly #timeline: Timeline;
  /** Each machine's monotonic clock has its own random origin. */
  #clockOffset: number;
  /** Unprocessed inputs, in order of arrival. */
  readonly #inbox: (() => void)[] = [];
  /** The delay before each input is processed, as on a busy machine. */
  #slowMs = 0;
  #busyUntil: SimTime = 0;
  /** How many inputs fell due during the current pause. */
  #overdue = 0;
  #stops = 0;
  #state: "running" | "paused" | "dead" = "running";
  #unsettledAt: SimTime;

  constructor(timeline: Timeline, random: Random) {
    this.#timeline = timeline;
    this.#clockOffset = Math.floor(random.next() * 1e9);
    this.#unsettledAt = timeline.now;
  }

  get state(): "running" | "paused" | "dead" {
    return this.#state;
  }

  /** The time on its own clock. */
  get now(): Instant {
    return instant(this.#timeline.now + this.#clockOffset);
  }

  /** When it last started, resumed or died. Deadlines apply only from then on. */
  get unsettledAt(): SimTime {
    return this.#unsettledAt;
  }

  /** Whether it has processed all its inputs. */
  get caughtUp(): boolean {
    return this.#inbox.length === 0;
  }

  /** Runs `turn` immediately, or later if the process is slow or paused. */
  enqueue(turn: () => void): void {
    if (this.#state === "dead") return;
    this.#inbox.push(turn);
    this.#scheduleNext();
  }

  /** Runs `action` at a time on its own clock, whatever the state of the process. */
  at(dueAt: Instant, action: () => void): void {
    this.#timeline.at(msBetween(instant(this.#clockOffset), dueAt), () => {
      // The clock may have been stopped by a sleep since this was scheduled.
      if (this.now < dueAt) return this.at(dueAt, action);
      action();
    });
  }

  /** Enqueues `action` after a delay on its own clock. */
  later(delayMs: number, action: () => void): void {
    this.at(addMs(this.now, delayMs), () => this.enqueue(action));
  }

  /** Delays every further input by `delayMs`. Zero restores normal speed. */
  slow(delayMs: number): void {
    this.#slowMs = delayMs;
    // A slightly slow worker must be tolerated, but a very slow one may be declared dead.
    this.#unsettledAt = delayMs > SLOW_MS ? Infinity : this.#timeline.now;
  }

  /** Simulates SIGSTOP. Pauses nest, so each needs its own `resume`. */
  pause(): void {
    if (this.#state === "dead") return;
    this.#stops++;
    this.#state = "paused";
  }

  /** Simulates SIGCONT, and processes the buffered inputs. */
  resume(): void {
    if (this.#state !== "paused" || --this.#stops > 0) return;
    this.#state = "running";
    this.#unsettledAt = this.#timeline.now;
    const overdue = this.#overdue;
    this.#overdue = 0;
    for (let n = 0; n < overdue; n++) this.#scheduleNext();
  }

  /**
   * Wakes the machine from a sleep of `durationMs`, during which its monotonic clock was stopped.
   */
  wake(durationMs: number): void {
    if (this.#state === "paused") this.#clockOffset -= durationMs;
    this.resume();
  }

  /** Kills the process and discards its buffered inputs. */
  end(): void {
    this.#state = "dead";
    this.#unsettledAt = this.#timeline.now;
    this.#inbox.length = 0;
  }

  #scheduleNext(): void {
    if (this.#state !== "running") return this.#runNext();
    this.#busyUntil = Math.max(this.#busyUntil, this.#timeline.now + this.#slowMs);
    if (this.#busyUntil <= this.#timeline.now) this.#runNext();
    else this.#timeline.at(this.#busyUntil, () => this.#runNext());
  }

  /** Always takes the oldest input, so that a socket's messages stay in order. */
  #runNext(): void {
    if (this.#state === "paused") this.#overdue++;
    else this.#inbox.shift()?.();
  }
}
