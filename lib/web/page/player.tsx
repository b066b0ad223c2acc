/** Plays a prediction: skeletons over the video, with a timeline of its tracks and places to check. */

import type { VNode } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { count } from "../../base/text/amount.ts";
import { locateAnimals, typicalBuild } from "./animals.ts";
import { type Camera, useCamera } from "./camera.ts";
import { useFullScreen } from "./full_screen.ts";
import type { PagePredictions, PageQuality } from "./job_model.ts";
import { Panel } from "./panel.tsx";
import { FlagList, PlaceSteps } from "./place_steps.tsx";
import { placesAround, placesToCheck } from "./places.ts";
import { type Playback, usePlayback } from "./playback.ts";
import { handleKey, KeyHelp, ZOOM_STEP } from "./player_keys.tsx";
import { usePoses } from "./pose_windows.ts";
import { type Look, PlayerStage } from "./stage.tsx";
import { TrackBars } from "./track_bars.tsx";

const SPEEDS = [0.1, 0.25, 0.5, 1, 2, 4];
const BRIGHTNESS_MAX = 5;
const UNMEASURED = { flags: [], swaps: [], possibleSwaps: null } as const;

interface PlayerProps {
  readonly id: string;
  readonly predictions: PagePredictions;
  readonly quality: Pick<PageQuality, "flags" | "swaps" | "possibleSwaps"> | undefined;
}

/** The skeletons are drawn over the video if the browser can play it, and alone otherwise. */
export function PlayerPanel({ id, predictions, quality = UNMEASURED }: PlayerProps): VNode {
  const { width, height, frames, tracks } = predictions;
  const { flags, swaps, possibleSwaps } = quality;
  const [speed, setSpeed] = useState(1);
  const [look, setLook] = useState<Look>({ hasSkeletons: true, hasNames: true, brightness: 1 });
  const playback = usePlayback(id, predictions, speed);
  const { picture, frame, position } = playback;
  const { poses, problem } = usePoses(id, predictions, frame);
  const inFrame = poses?.frames.find((one) => one.frame === frame)?.animals;
  const animals = useMemo(() => locateAnimals(inFrame ?? []), [inFrame]);
  const build = useMemo(
    () => typicalBuild(poses?.frames.flatMap((one) => one.animals) ?? [], width),
    [poses],
  );
  const scene = { width, height, aspect: picture?.aspect ?? width / height, animals, build };
  const camera = useCamera(scene);
  const player = useRef<HTMLDivElement>(null);
  const [isFull, setFull] = useFullScreen(player);
  const places = useMemo(() => placesToCheck(quality, frames), [quality, frames]);
  const trackNames = useMemo(
    () => new Map<number | null, string>(tracks.map(({ id, name }) => [id, name])),
    [tracks],
  );

  const found = poses === undefined ? "loading" : count(inFrame?.length ?? 0, "animal");
  const followedName = trackNames.get(camera.followedTrack ?? null) ?? "an animal";
  const isLost = camera.followed === undefined && poses !== undefined;
  const notes = [
    playback.problem && `Skeletons only. ${playback.problem}.`,
    picture?.caveat,
    problem && `Cannot load the poses: ${problem}`,
    (possibleSwaps ?? 0) > swaps.length &&
    `The timeline has ${swaps.length} of the ${possibleSwaps} possible swaps.`,
    ...predictions.notes,
  ];
  const onKeyDown = (event: KeyboardEvent) =>
    handleKey(event, {
      ...{ playback, camera, isFull, setFull, places: placesAround(places, position) },
      toggleSkeletons: () => setLook({ ...look, hasSkeletons: !look.hasSkeletons }),
    });
  // After a click with a pointer, the space bar plays instead of repeating that click.
  const onClick = ({ detail, target }: MouseEvent) => {
    if (
      detail > 0 && target instanceof Element && target.closest("button, .strip:not(.scrubber)")
    ) {
      camera.viewport.current?.focus({ preventScroll: true });
    }
  };
  return (
    <Panel id="predictions" title="Predictions">
      <div ref={player} class={isFull ? "player full" : "player"} {...{ onKeyDown, onClick }}>
        <PlayerStage
          {...{ scene, trackNames, look, camera, playback }}
          edges={poses?.edges ?? []}
          label={`Frame ${frame}, ${found}`}
        >
          {camera.followedTrack !== undefined && (
            <p class="following">Following {followedName}{isLost && ", not in this frame"}</p>
          )}
        </PlayerStage>
        <div class="toolbar">
          <PlayControls {...{ playback, frames, speed, setSpeed }} />
          <output class="muted figure" aria-live="off">Frame {frame} of {frames}, {found}</output>
          <ViewControls {...{ camera, isFull, setFull }} />
          <LookControls {...{ look, setLook }} hasTracks={tracks.length > 0} />
        </div>
        <TrackBars {...{ predictions, flags, swaps, animals, camera, playback }} />
        <PlaceSteps places={places} playback={playback} />
        <FlagList flags={flags} playback={playback} />
        {notes.map((text) => text && <p key={text} class="muted">{text}</p>)}
        <KeyHelp />
      </div>
    </Panel>
  );
}

