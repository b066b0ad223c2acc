/** Offers the steps from one flag or possible swap to the next, and lists the flags. */

import type { VNode } from "preact";
import { count } from "../../base/text/amount.ts";
import type { PageFlag } from "./job_model.ts";
import { placesAround, type PlaceToCheck, rangeText } from "./places.ts";
import type { Playback } from "./playback.ts";

/** The stretches of one flag that get a button. The timeline has all. */
const RANGE_BUTTONS_MAX = 4;

/** Says why the current frame is worth checking, between the buttons for its neighbours. */
export function PlaceSteps(
  { places, playback: { position, isPlaying, seek } }: {
    readonly places: readonly PlaceToCheck[];
    readonly playback: Playback;
  },
): VNode | null {
  const { previous, current, next } = placesAround(places, position);
  // A disabled button would lose the focus, and with it the player's keys.
  const button = (label: string, place: PlaceToCheck | undefined) => (
    <button
      type="button"
      aria-disabled={!place}
      onClick={() => place && seek(place.range[0])}
    >
      {label}
    </button>
  );
  return places.length === 0 ? null : (
    <div class="controls steps">
      {button("Previous place", previous)}
      {button("Next place", next)}
      <p aria-live={isPlaying ? "off" : "polite"}>
        {current === undefined
          ? <span class="muted">{count(places.length, "place")} to check</span>
          : (
            <span class={current.isFlagged ? "dot flag" : "dot swaps"}>
              {current.reasons.join(". ")}.{" "}
              <span class="muted">
                {rangeText(current.range)}, place {places.indexOf(current) + 1} of {places.length}
              </span>
            </span>
          )}
      </p>
    </div>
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
