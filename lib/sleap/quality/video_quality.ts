/** Defines a row of the quality table, which every front end and both APIs show. */

import type { Proofreading } from "./core/proofreading.ts";

/** The first and last frame of a stretch, counted from 0. */
export type QualityRange = readonly [first: number, last: number];

/** The rules that can flag a video, most serious first. */
export const QUALITY_FLAG_KINDS = [
  "no_predictions",
  "truncated",
  "blank",
  "frozen",
  "no_animals",
  "lost_animal",
  "extra_animal",
  "low_scores",
  "unusable_identities",
  "fragmented_tracks",
  "jumps",
  "unlike_batch",
] as const;
/** One of the rules that can flag a video. */
export type QualityFlagKind = typeof QUALITY_FLAG_KINDS[number];

/** A reason to check a video. The rules are heuristics. */
export interface QualityFlag {
  /** The rule. */
  readonly kind: QualityFlagKind;
  /** A phrase for people, such as `the picture is blank in 40 frames`. */
  readonly reason: string;
  /** The affected stretches, worst first, and at most 20. Empty if it concerns the whole video. */
  readonly ranges: readonly QualityRange[];
}

/** A stretch in which the tracker may have exchanged identities. It is a place to check, not a flag. */
export interface PossibleSwap {
  /** Two animals touch, their paths cross, or an animal returns after it was missing. */
  readonly kind: "contact" | "crossing" | "reappearance";
  /** The frames to look at. */
  readonly range: QualityRange;
  /** 1 for the video's likeliest place. Older workers record neither this nor the next two fields. */
  readonly rank?: number;
  /** The frame of `range` from which the identities are most likely exchanged. */
  readonly frame?: number;
  /** The animals concerned, the most doubtful first. `index` is among the tracks of the predictions. */
  readonly tracks?: readonly { readonly index: number; readonly name: string }[];
  /**
   * The first frame after each likely swap in `range`, the likeliest first, and at most 1,000. Absent
   * if no swap is likely, or an older worker measured it.
   */
  readonly likely?: readonly number[];
}

/** The measurements of one video. A figure is null if it does not apply. */
export interface QualityFigures {
  /** The requested frames that the video's header promises. */
  readonly framesExpected: number;
  /** The frames that were predicted on. */
  readonly framesRead: number;
  /** The median number of animals in the frames that have any. */
  readonly animalsPerFrame: number;
  /** The share of the animals' body parts that were not found, from 0 to 1. */
  readonly missingPoints: number | null;
  /** The mean confidence in an animal's body parts, averaged over all animals. */
  readonly scoreMean: number | null;
  /** The 5th percentile of that confidence. */
  readonly scoreP5: number | null;
  /** How often an animal moves by more than its own size between two frames. */
  readonly jumps: number | null;
  /** The number of tracks. */
  readonly tracks: number;
  /** How many more tracks than animals there are. */
  readonly trackBreaks: number | null;
  /** Set if an older worker has left frames out of these figures, as blank or frozen. */
  readonly framesLeftOut?: number;
  /** The number of animals that the job's options give, such as `--max-tracks`. */
  readonly statedAnimals?: number;
  /** The share of frames that have all animals, from 0 to 1. Older workers do not measure it. */
  readonly completeFrames?: number | null;
  /** The detections that the tracker removed, or left without a track. Null if that is not known. */
  readonly droppedDetections?: number | null;
  /** The number of places where identities may have swapped. Older workers do not look for them. */
  readonly possibleSwaps?: number | null;
  /** The share of frames that lie in those places, from 0 to 1. Older workers do not measure it. */
  readonly swapFrames?: number | null;
}

/** The quality of the predictions on one video. */
export interface VideoQuality {
  /** The input as it was submitted. For labels with several videos, the video's name follows. */
  readonly video: string;
  /** Its task, or its job if that is no batch. Absent if the task is not known. */
  readonly taskId: string | undefined;
  /** The absolute path of its predictions, if they are on this computer. */
  readonly predictions: string | undefined;
  /** Its index among the videos of that file. */
  readonly videoIndex: number;
  /** Absent if it was not measured. */
  readonly figures: QualityFigures | undefined;
  /** Why it was not measured, if so. */
  readonly unmeasured: string | undefined;
  /** Most serious first. */
  readonly flags: readonly QualityFlag[];
  /**
   * At most 1,000, in the order of their frames. Absent if it has no tracked poses, or an older
   * worker measured it.
   */
  readonly possibleSwaps?: readonly PossibleSwap[];
  /** Absent unless its predictions are on this computer. The figures do not include later corrections. */
  readonly proofreading?: Proofreading;
  /** Higher is worse, and 0 means no flags. Only for sorting. */
  readonly severity: number;
}

/** Places without a rank are ordered by how often their kind holds a swap. */
const LIKELIEST_KINDS = ["crossing", "reappearance", "contact"];

/** Returns the places of one video, the likeliest first. */
export function likeliestFirst(places: readonly PossibleSwap[]): PossibleSwap[] {
  const order = ({ rank, kind }: PossibleSwap) => rank ?? LIKELIEST_KINDS.indexOf(kind);
  return places.toSorted((one, other) => order(one) - order(other));
}

/** Returns each kind once, most serious first. */
export function orderedKinds(kinds: readonly QualityFlagKind[]): QualityFlagKind[] {
  return QUALITY_FLAG_KINDS.filter((kind) => kinds.includes(kind));
}

/** Returns the kinds of flag that some videos have, or null if none of the videos was measured. */
export function flagKinds(rows: readonly VideoQuality[]): QualityFlagKind[] | null {
  const measured = rows.filter(({ figures }) => figures !== undefined);
  if (measured.length === 0) return null;
  return orderedKinds(measured.flatMap(({ flags }) => flags.map(({ kind }) => kind)));
}

/** Returns whether a flag's frames are not worth labelling, unless animals were found in them. */
export function isPictureFault({ kind }: Pick<QualityFlag, "kind">): boolean {
  return kind === "truncated" || kind === "blank" || kind === "frozen";
}

/** The `unmeasured` cell of a failed video. Exports read it from stored tables, so it must not change. */
export const FAILED_REASON = "it has failed";
