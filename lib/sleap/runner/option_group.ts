/** Groups sleap-nn's prediction options by the step that reads them, as in sleap-nn 0.3.5. */

/** A prediction's options, by their sleap-nn names. One that is `false` or `undefined` is not set. */
export type GivenOptions = Readonly<Record<string, string | number | boolean | undefined>>;

const names = (text: string): readonly string[] => text.split(/\s+/);

/** The options of optical flow. */
export const FLOW_OPTIONS = names("of_img_scale of_window_size of_max_levels");
/** The options of the classic tracker's Kalman filter. */
export const KALMAN_OPTIONS = names(
  "kf_track_features kf_init_frame_count kf_node_indices kf_reset_gap_size",
);
/** The options that only the classic tracker takes, even with their default values. */
export const CLASSIC_OPTIONS = [
  ...names(`appearance_weight tracking_window_size candidates_method scoring_reduction
    robust_best_instance track_matching_method min_match_points min_new_track_points use_flow
    post_connect_single_breaks tracking_target_instance_count tracking_pre_cull_to_target
    tracking_pre_cull_iou_threshold tracking_clean_instance_count tracking_clean_iou_threshold
    euclidean_scale use_kalman`),
  ...FLOW_OPTIONS,
  ...KALMAN_OPTIONS,
];
/** The options that only the other trackers take. */
export const MOT_OPTIONS = names(`track_buffer min_hits track_high_threshold track_low_threshold
  new_track_threshold min_match_similarity appearance_threshold`);
/** The options that only a tracker reads. */
export const TRACKER_OPTIONS = [
  ...names("max_tracks tracker features scoring_method oks_stddev"),
  ...CLASSIC_OPTIONS,
];
/** The options with which the classic tracker needs the number of animals. */
export const COUNTING_OPTIONS = names("post_connect_single_breaks tracking_pre_cull_to_target");

/** The options that group the points of a bottom-up model into animals. */
export const GROUPING_OPTIONS = names(
  "max_edge_length_ratio dist_penalty_weight n_points min_instance_peaks min_line_scores",
);
/** The options that join the fragments of a mask. */
export const MERGING_OPTIONS = names(
  "merge_method merge_thresholds merge_w_valley merge_w_offset merge_dilate",
);
/** The options of segmentation models. */
export const MASK_OPTIONS = [
  ...names(`fg_threshold min_mask_area center_nms_kernel mask_cleanup mask_cleanup_radius
    distance_gate_alpha merge_fragments full_res_masks mask_output polygon_epsilon`),
  ...MERGING_OPTIONS,
];
/** The options that only a model's prediction reads. */
export const MODEL_OPTIONS = [
  ...names(`batch_size peak_threshold precision only exclude_user_labeled centroid_only
    centroid_output centroid_peak_threshold filter_min_centroid_distance ensure_rgb no-ensure_rgb
    ensure_grayscale no-ensure_grayscale max_height max_width input_scale crop_size anchor_part
    runtime integral_refinement integral_patch_size bbox_nms_iou`),
  ...GROUPING_OPTIONS,
  ...MASK_OPTIONS,
];

/** Returns those of `names` that are set, to any value. */
export function givenAmong(options: GivenOptions, names: readonly string[]): string[] {
  return names.filter((name) => (options[name] ?? false) !== false);
}

/** Returns those of `names` that are turned on: flags that are set, and numbers above 0. */
export function enabledAmong(options: GivenOptions, names: readonly string[]): string[] {
  return names.filter((name) => Number(options[name] ?? 0) > 0);
}

/** Returns the flag of `sleap-rtc track` for an option. */
export function trackFlag(name: string): string {
  return `--${name.replaceAll("_", "-")}`;
}

/** Spells an option as its user types it. */
export type FlagSpelling = (name: string) => string;
