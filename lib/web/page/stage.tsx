/** Draws the part of a frame that the camera shows, with its skeletons and the names of their tracks. */

import type { ComponentChildren, VNode } from "preact";
import type { CropBox } from "../../sleap/labels/core/video_crop.ts";
import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import { type Animal, dotSize, isBelowNeighbour, trackColour } from "./animals.ts";
import type { Camera, Scene } from "./camera.ts";
import { useGestures } from "./gestures.ts";
import type { Playback } from "./playback.ts";
import type { Trail } from "./trails.ts";
import { clamp } from "./zoom.ts";

/** Pixels along the canvas's longer side. Higher: phones refuse it; lower: zooming shows less detail. */
const CANVAS_SIDE_MAX = 4_096;

/** How the reader wants frames to be drawn. */
export interface Look {
  readonly hasSkeletons: boolean;
  readonly hasNames: boolean;
  /** At 1, the video is unchanged. */
  readonly brightness: number;
}

interface StageProps {
  readonly scene: Scene;
  /** Where the whole recording lies, in the scene's pixels. It extends beyond a cropped scene. */
  readonly recording: CropBox;
  readonly edges: PoseWindow["edges"];
  readonly trackNames: ReadonlyMap<number | null, string>;
  /** The tracks of the open place. If there are any, the other animals are dimmed and not named. */
  readonly concerned: ReadonlySet<number | null>;
  readonly trails: readonly Trail[];
  /** Describes the frame to a screen reader. */
  readonly label: string;
  readonly look: Look;
  readonly camera: Camera;
  readonly playback: Playback;
  /** Stays in place over the picture. */
  readonly children: ComponentChildren;
}

/** A click on an animal follows it. Any other click plays or pauses. */
export function PlayerStage(
  {
    scene,
    recording,
    edges,
    trackNames,
    concerned,
    trails,
    label,
    look,
    camera,
    playback,
    children,
  }: StageProps,
): VNode {
  const { width, height, aspect, animals, build } = scene;
  const { box, followed } = camera;
  const gestures = useGestures({
    origin: camera.viewport,
    isZoomed: camera.zoom > 1,
    move: camera.move,
    onDragStart: camera.release,
    onClick(point) {
      const animal = camera.animalAt(point);
      if (animal === undefined || animal === followed) playback.toggle();
      else camera.follow(animal);
    },
  });
  const isDimmed = (animal: Animal) =>
    concerned.size > 0 && !concerned.has(animal.track) && animal !== followed;
  const prominent = animals.filter((animal) => !isDimmed(animal));
  const scale = Math.min(1, CANVAS_SIDE_MAX / Math.max(recording.width, recording.height));
  // Without any tracks, colours only tell the animals of one frame apart.
  const colourOf = ({ track }: Animal, index: number) =>
    trackColour(track ?? (trackNames.size === 0 ? index : null));
  return (
    <div
      ref={camera.viewport}
      class={camera.zoom > 1 ? "viewport zoomed" : "viewport"}
      style={{ "--aspect": aspect }}
      role="group"
      aria-label="Picture"
      tabIndex={0}
      {...gestures}
    >
      <div
        class="stage"
        style={{
          left: `${box.left}px`,
          top: `${box.top}px`,
          width: `${box.width}px`,
          height: `${box.height}px`,
          "--width": `${box.width}px`,
          "--dot": `${dotSize(build, box.width / width)}px`,
        }}
      >
        <div class="recording">
          <div
            style={{
              left: `${100 * recording.left / width}%`,
              top: `${100 * recording.top / height}%`,
              width: `${100 * recording.width / width}%`,
              height: `${100 * recording.height / height}%`,
            }}
          >
            <video ref={playback.video} muted playsInline preload="metadata" aria-hidden="true" />
            <canvas
              ref={playback.canvas}
              width={Math.ceil(scale * recording.width)}
              height={Math.ceil(scale * recording.height)}
              style={{ filter: look.brightness === 1 ? "" : `brightness(${look.brightness})` }}
            />
          </div>
        </div>
        <svg
          viewBox={`-0.5 -0.5 ${width} ${height}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={label}
        >
          {look.hasSkeletons && trails.map((trail) => <TrailLine key={trail.track} {...trail} />)}
          {look.hasSkeletons && animals.map((animal, index) => (
            <Skeleton
              key={index}
              points={animal.points}
              edges={edges[animal.skeleton] ?? []}
              colour={colourOf(animal, index)}
              isDimmed={isDimmed(animal)}
            />
          ))}
        </svg>
        {look.hasNames && prominent.map((animal, index) =>
          trackNames.has(animal.track) && (
            <span
              key={index}
              class={isBelowNeighbour(animal, prominent) ? "name below" : "name"}
              aria-current={animal === followed || concerned.has(animal.track)}
              style={{
                "--tone": colourOf(animal, index),
                "--above": `${100 * animal.box.top / height}%`,
                "--below": `${100 * (animal.box.top + animal.box.height) / height}%`,
                "--left": `${box.width * clamp(animal.centre[0] / width, 0, 1)}px`,
              }}
            >
              {trackNames.get(animal.track)}
            </span>
          )
        )}
      </div>
      {children}
    </div>
  );
}

interface SkeletonProps {
  readonly points: Animal["points"];
  readonly edges: PoseWindow["edges"][number];
  readonly colour: string;
  readonly isDimmed: boolean;
}

function Skeleton({ points, edges, colour, isDimmed }: SkeletonProps): VNode {
  const bones = edges.map(([from, to]) =>
    points[from] && points[to] ? `M${points[from]}L${points[to]}` : ""
  );
  return (
    <g stroke={colour} class={isDimmed ? "dimmed" : undefined}>
      <path class="bones" d={bones.join("")} />
      <path class="joints" d={points.map((point) => point ? `M${point}h0` : "").join("")} />
    </g>
  );
}

/** A dark edge tells a trail from the skeletons, and its older half is paler. */
function TrailLine({ track, points }: Trail): VNode {
  const line = `M${points.join("L")}`;
  return (
    <g class="trail" stroke={trackColour(track)}>
      <path class="casing" d={line} />
      <path class="older" d={line} />
      <path d={`M${points.slice(points.length >> 1).join("L")}`} />
    </g>
  );
}
