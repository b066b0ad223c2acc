/**
 * sleap-nn's prediction and tracking options, as `sleap-rtc track` offers them and jobs carry them.
 * An option's flag, schemas and argument are all generated from its row.
 */

import { z } from "zod";
import { VIDEOS_MAX } from "../../protocol/job/job_spec.ts";
import { framesSchema } from "./frame_selection.ts";

/** An option's type: a flag, an integer, a fraction from 0 to 1, ranges of frames, or its choices. */
export type TrackingOptionKind =
  | "flag"
  | "count"
  | "part"
  | "frames"
  | readonly [string, ...string[]];

export interface TrackingOption {
  readonly kind: TrackingOptionKind;
  /** Set if a shard, which predicts without tracking, must not get it. */
  readonly needsTracker?: true;
  /** Its help text. */
  readonly purpose: string;
  /** Names its value in the help, if its kind does not. */
  readonly metavar?: "SCORE" | "FRAMES";
  /** The largest count that its flag accepts. */
  readonly flagMax?: number;
}

/** An option that has a field of its own in a job, instead of an entry in `options`. */
interface FieldOption extends Omit<TrackingOption, "needsTracker"> {
  /** Its name in the TypeScript API. Its flag has the same words. */
  readonly key: string;
  /** Its name in a job's specification, and for sleap-nn unless it has `choiceFlags`. */
  readonly field: string;
  /** sleap-nn's flag for each choice. */
  readonly choiceFlags?: Readonly<Record<string, string>>;
  /** The largest count that a worker accepts. */
  readonly max?: number;
}

const FIELD_ROWS = [{
  key: "peakThreshold",
  field: "peak_threshold",
  kind: "part",
  metavar: "SCORE",
  purpose: "Minimum score for a predicted point",
}, {
  key: "precision",
  field: "precision",
  kind: ["fp32", "32", "fp16"],
  purpose: "Precision of the network on an NVIDIA GPU; fp16 is faster, and moves some points",
}, {
  key: "only",
  field: "frame_filter",
  kind: ["suggested", "user", "predicted"],
  choiceFlags: {
    suggested: "only_suggested_frames",
    user: "only_labeled_frames",
    predicted: "only_predicted_frames",
  },
  metavar: "FRAMES",
  purpose:
    "Only suggested, user-labelled or previously predicted frames. user also measures the accuracy",
}, {
  key: "excludeUserLabeled",
  field: "exclude_user_labeled",
  kind: "flag",
  purpose: "Skip user-labelled frames",
}, {
  key: "frames",
  field: "frames",
  kind: "frames",
  purpose: "Only these frames, such as 0-99,200-299",
}, {
  key: "videoIndex",
  field: "video_index",
  kind: "count",
  max: VIDEOS_MAX,
  flagMax: 1_000,
  purpose: "Only this video in the labels file (the first is 0)",
}] as const satisfies readonly FieldOption[];

type FieldRow = typeof FIELD_ROWS[number];
export type PredictionOption = FieldOption & Pick<FieldRow, "key" | "field">;
/** The options that say what a model predicts. */
export const PREDICTION_OPTIONS: readonly PredictionOption[] = FIELD_ROWS;

type ValueOf<Kind> = Kind extends readonly (infer Choice)[] ? Choice
  : Kind extends "flag" ? boolean
  : Kind extends "frames" ? string
  : number;
/** The values of those options, by their keys or by their fields. */
export type PredictionValues<Name extends "key" | "field" = "key"> = {
  readonly [Row in FieldRow as Row[Name]]?: ValueOf<Row["kind"]> | undefined;
};

/** Returns the words of an option's flag, joined like the names in {@linkcode TRACKING_OPTIONS}. */
export function optionName({ key }: PredictionOption): string {
  return key.replace(/[A-Z]/g, "_$&").toLowerCase();
}

/** Returns the names of an option's flags in sleap-nn. */
export function sleapNnNames({ field, choiceFlags }: PredictionOption): string[] {
  return choiceFlags === undefined ? [field] : Object.values(choiceFlags);
}

/** The trackers that match by position, and those that also need appearance vectors. */
export const GEOMETRY_TRACKERS = ["sort", "bytetrack", "ocsort"] as const;
export const APPEARANCE_TRACKERS = ["deepsort", "strongsort", "botsort", "deepocsort"] as const;

