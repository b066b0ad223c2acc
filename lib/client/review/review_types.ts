/** The options and the result of a review. They are part of the public API. */

/** Where a review goes, and its size. */
export interface ReviewOptions {
  /** Whether to proofread identities instead of correcting poses. */
  readonly swaps?: boolean;
  /** The new `.slp` file. With `swaps`, a folder, unless the job has only one file. */
  readonly output: string;
  /** The number of frames to suggest, or with `swaps` the most per video. The default is 50. */
  readonly frames?: number;
  /** Aborts the download and the choice of frames. */
  readonly signal?: AbortSignal;
}

/** A SLEAP project with frames to correct. */
export interface Review {
  /** Its absolute path, which `moreFiles` accepts once it has labels, or the folder of `copies`. */
  readonly file: string;
  /** The suggested frames, counted from 0, with the most useful first (with `swaps`, per video). */
  readonly frames: readonly {
    readonly video: string;
    readonly frame: number;
    readonly reason: string;
  }[];
  /** Videos that were left out, or are not on this computer. */
  readonly warnings: readonly string[];
  /** With `swaps`, one entry for each predictions file. */
  readonly copies?: readonly ReviewCopy[];
  /** With `swaps`, set if no record shows which videos some copies are of. Export them with `use`. */
  readonly unconfirmed?: true;
  /** With `swaps`, the `max_tracks` that all videos were tracked with, to pass to their export. */
  readonly animals?: number;
}

/** A whole copy of predictions, to proofread in SLEAP. */
export interface ReviewCopy {
  /** Its absolute path. */
  readonly file: string;
  /** The absolute path of the original. */
  readonly predictions: string;
  /** Whether it existed already, and was left as it is. */
  readonly kept: boolean;
  /** The number of places that this review has suggested in it. */
  readonly suggested: number;
  /** The number of possible swaps in the original. */
  readonly places: number;
}
