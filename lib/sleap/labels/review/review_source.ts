/** Defines what a review reads from a predictions file, and how its project is marked. */

import { z } from "zod";
import { videoCropSchema } from "../core/video_crop.ts";
import { reviewCandidateSchema } from "./core/frame_choice.ts";

/** In the provenance of a review, which SLEAP keeps when it saves. */
export const REVIEW_MARK = "sleap-rtc review";

/** Matches the metadata of a review. */
export const reviewMarkSchema = z.object({
  provenance: z.object({ made_by: z.literal(REVIEW_MARK) }),
});

/** Frames that a quality flag covers. Both ends are included. */
export interface FlaggedFrames {
  /** The video's position in the file's list. */
  readonly video: number;
  readonly first: number;
  readonly last: number;
  readonly reason: string;
  /** Set if the picture itself is faulty, so that frames without animals are not worth a label. */
  readonly isUnusable: boolean;
}

/** The files of the videos that are not where the labels say, by their positions in the list. */
export type MovedVideos = ReadonlyMap<number, readonly string[]>;

/** Asks for the worst frame in each of `sections` equal parts of `file`. */
export interface ReviewQuery {
  readonly file: string;
  readonly sections: number;
  readonly flags: readonly FlaggedFrames[];
  readonly moved?: MovedVideos;
}

const portableVideoSchema = z.object({
  /** Its first file. */
  path: z.string(),
  /** Its entry in the list of videos, as JSON. */
  entry: z.string(),
  crop: videoCropSchema.optional(),
});
/** All that a project needs to show a video of other labels. */
export type PortableVideo = z.infer<typeof portableVideoSchema>;

/** Equal for videos that show the same pictures. The crops of one recording have the same entry. */
export function videoKey({ entry, crop }: Omit<PortableVideo, "path">): string {
  return crop === undefined ? entry : `${JSON.stringify(crop)} ${entry}`;
}

/** The candidates of a predictions file, and all that is needed to write them to a project. */
export const reviewSourceSchema = z.object({
  candidates: z.array(reviewCandidateSchema),
  /** The skeletons as metadata, copied if possible, so that they equal those of the user's project. */
  metadata: z.object({ skeletons: z.array(z.unknown()), nodes: z.array(z.unknown()) }),
  /** The body parts of each skeleton. */
  parts: z.array(z.array(z.string())),
  videos: z.array(portableVideoSchema),
});

export type ReviewSource = z.infer<typeof reviewSourceSchema>;

/** Asks to suggest `frames` in `copy`, which is a copy of `source`. */
export interface SuggestionQuery {
  readonly copy: string;
  readonly source: string;
  readonly moved: MovedVideos;
  /** `video` is a position in the file's list. */
  readonly frames: readonly { readonly video: number; readonly frame: number }[];
}