/** The tracker's options, by their sleap-nn names. */
export const TRACKING_OPTIONS: Readonly<Record<string, TrackingOption>> = {
  tracking: {
    kind: "flag",
    needsTracker: true,
    purpose: "Track identities across frames; needs no model if the input has predictions",
  },
  max_instances: {
    kind: "count",
    purpose: "Maximum number of animals that a model finds per frame",
  },
  max_tracks: { kind: "count", purpose: "Maximum number of tracks" },
  tracker: {
    kind: ["classic", ...GEOMETRY_TRACKERS, ...APPEARANCE_TRACKERS],
    needsTracker: true,
    purpose: "Tracking algorithm (default: classic)",
  },
  link_tracklets: {
    kind: "flag",
    needsTracker: true,
    purpose: "Join tracks that a gap has broken, after tracking",
  },
  appearance_weight: {
    kind: "part",
    purpose: "Weight of appearance in the classic tracker; needs an embedding model",
  },
  tracking_window_size: {
    kind: "count",
    purpose: "Number of earlier frames to search for a match",
  },
  candidates_method: {
    kind: ["fixed_window", "local_queues"],
    purpose: "Match against the most recent frames, or the most recent instances of each track",
  },
  features: {
    kind: ["keypoints", "centroids", "bboxes", "image", "masks", "embeddings"],
    purpose: "Features used to compare instances; sleap-nn cannot track by image",
  },
  scoring_method: {
    kind: ["oks", "cosine_sim", "iou", "mask_iou", "euclidean_dist"],
    purpose:
      "Score for the features: oks for keypoints, euclidean_dist for centroids, iou for bboxes",
  },
  scoring_reduction: {
    kind: ["mean", "max", "robust_quantile"],
    purpose: "Method for combining the scores of several earlier instances",
  },
  robust_best_instance: { kind: "part", purpose: "Quantile for robust_quantile" },
  track_matching_method: {
    kind: ["hungarian", "greedy"],
    purpose: "Method for matching instances to tracks",
  },
  min_match_points: { kind: "count", purpose: "Minimum number of points for a match" },
  min_new_track_points: {
    kind: "count",
    purpose: "Minimum number of points to start a new track",
  },
  use_flow: { kind: "flag", purpose: "Use optical flow between frames" },
  post_connect_single_breaks: {
    kind: "flag",
    purpose:
      "Connect a lost track to the one new track that starts there; needs the number of animals",
  },
  tracking_target_instance_count: {
    kind: "count",
    purpose: "Number of animals, used to connect and clean up tracks",
  },
  tracking_pre_cull_to_target: {
    kind: "count",
    purpose: "Set to 1 to remove extra instances before tracking",
  },
  tracking_pre_cull_iou_threshold: {
    kind: "part",
    purpose: "Overlap (IoU) at which instances count as duplicates before tracking",
  },
  tracking_clean_instance_count: {
    kind: "count",
    purpose: "Maximum number of instances to keep per frame after tracking",
  },
  tracking_clean_iou_threshold: {
    kind: "part",
    purpose: "Overlap (IoU) at which instances count as duplicates after tracking",
  },
  filter_overlapping: { kind: "flag", purpose: "Remove overlapping instances" },
  filter_overlapping_method: {
    kind: ["iou", "oks"],
    purpose: "Method for measuring overlap",
  },
  filter_overlapping_threshold: {
    kind: "part",
    purpose: "Overlap at which an instance is removed",
  },
  no_empty_frames: { kind: "flag", purpose: "Omit frames with no animals" },
};

/**
 * Options that jobs pass through for callers of `sleap-nn`, which validates their values. None may
 * name a file or a URL, because a job may only access its own inputs. Those that `track` offers too
 * keep this form in a job, since released workers accept no other.
 */
const PASSED_FLAGS = `gui ensure_rgb no-ensure_rgb ensure_grayscale no-ensure_grayscale
  centroid_only use_kalman link_tracklets mask_cleanup merge_fragments full_res_masks
  restore_source_videos`;
const PASSED_VALUES = `max_height max_width input_scale crop_size anchor_part runtime
  video_dataset video_input_format integral_refinement integral_patch_size
  max_edge_length_ratio dist_penalty_weight n_points min_instance_peaks min_line_scores
  centroid_peak_threshold centroid_output filter_min_visible_nodes filter_min_visible_node_fraction
  filter_min_mean_node_score filter_min_instance_score filter_min_centroid_distance
  of_img_scale of_window_size of_max_levels oks_stddev
  kf_track_features kf_init_frame_count kf_node_indices kf_reset_gap_size
  fg_threshold min_mask_area center_nms_kernel mask_cleanup_radius distance_gate_alpha
  merge_method merge_w_valley merge_w_offset merge_dilate mask_output polygon_epsilon
  save_embeddings appearance_weight appearance_threshold euclidean_scale bbox_nms_iou
  tracker track_buffer min_hits track_high_threshold track_low_threshold new_track_threshold
  min_match_similarity merge_thresholds embed`;

