/** The overview and poses of a predictions file, as the thread that reads labels returns them. */

import { z } from "zod";
import { videoShapeSchema } from "../../protocol/job/video_source.ts";
import { videoCropSchema } from "./core/video_crop.ts";

const pair = z.tuple([z.number(), z.number()]);

const trackPresenceSchema = z.object({
  /** Its index in the file's list of tracks. */
  id: z.int().min(0),
  name: z.string().optional(),
  /** How many frames have it, and the first of them. */
  frames: z.int(),
  first: z.number(),
  /** The first and last frame of each stretch in which every saved frame has it. */
  whole: z.array(pair),
  /** Likewise for the steps of the timeline in which only some frames have it. */
  partial: z.array(pair),
});
/** The frames of a video that have one track. */
export type TrackPresence = z.infer<typeof trackPresenceSchema>;

export const predictionPreviewSchema = z.object({
  /** Which of the file's videos it shows, from 0. */
  video: z.number(),
  videos: z.int(),
  /** The path that the file gives for that video. Absent if its frames are embedded. */
  videoPath: z.string().optional(),
  /** That of the whole recording, also if the video is a crop of it. */
  shape: videoShapeSchema.optional(),
  crop: videoCropSchema.optional(),
  /** That of the video, or else the extent of the points. */
  size: z.object({ width: z.number(), height: z.number() }),
  /** The first and last frame that was saved. */
  first: z.int().min(0),
  last: z.int().min(0),
  /** Set if its job was stopped: how many of the requested frames it has. */
  partial: z.object({ frames: z.int().min(0), total: z.int().min(0) }).optional(),
  /** How many frames to read at a time. */
  windowFrames: z.int().min(1),
  /** How many frames have a user label. */
  labelledFrames: z.int(),
  /** A frame, and the mean number of animals from there to the next. Null if none was saved. */
  timeline: z.array(z.tuple([z.number(), z.number().nullable()])),
  /** The longest tracks, in the file's order, and the number of all that the video has. */
  tracks: z.array(trackPresenceSchema),
  trackCount: z.int(),
});
/** One video of a predictions file, with its number of animals and its tracks over time. */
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
