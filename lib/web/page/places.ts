/** Orders a video's flagged stretches and possible swaps, so that the reader can step through them. Pure. */

import { likeliestFirst, type PossibleSwap } from "../../sleap/quality/video_quality.ts";
import type { PagePredictions, PageQuality, PageRange, PageTrack } from "./job_model.ts";
import { clamp } from "./zoom.ts";

/** The frames that are played before and after a place. */
const MARGIN_FRAMES = 8;
/** The frames that are played of a long place. Higher: it takes longer, and the view is wider. */
const PLAYED_FRAMES_MAX = 80;
/** A place stays open this far from its frames, so that the reader can step a little further. */
const NEARBY_FRAMES = 30;

/** An animal that a place concerns, as the predictions call it now. */
export interface PlaceAnimal {
  /** Null if its track has been deleted. */
  readonly track: number | null;
  readonly name: string;
}

/** A flagged stretch or a possible swap. */
export interface PlaceToCheck {
  /** Identifies it in the page's address. */
  readonly key: string;
  readonly type: "flag" | "swap";
  readonly reason: string;
  readonly range: PageRange;
  /** The frames that are played to check it. */
  readonly clip: PageRange;
  readonly animals: readonly PlaceAnimal[];
  /** 1 for the likeliest swap. An older worker's places share a rank if they are of one kind. */
  readonly rank?: number;
  /** The frame in which a swap is likeliest. */
  readonly frame?: number | undefined;
}

export type PlaceOrder = "time" | "likelihood";

/** Where the reader is among the places. */
export interface PlacesAround {
  readonly previous: PlaceToCheck | undefined;
  readonly current: PlaceToCheck | undefined;
  readonly next: PlaceToCheck | undefined;
}

/** Returns the places in order. By likelihood, the flagged stretches follow the possible swaps. */
export function placesToCheck(
  { flags, swaps }: Pick<PageQuality, "flags" | "swaps">,
  { frames, tracks }: Pick<PagePredictions, "frames"> & { readonly tracks: readonly NamedTrack[] },
  order: PlaceOrder,
): PlaceToCheck[] {
  // The missing frames of a truncated video are beyond its end.
  const within = ([first, last]: PageRange): PageRange => [
    clamp(first, 0, frames - 1),
    clamp(last, 0, frames - 1),
  ];
  const identify = trackFinder(tracks, swaps);
  const ranked = likeliestFirst(swaps).map((swap, index, all): PlaceToCheck => ({
    key: `swap${index + 1}`,
    type: "swap",
    reason: swap.kind,
    range: within(swap.range),
    clip: within(clipOf(swap)),
    animals: swap.tracks?.map(identify) ?? [],
    rank: swap.rank ?? all.findIndex(({ kind }) => kind === swap.kind) + 1,
    frame: swap.frame,
  }));
  const stretches = flags.flatMap(({ reason, ranges }) =>
    ranges.map((range) => ({ reason, range: within(range) }))
  );
  const starts = Map.groupBy(stretches, ({ range: [first] }) => first);
  const flagged = [...starts].map(([first, group], index): PlaceToCheck => {
    const range = [first, Math.max(...group.map(({ range: [, last] }) => last))] as const;
    return {
      key: `flag${index + 1}`,
      type: "flag",
      reason: [...new Set(group.map(({ reason }) => reason))].join("; "),
      range,
      clip: within(clipOf({ range })),
      animals: [],
    };
  });
  const places = [...ranked, ...flagged];
  return order === "time" ? places.sort((one, other) => one.range[0] - other.range[0]) : places;
}

function clipOf(
  { range: [first, last], frame = first }: Pick<PossibleSwap, "range" | "frame">,
): PageRange {
  const length = Math.min(last - first + 1, PLAYED_FRAMES_MAX);
  const start = clamp(frame - (length >> 1), first, last + 1 - length);
  return [start - MARGIN_FRAMES, start + length - 1 + MARGIN_FRAMES];
}

type NamedTrack = Pick<PageTrack, "id" | "name">;
type MeasuredTrack = NonNullable<PossibleSwap["tracks"]>[number];

/**
 * Finds measured tracks in a file that may have been proofread since. A renamed track keeps its
 * index, and the tracks after a deleted one keep their names.
 */
function trackFinder(
  tracks: readonly NamedTrack[],
  swaps: readonly PossibleSwap[],
): (measured: MeasuredTrack) => PlaceAnimal {
  const names = new Map(tracks.map(({ id, name }) => [id, name]));
  const byName = Map.groupBy(tracks, ({ name }) => name);
  const measuredNames = new Set(swaps.flatMap(({ tracks = [] }) => tracks.map(({ name }) => name)));
  return ({ index, name }) => {
    const [namesake, another] = byName.get(name) ?? [];
    if (namesake !== undefined && another === undefined) return { track: namesake.id, name };
    const now = names.get(index) ?? name;
    const isReplaced = now !== name && measuredNames.has(now);
    return isReplaced ? { track: null, name } : { track: index, name: now };
  };
}

/** Returns whether a frame is in a place, or close to it. */
export function isNearPlace({ range: [first, last] }: PlaceToCheck, frame: number): boolean {
  return first - NEARBY_FRAMES <= frame && frame <= last + NEARBY_FRAMES;
}

/**
 * Steps count from the last visited place, because its clip may run into others. In the order of
 * time, they count from the frame once the reader has left that place.
 */
export function placesAround(
  places: readonly PlaceToCheck[],
  { frame, order, visited }: {
    readonly frame: number;
    readonly order: PlaceOrder;
    readonly visited: PlaceToCheck | undefined;
  },
): PlacesAround {
  const isThere = visited !== undefined && isNearPlace(visited, frame);
  const containing = places.filter(({ range: [first, last] }) => first <= frame && frame <= last);
  const current = isThere ? visited : containing.at(order === "time" ? -1 : 0);
  if (isThere || order === "likelihood") {
    const index = visited === undefined ? -1 : places.indexOf(visited);
    return { previous: isThere ? places[index - 1] : visited, current, next: places[index + 1] };
  }
  return {
    previous: places.findLast(({ range: [first] }) => first < frame),
    current,
    next: places.find(({ range: [first] }) => first >= frame),
  };
}

/** Returns the possible swap that a click means: the likeliest within `reach` frames of it. */
export function swapNear(
  places: readonly PlaceToCheck[],
  frame: number,
  reach: number,
): PlaceToCheck | undefined {
  return places.filter(({ type, range: [first, last] }) =>
    type === "swap" && first - reach <= frame && frame <= last + reach
  ).sort((one, other) => (one.rank ?? 0) - (other.rank ?? 0))[0];
}

/** Returns a text such as `Frames 60–79`. */
export function rangeText([first, last]: PageRange): string {
  return first === last ? `Frame ${first}` : `Frames ${first}–${last}`;
}
