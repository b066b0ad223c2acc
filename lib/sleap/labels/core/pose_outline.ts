/** Defines what a pose file records about its skeleton, its video and the run that has made it. */

import { z } from "zod";

export const poseOutlineSchema = z.object({
  /** The body parts of all skeletons, each once. */
  bodyParts: z.array(z.string()),
  /** The frame rate of the first video. */
  fps: z.number().nullable(),
  /** The length of the first video. SLEAP 1.4 and older do not record it. */
  videoFrames: z.int().min(0).nullable(),
  /** Identifies the run of sleap-nn that has made it. It survives every save in SLEAP. */
  origin: z.string().nullable(),
  /** The path of that run's input. */
  source: z.string().nullable(),
  /** The number of frames that it lists, including those without animals. */
  frames: z.int().min(0),
  hasPredictions: z.boolean(),
  hasLabels: z.boolean(),
  /** Whether it has labels, and poses in fewer than half of the first video's frames. */
  isSparse: z.boolean(),
});
export type PoseOutline = z.infer<typeof poseOutlineSchema>;
