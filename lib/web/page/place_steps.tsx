/** Offers the steps from one flag or possible swap to the next, and lists the flags. */

import type { VNode } from "preact";
import { trackColour } from "./animals.ts";
import type { PageFlag, PageQuality } from "./job_model.ts";
import type { PlaceTour } from "./place_tour.ts";
import { type PlaceToCheck, rangeText } from "./places.ts";
import type { Playback } from "./playback.ts";
import { placesSummary } from "./quality_text.ts";

/** The stretches of one flag that get a button. The timeline has all. */
const RANGE_BUTTONS_MAX = 4;

interface StepsProps {
  readonly tour: PlaceTour;
  readonly quality: Pick<PageQuality, "swaps" | "possibleSwaps" | "swapFrames">;
  readonly playback: Playback;
}

/** The buttons come before the text, so that they stay under the pointer from one place to the next. */
export function PlaceSteps(
  { tour, quality, playback: { isPlaying, seek } }: StepsProps,
): VNode | null {
  const { places, previous, current, next, open, order } = tour;
  // A disabled button would lose the focus, and with it the player's keys.
  const button = (label: string, key: string, place: PlaceToCheck | undefined) => (
    <button
      type="button"
      title={`${label} (${key})`}
      aria-keyshortcuts={key}
      aria-disabled={!place}
      onClick={() => tour.visit(place)}
    >
      {label}
    </button>
  );
  return places.length === 0 ? null : (
    <div class="steps">
      <div class="controls">
        {button("Previous place", "P", previous)}
        {button("Replay", "R", current)}
        {button("Next place", "N", next)}
      </div>
      <div class="visit" aria-live={isPlaying && open === undefined ? "off" : "polite"}>
        {current === undefined
          ? (
            <p class="muted">
              {next
                ? "Press N or Next place to play a place slowly."
                : "There are no further places."}
            </p>
          )
          : <PlaceText place={current} places={places} seek={seek} />}
      </div>
      <div class="spread">
        <p class="muted">{placesSummary(quality, places.length - quality.swaps.length)}</p>
        {quality.swaps.length > 0 && (
          <button
            type="button"
            title="Step by likelihood instead of time (L)"
            aria-keyshortcuts="L"
            aria-pressed={order === "likelihood"}
            onClick={tour.toggleOrder}
          >
            Likeliest first
          </button>
        )}
      </div>
    </div>
  );
}

/** Possible swaps and flags are counted apart, as in the terminal. */
function PlaceText(
  { place, places, seek }:
    & { readonly place: PlaceToCheck }
    & Pick<PlaceTour, "places">
    & Pick<Playback, "seek">,
): VNode {
  const { type, reason, range, clip, animals, rank, frame } = place;
  const alike = places.filter((other) => other.type === type);
  const isCut = clip[0] > range[0] || clip[1] < range[1];
  return (
    <>
      <p>
        <b>
          {type === "swap" ? "Place" : "Flagged stretch"} {alike.indexOf(place) + 1} of{" "}
          {alike.length}:
        </b>{" "}
        {reason}
      </p>
      {animals.length > 0 && (
        <ul aria-label="Animals concerned">
          {animals.map(({ track, name }, index) => (
            <li key={index} class="dot" style={{ "--tone": trackColour(track) }}>
              <bdi>{name}</bdi>
              {track === null && " (deleted)"}
            </li>
          ))}
        </ul>
      )}
      <p class="muted">
        {rangeText(range)}
        {isCut && ` (plays ${clip.join("–")})`}
        {frame !== undefined && (
          <>
            , rank {rank}, likeliest at{" "}
            <button type="button" title="Show this frame" onClick={() => seek(frame)}>
              {frame}
            </button>
          </>
        )}
      </p>
    </>
  );
}

/** Each flag, with buttons for its worst stretches. */
export function FlagList(
  { flags, playback: { frame, seek } }: {
    readonly flags: readonly PageFlag[];
    readonly playback: Playback;
  },
): VNode | null {
  return flags.length === 0 ? null : (
    <ul aria-label="Flags" class="flags">
      {flags.map(({ reason, ranges }) => (
        <li key={reason} class="controls">
          <span class="dot">{reason}</span>
          {ranges.slice(0, RANGE_BUTTONS_MAX).map(([first, last]) => (
            <button
              key={first}
              type="button"
              aria-current={frame >= first && frame <= last}
              onClick={() => seek(first)}
            >
              {rangeText([first, last])}
            </button>
          ))}
        </li>
      ))}
    </ul>
  );
}
