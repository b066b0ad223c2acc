/**
 * Keeps the frames that a checkpoint has learnt out of the validation of a training that starts from it.
 *
 * A frame is recognized by its number and its poses, and not by its video. A model's labels may refer
 * to a package that has been exported again since, or to videos on another computer.
 */

import type { Overlap } from "../../core/validation_overlap.ts";
import { type DataFrame, evenlySpaced } from "./label_choice.ts";

/** A labelled frame, as far as it can be recognized in other labels. */
export type KnownFrame = Pick<DataFrame, "frame" | "poses">;

/** The frames that a checkpoint has seen. */
export interface FrameHistory {
  /** Its training frames, and those of the checkpoints that it started from. */
  readonly learnt: readonly KnownFrame[];
  /** Whether it has learnt no other frames. */
  readonly isComplete: boolean;
  /** Its own validation frames. */
  readonly validated: readonly KnownFrame[];
  /** Whether it is known to have learnt none of them. */
  readonly isValidationClean: boolean;
}

/** `doubtful`: a learnt frame with this number or these poses has been corrected or removed. */
export type FrameUse = "learnt" | "doubtful" | "validated" | "new";

/** Returns what a checkpoint did with each of a training's frames, which must be all of them. */
export function earlierUses<Frame extends KnownFrame>(
  frames: readonly Frame[],
  { learnt, validated, isValidationClean }: FrameHistory,
): Map<Frame, FrameUse> {
  const isPresent = matcherOf(frames);
  const wasLearnt = matcherOf(learnt);
  const wasValidated = matcherOf(validated);
  const changed = (earlier: readonly KnownFrame[]) => earlier.filter((one) => !isPresent(one));
  const suspects = new Set(changed(learnt).flatMap(({ frame, poses }) => [frame, poses ?? frame]));
  const corrected = new Set(changed(validated).map(({ frame }) => frame));
  const unmatched = Map.groupBy(
    frames.filter((one) => !wasLearnt(one) && !wasValidated(one)),
    ({ frame }) => frame,
  );
  const useOf = (one: Frame): FrameUse => {
    if (wasLearnt(one)) return "learnt";
    if (wasValidated(one) && isValidationClean) return "validated";
    if (suspects.has(one.frame) || suspects.has(one.poses ?? one.frame)) return "doubtful";
    // Several videos may have a new frame of that number.
    const isCorrected = corrected.has(one.frame) && unmatched.get(one.frame)?.length === 1;
    return wasValidated(one) || isCorrected ? "validated" : "new";
  };
  return new Map(frames.map((one) => [one, useOf(one)]));
}

/**
 * Returns the frames to validate on: the checkpoint's validation frames, and `fraction` of the new ones
 * if it cannot have learnt those. None if sleap-nn's own split cannot pick a frame that it is known to
 * have learnt, or if there is no choice.
 */
export function unlearntValidation<Frame extends KnownFrame & Pick<DataFrame, "file">>(
  frames: readonly Frame[],
  history: FrameHistory,
  fraction: number,
): Frame[] {
  const uses = earlierUses(frames, history);
  if (![...uses.values()].some((use) => use === "learnt" || use === "doubtful")) return [];
  const groups = [...Map.groupBy(frames, ({ file }) => file).values()].map((own) => {
    const kept = own.filter((one) => uses.get(one) === "validated");
    const fresh = history.isComplete ? own.filter((one) => uses.get(one) === "new") : [];
    const wanted = Math.max(Math.round(fresh.length * fraction), kept.length === 0 ? 1 : 0);
    return [...kept, ...evenlySpaced(fresh, wanted)].slice(0, own.length - 1);
  });
  // sleap-nn takes one validation file, or one for each training file.
  if (groups.every(({ length }) => length > 0)) return groups.flat();
  return groups.toSorted((one, other) => other.length - one.length)[0] ?? [];
}

/**
 * Returns whether a checkpoint has learnt the validation frames of a training.
 *
 * @param validation Among `frames`. Absent if sleap-nn draws them.
 */
export function learntOverlap<Frame extends KnownFrame>(
  frames: readonly Frame[],
  validation: readonly Frame[] | undefined,
  history: FrameHistory,
): Overlap {
  const all = earlierUses(frames, history);
  const uses = new Set((validation ?? frames).map((one) => all.get(one)));
  if (uses.has("learnt")) return validation !== undefined || uses.size === 1 ? "some" : "unknown";
  const isVouchedFor = history.isValidationClean && !uses.has("new");
  return !uses.has("doubtful") && (history.isComplete || isVouchedFor) ? "none" : "unknown";
}

/**
 * Returns whether a checkpoint was trained or validated on the test frames of a training.
 *
 * @param tests Among `frames`.
 */
export function seenOverlap<Frame extends KnownFrame>(
  frames: readonly Frame[],
  tests: readonly Frame[],
  history: FrameHistory,
): Overlap {
  const all = earlierUses(frames, history);
  const uses = new Set(tests.map((one) => all.get(one)));
  if (uses.has("learnt") || uses.has("validated")) return "some";
  return history.isComplete && !uses.has("doubtful") ? "none" : "unknown";
}

/** Returns a function that tells whether one of `frames` has the same number and poses. */
export function matcherOf(frames: readonly KnownFrame[]): (other: KnownFrame) => boolean {
  const keyOf = ({ frame, poses }: KnownFrame) => `${frame} ${poses}`;
  const keys = new Set(frames.map(keyOf));
  return (other) => other.poses !== undefined && keys.has(keyOf(other));
}
