/** How a step waits. */

import { setTimeout as delay } from "node:timers/promises";

/** A step may wait for something that another fault prevents. The day continues after this long. */
export const STEP_MS = 20_000;

/** Waits until a condition holds, or the time is up. */
export async function until(
  holds: () => boolean,
  { limitMs = STEP_MS, pollMs = 100 } = {},
): Promise<void> {
  const deadline = performance.now() + limitMs;
  while (!holds() && performance.now() < deadline) await delay(pollMs);
}
