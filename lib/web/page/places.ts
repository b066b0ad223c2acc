/** Orders a video's flagged stretches and possible swaps, so that the reader can step through them. Pure. */

import type { PageQuality, PageRange } from "./job_model.ts";

/** The frames from one start on, and each reason to check them. */
export interface PlaceToCheck {
  readonly range: PageRange;
  readonly reasons: readonly string[];
  readonly isFlagged: boolean;
}

/** Where a frame is among the places. */
export interface PlacesAround {
  /** The last place that has begun before the frame. */
  readonly previous: PlaceToCheck | undefined;
  /** Of the places that contain the frame, the one that has begun last. */
  readonly current: PlaceToCheck | undefined;
  readonly next: PlaceToCheck | undefined;
}

/** Returns the places in order. Those that begin together are one, so that each step moves on. */
export function placesToCheck(
  { flags, swaps }: Pick<PageQuality, "flags" | "swaps">,
  frames: number,
): PlaceToCheck[] {
  const all = [
    ...flags.flatMap(({ reason, ranges }) =>
      ranges.map((range) => ({ range, reason: `Flag: ${reason}`, isFlagged: true }))
    ),
    ...swaps.map(({ kind, range }) => (
      { range, reason: `Possible swap: ${kind}`, isFlagged: false }
    )),
  ];
  // The missing frames of a truncated video are beyond its end.
  const starts = Map.groupBy(all, ({ range: [first] }) => Math.min(first, frames - 1));
  return [...starts].sort(([one], [other]) => one - other).map(([first, group]) => ({
    range: [first, Math.min(Math.max(...group.map(({ range: [, last] }) => last)), frames - 1)],
    reasons: [...new Set(group.map(({ reason }) => reason))],
    isFlagged: group.some(({ isFlagged }) => isFlagged),
  }));
}

export function placesAround(places: readonly PlaceToCheck[], frame: number): PlacesAround {
  return {
    previous: places.findLast(({ range: [first] }) => first < frame),
    current: places.findLast(({ range: [first, last] }) => first <= frame && frame <= last),
    next: places.find(({ range: [first] }) => first > frame),
  };
}

/** Returns a text such as `Frames 60–79`. */
export function rangeText([first, last]: PageRange): string {
  return first === last ? `Frame ${first}` : `Frames ${first}–${last}`;
}
