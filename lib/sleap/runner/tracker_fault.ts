/**
 * Finds the tracker options with which every supported sleap-nn fails. It reports most of them only
 * after it has predicted the whole video, and in a batch once for each video.
 * `tracker_option_slow_test.ts` compares these rules with the real tracker.
 */

import {
  CLASSIC_OPTIONS,
  COUNTING_OPTIONS,
  enabledAmong,
  type FlagSpelling,
  givenAmong,
  type GivenOptions,
  MOT_OPTIONS,
  trackFlag,
} from "./option_group.ts";
import { APPEARANCE_TRACKERS, GEOMETRY_TRACKERS } from "./tracking_option.ts";

/**
 * What the tracker gets: poses of several body parts, poses of one, segmentation masks, or something
 * `other` that these rules do not cover, such as the appearance vectors of an embedding model.
 */
export type Detection = "poses" | "points" | "masks" | "other";

/** The classic tracker's features and score, unless they are given. */
const DEFAULTS = {
  poses: ["keypoints", "oks"],
  points: ["centroids", "euclidean_dist"],
  masks: ["masks", "mask_iou"],
} as const;
/** The scores that run on each feature, best first. `mask_iou` takes keypoints for a tiny mask. */
const SCORES: ReadonlyMap<unknown, readonly string[]> = new Map([
  ["keypoints", ["oks", "euclidean_dist", "cosine_sim", "mask_iou"]],
  ["centroids", ["euclidean_dist", "cosine_sim"]],
  ["bboxes", ["iou", "euclidean_dist", "cosine_sim"]],
  ["masks", ["mask_iou"]],
]);
/** The classic tracker's options that need body parts. */
const POSE_OPTIONS = [
  "use_flow",
  "use_kalman",
  "tracking_clean_instance_count",
  ...COUNTING_OPTIONS,
];
/** The values of these options that the other trackers take. */
const MOT_VALUES = {
  features: ["keypoints", "masks"],
  scoring_method: ["oks", "iou", "euclidean_dist"],
};
const MOT_TRACKERS: readonly unknown[] = [...GEOMETRY_TRACKERS, ...APPEARANCE_TRACKERS];

/** Returns why the options cannot work together, whatever is tracked, or `undefined` if they can. */
export function trackerFault(
  options: GivenOptions,
  flag: FlagSpelling = trackFlag,
): string | undefined {
  const { tracking, tracker = "classic", link_tracklets, appearance_weight = 0 } = options;
  const weight = Number(appearance_weight);
  if (tracker !== "classic" && !MOT_TRACKERS.includes(tracker)) {
    return `--tracker takes classic, ${MOT_TRACKERS.join(", ")}, not ${tracker}.`;
  }
  if (!(weight >= 0 && weight <= 1)) {
    return `${flag("appearance_weight")} takes a number from 0 to 1, not ${appearance_weight}.`;
  }
  const chosen = tracker !== "classic"
    ? `--tracker ${tracker}`
    : link_tracklets
    ? flag("link_tracklets")
    : weight > 0 && flag("appearance_weight");
  if (chosen && !tracking) return `${chosen} has no effect without --tracking. Add --tracking.`;
  if (tracker !== "classic") return conflict(`--tracker ${tracker}`, motConflict(options, flag));
  const [foreign] = givenAmong(options, MOT_OPTIONS);
  if (foreign !== undefined) {
    return `${flag(foreign)} is not an option of the classic tracker. Remove it, or choose ` +
      "another with --tracker.";
  }
  return tracking ? classicFault(options, flag) : undefined;
}

/** Returns why options without a {@linkcode trackerFault} can track none of these kinds. */
export function detectionFault(
  options: GivenOptions,
  detections: readonly Detection[],
  flag: FlagSpelling = trackFlag,
): string | undefined {
  const faults = detections.map((detection) => kindFault(options, detection, flag));
  return faults.includes(undefined) ? undefined : faults[0];
}

