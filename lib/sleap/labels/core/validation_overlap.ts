/** Decides whether a model was trained on its validation frames, which makes its figures too good. */

import { z } from "zod";
import type { SavedTraining } from "../../config/saved_training.ts";

/** How many of a model's validation frames it was trained on, including in earlier trainings. */
export const overlapSchema = z.enum(["none", "unknown", "some"]);
/** How many of a model's validation frames it was trained on, including in earlier trainings. */
export type Overlap = z.infer<typeof overlapSchema>;

/** What a job's record says about a model's split. */
export interface SplitRecord {
  /** As it was found at submission. Absent for models from SLEAP and from earlier releases. */
  readonly overlap?: Overlap | undefined;
  /** Whether the training moved to another worker. */
  readonly hasMoved?: boolean;
}

/** Returns the overlap of a trained model. A start from a checkpoint is unknown unless it was checked. */
export function overlapOf(training: SavedTraining, record: SplitRecord): Overlap {
  const unchecked = training.startingWeights.length > 0 ? "unknown" : "none";
  return worstOverlap([
    record.overlap ?? unchecked,
    training.validatesOnTraining ? "some" : "none",
    wasSplitAgain(training, record) ? "unknown" : "none",
  ]);
}

/** Without a seed, the run after a move draws another split, and only that one is saved. */
export function wasSplitAgain(training: SavedTraining, { hasMoved }: SplitRecord): boolean {
  return hasMoved === true && training.seed === null && training.validationFiles.length === 0;
}

/** Returns the overlap that deserves the strongest warning. */
export function worstOverlap(overlaps: readonly Overlap[]): Overlap {
  return overlapSchema.options.findLast((overlap) => overlaps.includes(overlap)) ?? "none";
}

/** Returns why a model's validation figures are withheld, or `undefined` if they can be trusted. */
export function overlapWarning(overlap: Overlap): string | undefined {
  const advice = "To measure it, run `sleap-rtc track --only user` on labels that it has not seen.";
  switch (overlap) {
    case "none":
      return undefined;
    case "some":
      return `It was trained on some of its validation frames, so they cannot measure it. ${advice}`;
    case "unknown":
      return `It may have been trained on its validation frames, so they cannot measure it. ${advice}`;
    default:
      return overlap satisfies never;
  }
}
