/** Parses and formats selections of frames, such as `0-99,200-299`. */

import { type Parsed, refuse } from "./parsed.ts";
import { unquote } from "./text.ts";

/** Consecutive frames, including both ends. */
export interface FrameRange {
  readonly from: number;
  readonly to: number;
}

const RANGE = /^\d{1,9}(-\d{1,9})?$/;
/** A number that may have commas between its thousands. */
const GROUPED = /(?<!\d)[1-9]\d{0,2}(?:,\d{3})+(?!\d)/g;
/** More digits than these are no frame of a video, so `100,101,102` is three frames. */
const DIGITS_MAX = 8;
/** Commas that are more likely inside a number than between two: `1,000` and `0-2,500`. */
const LIKELY_THOUSANDS = /(?<!\d)[1-9]\d{0,2},0\d\d(?!\d)|-[1-9],\d{3}(?![\d-])/;

/** Parses typed frames into sorted ranges. A comma before a space always separates two items. */
export function parseFrames(typed: string): Parsed<FrameRange[]> {
  const text = normalize(typed);
  const parts = partsOf(text);
  const wrong = parts.find((part) => !RANGE.test(part));
  if (wrong !== undefined) {
    return refuse(
      wrong || typed,
      /^\d+(:|\.\.)\d+$/.test(wrong)
        ? "is ambiguous: the last frame may be included or not. Write 0-99 for the first 100 frames."
        : "is not a frame or a range of frames. Write them like 0-99,200-299.",
    );
  }
  if (mayHaveThousands(text)) {
    return refuse(
      typed,
      "is ambiguous: a comma may separate thousands or frames. " +
        'Write numbers without commas (0-1500), or put a space after each comma ("0-1, 500").',
    );
  }
  return { ok: true, value: frameRanges(parts.join()) };
}

/** Whether a valid list can also be read with commas inside its numbers, as `0-12,500` can. */
function mayHaveThousands(text: string): boolean {
  if (LIKELY_THOUSANDS.test(text)) return true;
  // A list of single frames that writes one thousand without a comma, such as `17,245,1204`.
  if (/^[\d,]*\d{4}[\d,]*$/.test(text)) return false;
  const joined = text.replace(GROUPED, (grouped) => {
    const digits = grouped.replaceAll(",", "");
    return digits.length > DIGITS_MAX ? grouped : digits;
  });
  if (joined === text) return false;
  const isAscending = (part: string) => RANGE.test(part) && endsOf(part)[0] <= endsOf(part)[1];
  // Read as a list, `500-12,500` has the range 500-12.
  return partsOf(joined).every(isAscending) || !partsOf(text).every(isAscending);
}

function partsOf(text: string): string[] {
  return text.replace(/[,;]$/, "").split(/[,;]/).map((part) => part.trim());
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
