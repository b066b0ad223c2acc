/** Traces animals over a few frames: the paths that they take, and the area that they cover. Pure. */

import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import { type Animal, locateAnimals } from "./animals.ts";
import { boundingBox, type Box, type Point } from "./zoom.ts";

/** The length of a trail. When a short place has been played, the trails still reach back before it. */
export const TRAIL_FRAMES = 20;

/** The centres of a track's animal, oldest first. */
export interface Trail {
  readonly track: number | null;
  readonly points: readonly Point[];
}

/** Returns the trails of `tracks`, or of all tracks if it is empty. */
export function trailsOf(
  frames: PoseWindow["frames"],
  tracks: ReadonlySet<number | null>,
): Trail[] {
  const animals = animalsOf(frames, (track) => tracks.size === 0 || tracks.has(track));
  return [...Map.groupBy(animals, ({ track }) => track)]
    .map(([track, own]) => ({ track, points: own.map(({ centre }) => centre) }));
}

/** Returns the box around all body parts of `tracks`, if these frames have any. */
export function areaCovered(
  frames: PoseWindow["frames"],
  tracks: ReadonlySet<number | null>,
): Box | undefined {
  const corners = animalsOf(frames, (track) => tracks.has(track))
    .flatMap((
      { box: { left, top, width, height } },
    ): Point[] => [[left, top], [left + width, top + height]]);
  return corners.length === 0 ? undefined : boundingBox(corners);
}

function animalsOf(frames: PoseWindow["frames"], isWanted: (track: number) => boolean): Animal[] {
  const poses = frames.flatMap(({ animals }) => animals);
  return locateAnimals(poses.filter(({ track }) => track !== null && isWanted(track)));
}
