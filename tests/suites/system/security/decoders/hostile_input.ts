/**
 * Generates fuzzing inputs from a seed: mostly mutations of valid inputs, sometimes random data.
 */

import { below, pick, type Random } from "../../../../../lib/base/random.ts";

/** Replacements for JSON values. */
const VALUES: readonly unknown[] = [
  null,
  true,
  -1,
  0,
  1e308,
  Number.MAX_SAFE_INTEGER,
  1.5,
  "",
  " ",
  "\u0000",
  "\ud800",
  "💥".repeat(50),
  "../../etc/passwd",
  "__proto__",
  "constructor",
  "x".repeat(5_000),
  [],
  [[[[[[]]]]]],
  {},
  { __proto__: null, toString: 1 },
  { $eq: { $eq: 1 } },
  Array.from({ length: 500 }, (_, index) => index),
];
const NAMES = ["type", "request_id", "peer_id", "from_peer_id", "__proto__", "constructor", "x"];
/** Replacements for numbers, at the edges of precision and range. */
const NUMBERS = ["-1", "1e999", "-0", "9007199254740993", "0.1", "4294967296", "1".repeat(400)];
/** Replacements for binary fields. */
const FIELDS = [[0], [255], [0, 0], [255, 255], [127, 255], [0, 0, 0, 0], [255, 255, 255, 255]];
const NESTED_MAX = 10_000;

/** A valid text, with its parsed value if it is a JSON object. */
export interface TextExample {
  readonly text: string;
  readonly value?: Readonly<Record<string, unknown>> | undefined;
}

/** Parses `text` into an example. */
export function exampleOf(text: string): TextExample {
  try {
    const value: unknown = JSON.parse(text);
    const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
    return isObject ? { text, value: { ...value } } : { text };
  } catch {
    // Many inputs are not JSON.
    return { text };
  }
}

/** Returns a mutation of one of `examples`. */
export function hostileText(examples: readonly TextExample[], random: Random): string {
  const { text, value } = pick(examples, random) ?? { text: "" };
  let said = text;
  if (value !== undefined) {
    let message = value;
    for (let change = below(4, random); change > 0; change--) message = changed(message, random);
    said = JSON.stringify(message);
  }
  const at = below(said.length + 1, random);
  const before = said.slice(0, at);
  const after = said.slice(at);
  switch (below(16, random)) {
    case 0:
      return before;
    case 1:
      return before + String.fromCharCode(below(0x10000, random)) + after.slice(1);
    case 2:
      return "[".repeat(depth(random)) + said;
    case 3:
      return `{"a":`.repeat(depth(random)) + said;
    case 4:
      // A duplicate key.
      return said.replace("{", () => `{${said.slice(1, said.indexOf(",") + 1)}`);
    case 5:
      return before + after.replace(/\d+/, pick(NUMBERS, random) ?? "");
    case 6:
      return before + (pick(examples, random)?.text ?? "").slice(at);
    case 7:
      return before + after.slice(0, 100).repeat(below(50, random)) + after;
    case 8:
      return noise(below(200, random), random, 0x10000).map((code) => String.fromCharCode(code))
        .join("");
    default:
      return said;
  }
}

/** Returns a mutation of one of `examples`. */
export function hostileBytes(examples: readonly Uint8Array[], random: Random): Uint8Array {
  const bytes = Uint8Array.from(pick(examples, random) ?? []);
  const at = below(bytes.length + 1, random);
  const to = at + below(bytes.length - at + 1, random);
  switch (below(8, random)) {
    case 0:
      return Uint8Array.from(noise(below(200, random), random, 256));
    case 1:
      return bytes.subarray(0, at);
    case 2:
      return joined(bytes.subarray(0, to), bytes.subarray(at));
    case 3:
      return joined(bytes.subarray(0, at), bytes.subarray(to));
    case 4:
      return joined(bytes.subarray(0, at), (pick(examples, random) ?? bytes).subarray(at));
    default:
      for (let change = 1 + below(4, random); change > 0; change--) spoil(bytes, random);
      return bytes;
  }
}

/** Changes a byte or a field of `bytes`. */
function spoil(bytes: Uint8Array, random: Random): void {
  const at = below(bytes.length, random);
  const field = below(2, random) === 0 ? [below(256, random)] : pick(FIELDS, random) ?? [];
  if (at + field.length <= bytes.length) bytes.set(field, at);
}

/** Returns `message` with one field, possibly a nested one, changed, removed or added. */
function changed(
  message: Readonly<Record<string, unknown>>,
  random: Random,
): Record<string, unknown> {
  const key = pick([...Object.keys(message), ...NAMES], random) ?? "x";
  const value = pick(VALUES, random);
  const old = message[key];
  const goesDeeper = typeof old === "object" && old !== null && below(2, random) === 0;
  const entries = Object.entries(message).filter(([name]) => name !== key);
  if (below(5, random) === 0) return Object.fromEntries(entries);
  const next = goesDeeper ? changed({ ...old }, random) : value;
  return Object.fromEntries([...entries, [key, next]]);
}

/** Draws a nesting depth. Most are shallow, because deep inputs are slow and find little. */
function depth(random: Random): number {
  return Math.floor(NESTED_MAX ** random.next());
}

function noise(length: number, random: Random, limit: number): number[] {
  return Array.from({ length }, () => below(limit, random));
}

function joined(one: Uint8Array, other: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(one.length + other.length);
  bytes.set(one);
  bytes.set(other, one.length);
  return bytes;
}
