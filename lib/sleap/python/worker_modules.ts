/** The files of the Python package `sleap_rtc_worker`, as text that every build of this program contains. */

import INIT from "./sleap_rtc_worker/__init__.py" with { type: "text" };
import BATCH_DIVERSION from "./sleap_rtc_worker/batch_diversion.py" with { type: "text" };
import BEST_CHECKPOINT from "./sleap_rtc_worker/best_checkpoint.py" with { type: "text" };
import CHECKED_CALLS from "./sleap_rtc_worker/checked_calls.py" with { type: "text" };
import COMPILE_PACKAGE from "./sleap_rtc_worker/compile_package.py" with { type: "text" };
import CONVERT_LEGACY_CONFIG from "./sleap_rtc_worker/convert_legacy_config.py" with {
  type: "text",
};
import EXACT_FRAMES from "./sleap_rtc_worker/exact_frames.py" with { type: "text" };
import EXACT_PREDICTION from "./sleap_rtc_worker/exact_prediction.py" with { type: "text" };
import EXPORT_MEMORY from "./sleap_rtc_worker/export_memory.py" with { type: "text" };
import EXPORT_PREDICTIONS from "./sleap_rtc_worker/export_predictions.py" with { type: "text" };
import FAST_FEEDING from "./sleap_rtc_worker/fast_feeding.py" with { type: "text" };
import FAST_GROUPING from "./sleap_rtc_worker/fast_grouping.py" with { type: "text" };
import FAST_PICTURES from "./sleap_rtc_worker/fast_pictures.py" with { type: "text" };
import FLAT_TABLES from "./sleap_rtc_worker/flat_tables.py" with { type: "text" };
import FORK_GROWTH from "./sleap_rtc_worker/fork_growth.py" with { type: "text" };
import FORK_POOL from "./sleap_rtc_worker/fork_pool.py" with { type: "text" };
import FORK_ROLES from "./sleap_rtc_worker/fork_roles.py" with { type: "text" };
import FORK_SAFETY from "./sleap_rtc_worker/fork_safety.py" with { type: "text" };
import FRAME_CACHE from "./sleap_rtc_worker/frame_cache.py" with { type: "text" };
import FRAME_PREPARATION from "./sleap_rtc_worker/frame_preparation.py" with { type: "text" };
import FRAME_SCORES from "./sleap_rtc_worker/frame_scores.py" with { type: "text" };
import FRAME_TABLES from "./sleap_rtc_worker/frame_tables.py" with { type: "text" };
import GPU_UNNEEDED from "./sleap_rtc_worker/gpu_unneeded.py" with { type: "text" };
import HDF5_AXES from "./sleap_rtc_worker/hdf5_axes.py" with { type: "text" };
import HEAP_TRIMMING from "./sleap_rtc_worker/heap_trimming.py" with { type: "text" };
import KEPT_LABELS from "./sleap_rtc_worker/kept_labels.py" with { type: "text" };
import KEPT_MODEL from "./sleap_rtc_worker/kept_model.py" with { type: "text" };
import LIVE_PROGRESS from "./sleap_rtc_worker/live_progress.py" with { type: "text" };
import MEASURE_ACCURACY from "./sleap_rtc_worker/measure_accuracy.py" with { type: "text" };
import MEASURE_QUALITY from "./sleap_rtc_worker/measure_quality.py" with { type: "text" };
import MEMORY_REQUEST from "./sleap_rtc_worker/memory_request.py" with { type: "text" };
import MERGE_SHARDS from "./sleap_rtc_worker/merge_shards.py" with { type: "text" };
import MISSING_WEIGHTS from "./sleap_rtc_worker/missing_weights.py" with { type: "text" };
import NWB_NAMES from "./sleap_rtc_worker/nwb_names.py" with { type: "text" };
import NWB_SERIES from "./sleap_rtc_worker/nwb_series.py" with { type: "text" };
import ORDERED_VIDEOS from "./sleap_rtc_worker/ordered_videos.py" with { type: "text" };
import OUTPUT_TRANSIT from "./sleap_rtc_worker/output_transit.py" with { type: "text" };
import PICTURE_SAMPLE from "./sleap_rtc_worker/picture_sample.py" with { type: "text" };
import PICTURE_SURVEY from "./sleap_rtc_worker/picture_survey.py" with { type: "text" };
import POSE_LAYERS from "./sleap_rtc_worker/pose_layers.py" with { type: "text" };
import POSE_TABLES from "./sleap_rtc_worker/pose_tables.py" with { type: "text" };
import POSSIBLE_SWAPS from "./sleap_rtc_worker/possible_swaps.py" with { type: "text" };
import PREDICT_SHARD from "./sleap_rtc_worker/predict_shard.py" with { type: "text" };
import PREDICTION_ENTRY from "./sleap_rtc_worker/prediction_entry.py" with { type: "text" };
import PREDICTION_FILTERS from "./sleap_rtc_worker/prediction_filters.py" with { type: "text" };
import PREDICTION_SPOOL from "./sleap_rtc_worker/prediction_spool.py" with { type: "text" };
import PREPARE_CACHES from "./sleap_rtc_worker/prepare_caches.py" with { type: "text" };
import PROGRAM_STATE from "./sleap_rtc_worker/program_state.py" with { type: "text" };
import QUICK_EXIT from "./sleap_rtc_worker/quick_exit.py" with { type: "text" };
import REQUIRED_GPUS from "./sleap_rtc_worker/required_gpus.py" with { type: "text" };
import RESTORE_VIDEOS from "./sleap_rtc_worker/restore_videos.py" with { type: "text" };
import RESUMABLE_FIT from "./sleap_rtc_worker/resumable_fit.py" with { type: "text" };
import SHARD_FRAMES from "./sleap_rtc_worker/shard_frames.py" with { type: "text" };
import SHORTCUTS from "./sleap_rtc_worker/shortcuts.py" with { type: "text" };
import SHOWN_POSES from "./sleap_rtc_worker/shown_poses.py" with { type: "text" };
import SLEAP_NN_ENTRY from "./sleap_rtc_worker/sleap_nn_entry.py" with { type: "text" };
import SLEAP_RTC_RANK from "./sleap_rtc_worker/sleap_rtc_rank.py" with { type: "text" };
import SPARSE_TARGETS from "./sleap_rtc_worker/sparse_targets.py" with { type: "text" };
import SPOOL_TRACKER from "./sleap_rtc_worker/spool_tracker.py" with { type: "text" };
import SPOOL_WRITER from "./sleap_rtc_worker/spool_writer.py" with { type: "text" };
import SPOOLED_PREDICTION from "./sleap_rtc_worker/spooled_prediction.py" with { type: "text" };
import STAGE_ORDER from "./sleap_rtc_worker/stage_order.py" with { type: "text" };
import STAGE_OUTCOME from "./sleap_rtc_worker/stage_outcome.py" with { type: "text" };
import STREAMED_EXPORT from "./sleap_rtc_worker/streamed_export.py" with { type: "text" };
import STREAMED_SAVING from "./sleap_rtc_worker/streamed_saving.py" with { type: "text" };
import SWAP_ODDS from "./sleap_rtc_worker/swap_odds.py" with { type: "text" };
import THREADED_MAP from "./sleap_rtc_worker/threaded_map.py" with { type: "text" };
import TRACK_CONFLICTS from "./sleap_rtc_worker/track_conflicts.py" with { type: "text" };
import TRACKER_INPUT from "./sleap_rtc_worker/tracker_input.py" with { type: "text" };
import TRACKING_ENTRY from "./sleap_rtc_worker/tracking_entry.py" with { type: "text" };
import TRACKING_FORKS from "./sleap_rtc_worker/tracking_forks.py" with { type: "text" };
import TRIAL_NETWORK from "./sleap_rtc_worker/trial_network.py" with { type: "text" };
import WARM_CLIENT from "./sleap_rtc_worker/warm_client.py" with { type: "text" };
import WARM_FORK from "./sleap_rtc_worker/warm_fork.py" with { type: "text" };
import WARM_LINK from "./sleap_rtc_worker/warm_link.py" with { type: "text" };
import WARM_SERVER from "./sleap_rtc_worker/warm_server.py" with { type: "text" };

