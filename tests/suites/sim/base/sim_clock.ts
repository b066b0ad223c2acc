/** Derives the clocks of a simulated process from the timeline. */

import { type Clock, type Instant, instant } from "../../../../lib/base/time.ts";
import { START_DATE_MS } from "../../../support/clocks.ts";
import type { SimTime, Timeline } from "./timeline.ts";

const ORIGIN_MS_MAX = 1e9;
/** A power of two, so that adding the origin is exact and no timer fires early by rounding. */
const TICKS_PER_MS = 1_024;

/** Returns the date at a time of the simulation. */
export function dateAt(time: SimTime): number {
  return START_DATE_MS + time;
}

/** The clocks of one process. Each process and each restart has its own monotonic origin. */
export class SimClock implements Clock {
  readonly #timeline: Timeline;
  readonly #originMs: number;

  /** Hashes the name and the start time into the origin, so that it needs no random draw. */
  constructor(timeline: Timeline, name: string) {
    this.#timeline = timeline;
    this.#originMs = [...`${timeline.now} ${name} started`]
      .reduce((hash, letter) => (31 * hash + letter.charCodeAt(0)) % ORIGIN_MS_MAX, 0);
  }

  now(): Instant {
    return instant(this.#originMs + Math.round(this.#timeline.now * TICKS_PER_MS) / TICKS_PER_MS);
  }

  wallMs(): number {
    return dateAt(this.#timeline.now);
  }
}
