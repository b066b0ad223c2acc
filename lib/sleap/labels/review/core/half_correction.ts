/** Finds the labelled frames in which a prediction shows an animal that has no label. */

/** The poses of a frame that has at least one label. */
export interface FramePoses {
  readonly labelled: number;
  readonly predicted: number;
  /** The labels that were made from a prediction. SLEAP keeps the prediction. */
  readonly corrected: number;
}

/**
 * Returns the frames from which a model would learn to ignore an animal. Projects often keep a stray
 * prediction, so one counts only if its frame has fewer labels than the file has animals. A review's
 * frames were chosen for their errors, and so its other frames say nothing about that number.
 */
export function halfCorrected<Frame extends FramePoses>(
  frames: readonly Frame[],
  isReview: boolean,
): Frame[] {
  const seen = frames.map(({ labelled, predicted }) => Math.max(labelled, predicted))
    .sort((one, other) => one - other);
  const usual = seen[Math.floor(seen.length / 2)] ?? 0;
  const animals = frames.reduce((most, { labelled }) => Math.max(most, labelled), usual);
  return frames.filter(({ labelled, predicted, corrected }) => {
    if (isReview && predicted > labelled) return true;
    // Without a link to any prediction, each label may stand for one.
    const isPredictionLeft = predicted > (corrected === 0 ? labelled : corrected);
    return isPredictionLeft && labelled < animals;
  });
}
