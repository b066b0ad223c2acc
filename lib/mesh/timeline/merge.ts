/** Merges the timelines of several workers into one order, although their clocks disagree. */

import { millisecondsSchema } from "../../protocol/record/ledger_record.ts";
import type { TimelineEntry } from "../../protocol/record/timeline_entry.ts";
import { CommonTime } from "./common_time.ts";

/** An entry of a merged timeline. */
export interface MergedEntry extends Omit<TimelineEntry, "clock" | "compared"> {
  /** How far the worker's clock was ahead of the common time, in which `at_ms` now is. */
  readonly skew_ms: number;
  /** The approximate error of `at_ms`. Null if the clock was never compared with another. */
  readonly error_ms: number | null;
}

/**
 * Merges `entries`, which may be unordered and contain duplicates. Each worker's own order is
 * preserved. Clock comparisons are consumed and not returned.
 */
export function mergeTimelines(entries: readonly TimelineEntry[]): MergedEntry[] {
  const distinct = [
    ...new Map(entries.map((entry) => [`${entry.worker}/${entry.sequence}`, entry])).values(),
  ].sort((one, other) => one.worker.localeCompare(other.worker) || one.sequence - other.sequence);
  const common = new CommonTime(distinct);
  const events = distinct.filter(({ compared }) => compared === undefined);
  return [...Map.groupBy(events, ({ worker }) => worker).values()].flatMap((own) =>
    inOwnOrder(own.map(({ clock, compared: _, ...entry }) => {
      const time = common.of(clock, entry.at_ms);
      // Forged comparisons could produce a time outside the range of dates.
      const at_ms = millisecondsSchema.safeParse(Math.round(time?.atMs ?? entry.at_ms)).data ??
        entry.at_ms;
      const error_ms = time === undefined ? null : Math.ceil(time.errorMs);
      return { ...entry, at_ms, skew_ms: entry.at_ms - at_ms, error_ms };
    }))
  ).sort((one, other) => one.at_ms - other.at_ms);
}

/**
 * Makes one worker's times non-decreasing. In a conflict, times from uncompared clocks are adjusted
 * first.
 */
function inOwnOrder(entries: readonly MergedEntry[]): MergedEntry[] {
  let earliestMs = -Infinity;
  let latestMs = Infinity;
  const capped = entries.toReversed().map((entry) => {
    if (entry.error_ms !== null) latestMs = entry.at_ms;
    return { ...entry, at_ms: Math.min(entry.at_ms, latestMs) };
  }).reverse();
  for (const entry of capped) entry.at_ms = earliestMs = Math.max(entry.at_ms, earliestMs);
  return capped;
}
