/** Defines what identifies the poses of an `.slp` file, however the file was named or saved. */

import { z } from "zod";

/** Poses in a sample. Studies record samples, so this must never change. */
export const SAMPLED_POSES = 32;

export const poseSignatureSchema = z.object({
  /** Changes with any pose, track or name. Null if the file also has masks, boxes or centroids. */
  digest: z.string().nullable(),
  /** The smallest hashes of a pose's frame and coordinates (MinHash). Most survive proofreading. */
  sample: z.array(z.int()).max(SAMPLED_POSES),
  /** Whether it is a project of selected frames that `review` has written. */
  isSelection: z.boolean(),
});
export type PoseSignature = z.infer<typeof poseSignatureSchema>;

/** Stretches that a difference lists. */
export const DIFFERING_RANGES_MAX = 3;

export const poseDifferenceSchema = z.object({
  /** The number of frames that differ. */
  frames: z.int(),
  /** The first and last frame of their first stretches. */
  ranges: z.array(z.tuple([z.int(), z.int()])).max(DIFFERING_RANGES_MAX),
});
/** The frames in which two files have different poses, or different names for their tracks. */
export type PoseDifference = z.infer<typeof poseDifferenceSchema>;

/** Returns whether two files have so many poses in common that both come from the same predictions. */
export function sharePoses(one: readonly number[], other: readonly number[]): boolean {
  const shared = one.filter((hash) => other.includes(hash)).length;
  return shared > 0 && shared >= Math.max(one.length, other.length) / 8;
}

/** Returns whether a file certainly has a pose that its original lacks. A full sample hides larger hashes. */
export function addsPoses(sample: readonly number[], original: readonly number[]): boolean {
  const limit = original[SAMPLED_POSES - 1] ?? Infinity;
  return sample.some((hash) => hash < limit && !original.includes(hash));
}
