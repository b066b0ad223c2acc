/** Provides fake clocks whose monotonic time and date have different origins, as real ones do. */

import { type Clock, instant } from "../../lib/base/time.ts";

/** The date at which simulated time begins. It is midnight UTC, so whole days line up. */
export const START_DATE_MS = Date.UTC(2027, 0, 15);

/** Returns a clock that has advanced by `elapsedMs()`. By default, it stands still. */
export function fakeClock(elapsedMs: () => number = () => 0): Clock {
  return { now: () => instant(elapsedMs()), wallMs: () => START_DATE_MS + elapsedMs() };
}
