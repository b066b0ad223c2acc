/** Provides the real clock. */

import { type Clock, type Instant, instant } from "../base/time.ts";

/** When this process started, on {@linkcode systemClock}. */
export const PROCESS_START: Instant = instant(0);

export const systemClock: Clock = {
  now: () => instant(performance.now()),
  wallMs: () => Date.now(),
};
