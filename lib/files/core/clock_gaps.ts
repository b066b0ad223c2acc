/**
 * Keeps a jump of the clock from expiring stored data.
 *
 * A worker records the time every hour. A _gap_ is a span of over a day that it did not see pass: it was
 * off, or its clock has jumped, and one clock cannot tell which. Ages are therefore counted without gaps.
 * That also protects files which were dated by a clock that was behind.
 */

import { z } from "zod";
import { DAY_MS } from "../../base/time.ts";

/** Higher: a jump shortens retention by more. Lower: nights do not count if a worker is off. */
export const GAP_MS_MIN = DAY_MS;
/** Enough for the weekends of several years. */
const GAPS_MAX = 200;

export const clockRecordSchema = z.object({
  /** The latest time that the worker has seen, in Unix milliseconds. */
  seen_at_ms: z.number(),
  /** Oldest first, and all before that time. */
  gaps: z.array(z.object({ from_ms: z.number(), to_ms: z.number() })).max(GAPS_MAX),
});
export type ClockRecord = z.infer<typeof clockRecordSchema>;

/** Returns the record after the clock has read `nowMs`, which may be earlier than its last reading. */
export function advanced(record: ClockRecord | undefined, nowMs: number): ClockRecord {
  const { seen_at_ms: lastMs = nowMs, gaps = [] } = record ?? {};
  const latest = nowMs - lastMs > GAP_MS_MIN ? [{ from_ms: lastMs, to_ms: nowMs }] : [];
  const past = [...gaps, ...latest].filter(({ from_ms }) => from_ms < nowMs)
    .map(({ from_ms, to_ms }) => ({ from_ms, to_ms: Math.min(to_ms, nowMs) }));
  return { seen_at_ms: nowMs, gaps: past.slice(-GAPS_MAX) };
}

/**
 * Returns for how long past `expiryMs` an item from `sinceMs` is kept. A gap no longer matters once the
 * item's whole period has passed after it, so a worker that rarely runs still frees its disk.
 */
export function reprieveMs(
  { seen_at_ms: nowMs, gaps }: ClockRecord,
  sinceMs: number,
  expiryMs: number,
): number {
  return gaps.filter(({ to_ms }) => to_ms > sinceMs && nowMs - to_ms <= expiryMs - sinceMs)
    .reduce((sum, { from_ms, to_ms }) => sum + to_ms - Math.max(from_ms, sinceMs), 0);
}

/** Whether an item from `sinceMs` has expired at the record's time. */
export function hasExpired(record: ClockRecord, sinceMs: number, expiryMs: number): boolean {
  return record.seen_at_ms > expiryMs + reprieveMs(record, sinceMs, expiryMs);
}
