/** Chooses the poses that SLEAP shows in a frame. `shown_poses.py` has the same rule for Python. */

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
  const animalOf = animalRule(poses);
  const labelled = new Set(poses.filter(({ isLabel }) => isLabel).map(animalOf));
  return poses.filter((pose) =>
    pose.isLabel || animalOf(pose) < 0 || !labelled.has(animalOf(pose))
  );
}

/** Like {@linkcode shownPoses}, with each label in the place of the prediction that it hides. */
export function shownInPlace<Pose extends StoredPose>(poses: readonly Pose[]): readonly Pose[] {
  if (!poses.some(({ isLabel }) => isLabel)) return poses;
  const animalOf = animalRule(poses);
  const animals = poses.map(animalOf);
  const placeOf = (pose: Pose): number =>
    pose.isLabel && animalOf(pose) >= 0 ? animals.indexOf(animalOf(pose)) : poses.indexOf(pose);
  return shownPoses(poses).toSorted((first, second) => placeOf(first) - placeOf(second));
}

/** Returns what identifies an animal among the poses of one frame. A negative number is none. */
function animalRule(poses: readonly StoredPose[]): (pose: StoredPose) => number {
  if (poses.some(({ track }) => track >= 0)) return ({ track }) => track;
  return ({ id, isLabel, source }) => isLabel ? source : id;
}
