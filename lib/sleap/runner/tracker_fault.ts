/**
 * Finds the choices of tracker that sleap-nn 0.3.5 refuses. It reports some of them only after it
 * has predicted the whole video, and in a batch once for each video.
 */

import { APPEARANCE_TRACKERS, GEOMETRY_TRACKERS } from "./tracking_option.ts";

type Options = Readonly<Record<string, string | number | boolean | undefined>>;

/** The options of `track` that only the classic tracker takes, even with their default values. */
const CLASSIC_OPTIONS = `appearance_weight tracking_window_size candidates_method scoring_reduction
  robust_best_instance track_matching_method min_match_points min_new_track_points use_flow
  post_connect_single_breaks tracking_target_instance_count tracking_pre_cull_to_target
  tracking_pre_cull_iou_threshold tracking_clean_instance_count tracking_clean_iou_threshold`
  .split(/\s+/);
/** The values of these options that the other trackers take. */
const MOT_VALUES = {
  features: ["keypoints", "masks"],
  scoring_method: ["oks", "iou", "euclidean_dist"],
};
const MOT_TRACKERS: readonly unknown[] = [...GEOMETRY_TRACKERS, ...APPEARANCE_TRACKERS];

/** Returns why the options cannot work together, or `undefined` if they can. */
export function trackerFault(options: Options): string | undefined {
  const { tracking, tracker = "classic", link_tracklets, appearance_weight = 0 } = options;
  const weight = Number(appearance_weight);
  if (tracker !== "classic" && !MOT_TRACKERS.includes(tracker)) {
    return `--tracker takes classic, ${MOT_TRACKERS.join(", ")}, not ${tracker}.`;
  }
  if (!(weight >= 0 && weight <= 1)) {
    return `--appearance-weight takes a number from 0 to 1, not ${appearance_weight}.`;
  }
  const chosen = tracker !== "classic"
    ? `--tracker ${tracker}`
    : link_tracklets
    ? "--link-tracklets"
    : weight > 0 && "--appearance-weight";
  if (chosen && !tracking) return `${chosen} has no effect without --tracking. Add --tracking.`;
  const other = tracker === "classic" ? weight > 0 && blendConflict(options) : motConflict(options);
  if (!other) return undefined;
  const subject = tracker === "classic" ? "--appearance-weight" : chosen;
  return `${subject} cannot be combined with ${other}. Remove one of them.`;
}

/** Returns the option that needs an appearance vector for each animal, if any does. */
export function appearanceOption({ tracker, appearance_weight }: Options): string | undefined {
  if (APPEARANCE_TRACKERS.some((name) => name === tracker)) return `--tracker ${tracker}`;
  return Number(appearance_weight) > 0 ? "--appearance-weight" : undefined;
}

function motConflict(options: Options): string | undefined {
  const classic = CLASSIC_OPTIONS.find((name) => (options[name] ?? false) !== false);
  if (classic !== undefined) return `${flagOf(classic)}, an option of the classic tracker`;
  const [name] = Object.entries(MOT_VALUES)
    .find(([name, values]) => options[name] && !values.includes(String(options[name]))) ?? [];
  return name && `${flagOf(name)} ${options[name]}`;
}

/** Appearance is blended into a bounded score of the geometry, without a motion model. */
function blendConflict(options: Options): string | undefined {
  const { features, scoring_method: method, use_flow, euclidean_scale } = options;
  if (use_flow) return "--use-flow";
  if (features === "embeddings") return "--features embeddings";
  const isUnbounded = method === "euclidean_dist" && euclidean_scale === undefined;
  return isUnbounded || method === "cosine_sim" ? `--scoring-method ${method}` : undefined;
}

function flagOf(name: string): string {
  return `--${name.replaceAll("_", "-")}`;
}
