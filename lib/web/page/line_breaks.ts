/** Finds the places where a long name may be wrapped. Pure. */

/** Words up to this length are never broken. Higher: tables need more width. */
export const WORD_LENGTH_MAX = 14;

/** Its group makes `split` return the long words at the odd indexes. */
const LONG_WORD = new RegExp(`(\\S{${WORD_LENGTH_MAX + 1},})`, "u");
/** The place after a run of separators, as in `day1/|cage_|a.mp4`, but not before an extension. */
const AFTER_SEPARATORS = /(?<=[./\\_=,-])(?![./\\_=,-]|(?<=\.)\w{2,4}$)/u;
const EXTENSION = /\.\w{2,4}$/;
/** As many letters as fit, each with its combining accents. */
const CHUNK = new RegExp(`(?:\\P{M}\\p{M}*){1,${WORD_LENGTH_MAX}}|\\p{M}+`, "gu");

/**
 * Splits a text where a line may end, besides at its spaces: after the separators in a long word, except
 * before an extension, and within any part that is still too long.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(wrappablePieces("day1/cage3_top.mp4"), ["day1/", "cage3_", "top.mp4"]);
 * deepEqual(wrappablePieces("abcdefghijklmnopq"), ["abcdefghijklmn", "opq"]);
 * ```
 */
export function wrappablePieces(text: string): string[] {
  return text.split(LONG_WORD).flatMap((part, index) =>
    index % 2 === 0
      ? part
      : part.split(AFTER_SEPARATORS).flatMap((one) =>
        one.replace(EXTENSION, "").length <= WORD_LENGTH_MAX ? one : one.match(CHUNK) ?? []
      )
  ).filter((piece) => piece !== "");
}
