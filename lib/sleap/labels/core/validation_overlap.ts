/** Decides whether a model was trained on the frames that measure it, which makes its figures too good. */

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
  /** The same for its test labels, where a frame that it was validated on counts too. */
  readonly testOverlap?: Overlap | undefined;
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

/** Returns whether a model has seen frames of its test labels. Only a record can rule out earlier uses. */
export function testOverlapOf(training: SavedTraining, { testOverlap }: SplitRecord): Overlap {
  const { startingWeights, trainingFiles, validationFiles, testFiles } = training;
  if (testOverlap !== undefined) return testOverlap;
  const used = [...trainingFiles, ...validationFiles];
  if (testFiles.some((file) => used.includes(file))) return "some";
  return startingWeights.length + validationFiles.length > 0 ? "unknown" : "none";
}

/** Returns why a model's test figures are withheld, or `undefined` if they can be trusted. */
export function testOverlapWarning(overlap: Overlap): string | undefined {
  if (overlap === "none") return undefined;
  return `Its test labels ${
    overlap === "some" ? "have" : "may have"
  } frames that it is trained or ` +
    "validated on, so they cannot measure it. Test on frames that no training has used.";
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
