/** Formats dates and times in this computer's time zone. */

import { MINUTE_MS } from "../../base/time.ts";

const LENGTHS = { day: 10, minute: 16, second: 19, millisecond: 23 } as const;

/** Such as `2026-03-02 18:00`. */
export function localTime(atMs: number, precision: keyof typeof LENGTHS): string {
  const shifted = new Date(atMs - new Date(atMs).getTimezoneOffset() * MINUTE_MS);
  return shifted.toISOString().replace("T", " ").slice(0, LENGTHS[precision]);
}
