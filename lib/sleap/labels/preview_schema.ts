/** The overview and poses of a predictions file, as the thread that reads labels returns them. */

import { z } from "zod";
import { videoShapeSchema } from "../../protocol/job/video_source.ts";

const pair = z.tuple([z.number(), z.number()]);

export const predictionPreviewSchema = z.object({
  /** Which of the file's videos it shows, from 0. */
  video: z.number(),
  videos: z.int(),
  shape: videoShapeSchema.optional(),
  /** That of the video, or else the extent of the points. */
  size: z.object({ width: z.number(), height: z.number() }),
  /** The first and last frame that was saved. */
  first: z.int().min(0),
  last: z.int().min(0),
  /** How many frames to read at a time. */
  windowFrames: z.int().min(1),
  /** A frame, and the mean number of animals from there to the next. Null if none was saved. */
  timeline: z.array(z.tuple([z.number(), z.number().nullable()])),
});
/** One video of a predictions file, and its number of animals over time. */
export type PredictionPreview = z.infer<typeof predictionPreviewSchema>;

/** The frames of a video from `from` up to `to`. */
export interface PoseRange {
  readonly video: number;
  readonly from: number;
  readonly to: number;
}

export const poseWindowSchema = z.object({
  /** For each skeleton, pairs of indexes into `points`. */
  edges: z.array(z.array(pair)),
  frames: z.array(z.object({
    frame: z.number(),
    animals: z.array(z.object({
      track: z.number().nullable(),
      skeleton: z.number(),
      /** Null if the body part was not found. */
      points: z.array(pair.nullable()),
    })),
  })),
});
/** The poses in a {@linkcode PoseRange}. Frames that were not saved are left out. */
export type PoseWindow = z.infer<typeof poseWindowSchema>;
