/** Rates predicted frames by how likely they are wrong, and chooses a varied set of the worst. */

import { z } from "zod";

/** A stand-in for the size of an animal with one point, or none. */
const BODY_MIN_PX = 10;
/** Frames that are closer show almost the same picture. Higher: fewer from one bad episode. */
const APART_FRAMES = 30;
/** The worth of a frame without any doubt, and of a repeated pose. Higher: more variety. */
const FLOOR = 0.1;
/** Below a flag's weight, since the usual number is wrong if an animal is mostly missed. */
const COUNT_WEIGHT = 0.6;

/** Frames that are closer are one moment, and a second of them is hardly worth correcting. */
const REPEAT_FRAMES = 5;

/** The reasons for a frame that differs from the one before it, by a whole body or by less. */
export const MOVES = { jump: "a jump", change: "a sudden change" } as const;
const VARIETY = "variety";

const poseSchema = z.object({
  skeleton: z.int().min(0),
  /** The name of its track. */
  track: z.string().optional(),
  score: z.number(),
  /** x, y and score of each body part, or null if it was not found. */
  points: z.array(z.tuple([z.number(), z.number(), z.number()]).nullable()),
});

/** One predicted animal. */
export type ReviewPose = z.infer<typeof poseSchema>;

/** A frame that may be worth correcting. */
export const reviewCandidateSchema = z.object({
  /** The video's position in the file's list. */
  video: z.int().min(0),
  frame: z.int().min(0),
  animals: z.array(poseSchema),
  /** From 0 for a frame that looks right. */
  doubt: z.number().min(0),
  /** The largest part of its doubt. */
  reason: z.string(),
});

export type ReviewCandidate = z.infer<typeof reviewCandidateSchema>;

/** What a frame is compared with. */
export interface FrameSurroundings {
  /** The usual number of animals in its video. */
  readonly usual: number;
  /** The animals of the frame before it. Empty if that was not predicted. */
  readonly before: readonly ReviewPose[];
  /** The reason of a quality flag that covers it. */
  readonly flag: string | undefined;
}

/** Returns the doubt about a frame's predictions. */
export function rateFrame(
  animals: readonly ReviewPose[],
  { usual, before, flag }: FrameSurroundings,
): Pick<ReviewCandidate, "doubt" | "reason"> {
  const worst = (rate: (animal: ReviewPose) => number) =>
    animals.reduce((most, animal) => Math.max(most, Math.min(1, rate(animal))), 0);
  const moved = before.length === 0 ? 0 : worst((animal) => distanceToNearest(animal, before));
  const parts: [string, number][] = [
    [flag ?? "", flag === undefined ? 0 : 1],
    ["too few animals", animals.length < Math.max(1, usual) ? COUNT_WEIGHT : 0],
    ["too many animals", animals.length > usual ? COUNT_WEIGHT : 0],
    ["missing body parts", worst((animal) => 1 - found(animal).length / animal.points.length || 0)],
    ["low scores", worst((animal) => 1 - mean(found(animal).map(([, , score]) => score), 1))],
    // Squared, so that ordinary movement hardly counts.
    [moved < 1 ? MOVES.change : MOVES.jump, moved ** 2],
  ];
  const [reason, largest] = parts.reduce((most, part) => part[1] > most[1] ? part : most);
  const doubt = parts.reduce((sum, [, part]) => sum + part, 0);
  return { doubt, reason: largest < 2 * FLOOR ? VARIETY : reason };
}

/**
 * Chooses up to `wanted` frames, the most useful first. Each choice lowers the worth of its video,
 * of the frames near it, and of those with similar poses. Frames without animals count as similar,
 * since the animal may be hiding. If a video offers no other frames, they count as different: its
 * cage may be empty, but a model that misses all of its animals needs many labels of them.
 *
 * @param videoOf Identifies a candidate's video among all files.
 */
export function chooseFrames<Candidate extends ReviewCandidate>(
  candidates: readonly Candidate[],
  wanted: number,
  videoOf: (candidate: Candidate) => string,
): Candidate[] {
  const open = new Set(
    candidates.map((one) => ({ one, video: videoOf(one), novelty: 1, siblings: 0 })),
  );
  const withPoses = new Set(candidates.filter(({ animals }) => animals.length > 0).map(videoOf));
  const chosen: Candidate[] = [];
  while (chosen.length < wanted && open.size > 0) {
    const [best] = open.values().map((entry) => {
      const worth = (entry.one.doubt + FLOOR) * entry.novelty / Math.sqrt(1 + entry.siblings);
      return [entry, worth] as const;
    }).reduce((most, next) => next[1] > most[1] ? next : most);
    open.delete(best);
    chosen.push(best.one);
    for (const entry of open.values().filter(({ video }) => video === best.video)) {
      // A job may predict one video from two labels files.
      if (entry.one.frame === best.one.frame) open.delete(entry);
      entry.siblings++;
      const apart = Math.min(1, Math.abs(entry.one.frame - best.one.frame) / APART_FRAMES);
      const moved = withPoses.has(best.video) ? poseDifference(entry.one, best.one) : 1;
      entry.novelty = Math.min(entry.novelty, apart * moved);
    }
  }
  return chosen;
}

/** Returns how many of the chosen frames are doubtful, and not next to one that comes before them. */
export function countDistinctDoubts<Candidate extends ReviewCandidate>(
  chosen: readonly Candidate[],
  videoOf: (candidate: Candidate) => string,
): number {
  const distinct: Candidate[] = [];
  for (const one of chosen.filter(({ reason }) => reason !== VARIETY)) {
    const isRepeat = distinct.some((other) =>
      videoOf(other) === videoOf(one) && Math.abs(other.frame - one.frame) < REPEAT_FRAMES
    );
    if (!isRepeat) distinct.push(one);
  }
  return distinct.length;
}

/** Returns how unlike the poses in two frames of one video are, up to 1. */
function poseDifference(one: ReviewCandidate, other: ReviewCandidate): number {
  const moved = one.animals.length === other.animals.length
    ? mean(one.animals.map((animal) => distanceToNearest(animal, other.animals)), 0)
    : 1;
  return Math.max(FLOOR, Math.min(1, moved));
}

/** Returns the mean distance of an animal's points to those of the nearest other, in body sizes. */
function distanceToNearest(animal: ReviewPose, others: readonly ReviewPose[]): number {
  let nearest = Infinity;
  for (const other of others) {
    let sum = 0;
    let shared = 0;
    animal.points.forEach((point, part) => {
      const twin = other.points[part];
      if (!point || !twin) return;
      sum += Math.sqrt((point[0] - twin[0]) ** 2 + (point[1] - twin[1]) ** 2);
      shared++;
    });
    if (shared > 0) nearest = Math.min(nearest, sum / shared);
  }
  return nearest / bodySizePx(animal);
}

function bodySizePx(animal: ReviewPose): number {
  const extent = (axis: 0 | 1) => {
    const values = found(animal).map((point) => point[axis]);
    return values.length === 0 ? 0 : Math.max(...values) - Math.min(...values);
  };
  return Math.max(BODY_MIN_PX, Math.hypot(extent(0), extent(1)));
}

function found({ points }: ReviewPose): [x: number, y: number, score: number][] {
  return points.filter((point) => point !== null);
}

function mean(values: readonly number[], ifEmpty: number): number {
  return values.length === 0 ? ifEmpty : values.reduce((sum, one) => sum + one) / values.length;
}
