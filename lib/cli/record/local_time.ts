/** Dates and times as people type and read them, in this machine's time zone. */

import { MINUTE_MS, parseDuration } from "../../base/time.ts";
import { Mistake } from "../terminal/mistake.ts";

const LENGTHS = { day: 10, minute: 16, millisecond: 23 } as const;

/** Such as `2026-03-02 18:00`. */
export function localTime(atMs: number, precision: keyof typeof LENGTHS): string {
  const shifted = new Date(atMs - new Date(atMs).getTimezoneOffset() * MINUTE_MS);
  return shifted.toISOString().replace("T", " ").slice(0, LENGTHS[precision]);
}

/**
 * The moment that `--until` names: `18:00` is the next time that the clock shows it.
 *
 * @throws {Mistake} If `text` is no time, or has passed.
 */
export function parseUntil(text: string, nowMs: number): number {
  const [, day, hour, minute] =
    /^(?:(\d{4}-\d\d-\d\d)[T ])?([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  const date = day ?? localTime(nowMs, "day");
  const until = new Date(`${date}T${hour?.padStart(2, "0")}:${minute}`);
  // `Date` takes 30 February for a day in March.
  if (Number.isNaN(until.getTime()) || localTime(until.getTime(), "day") !== date) {
    throw new Mistake(
      `Expected --until like 18:00 or ${localTime(nowMs, "day")}T18:00, got \`${text}\``,
    );
  }
  if (until.getTime() > nowMs) return until.getTime();
  if (day === undefined) return until.setDate(until.getDate() + 1);
  throw new Mistake(`Expected --until in the future, got \`${text}\``);
}

/** The milliseconds that `option` names. @throws {Mistake} If `text` is no duration, or zero. */
export function parseSpan(option: string, text: string): number {
  const durationMs = parseDuration(text) ?? 0;
  if (durationMs > 0) return durationMs;
  throw new Mistake(`Expected ${option} like 30m, 2h or 1d, got \`${text}\``);
}