/** `pairs` is a repeatable KEY=VALUE option, whose values a job joins with spaces. */
export type OptionKind = TrackingOptionKind | "text" | "pairs";

const PASSED_KINDS = new Map<string, OptionKind>([
  ...PASSED_FLAGS.split(/\s+/).map((name) => [name, "flag"] as const),
  ...PASSED_VALUES.split(/\s+/).map((name) => [name, "text"] as const),
  ["mot_param", "pairs"],
]);

/** Every option that a job may carry. */
export const OPTION_KINDS: ReadonlyMap<string, OptionKind> = new Map<string, OptionKind>([
  ...Object.entries(TRACKING_OPTIONS).filter(([name]) => !PASSED_KINDS.has(name))
    .map(([name, { kind }]) => [name, kind] as const),
  ...PASSED_KINDS,
]);

/** The upper bound of integer options, above any real animal count or window size. */
const COUNT_MAX = 100_000;

/** Validates a job's options. */
export const trackingOptionsSchema = z.strictObject(
  Object.fromEntries(
    [...OPTION_KINDS].map(([name, kind]) => [name, schemaOf(kind).optional()]),
  ),
);
/** The options that are set, by their names. */
export type TrackerSettings = Readonly<Record<string, string | number | true | undefined>>;

/**
 * Returns the schemas of {@linkcode PREDICTION_OPTIONS}, for a job's description (`key`) or its
 * specification (`field`). The first signature restores the names that `Object.fromEntries` loses.
 */
export function predictionShape<Name extends "key" | "field">(
  name: Name,
): { [Row in FieldRow as Row[Name]]: z.ZodOptional<z.ZodType<ValueOf<Row["kind"]>>> };
export function predictionShape(name: "key" | "field"): Record<string, z.ZodType> {
  return Object.fromEntries(PREDICTION_OPTIONS.flatMap(name === "key" ? described : specified));
}

/** A worker's limits are checked later, in the specification. */
function described({ key, kind }: PredictionOption): [string, z.ZodType][] {
  if (kind === "flag") return [[key, z.boolean().default(false)]];
  const open = kind === "count" ? z.int().min(0) : kind === "frames" ? z.string() : schemaOf(kind);
  return [[key, open.optional()]];
}

function specified({ field, kind, max }: PredictionOption): [string, z.ZodType][] {
  const schema = (kind === "flag" ? z.boolean() : schemaOf(kind, max)).optional();
  if (kind !== "frames") return [[field, schema]];
  // Release 0.7.0 sends `long_frames` with a long list. It has no effect.
  return [[field, schema], ["long_frames", z.literal(true).optional()]];
}

function schemaOf(kind: OptionKind, max = COUNT_MAX): z.ZodType<string | number | true> {
  switch (kind) {
    case "flag":
      return z.literal(true);
    case "count":
      return z.int().min(0).max(max);
    case "part":
      return z.number().min(0).max(1);
    case "frames":
      return framesSchema;
    case "text":
      return z.string().max(100).regex(/^(?!-\D)[\w ,./+-]+$/, "Must be a number or a simple name");
    case "pairs":
      return z.string().max(1_000).regex(/^\w+=[\w.,+-]+( \w+=[\w.,+-]+)*$/, "Write KEY=VALUE");
    default:
      return z.enum(kind);
  }
}

/** Returns the fields of a job for the options that are set. A worker refuses those that it does not know. */
export function optionFields(values: PredictionValues): Record<string, unknown> {
  return Object.fromEntries(
    PREDICTION_OPTIONS.map((
      { key, field },
    ) => [field, values[key] === false ? undefined : values[key]]),
  );
}

/** Converts options to arguments, in table order. */
export function trackingOptionArgs(options: TrackerSettings): string[] {
  return [...OPTION_KINDS.keys()].flatMap((name) => {
    const value = options[name];
    if (value === undefined) return [];
    if (OPTION_KINDS.get(name) === "pairs") {
      return String(value).split(" ").flatMap((pair) => [`--${name}`, pair]);
    }
    return value === true ? [`--${name}`] : [`--${name}`, String(value)];
  });
}
