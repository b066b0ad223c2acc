/** Defines the figures of a trained model. */

import type { Overlap } from "./validation_overlap.ts";

/** The distances between predicted and labelled points. Null if unknown. */
export interface ErrorFigures {
  /** The frames that they were measured in. Frames in which the model found nothing do not count. */
  readonly validation_frames: number | null;
  readonly error_median_px: number | null;
  readonly error_p95_px: number | null;
}

/** A model's quality on one validation set, with the names of the JSON output. Null if unknown. */
export interface ModelMetrics extends ErrorFigures {
  /** The model's folder within the results; `.` for the results folder itself. */
  readonly model: string;
  readonly type: string | null;
  /** Counted from 0. Null if the model has no metrics. */
  readonly validation_set: number | null;
  /** The labels that the set was taken from. */
  readonly validation_file: string | null;
  /** Whether the model was trained on any of its validation frames. */
  readonly validation_overlap: Overlap;
  /** The error on all the model's validation sets together, if it has several. */
  readonly all_sets?: ErrorFigures;
  /** Mean average precision by object keypoint similarity. */
  readonly map: number | null;
  readonly precision: number | null;
  readonly recall: number | null;
  /** What precision and recall count: detected animals, or the visible parts of matched animals. */
  readonly counted: "animals" | "body_parts" | null;
  /** The body parts with the highest median error, worst first. */
  readonly weakest_parts: readonly { readonly name: string; readonly error_median_px: number }[];
  /** The body parts that were never both labelled and predicted. */
  readonly unmatched_parts: readonly string[];
  /** Why the model has no metrics, if that is known. */
  readonly missing_reason?: "not_evaluated" | "old_sleap_nn";
}
