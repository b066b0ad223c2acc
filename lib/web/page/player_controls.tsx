/** Offers the player's buttons for playing, for the view, and for how frames are drawn. */

import type { VNode } from "preact";
import type { Camera } from "./camera.ts";
import type { Playback } from "./playback.ts";
import { ZOOM_STEP } from "./player_keys.tsx";
import type { Look } from "./stage.tsx";

const SPEEDS = [0.1, 0.25, 0.5, 1, 2, 4];
const BRIGHTNESS_MAX = 5;

interface PlayProps {
  readonly playback: Playback;
  readonly frames: number;
  readonly speed: number;
  setSpeed(speed: number): void;
  /** Returns the keyboard to the player. */
  focusPicture(): void;
}

export function PlayControls(
  { playback: { position, isPlaying, seek, toggle }, frames, speed, setSpeed, focusPicture }:
    PlayProps,
): VNode {
  const goTo = ({ valueAsNumber: frame }: HTMLInputElement) => Number.isNaN(frame) || seek(frame);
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
        onChange={({ currentTarget }) => goTo(currentTarget)}
        onKeyDown={({ key, currentTarget }) => {
          if (key !== "Enter") return;
          goTo(currentTarget);
          focusPicture();
        }}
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

export function ViewControls({ camera, isFull, setFull }: ViewProps): VNode {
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

export function LookControls({ look, hasTracks, setLook }: LookProps): VNode {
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
