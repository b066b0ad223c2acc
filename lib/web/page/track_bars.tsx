/** Draws the player's timeline: the animals per frame, the places to check, and a bar for each track. */

import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { count } from "../../base/text/amount.ts";
import { type Animal, trackColour } from "./animals.ts";
import type { Camera } from "./camera.ts";
import type { PagePredictions, PageQuality, PageRange, PageTrack } from "./job_model.ts";
import { usePaging } from "./panel.tsx";
import type { Playback } from "./playback.ts";

/** More tracks than this can be searched and ordered. */
const FEW_TRACKS = 6;
/** The bars that are drawn at first. Higher: playing takes more time for each frame. */
const BARS_SHOWN = 50;

const ORDERS = ["Longest first", "Earliest first", "In this frame"] as const;

interface TimelineProps extends Pick<PageQuality, "flags" | "swaps"> {
  readonly predictions: PagePredictions;
  /** Those of the current frame. */
  readonly animals: readonly Animal[];
  readonly camera: Camera;
  readonly playback: Playback;
}

/** A click on a bar goes to that frame, and a click on a track's name follows it. */
export function TrackBars(
  { predictions, flags, swaps, animals, camera, playback: { position, seek } }: TimelineProps,
): VNode {
  const { frames, tracks, timeline } = predictions;
  const [order, setOrder] = useState<typeof ORDERS[number]>("Longest first");
  const [search, setSearch] = useState("");
  const hasMany = tracks.length > FEW_TRACKS;
  const found = useMemo(
    () =>
      tracks.filter(({ name }) => name.toLowerCase().includes(search.trim().toLowerCase()))
        .sort((one, other) => {
          if (!hasMany) return 0;
          return order === "Earliest first" ? one.first - other.first : other.frames - one.frames;
        }),
    [tracks, order, search],
  );
  const present = new Map(animals.map((animal) => [animal.track, animal]));
  const listed = order === "In this frame" ? found.filter(({ id }) => present.has(id)) : found;
  const [shown, more] = usePaging(listed, BARS_SHOWN);
  const seekTo = ({ clientX, currentTarget }: MouseEvent & { currentTarget: Element }) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    seek(Math.floor(frames * (clientX - left) / width));
  };
  const toggle = ({ id, first }: PageTrack) => {
    if (camera.followedTrack === id && present.has(id)) return camera.release();
    if (!present.has(id)) seek(first);
    camera.follow(present.get(id) ?? { track: id });
  };
  const swapRanges = useMemo(() => swaps.map(({ range }) => range), [swaps]);
  const most = useMemo(() => Math.max(1, ...timeline.map(([, mean]) => mean ?? 0)), [timeline]);
  return (
    <>
      <div
        class={hasMany ? "lanes many" : "lanes"}
        style={{ "--position": `${100 * (position + 0.5) / frames}%` }}
      >
        <div class="pinned">
          <div class="lane">
            <span class="muted">
              Animals <small>up to {Math.ceil(most)}</small>
            </span>
            <div class="scrubber strip">
              {useMemo(() => <Marks predictions={predictions} flags={flags} most={most} />, [
                predictions,
                flags,
              ])}
              <input
                type="range"
                aria-label="Timeline"
                aria-valuetext={`Frame ${position}`}
                max={frames - 1}
                value={position}
                onInput={(event) => seek(event.currentTarget.valueAsNumber)}
              />
            </div>
          </div>
          {swaps.length > 0 && (
            <div class="lane swaps">
              <span class="muted">Possible swaps</span>
              <div class="strip" onClick={seekTo}>
                <Stretches whole={swapRanges} frames={frames} />
              </div>
            </div>
          )}
        </div>
        <ul aria-label="Tracks">
          {shown.map((track) => (
            <li key={track.id} class="lane" style={{ "--tone": trackColour(track.id) }}>
              <button
                type="button"
                class={present.has(track.id) ? "dot" : "dot absent"}
                title={`Follow ${track.name}, which is in ${count(track.frames, "frame")}`}
                aria-pressed={camera.followedTrack === track.id}
                onClick={() =>
                  toggle(track)}
              >
                {track.name}
              </button>
              <div class="strip" onClick={seekTo}>
                <Stretches whole={track.whole} partial={track.partial} frames={frames} />
              </div>
            </li>
          ))}
        </ul>
        {more}
      </div>
      {hasMany && (
        <div class="controls finder">
          <input
            type="search"
            aria-label="Find a track"
            placeholder="Find a track"
            onInput={(event) => setSearch(event.currentTarget.value)}
          />
          <select
            aria-label="Tracks to list"
            onChange={({ currentTarget }) => setOrder(ORDERS[currentTarget.selectedIndex] ?? order)}
          >
            {ORDERS.map((name) => <option key={name}>{name}</option>)}
          </select>
          <span class="muted">
            {listed.length < tracks.length && `${listed.length} of `}
            {count(tracks.length, "track")}
          </span>
        </div>
      )}
    </>
  );
}

interface StretchesProps {
  readonly whole: readonly PageRange[];
  readonly partial?: readonly PageRange[];
  readonly frames: number;
}

/** The outline keeps a single frame visible in a video of any length. */
function Stretches({ whole, partial, frames }: StretchesProps): VNode {
  const outline = (ranges: readonly PageRange[]) =>
    ranges.map(([first, last]) =>
      `M${first / frames},0H${(last + 1) / frames}V1H${first / frames}z`
    )
      .join("");
  return useMemo(() => (
    <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
      <path class="whole" d={outline(whole)} />
      {partial && <path class="partial" d={outline(partial)} />}
    </svg>
  ), [whole, partial, frames]);
}

/** The number of animals as an area, under the flagged stretches. */
function Marks(
  { predictions: { frames, timeline }, flags, most }:
    & Pick<TimelineProps, "predictions" | "flags">
    & { readonly most: number },
): VNode {
  const step = (timeline[1]?.[0] ?? 1) - (timeline[1] ? timeline[0]?.[0] ?? 0 : 0);
  const bars = timeline.map(([from, animals]) =>
    `M${from / frames},1v${-0.85 * (animals ?? 0) / most}h${step / frames}V1z`
  );
  const ranges = flags.flatMap((flag) => flag.ranges);
  return (
    <>
      <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
        <path d={bars.join("")} />
      </svg>
      {ranges.map(([first, last], index) => (
        <span
          key={index}
          class="flagged"
          style={{
            left: `${100 * Math.min(first, frames - 1) / frames}%`,
            width: `${100 * Math.max(0, Math.min(last + 1, frames) - first) / frames}%`,
          }}
        />
      ))}
    </>
  );
}
