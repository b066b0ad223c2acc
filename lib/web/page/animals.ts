/** Measures the animals of a frame, and chooses their colours and the size of their dots. Pure. */

import type { PoseWindow } from "../../sleap/labels/preview_schema.ts";
import { boundingBox, type Box, clamp, distance, meanPoint, type Point } from "./zoom.ts";

/** These are legible on dark and bright videos, and in both themes. */
const TRACK_COLOURS = [
  "#2fa8f5",
  "#f58a1f",
  "#22c083",
  "#ee5fb7",
  "#9a86ff",
  "#d4be12",
  "#f2504b",
  "#19c3d0",
  "#8fc43a",
  "#c08a68",
];
const UNTRACKED_COLOUR = "#a9adbd";
/** The length that is assumed for an animal with one body part, as a share of the picture's width. */
const POINT_LENGTH = 0.05;

export type Pose = PoseWindow["frames"][number]["animals"][number];

/** A pose with at least one body part. Lengths are in the video's pixels. */
export interface Animal extends Pose {
  readonly centre: Point;
  readonly box: Box;
}

/** The typical animal of a part of the video. */
export interface Build {
  /** The diagonal of its box, in the video's pixels. */
  readonly length: number;
  readonly parts: number;
}

/** Returns the poses that can be drawn, with their places. */
export function locateAnimals(poses: readonly Pose[]): Animal[] {
  return poses.flatMap((pose) => {
    const points = pose.points.filter((point) => point !== null);
    if (points.length === 0) return [];
    return { ...pose, centre: meanPoint(points), box: boundingBox(points) };
  });
}

/** Returns the median build, so that dots keep their size while body parts come and go. */
export function typicalBuild(poses: readonly Pose[], pictureWidth: number): Build {
  const lengths = locateAnimals(poses).map(({ box }) => Math.hypot(box.width, box.height))
    .filter((length) => length > 0).sort((one, other) => one - other);
  return {
    length: lengths[lengths.length >> 1] ?? POINT_LENGTH * pictureWidth,
    parts: poses[0]?.points.length ?? 1,
  };
}

/** Estimates the length of the whole body. Two or three body parts usually span half of it. */
export function bodyLength({ length, parts }: Build): number {
  return parts === 2 || parts === 3 ? 2 * length : length;
}

/**
 * Returns the diameter of a dot in CSS pixels. Between its limits, an animal's dots cover the same
 * small share of it at any zoom.
 *
 * @param scale CSS pixels for each pixel of the video.
 */
export function dotSize({ length, parts }: Build, scale: number): number {
  return clamp(length * scale / (8 * Math.sqrt(parts)), 1.5, 7);
}

export function nearestAnimal(animals: readonly Animal[], to: Point): Animal | undefined {
  return animals.toSorted((one, other) => distance(one.centre, to) - distance(other.centre, to))[0];
}

/** Returns the animal that a click means: the nearest whose box is within `reach` of it. */
export function animalAt(
  animals: readonly Animal[],
  [x, y]: Point,
  reach: number,
): Animal | undefined {
  const isHit = ({ box: { left, top, width, height } }: Animal) =>
    distance([x, y], [clamp(x, left, left + width), clamp(y, top, top + height)]) <= reach;
  return nearestAnimal(animals.filter(isHit), [x, y]);
}

/** Returns the animal in a later frame. Without a track, that is the nearest one that has none. */
export function sameAnimal(
  animals: readonly Animal[],
  { track, centre }: Pick<Animal, "track" | "centre">,
): Animal | undefined {
  return nearestAnimal(animals.filter((animal) => animal.track === track), centre);
}

/** Returns the colour of a track, or of an animal that the tracker has left without one. */
export function trackColour(track: number | null): string {
  return TRACK_COLOURS[(track ?? NaN) % TRACK_COLOURS.length] ?? UNTRACKED_COLOUR;
}

/** Returns whether an animal's name belongs below it, where it does not cover the nearest other. */
export function isBelowNeighbour(animal: Animal, animals: readonly Animal[]): boolean {
  const neighbour = nearestAnimal(animals.filter((other) => other !== animal), animal.centre);
  return neighbour !== undefined && neighbour.centre[1] < animal.centre[1];
}
