/**
 * Finds the tracker options that fail after the prediction only in some versions of sleap-nn. Those
 * that fail in all are in `tracker_fault.ts`.
 */

import { enabledAmong, type GivenOptions } from "./option_group.ts";
import { compareVersions } from "./sleap_nn_version.ts";

/** From this version on, poses of one body part are tracked as centroids, by their distance. */
const POINT_DEFAULTS_SINCE = "0.3.0";

/** Returns whether {@linkcode trackerVersionFault} may find anything. */
export function dependsOnVersion(options: GivenOptions): boolean {
  const { tracking, tracker = "classic", features, scoring_method } = options;
  return tracking === true && tracker === "classic" &&
    Boolean(features || scoring_method || options["tracking_pre_cull_to_target"]);
}

/**
 * Returns why that version cannot track with these options, or `undefined` if it may.
 *
 * @param bodyParts The number of points in a pose, if it is known.
 */
export function trackerVersionFault(
  version: string,
  options: GivenOptions,
  bodyParts: number | undefined,
): string | undefined {
  if (!dependsOnVersion(options)) return undefined;
  const { features, scoring_method: score, max_instances } = options;
  const { tracking_target_instance_count: animals = max_instances } = options;
  const isBefore = (since: string) => compareVersions(version, since) < 0;
  const hasPointDefaults = !isBefore(POINT_DEFAULTS_SINCE);
  const hasKeypoints = features === undefined
    ? !hasPointDefaults || (bodyParts ?? 0) > 1
    : features === "keypoints";
  const faults: [isFault: boolean, problem: string][] = [
    [
      hasKeypoints &&
      (score === "cosine_sim" && isBefore("0.3.4") || score === "mask_iou" && isBefore("0.3.0")),
      `cannot compare keypoints by ${score}; use --scoring-method oks`,
    ],
    [
      !hasPointDefaults && (features === "centroids" || features === "bboxes") && !score,
      `has no default score for ${features}; add --scoring-method euclidean_dist`,
    ],
    [
      hasPointDefaults && bodyParts === 1 && !features && score === "oks",
      "cannot compare animals of one point by oks; remove --scoring-method",
    ],
    [
      !isBefore("0.3.1") && animals === 0 &&
      enabledAmong(options, ["tracking_pre_cull_to_target"]).length > 0,
      "cannot cull to 0 animals; give their number as --tracking-target-instance-count",
    ],
  ];
  const [, problem] = faults.find(([isFault]) => isFault) ?? [];
  return problem && `sleap-nn ${version} ${problem}`;
}
