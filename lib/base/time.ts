/** Defines monotonic instants, the clock interface and units of time, and formats durations. */

declare const MONOTONIC: unique symbol;

/**
 * A time on this process's monotonic clock. Instants from two processes cannot be compared.
 *
 * It is a number of milliseconds at run time, but not for the compiler. So two instants can be
 * compared with `<`, while an instant cannot be mixed with a date or a duration, which are numbers.
 * A branded number would not prevent that, because TypeScript compares and adds any two numbers.
 */
export interface Instant {
  readonly [MONOTONIC]: true;
}

/** A source of the current time. */
export interface Clock {
  /** The monotonic time. Use it for all ages and deadlines. */
  now(): Instant;
  /** Unix time in milliseconds. Use it for display and for times that outlive the process. */
  wallMs(): number;
}

export const SECOND_MS = 1_000;
export const MINUTE_MS = 60 * SECOND_MS;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

/** Later than any reading of the clock, for a deadline that is not set. */
export const FAR_FUTURE: Instant = instant(Infinity);
/** Earlier than any reading of the clock, for an event that has not happened. */
export const FAR_PAST: Instant = instant(-Infinity);

/** Marks a reading of a monotonic clock as an instant. Never pass a date or a duration. */
export function instant(readingMs: number): Instant {
  return readingMs as number & Instant;
}

/** Returns the instant `durationMs` after `at`, or before it if the duration is negative. */
export function addMs(at: Instant, durationMs: number): Instant {
  return instant(toReading(at) + durationMs);
}

/** Returns the time from `from` to `to`, which is negative if `to` is earlier. */
export function msBetween(from: Instant, to: Instant): number {
  return toReading(to) - toReading(from);
}

/** Returns the earliest instant, or {@linkcode FAR_FUTURE} if there is none. */
export function earliest(...instants: readonly Instant[]): Instant {
  return instant(Math.min(...instants as readonly (number & Instant)[]));
}

/** Returns the latest instant, or {@linkcode FAR_PAST} if there is none. */
export function latest(...instants: readonly Instant[]): Instant {
  return instant(Math.max(...instants as readonly (number & Instant)[]));
}

/** Converts a date to Unix time in whole seconds. */
export function unixSeconds(wallMs: number): number {
  return Math.floor(wallMs / SECOND_MS);
}

function toReading(at: Instant): number {
  return at as number & Instant;
}

/**
 * Formats a duration with at most two units.
 *
 * @example
 * ```ts
 * import { formatDuration } from "./time.ts";
 * import { equal } from "node:assert/strict";
 * equal(formatDuration(5_400_000), "1h 30m");
 * equal(formatDuration(340), "340ms");
 * ```
 */
export function formatDuration(durationMs: number): string {
  if (durationMs < SECOND_MS) return `${Math.round(durationMs)}ms`;
  if (durationMs < 10 * SECOND_MS) return `${(durationMs / SECOND_MS).toFixed(1)}s`;
  const steps: [string, number][] = [["d", DAY_MS], ["h", HOUR_MS], ["m", MINUTE_MS], [
    "s",
    SECOND_MS,
  ]];
  const parts: string[] = [];
  let rest = Math.round(durationMs / SECOND_MS) * SECOND_MS;
  for (const [unit, lengthMs] of steps) {
    const count = Math.floor(rest / lengthMs);
    if (count > 0) parts.push(`${count}${unit}`);
    else if (parts.length > 0) break;
    rest -= count * lengthMs;
    if (parts.length === 2) break;
  }
  return parts.join(" ");
}
