/** Decides which of a recording's files counts, from their poses and ancestry. Dates play no part. */

/** One `.slp` file of a recording. */
export interface Version {
  readonly path: string;
  /** Equal for files with the same poses and tracks. */
  readonly poses: string;
  /** The `poses` of the versions that it is known to descend from. */
  readonly ancestors: readonly string[];
  /**
   * Equal for the versions of one tracking, and of trackings with identical results. Absent if it is
   * doubtful, or its tracking was replaced by another. Such a version competes only if it has corrections.
   */
  readonly basis: string | undefined;
}

/** The version that counts, or all that compete. */
export interface VersionChoice<One extends Version> {
  readonly state: "untouched" | "corrected" | "conflict" | "unrecorded";
  readonly chosen: readonly One[];
}

/**
 * @param versions Of those with equal poses, the first is chosen.
 * @param uncorrected The `poses` that are known to be a tracker's. Empty if there is no record.
 */
export function chooseVersion<One extends Version>(
  versions: readonly One[],
  uncorrected: ReadonlySet<string>,
): VersionChoice<One> {
  const edited = versions.filter(({ poses }) => !uncorrected.has(poses));
  const descends = (later: Version, earlier: Version) =>
    versions.some(({ poses, ancestors }) =>
      poses === later.poses && ancestors.includes(earlier.poses)
    );
  const latest = edited.filter((one) =>
    !edited.some((other) => descends(other, one) && !descends(one, other))
  );
  // Corrections replace only the tracking that they were made to.
  const rivals = [...Map.groupBy(versions, ({ basis }) => basis)].flatMap(([key, own]) =>
    key === undefined || latest.some(({ basis }) => basis === key) ? [] : own.slice(0, 1)
  );
  const chosen = [...rivals, ...latest].filter((one, at, all) =>
    all.findIndex(({ poses }) => poses === one.poses) === at
  );
  const [winner, ...others] = chosen;
  if (winner === undefined) return { state: "untouched", chosen: versions.slice(0, 1) };
  if (others.length > 0) return { state: "conflict", chosen };
  if (uncorrected.has(winner.poses)) return { state: "untouched", chosen };
  return { state: uncorrected.size > 0 ? "corrected" : "unrecorded", chosen };
}