function kindFault(
  options: GivenOptions,
  detection: Detection,
  flag: FlagSpelling,
): string | undefined {
  const { tracking, tracker = "classic" } = options;
  if (!tracking || detection === "other" || options["features"] === "embeddings") return undefined;
  const given = (name: string) => `${flag(name)} ${options[name]}`;
  const [usualFeatures, usualScore] = DEFAULTS[detection];
  const { scoring_method: score = usualScore } = options;
  const { features = usualFeatures } = options;
  if (detection !== "masks" && features === "masks") {
    return "--features masks needs the masks of a segmentation model. Remove it.";
  }
  if (tracker !== "classic") return undefined;
  if (detection === "masks") {
    const [option] = [
      ...features === usualFeatures ? [] : [given("features")],
      ...score === usualScore ? [] : [given("scoring_method")],
      ...enabledAmong(options, POSE_OPTIONS).map(flag),
    ];
    return option && `${option} cannot track the masks of a segmentation model. Remove it.`;
  }
  const scores = SCORES.get(features);
  const [fitting] = [...SCORES].find(([, scores]) => scores.includes(String(score))) ?? [];
  // The job's schema reports unknown words.
  if (scores === undefined || fitting === undefined || scores.includes(String(score))) {
    return undefined;
  }
  if (options["features"] !== undefined) {
    const problem = options["scoring_method"] === undefined
      ? `does not work with the default score, ${score}. Add`
      : `does not work with ${given("scoring_method")}. Use`;
    return `${given("features")} ${problem} ${flag("scoring_method")} ${scores[0]}.`;
  }
  return detection === "points"
    ? `${given("scoring_method")} cannot compare animals that have only one point. Remove it.`
    : `${given("scoring_method")} cannot compare ${features}. Add --features ${fitting}.`;
}

/** Returns the option that needs an appearance vector for each animal, if any does. */
export function appearanceOption(
  { tracking, tracker, appearance_weight, features }: GivenOptions,
  flag: FlagSpelling = trackFlag,
): string | undefined {
  if (APPEARANCE_TRACKERS.some((name) => name === tracker)) return `--tracker ${tracker}`;
  if (tracking && features === "embeddings") return "--features embeddings";
  return Number(appearance_weight) > 0 ? flag("appearance_weight") : undefined;
}

function classicFault(options: GivenOptions, flag: FlagSpelling): string | undefined {
  const { features, use_flow, use_kalman, max_instances, max_tracks } = options;
  if (features === "image") {
    return `sleap-nn's tracker has no --features image. Remove it, or use ${flag("use_flow")} ` +
      "to follow the motion in the pictures.";
  }
  const { tracking_target_instance_count: animals = max_instances } = options;
  const [needy] = enabledAmong(options, [
    ...animals ? [] : ["post_connect_single_breaks", "tracking_pre_cull_to_target"],
    ...(animals ?? max_tracks) === undefined ? ["use_kalman"] : [],
  ]);
  if (needy !== undefined) {
    return `${flag(needy)} needs the number of animals. ` +
      `Add ${flag("tracking_target_instance_count")} ${max_tracks || "N"}.`;
  }
  if (use_kalman && use_flow) return conflict(flag("use_kalman"), flag("use_flow"));
  if (use_flow && Number(options["of_window_size"]) <= 2) {
    return `${flag("of_window_size")} must be at least 3.`;
  }
  if (use_flow && Number(options["of_img_scale"]) <= 0) {
    return `${flag("of_img_scale")} must be above 0.`;
  }
  if (Number(options["appearance_weight"]) > 0) {
    return conflict(flag("appearance_weight"), blendConflict(options, flag));
  }
  if (features !== "embeddings") return undefined;
  return conflict("--features embeddings", vectorConflict(options, flag));
}

function conflict(subject: string, other: string | undefined): string | undefined {
  return other && `${subject} cannot be combined with ${other}. Remove one of them.`;
}

function motConflict(options: GivenOptions, flag: FlagSpelling): string | undefined {
  const [classic] = givenAmong(options, CLASSIC_OPTIONS);
  if (classic !== undefined) return `${flag(classic)}, an option of the classic tracker`;
  const [name] = Object.entries(MOT_VALUES)
    .find(([name, values]) => options[name] && !values.includes(String(options[name]))) ?? [];
  return name && `${flag(name)} ${options[name]}`;
}

/** Appearance is blended into a bounded score of the geometry, without a motion model. */
function blendConflict(options: GivenOptions, flag: FlagSpelling): string | undefined {
  const { features, scoring_method: method, euclidean_scale } = options;
  if (features === "embeddings") return "--features embeddings";
  const isUnbounded = method === "euclidean_dist" && euclidean_scale === undefined;
  const isUnfit = isUnbounded || method === "cosine_sim";
  return motionModel(options, flag) ??
    (isUnfit ? `${flag("scoring_method")} ${method}` : undefined);
}

/** Appearance vectors have no extent and no position. */
function vectorConflict(options: GivenOptions, flag: FlagSpelling): string | undefined {
  const { scoring_method: method } = options;
  const isUnfit = method === "iou" || method === "mask_iou";
  return motionModel(options, flag) ??
    (isUnfit ? `${flag("scoring_method")} ${method}` : undefined);
}

function motionModel(options: GivenOptions, flag: FlagSpelling): string | undefined {
  return enabledAmong(options, ["use_flow", "use_kalman"]).map(flag)[0];
}
