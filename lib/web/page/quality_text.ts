/** Formats what the server and the page both say about quality. Pure. */

import { count, formatShare } from "../../text/amount.ts";
import type { PagePredictions, PageQuality } from "./job_model.ts";

/** The name of the figure that counts a video's frames. */
export const FRAMES_READ = "Frames read";

/** Corrects the figures of a stopped prediction, whose measurements count only the frames that it has. */
export function figuresOfPartial(
  figures: PageQuality["figures"],
  { frames, total }: NonNullable<PagePredictions["partial"]>,
): PageQuality["figures"] {
  return figures.map((
    [name, value],
  ) => [name, name === FRAMES_READ ? `${frames} of ${total}` : value]);
}

/** Follows a number of places with their share of the frames, if that was measured. */
export function withSwapShare(places: string, swapFrames: number | null): string {
  return swapFrames ? `${places} (${formatShare(swapFrames)} of the frames)` : places;
}

/** Says what the player steps through. The number of places is the terminal's. */
export function placesSummary(
  { swaps, possibleSwaps, swapFrames }: Pick<PageQuality, "swaps" | "possibleSwaps" | "swapFrames">,
  flagged: number,
): string {
  const all = possibleSwaps ?? swaps.length;
  return [
    all > 0 && withSwapShare(`${count(all, "place")} to check`, swapFrames),
    all > swaps.length && `${swaps.length} of them listed`,
    flagged > 0 && `${flagged} flagged ${flagged === 1 ? "stretch" : "stretches"}`,
  ].filter(Boolean).join(", ");
}
