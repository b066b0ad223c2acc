/** Parses and formats selections of frames, such as `0-99,150`. */

import { type Parsed, refuse } from "./parsed.ts";
import { quote, unquote } from "./text.ts";

/** Consecutive frames, including both ends. */
export interface FrameRange {
  readonly from: number;
  readonly to: number;
}

const RANGE = /^\d{1,9}(-\d{1,9})?$/;
/** Commas that are more likely inside a number than between two: `1,000` and `0-2,500`. */
const LIKELY_THOUSANDS = /(?<!\d)[1-9]\d{0,2},0\d\d(?!\d)|-[1-9],\d{3}(?![\d-])/;
const POSSIBLE_THOUSANDS = /(?<!\d)[1-9]\d{0,2},\d{3}(?!\d)/;

/** Parses typed frames into sorted ranges. A comma before a space always separates two items. */
export function parseFrames(typed: string): Parsed<FrameRange[]> {
  const text = normalize(typed);
  const parts = text.replace(/[,;]$/, "").split(/[,;]/).map((part) => part.trim());
  const wrong = parts.find((part) => !RANGE.test(part));
  if (wrong !== undefined) {
    return refuse(
      wrong || typed,
      /^\d+(:|\.\.)\d+$/.test(wrong)
        ? "is ambiguous: the last frame may be included or not. Write 0-99 for the first 100 frames."
        : "is not a frame or a range of frames. Write them like 0-99,150.",
    );
  }
  // Read as a list, `500-12,500` has the range 500-12.
  const isReversed = parts.map(endsOf).some(([from, to]) => from > to);
  if (LIKELY_THOUSANDS.test(text) || isReversed && POSSIBLE_THOUSANDS.test(text)) {
    return refuse(
      typed,
      "is ambiguous: a comma may separate thousands or frames. " +
        'Write numbers without commas (0-1500), or put a space after each comma ("0-1, 500").',
    );
  }
  return { ok: true, value: frameRanges(parts.join()) };
}

/** Says how an accepted selection was read, if it also looks like one range: `0-12,500`. */
export function framesNote(typed: string): string | undefined {
  const text = normalize(typed);
  if (!/^(\d+-)?[1-9]\d{0,2},\d{3}$|^[1-9]\d{0,2},\d{3}-\d+(,\d{3})?$/.test(text)) return undefined;
  return `Reading ${quote(text)} as frames ${text.replaceAll(",", " and ")}. ` +
    `If you meant ${text.replaceAll(",", "")}, write it without commas.`;
}

/** Returns the sorted, merged ranges of a selection that is already validated, as in a job spec. */
export function frameRanges(frames: string): FrameRange[] {
  const ranges = frames.split(",").map(endsOf)
    .map((ends) => ({ from: Math.min(...ends), to: Math.max(...ends) }));
  const merged: FrameRange[] = [];
  for (const range of ranges.sort((one, other) => one.from - other.from)) {
    const last = merged.at(-1);
    if (last === undefined || range.from > last.to + 1) merged.push(range);
    else merged[merged.length - 1] = { from: last.from, to: Math.max(last.to, range.to) };
  }
  return merged;
}

/** Formats ranges for a job spec, or with `", "` for people. */
export function formatFrames(ranges: readonly FrameRange[], separator = ","): string {
  return ranges.map(({ from, to }) => from === to ? `${from}` : `${from}-${to}`).join(separator);
}

function normalize(typed: string): string {
  return unquote(typed.normalize("NFKC")).replace(/\s+/g, " ").replace(/ ?[\p{Pd}−] ?| to /gu, "-");
}

function endsOf(range: string): [number, number] {
  const [from = NaN, to = from] = range.split("-").map(Number);
  return [from, to];
}
