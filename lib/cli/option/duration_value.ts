/** The value of an option that takes a duration. */

import { message, text } from "@optique/core/message";
import type { ValueParser } from "@optique/core/valueparser";
import { DAY_MS, formatDuration, parseDuration, SECOND_MS } from "../../base/time.ts";

/** Below the 2³¹ ms that a timer can wait. */
const DURATION_MAX_MS = 24 * DAY_MS;

/** Reads `90s`, `10m` or `1h30m` into milliseconds, `minMs` at least. */
export function durationValue(minMs = SECOND_MS): ValueParser<"sync", number> {
  const format = (durationMs: number) => formatDuration(durationMs).replace(/ |\.0/, "");
  return {
    mode: "sync",
    metavar: "DURATION",
    placeholder: minMs,
    format,
    parse(input) {
      const value = parseDuration(input) ?? NaN;
      if (value >= minMs && value <= DURATION_MAX_MS) return { success: true, value };
      const range = text(`${format(minMs)} to ${format(DURATION_MAX_MS)}`);
      const error = message`Expected a duration of ${range}, such as 10m or 1h30m, got ${input}`;
      return { success: false, error };
    },
  };
}
