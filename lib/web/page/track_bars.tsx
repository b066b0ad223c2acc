/** Draws the player's timeline: the animals per frame, the places to check, and a bar for each track. */

import type { VNode } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { count } from "../../text/amount.ts";
import { type Animal, trackColour } from "./animals.ts";
import type { Camera } from "./camera.ts";
import { useSize } from "./element_size.ts";
import { shareOfSpan, spanRange, trackStretches } from "./frame_span.ts";
import { useGestures } from "./gestures.ts";
import type { PagePredictions, PageTrack } from "./job_model.ts";
import { usePaging } from "./panel.tsx";
import type { PlaceTour } from "./place_tour.ts";
import { swapNear } from "./places.ts";
import type { Playback } from "./playback.ts";
import type { LoadedPoses } from "./pose_windows.ts";
import { CountMarks, FrameRuler, PresenceMarks, SwapMarks } from "./timeline_marks.tsx";
import type { TimelineZoom } from "./timeline_zoom.ts";
import { clamp } from "./zoom.ts";

/** More tracks than this can be searched and ordered. */
const FEW_TRACKS = 6;
/** More tracks than this may need scrolling. */
const TRACKS_IN_VIEW = 3;
/** The bars that are drawn at first. Higher: playing takes more time for each frame. */
const BARS_SHOWN = 50;
/** How far from a possible swap a click still plays it, in CSS pixels. */
const REACH_PX = 4;

const ORDERS = ["Longest first", "Earliest first", "In this frame"] as const;

interface TimelineProps {
  readonly predictions: PagePredictions;
  /** Those of the current frame. */
  readonly animals: readonly Animal[];
  /** The tracks of the open place. Among many, they are listed first. */
  readonly concerned: ReadonlySet<number | null>;
  readonly poses: LoadedPoses;
  readonly tour: PlaceTour;
  readonly timeline: TimelineZoom;
  readonly camera: Camera;
  readonly playback: Playback;
}

/**
 * A click on a bar goes to that frame or plays that possible swap, and a click on a track's name
 * follows it. Dragging the number of animals moves the playhead, and dragging another strip pans.
 */
export function TrackBars(
  { predictions, animals, concerned, poses, tour, timeline, camera, playback: { position, seek } }:
    TimelineProps,
): VNode {
  const { frames, tracks, timeline: counts } = predictions;
  const { span, detailed, isZoomed } = timeline;
  const { places, open } = tour;
  const [order, setOrder] = useState<typeof ORDERS[number]>("Longest first");
  const [search, setSearch] = useState("");
  const hasMany = tracks.length > FEW_TRACKS;
  const found = useMemo(
    () =>
      tracks.filter(({ name }) => name.toLowerCase().includes(search.trim().toLowerCase()))
        .sort((one, other) => {
          if (!hasMany) return 0;
          return order === "Earliest first" ? one.first - other.first : other.frames - one.frames;
        }).sort((one, other) =>
          tracks.length > TRACKS_IN_VIEW
            ? Number(concerned.has(other.id)) - Number(concerned.has(one.id))
            : 0
        ),
    [tracks, order, search, concerned],
  );
  const present = new Map(animals.map((animal) => [animal.track, animal]));
  const listed = order === "In this frame" ? found.filter(({ id }) => present.has(id)) : found;
  const [shown, more] = usePaging(listed, BARS_SHOWN);
  const scrubber = useRef<HTMLDivElement>(null);
  const swapStrip = useRef<HTMLDivElement>(null);
  const { width } = useSize(scrubber);
  const frameAt = (x: number) =>
    clamp(Math.floor(span.start + span.length * x / width), ...spanRange(span));
  const gestures = useGestures({
    origin: scrubber,
    isZoomed,
    move({ from: [from], to: [to], factor }, dragged) {
      if (dragged === scrubber.current) seek(frameAt(to));
      else timeline.move({ from: from / width, to: to / width, factor });
    },
    onClick([x], clicked) {
      const swap = swapNear(places, frameAt(x), REACH_PX * span.length / width);
      if (clicked === swapStrip.current && swap !== undefined) tour.visit(swap);
      else seek(frameAt(x));
    },
  });
  const onTrackWheel = (event: WheelEvent) => {
    if (event.ctrlKey || tracks.length <= TRACKS_IN_VIEW) gestures.onWheel(event);
  };
  const toggle = ({ id, first }: PageTrack) => {
    if (camera.followedTrack === id && present.has(id)) return camera.release();
    if (!present.has(id)) seek(first);
    camera.follow(present.get(id) ?? { track: id });
  };
  const swaps = useMemo(() => places.filter(({ type }) => type === "swap"), [places]);
  const detail = useMemo(() => detailed && poses.within(detailed), [span, poses]);
  const stretches = useMemo(() => detail && trackStretches(detail), [detail]);
  const most = useMemo(
    () =>
      Math.max(
        1,
        ...counts.map(([, mean]) => mean ?? 0),
        ...detail?.map((one) => one.animals.length) ?? [],
      ),
    [counts, detail],
  );
  const playhead = shareOfSpan(span, position + 0.5);
  return (
    <div class="bars">
      <div
        class={isZoomed ? "lanes zoomed" : "lanes"}
        style={{
          "--position": `${100 * playhead}%`,
          "--playhead": playhead < 0 || playhead > 1 ? "none" : "block",
        }}
      >
        <div class="pinned">
          <div class="lane ruler">
            <ZoomButtons timeline={timeline} />
            <div
              class="strip"
              role="img"
              aria-label={`Showing frames ${spanRange(span).join(" to ")}`}
              {...gestures}
            >
              <FrameRuler span={span} frames={frames} widthPx={width} />
            </div>
          </div>
          <div class="lane">
            <span class="muted">
              Animals <small>up to {Math.ceil(most)}</small>
            </span>
            <div ref={scrubber} class="scrubber strip" {...gestures}>
              <CountMarks {...{ span, detail, most, places }} timeline={counts} />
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
              <span class="muted">
                Possible swaps <small>taller is likelier</small>
              </span>
              <div ref={swapStrip} class="strip" {...gestures}>
                <SwapMarks {...{ span, swaps, open }} />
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
                <span class="clip">{track.name}</span>
              </button>
              <div class="strip" {...gestures} onWheel={onTrackWheel}>
                {stretches
                  ? <PresenceMarks span={span} whole={stretches.get(track.id)} />
                  : <PresenceMarks span={span} whole={track.whole} partial={track.partial} />}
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
    </div>
  );
}

function ZoomButtons(
  { timeline: { isZoomed, zoomBy, reset } }: Pick<TimelineProps, "timeline">,
): VNode {
  return (
    <div>
      <button
        type="button"
        aria-label="Show more frames"
        title="Zoom the timeline out (X)"
        aria-disabled={!isZoomed}
        onClick={() => zoomBy(-1)}
      >
        −
      </button>
      <button
        type="button"
        aria-label="Show fewer frames"
        title="Zoom the timeline in (Z)"
        onClick={() => zoomBy(1)}
      >
        +
      </button>
      <button type="button" aria-label="Show all frames" aria-disabled={!isZoomed} onClick={reset}>
        All
      </button>
    </div>
  );
}