interface PlayProps {
  readonly playback: Playback;
  readonly frames: number;
  readonly speed: number;
  setSpeed(speed: number): void;
}

function PlayControls(
  { playback: { position, isPlaying, seek, toggle }, frames, speed, setSpeed }: PlayProps,
): VNode {
  return (
    <div class="controls">
      <button type="button" class="play" onClick={toggle}>{isPlaying ? "Pause" : "Play"}</button>
      <button type="button" aria-label="Previous frame" onClick={() => seek(position - 1)}>
        ‹
      </button>
      <button type="button" aria-label="Next frame" onClick={() => seek(position + 1)}>›</button>
      <select
        aria-label="Speed"
        value={speed}
        onChange={(event) => setSpeed(Number(event.currentTarget.value))}
      >
        {SPEEDS.map((one) => <option key={one} value={one}>{one}×</option>)}
      </select>
      <input
        type="number"
        aria-label="Go to frame"
        placeholder="Go to"
        min={0}
        max={frames - 1}
        onChange={({ currentTarget: { valueAsNumber: to } }) => Number.isNaN(to) || seek(to)}
        onBlur={({ currentTarget }) => currentTarget.value = ""}
      />
    </div>
  );
}

interface ViewProps {
  readonly camera: Camera;
  readonly isFull: boolean;
  setFull(isFull: boolean): void;
}

function ViewControls({ camera, isFull, setFull }: ViewProps): VNode {
  const isFollowing = camera.followedTrack !== undefined;
  return (
    <div class="controls">
      <button type="button" aria-label="Zoom out" onClick={() => camera.zoomBy(1 / ZOOM_STEP)}>
        −
      </button>
      <button type="button" aria-label="Zoom in" onClick={() => camera.zoomBy(ZOOM_STEP)}>+</button>
      <button type="button" title="Show the whole picture" onClick={camera.reset}>Fit</button>
      <button
        type="button"
        aria-pressed={isFollowing}
        onClick={isFollowing ? camera.release : camera.followNext}
      >
        Follow
      </button>
      <button type="button" aria-pressed={isFull} onClick={() => setFull(!isFull)}>
        Full screen
      </button>
    </div>
  );
}

interface LookProps {
  readonly look: Look;
  readonly hasTracks: boolean;
  setLook(look: Look): void;
}

function LookControls({ look, hasTracks, setLook }: LookProps): VNode {
  const toggle = (label: string, key: "hasSkeletons" | "hasNames") => (
    <button
      type="button"
      aria-pressed={look[key]}
      onClick={() => setLook({ ...look, [key]: !look[key] })}
    >
      {label}
    </button>
  );
  return (
    <div class="controls look">
      {toggle("Skeletons", "hasSkeletons")}
      {hasTracks && toggle("Names", "hasNames")}
      <label class="brightness muted">
        Brightness
        <input
          type="range"
          min={1}
          max={BRIGHTNESS_MAX}
          step={0.25}
          value={look.brightness}
          onInput={(event) => setLook({ ...look, brightness: event.currentTarget.valueAsNumber })}
        />
      </label>
    </div>
  );
}
