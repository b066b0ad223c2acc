/** Decodes and validates untrusted input, returning a reason instead of throwing. */

import type { z } from "zod";
import { boundedCompile, boundedParse } from "./bounded_parse.ts";

/** From this many values on, compiling their schema saves more time than it takes. */
const MANY_VALUES = 100;

/** A decoded value, or the reason why decoding failed. */
export type Decoded<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly reason: string };

/**
 * Parses JSON and validates it against `schema`. Never throws.
 *
 * @example
 * ```ts
 * import { decodeJson } from "./decode.ts";
 * import { deepEqual } from "node:assert/strict";
 * import { z } from "zod";
 * deepEqual(decodeJson("{", z.object({})), { ok: false, reason: "Invalid JSON: `{`" });
 * ```
 */
export function decodeJson<T>(text: string, schema: z.ZodType<T>): Decoded<T> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    const shown = text.length > 40 ? `${text.slice(0, 40)}…` : text;
    return { ok: false, reason: `Invalid JSON: \`${shown}\`` };
  }
  return decode(value, schema);
}

/** Checks `value` against `schema`. Never throws; the reason names the first field that is wrong. */
export function decode<T>(value: unknown, schema: z.ZodType<T>): Decoded<T> {
  let result;
  try {
    result = boundedParse(value, schema);
  } catch (error) {
    // A recursive schema overflows the stack on deeply nested input.
    if (!(error instanceof RangeError)) throw error;
    return { ok: false, reason: "The value is nested too deeply" };
  }
  if (result.success) return { ok: true, value: result.data };
  const issue = result.error.issues[0];
  const path = issue === undefined ? "" : issue.path.map(String).join(".");
  const where = path === "" ? "" : `${path}: `;
  return { ok: false, reason: `${where}${issue?.message ?? "Unexpected value"}`.slice(0, 500) };
}

/** Compiles a frequently used schema on first use, since compiling takes milliseconds. */
export function lazilyCompiled<T>(schema: z.ZodType<T>): () => z.ZodType<T> {
  let compiled: z.ZodType<T> | undefined;
  return () => compiled ??= boundedCompile(schema);
}

/** Returns a function that gives the schema for the next value. It is compiled once many were decoded. */
export function compiledForMany<T>(schema: z.ZodType<T>): () => z.ZodType<T> {
  const compiled = lazilyCompiled(schema);
  let values = 0;
  return () => ++values < MANY_VALUES ? schema : compiled();
}
