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

/** Returns whether two files have so many poses in common that both come from the same predictions. */
export function sharePoses(one: readonly number[], other: readonly number[]): boolean {
  const shared = one.filter((hash) => other.includes(hash)).length;
  return shared > 0 && shared >= Math.max(one.length, other.length) / 8;
}
