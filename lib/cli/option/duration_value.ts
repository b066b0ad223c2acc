/** Parses the values of options that take a duration. */

import type { ValueParser } from "@optique/core/valueparser";
import { type Parsed, refuse } from "../../base/parsed.ts";
import { parseDuration } from "../../base/quantity.ts";
import { DAY_MS, formatDuration, HOUR_MS, MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { requireValue, typedValue } from "./typed_value.ts";

/** Just below the 2³¹ ms limit of a timer. */
const TIMER_MAX_MS = 24 * DAY_MS;

/** A duration in milliseconds. It needs a unit. */
export function durationValue(
  minMs = SECOND_MS,
  maxMs = TIMER_MAX_MS,
): ValueParser<"sync", number> {
  return { ...typedValue("DURATION", minMs, (typed) => parseWithin(typed, minMs, maxMs)), format };
}

/** A duration in whole seconds, which are also the unit of a bare number. */
export function secondsValue(min: number, max: number): ValueParser<"sync", number> {
  return typedValue<number>("SECONDS", min, (typed) => {
    const parsed = parseWithin(typed, min * SECOND_MS, max * SECOND_MS, SECOND_MS);
    return parsed.ok ? { ok: true, value: Math.ceil(parsed.value / SECOND_MS) } : parsed;
  });
}

/** A duration in hours, which are also the unit of a bare number. */
export function hoursValue(max: number): ValueParser<"sync", number> {
  return typedValue<number>("HOURS", 0, (typed) => {
    const parsed = parseWithin(typed, 0, max * HOUR_MS, HOUR_MS);
    return parsed.ok ? { ok: true, value: parsed.value / HOUR_MS } : parsed;
  });
}

/** A duration in whole days, rounded up. Days are also the unit of a bare number. */
export function daysValue(max: number): ValueParser<"sync", number> {
  return typedValue<number>("DAYS", 1, (typed) => {
    const parsed = parseWithin(typed, DAY_MS, max * DAY_MS, DAY_MS);
    return parsed.ok ? { ok: true, value: Math.ceil(parsed.value / DAY_MS) } : parsed;
  });
}

/**
 * Parses the value of `option` into milliseconds.
 *
 * @throws {UsageError} If it is invalid or too short.
 */
export function requireDuration(option: string, typed: string, minMs: number): number {
  return requireValue(option, parseWithin(typed, minMs, Infinity));
}

/**
 * Parses a time for which a room is kept into seconds, or null for `never`.
 *
 * @throws {UsageError} If it is invalid or too short.
 */
export function requireRoomSeconds(option: string, typed: string): number | null {
  if (typed.toLowerCase() === "never") return null;
  return Math.round(requireDuration(option, typed, MINUTE_MS) / SECOND_MS);
}

function parseWithin(
  typed: string,
  minMs: number,
  maxMs: number,
  bareUnitMs?: number,
): Parsed<number> {
  const parsed = parseDuration(typed, bareUnitMs);
  if (!parsed.ok) return parsed;
  if (parsed.value < minMs) return refuse(typed, `is too short. Give at least ${format(minMs)}.`);
  if (parsed.value > maxMs) return refuse(typed, `is too long. Give at most ${format(maxMs)}.`);
  return parsed;
}

function format(durationMs: number): string {
  return formatDuration(durationMs).replace(/ |\.0/, "");
}