/** The source of each module, by its name. */
export const WORKER_MODULES = {
  __init__: INIT,
  batch_diversion: BATCH_DIVERSION,
  best_checkpoint: BEST_CHECKPOINT,
  checked_calls: CHECKED_CALLS,
  compile_package: COMPILE_PACKAGE,
  convert_legacy_config: CONVERT_LEGACY_CONFIG,
  exact_frames: EXACT_FRAMES,
  exact_prediction: EXACT_PREDICTION,
  export_memory: EXPORT_MEMORY,
  export_predictions: EXPORT_PREDICTIONS,
  fast_feeding: FAST_FEEDING,
  fast_grouping: FAST_GROUPING,
  fast_pictures: FAST_PICTURES,
  flat_tables: FLAT_TABLES,
  fork_growth: FORK_GROWTH,
  fork_pool: FORK_POOL,
  fork_roles: FORK_ROLES,
  fork_safety: FORK_SAFETY,
  frame_cache: FRAME_CACHE,
  frame_preparation: FRAME_PREPARATION,
  frame_scores: FRAME_SCORES,
  frame_tables: FRAME_TABLES,
  gpu_unneeded: GPU_UNNEEDED,
  hdf5_axes: HDF5_AXES,
  heap_trimming: HEAP_TRIMMING,
  kept_labels: KEPT_LABELS,
  kept_model: KEPT_MODEL,
  live_progress: LIVE_PROGRESS,
  measure_accuracy: MEASURE_ACCURACY,
  measure_quality: MEASURE_QUALITY,
  memory_request: MEMORY_REQUEST,
  merge_shards: MERGE_SHARDS,
  missing_weights: MISSING_WEIGHTS,
  nwb_names: NWB_NAMES,
  nwb_series: NWB_SERIES,
  ordered_videos: ORDERED_VIDEOS,
  output_transit: OUTPUT_TRANSIT,
  picture_sample: PICTURE_SAMPLE,
  picture_survey: PICTURE_SURVEY,
  pose_layers: POSE_LAYERS,
  pose_tables: POSE_TABLES,
  possible_swaps: POSSIBLE_SWAPS,
  predict_shard: PREDICT_SHARD,
  prediction_entry: PREDICTION_ENTRY,
  prediction_filters: PREDICTION_FILTERS,
  prediction_spool: PREDICTION_SPOOL,
  prepare_caches: PREPARE_CACHES,
  program_state: PROGRAM_STATE,
  quick_exit: QUICK_EXIT,
  required_gpus: REQUIRED_GPUS,
  restore_videos: RESTORE_VIDEOS,
  resumable_fit: RESUMABLE_FIT,
  shard_frames: SHARD_FRAMES,
  shortcuts: SHORTCUTS,
  shown_poses: SHOWN_POSES,
  sleap_nn_entry: SLEAP_NN_ENTRY,
  sleap_rtc_rank: SLEAP_RTC_RANK,
  sparse_targets: SPARSE_TARGETS,
  spool_tracker: SPOOL_TRACKER,
  spool_writer: SPOOL_WRITER,
  spooled_prediction: SPOOLED_PREDICTION,
  stage_order: STAGE_ORDER,
  stage_outcome: STAGE_OUTCOME,
  streamed_export: STREAMED_EXPORT,
  streamed_saving: STREAMED_SAVING,
  swap_odds: SWAP_ODDS,
  threaded_map: THREADED_MAP,
  track_conflicts: TRACK_CONFLICTS,
  tracker_input: TRACKER_INPUT,
  tracking_entry: TRACKING_ENTRY,
  tracking_forks: TRACKING_FORKS,
  trial_network: TRIAL_NETWORK,
  warm_client: WARM_CLIENT,
  warm_fork: WARM_FORK,
  warm_link: WARM_LINK,
  warm_server: WARM_SERVER,
};
