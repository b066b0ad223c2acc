/** A video's poses as both kinds of table hold them. */

import type { Skeleton } from "./stored_skeleton.ts";
import type { TrackLayout } from "./track_layout.ts";

/** The numbers of each body part, in the order of {@linkcode TablePose.points}. */
export const POINT_VALUES = ["x", "y", "score"] as const;

/** What a table must know before its first pose. */
export interface TableShape extends TrackLayout {
  readonly skeleton: Skeleton;
  /** Undefined if there is no frame, not even an empty one. */
  readonly lastFrame: number | undefined;
}

export interface TablePose {
  readonly frame: number;
  /** The position of its track in the table. No other pose of its frame has it. */
  readonly slot: number;
  readonly score: number;
  readonly trackingScore: number;
  /** A hidden point has NaN for x and y, and keeps its score. A person's label has no scores. */
  readonly points: Float64Array;
}
