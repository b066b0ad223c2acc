/** Defines the figures of a trained model, with the names of the JSON output. Null if unknown. */

import type { Overlap } from "./validation_overlap.ts";

/** How well predictions agree with labels. */
export interface ModelFigures {
  /** The frames that the error was measured in. Frames in which the model found nothing do not count. */
  readonly frames: number | null;
  /** Of the distances between predicted and labelled points. */
  readonly error_median_px: number | null;
  readonly error_p95_px: number | null;
  /** Mean average precision by object keypoint similarity. */
  readonly map: number | null;
  readonly precision: number | null;
  readonly recall: number | null;
  /** Only for an identity model: the share of the matched animals that have the name of their label. */
  readonly identity_accuracy?: number;
  /** What precision and recall count: detected animals, or the visible parts of matched animals. */
  readonly counted: "animals" | "body_parts" | null;
  /** The body parts with the highest median error, worst first. */
  readonly weakest_parts: readonly { readonly name: string; readonly error_median_px: number }[];
  /** The body parts that were never both labelled and predicted. */
  readonly unmatched_parts: readonly string[];
}

/** Figures on labels that were not used for validation. */
export interface Accuracy extends ModelFigures {
  readonly files: readonly string[];
  /** Set if the error was measured in some of them, but not in these. */
  readonly missed_files?: readonly string[];
}

/** How many of the labelled animals a prediction has found. Null if its worker did not count them. */
export interface AnimalFigures {
  readonly labelled_animals: number | null;
  readonly predicted_animals: number | null;
  /** The labelled animals that have a predicted one. */
  readonly matched_animals: number | null;
  /** Matched among predicted animals. Also null if none was predicted. */
  readonly animal_precision: number | null;
  /** Matched among labelled animals. */
  readonly animal_recall: number | null;
}

/** The accuracy of a prediction on labelled frames. */
export interface PredictionAccuracy extends Accuracy, AnimalFigures {
  readonly labelled_frames: number;
  /** Both are 0, because a model that has seen any of the frames gets no figures. */
  readonly learnt_frames: number | null;
  readonly validated_frames: number | null;
  /** The file with all of sleap-nn's metrics. */
  readonly saved_in: string;
}

/** Figures on validation frames. */
export interface ValidationFigures extends Omit<ModelFigures, "frames"> {
  readonly validation_frames: number | null;
}

/** The figures on all of a model's validation sets together. */
export type TotalFigures = Omit<ValidationFigures, "counted" | `${string}_parts`>;

/** A model's quality on one validation set. */
export interface ModelMetrics extends ValidationFigures {
  /** The model's folder within the results; `.` for the results folder itself. */
  readonly model: string;
  readonly type: string | null;
  /** Counted from 0. Null if the model has no metrics. */
  readonly validation_set: number | null;
  /** The labels that the set was taken from. */
  readonly validation_file: string | null;
  /** Whether the model was trained on any of its validation frames. */
  readonly validation_overlap: Overlap;
  /** Set if the model has several validation sets. */
  readonly all_sets?: TotalFigures;
  /** The model's figures on all the test labels of its configuration, if it has any. */
  readonly test?: Accuracy;
  /** Set in place of `test` if the model may have seen frames of those labels. */
  readonly test_overlap?: Exclude<Overlap, "none">;
  /** Why the model has no metrics, if that is known. Those on learnt frames are withheld. */
  readonly missing_reason?: "not_evaluated" | "old_sleap_nn" | "validation_overlap";
}
