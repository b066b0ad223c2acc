/** The number of frames in a review. */

import { UsageError } from "../../../base/usage_error.ts";

/** The default is about an hour of correcting. A higher maximum makes choosing them slow. */
export const REVIEW_FRAMES = { usual: 50, max: 1_000 } as const;

/** @throws {UsageError} If the number is out of range. */
export function reviewSize(frames: number = REVIEW_FRAMES.usual): number {
  if (Number.isInteger(frames) && frames >= 1 && frames <= REVIEW_FRAMES.max) return frames;
  throw new UsageError(`A review has 1 to ${REVIEW_FRAMES.max} frames, not ${frames}.`);
}
