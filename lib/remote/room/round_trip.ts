/** Measures the round-trip time to a worker on a link's current path. */

import { msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";

/** Number of probes. Higher: distant workers take longer. Lower: a brief delay skews the result. */
const PROBES = 4;

/** Returns the shortest time in ms that `probe`, a request and its reply, takes. */
export async function shortestRoundTripMs(probe: () => Promise<unknown>): Promise<number> {
  let shortestMs = Infinity;
  for (let count = 0; count < PROBES; count++) {
    const startedAt = systemClock.now();
    await probe();
    shortestMs = Math.min(shortestMs, msBetween(startedAt, systemClock.now()));
  }
  return shortestMs;
}
