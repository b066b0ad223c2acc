/** Decides which of a video's files counts, from their poses and ancestry. Dates play no part. */

/** One `.slp` file of a video. */
export interface Version {
  readonly path: string;
  /** Equal for files with the same poses and tracks. */
  readonly poses: string;
  /** The `poses` of the versions that it is known to descend from. */
  readonly ancestors: readonly string[];
  /** Whether it descends from other predictions, as after the video was tracked again. */
  readonly isOfOtherPredictions: boolean;
}

/** The version that counts, or all that compete. */
export interface VersionChoice {
  readonly state: "untouched" | "corrected" | "conflict" | "unrecorded";
  readonly chosen: readonly Version[];
}

/**
 * @param versions Of those with equal poses, the first is chosen.
 * @param uncorrected The `poses` that are known to be a tracker's. Empty if there is no record.
 */
export function chooseVersion(
  versions: readonly Version[],
  uncorrected: ReadonlySet<string>,
): VersionChoice {
  const distinct = versions.filter((one) =>
    versions.find(({ poses }) => poses === one.poses) === one
  );
  const edited = distinct.filter(({ poses }) => !uncorrected.has(poses));
  const own = distinct.filter((one) => !one.isOfOtherPredictions);
  if (edited.length === 0) return { state: "untouched", chosen: [...own, ...distinct].slice(0, 1) };
  const descends = (later: Version, earlier: Version) =>
    versions.some(({ poses, ancestors }) =>
      poses === later.poses && ancestors.includes(earlier.poses)
    );
  const latest = edited.filter((one) =>
    !edited.some((other) => descends(other, one) && !descends(one, other))
  );
  // New predictions are no ancestor of the corrections to the old ones.
  const rivals = latest.every((one) => one.isOfOtherPredictions) ? own.slice(0, 1) : [];
  const chosen = [...rivals, ...latest];
  if (chosen.length > 1) return { state: "conflict", chosen };
  return { state: uncorrected.size > 0 ? "corrected" : "unrecorded", chosen };
}
