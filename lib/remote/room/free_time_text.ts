/** Formats the time until a busy worker is expected to be free. */

import { formatDuration, MINUTE_MS } from "../../base/time.ts";

/** Returns a suffix for the worker's status, rounded up to minutes. Empty without an estimate. */
export function freeTimeText(freeAtMs: number | undefined, nowMs: number): string {
  if (freeAtMs === undefined) return "";
  const minutes = Math.ceil((freeAtMs - nowMs) / MINUTE_MS);
  return minutes > 0 ? `, for about ${formatDuration(minutes * MINUTE_MS)} more` : ", nearly done";
}
