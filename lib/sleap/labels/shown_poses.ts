/** Chooses the poses that SLEAP shows in a frame. `shown_poses.py` has the same rule for the worker. */

/** A row of a `.slp` file's table of instances. */
export interface StoredPose {
  readonly id: number;
  readonly isLabel: boolean;
  /** Negative if it has none. */
  readonly track: number;
  /** The ID of the prediction that a label was made from. Negative if there is none. */
  readonly source: number;
}

/**
 * Returns the poses of one frame without the predictions that its labels hide. In a frame with any
 * track, a label hides the predictions of its track. In others, it hides the one that it was made from.
 */
export function shownPoses<Pose extends StoredPose>(poses: readonly Pose[]): readonly Pose[] {
  if (!poses.some(({ isLabel }) => isLabel)) return poses;
  const hasTracks = poses.some(({ track }) => track >= 0);
  const animalOf = ({ id, isLabel, track, source }: Pose) =>
    hasTracks ? track : isLabel ? source : id;
  const labelled = new Set(poses.filter(({ isLabel }) => isLabel).map(animalOf));
  return poses.filter((pose) =>
    pose.isLabel || animalOf(pose) < 0 || !labelled.has(animalOf(pose))
  );
}
