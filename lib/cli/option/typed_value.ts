/** Adapts sleap-rtc's value parsers to command-line options. */

import { text } from "@optique/core/message";
import { choice, integer, type NonEmptyString, type ValueParser } from "@optique/core/valueparser";
import { type Parsed, refuse } from "../../base/parsed.ts";
import { GIGABYTE, MEGABYTE, parseGpuMemory, parseSize } from "../../base/quantity.ts";
import { UsageError } from "../../base/usage_error.ts";
import { BATCH_SIZE_MAX } from "../../sleap/runner/training_option.ts";

/** Wraps `parse` as an Optique value parser. */
export function typedValue<T>(
  metavar: NonEmptyString,
  placeholder: T,
  parse: (typed: string) => Parsed<T>,
): ValueParser<"sync", T> {
  return {
    mode: "sync",
    metavar,
    placeholder,
    format: String,
    parse(typed) {
      const parsed = parse(typed);
      return parsed.ok
        ? { success: true, value: parsed.value }
        : { success: false, error: [text(parsed.reason)] };
    },
  };
}

/**
 * Returns the parsed value of `option`.
 *
 * @throws {UsageError} If parsing failed.
 */
export function requireValue<T>(option: string, parsed: Parsed<T>): T {
  if (parsed.ok) return parsed.value;
  throw new UsageError(`${option}: ${parsed.reason}`);
}

/** One of `words`, in upper or lower case. */
export function wordValue<const T extends string>(
  words: readonly T[],
  { metavar }: { readonly metavar: NonEmptyString },
): ValueParser<"sync", T> {
  return choice(words, { metavar, caseInsensitive: true });
}

/** A whole number from 1 to `max`, or `auto`. */
export function countOrAuto(max: number): ValueParser<"sync", number | "auto"> {
  return typedValue<number | "auto">("N|auto", 1, (typed) => {
    if (typed.trim().toLowerCase() === "auto") return { ok: true, value: "auto" };
    const size = integer({ min: 1, max }).parse(typed);
    if (size.success) return { ok: true, value: size.value };
    return refuse(typed, `is not valid. Give a number from 1 to ${max}, or auto.`);
  });
}

/** A batch size, or `auto`. */
export const batchSizeValue = countOrAuto(BATCH_SIZE_MAX);

/** GPU memory in MB. */
export const gpuMemoryValue = typedValue("SIZE", 0, parseGpuMemory);

/** Disk space in bytes. A number without a unit means GB. */
export function diskSizeValue({ allowsZero = true } = {}): ValueParser<"sync", number> {
  return typedValue("SIZE", GIGABYTE, (typed) => {
    const size = parseSize(typed, GIGABYTE);
    if (!size.ok) return size;
    if (size.value === 0 && !allowsZero) return refuse(typed, "is too small. Give more than 0.");
    if (size.value <= 100_000 * GIGABYTE) return size;
    return refuse(typed, "is more than the maximum of 100 TB. A number without a unit means GB.");
  });
}

/** A rate in MB/s, which is also the unit of a bare number. */
export const rateValue = typedValue<number>("MB/S", 1, (typed) => {
  if (/[KMG]b\/s|bps|bit/.test(typed)) {
    return refuse(typed, "is in bits. Give bytes per second, such as 100MB/s.");
  }
  const size = parseSize(typed.replace(/\/s$/i, ""), MEGABYTE);
  if (!size.ok) return size;
  const value = size.value / MEGABYTE;
  if (value >= 1 && value <= 1_000_000) return { ok: true, value };
  return refuse(typed, "is out of range. Give 1MB/s to 1TB/s.");
});
