/** Plays a prediction: skeletons over the video, with a timeline of its animals and flags. */

import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { count } from "../../base/text/amount.ts";
import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import type { PageFlag, PagePredictions } from "./job_model.ts";
import { LINE_COLOURS } from "./line_chart.tsx";
import { Panel } from "./panel.tsx";
import { type Playback, usePlayback } from "./playback.ts";
import { usePoses } from "./pose_windows.ts";

/** Pixels along the canvas's longer side. Higher: sharper, and slower on phones. */
const CANVAS_SIDE_MAX = 1_920;
const SPEEDS = [0.25, 0.5, 1, 2, 4];
/** The stretches of one flag that get a button. The timeline has all. */
const RANGE_BUTTONS_MAX = 4;

interface PlayerProps {
  readonly id: string;
  readonly predictions: PagePredictions;
  readonly flags: readonly PageFlag[];
}

/** The skeletons are drawn over the video if the browser can play it, and alone otherwise. */
export function PlayerPanel({ id, predictions, flags }: PlayerProps): VNode {
  const { note, width, height, frames } = predictions;
  const [speed, setSpeed] = useState(1);
  const [hasSkeletons, setSkeletons] = useState(true);
  const playback = usePlayback(id, predictions, speed);
  const { picture, frame, position, isPlaying, seek, toggle } = playback;
  const { poses, problem } = usePoses(id, predictions, frame);
  const animals = poses?.frames.find((one) => one.frame === frame)?.animals;
  const found = poses === undefined ? "loading" : count(animals?.length ?? 0, "animal");
  const scale = Math.min(1, CANVAS_SIDE_MAX / Math.max(width, height));
  const notes = [
    playback.problem && `Skeletons only. ${playback.problem}.`,
    picture?.caveat,
    problem && `Cannot load the poses: ${problem}`,
    note,
  ];
  return (
    <Panel id="predictions" title="Predictions">
      <div class="stage" style={{ "--aspect": picture?.aspect ?? width / height }} onClick={toggle}>
        <video ref={playback.video} muted playsInline preload="metadata" aria-hidden="true" />
        <canvas
          ref={playback.canvas}
          width={Math.ceil(scale * width)}
          height={Math.ceil(scale * height)}
        />
        <svg
          viewBox={`-0.5 -0.5 ${width} ${height}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`Frame ${frame}, ${found}`}
        >
          {hasSkeletons &&
            animals?.map((pose, index) => (
              <Skeleton
                key={index}
                pose={pose}
                edges={poses?.edges[pose.skeleton] ?? []}
                index={index}
              />
            ))}
        </svg>
      </div>
      <div class="scrubber">
        {useMemo(() => <Marks predictions={predictions} flags={flags} />, [predictions, flags])}
        <span class="playhead" style={{ left: `${100 * (position + 0.5) / frames}%` }} />
        <input
          type="range"
          aria-label="Timeline"
          aria-valuetext={`Frame ${position}`}
          max={frames - 1}
          value={position}
          onInput={(event) => seek(event.currentTarget.valueAsNumber)}
          onKeyDown={(event) => {
            if (event.key !== " ") return;
            event.preventDefault();
            toggle();
          }}
        />
      </div>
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
        <button
          type="button"
          aria-pressed={hasSkeletons}
          onClick={() => setSkeletons(!hasSkeletons)}
        >
          Skeletons
        </button>
        <input
          type="number"
          aria-label="Go to frame"
          placeholder="Go to"
          min={0}
          max={frames - 1}
          onChange={({ currentTarget: { valueAsNumber: to } }) => Number.isNaN(to) || seek(to)}
        />
        <output class="muted figure" aria-live="off">Frame {frame} of {frames}, {found}</output>
      </div>
      <FlagList flags={flags} playback={playback} />
      {notes.map((text) => text && <p key={text} class="muted">{text}</p>)}
    </Panel>
  );
}

interface SkeletonProps {
  readonly pose: PoseWindow["frames"][number]["animals"][number];
  readonly edges: PoseWindow["edges"][number];
  /** Chooses the colour of an animal without a track. */
  readonly index: number;
}

function Skeleton({ pose: { track, points }, edges, index }: SkeletonProps): VNode {
  const bones = edges.map(([from, to]) =>
    points[from] && points[to] ? `M${points[from]}L${points[to]}` : ""
  );
  return (
    <g stroke={LINE_COLOURS[(track ?? index) % LINE_COLOURS.length]}>
      <path class="bones" d={bones.join("")} />
      <path class="joints" d={points.map((point) => point ? `M${point}h0` : "").join("")} />
    </g>
  );
}

/** The number of animals as an area, under the flagged stretches. */
function Marks({ predictions: { frames, timeline }, flags }: Omit<PlayerProps, "id">): VNode {
  const most = Math.max(1, ...timeline.map(([, animals]) => animals ?? 0));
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
      <span class="legend">Animals per frame, up to {Math.ceil(most)}</span>
    </>
  );
}

function FlagList(
  { flags, playback: { frame, seek } }: Pick<PlayerProps, "flags"> & {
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
              {first === last ? `Frame ${first}` : `Frames ${first}–${last}`}
            </button>
          ))}
        </li>
      ))}
    </ul>
  );
}
