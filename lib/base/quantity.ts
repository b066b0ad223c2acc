/** Parses durations and sizes as people type them and as the program prints them. */

import { type Parsed, refuse } from "./parsed.ts";
import { unquote } from "./text.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "./time.ts";

const NUMBER = /\+?(?:\d+(?:\.\d*|,\d+)?|\.\d+)(?:e[+-]?\d+)?/.source;
const BARE_NUMBER = new RegExp(`^${NUMBER}$`, "i");
const DURATION_PART = new RegExp(`(${NUMBER})\\s*([a-z]+)(?:,?\\s+(?:and\\s+)?)?`, "giy");
const SIZE = new RegExp(`^(${NUMBER})\\s*(?:([kmgt])(i?)b?|b|bytes?)$`, "i");
/** 1,500 is fifteen hundred in English, and one and a half in German. */
const AMBIGUOUS_COMMA = /(?<!\d)[1-9]\d{0,2},\d{3}(?!\d)/;
const COMMA_ADVICE = "is ambiguous: the comma may separate thousands or decimals. " +
  "Leave it out, or use a decimal point.";

const DURATION_UNITS: readonly (readonly [RegExp, number])[] = [
  [/^(ms|msecs?|milliseconds?)$/i, 1],
  [/^(s|secs?|seconds?)$/i, SECOND_MS],
  [/^(m|mins?|minutes?)$/i, MINUTE_MS],
  [/^(h|hrs?|hours?)$/i, HOUR_MS],
  [/^(d|days?)$/i, DAY_MS],
  [/^(w|wks?|weeks?)$/i, 7 * DAY_MS],
];

/** Bytes in a megabyte. */
export const MEGABYTE = 1e6;
/** Bytes in a gigabyte. */
export const GIGABYTE = 1e9;
/** Below this, a bare amount of GPU memory was probably meant as gigabytes. */
const BARE_GPU_MEMORY_MIN = 200;

/**
 * Parses `90m`, `1h 30m`, `1.5 hours`, `08:00:00` or Slurm's `2-12:00:00` into milliseconds.
 *
 * @param bareUnitMs The unit of a number without one. By default such a number is refused.
 */
export function parseDuration(typed: string, bareUnitMs?: number): Parsed<number> {
  const text = unquote(typed.normalize("NFKC"));
  if (AMBIGUOUS_COMMA.test(text)) return refuse(typed, COMMA_ADVICE);
  if (BARE_NUMBER.test(text)) {
    if (bareUnitMs !== undefined) return rounded(typed, toNumber(text) * bareUnitMs);
    return refuse(typed, "has no unit. Add s, m, h or d, as in 30m.");
  }
  const [, left, right] = /^(\d{1,4}):([0-5]\d)$/.exec(text) ?? [];
  if (left !== undefined) {
    return refuse(typed, `is ambiguous. Write ${left}h${right}m or ${left}m${right}s.`);
  }
  const [, days = 0, hours, minutes, seconds = 0] =
    /^(?:(\d+)-(?=\d+:)|(?=\d+:\d+:))(\d+):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  if (hours !== undefined) {
    const totalMinutes = (Number(days) * 24 + Number(hours)) * 60 + Number(minutes);
    return rounded(typed, totalMinutes * MINUTE_MS + Number(seconds) * SECOND_MS);
  }
  if (/^[\d.,]+\s*M$/.test(text)) {
    return refuse(typed, "is ambiguous: M may mean minutes or months. Use min, or d for days.");
  }
  let sumMs = 0;
  let length = 0;
  for (const [part, amount = "", unit = ""] of text.matchAll(DURATION_PART)) {
    const unitMs = DURATION_UNITS.find(([names]) => names.test(unit))?.[1];
    if (unitMs === undefined) break;
    sumMs += toNumber(amount) * unitMs;
    length += part.length;
  }
  if (length > 0 && length === text.length) return rounded(typed, sumMs);
  return refuse(typed, "is not a duration. Use s, m, h, d or w, as in 90m, 1h30m or 7d.");
}

/**
 * Parses `500MB`, `1.5 GB`, `2T` or `16GiB` into bytes.
 *
 * @param bareUnitBytes The unit of a number without one.
 */
export function parseSize(typed: string, bareUnitBytes: number): Parsed<number> {
  const text = unquote(typed.normalize("NFKC"));
  if (AMBIGUOUS_COMMA.test(text)) return refuse(typed, COMMA_ADVICE);
  if (/^[1-9]\d{0,2}\.000(?!\d)/.test(text)) {
    return refuse(
      typed,
      "is ambiguous: the point may separate thousands or decimals. Write a whole number.",
    );
  }
  if (BARE_NUMBER.test(text)) return rounded(typed, toNumber(text) * bareUnitBytes);
  const [, amount, prefix = "b", binary] = SIZE.exec(text) ?? [];
  if (amount === undefined) return refuse(typed, "is not a size. Write it like 500MB or 16GB.");
  const power = "bkmgt".indexOf(prefix.toLowerCase());
  return rounded(typed, toNumber(amount) * (binary ? 1024 : 1000) ** power);
}

/**
 * Parses GPU memory into the unit that drivers report. They call it MiB and we print it as MB, so
 * both mean that unit: 16GB is 16000, and 16GiB is 16384.
 */
export function parseGpuMemory(typed: string): Parsed<number> {
  const size = parseSize(typed, MEGABYTE);
  if (!size.ok) return size;
  const text = unquote(typed.normalize("NFKC"));
  const amount = size.value / (/ib?$/i.test(text) ? 2 ** 20 : MEGABYTE);
  // In either unit, 0 means no GPU and 1 means any GPU.
  if (BARE_NUMBER.test(text) && amount !== 0 && amount !== 1 && amount < BARE_GPU_MEMORY_MIN) {
    return refuse(typed, `is ambiguous without a unit. Write ${amount}GB or ${amount}MB.`);
  }
  return rounded(typed, amount);
}

function toNumber(text: string): number {
  return Number(text.replace(",", "."));
}

function rounded(typed: string, amount: number): Parsed<number> {
  const value = Math.round(amount);
  return Number.isSafeInteger(value) ? { ok: true, value } : refuse(typed, "is too large.");
}
