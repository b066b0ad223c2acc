/** Chooses the frames of a video that a proofreader should check for swapped identities. */

import { likeliestFirst, type PossibleSwap, type VideoQuality } from "./video_quality.ts";

/** A frame to suggest. `video` is a position in the file's list. */
export interface SuggestedSwap {
  readonly video: number;
  readonly frame: number;
  readonly reason: string;
}

/**
 * Returns at most `most` different frames, with the places in the order of their rank. The further
 * swaps of long places follow the last place that has a likely swap, so they displace only places
 * that have none.
 *
 * Transposing in SLEAP changes the current frame and all later ones, so a suggestion is the first
 * frame after the swap. If a worker has not recorded that, only the place's last frame is surely after it.
 */
export function suggestedSwaps(
  { possibleSwaps = [], videoIndex: video }: Pick<VideoQuality, "possibleSwaps" | "videoIndex">,
  most: number,
): SuggestedSwap[] {
  const places = likeliestFirst(possibleSwaps);
  const main = places.map((place) => ({ place, frame: place.frame ?? place.range[1] }));
  const further = places.flatMap((place) => place.likely?.map((frame) => ({ place, frame })) ?? []);
  const split = places.findLastIndex(({ likely = [] }) => likely.length > 0) + 1;
  const chosen = new Map<number, SuggestedSwap>();
  for (const { place, frame } of [...main.slice(0, split), ...further, ...main.slice(split)]) {
    if (chosen.size === most) break;
    if (!chosen.has(frame)) chosen.set(frame, { video, frame, reason: reasonFor(place) });
  }
  return [...chosen.values()];
}

function reasonFor({ kind, tracks = [] }: PossibleSwap): string {
  return tracks.length === 0 ? kind : `${kind}: ${tracks.map(({ name }) => name).join(", ")}`;
}
