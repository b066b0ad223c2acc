/** A pose as both kinds of table hold it. */

/** The numbers of each body part, in the order of {@linkcode TablePose.points}. */
export const POINT_VALUES = ["x", "y", "score"] as const;

export interface TablePose {
  readonly frame: number;
  /** Its position among the shown poses of its frame. */
  readonly place: number;
  /** Negative if it has none. */
  readonly track: number;
  readonly score: number;
  readonly trackingScore: number;
  /** A hidden point has NaN for x and y, and keeps its score. A person's label has no scores. */
  readonly points: Float64Array;
}
