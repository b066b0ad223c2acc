/** The files of the Python package `sleap_rtc_worker`, as text that every build of this program contains. */

import INIT from "./sleap_rtc_worker/__init__.py" with { type: "text" };
import EXPORTS_INIT from "./sleap_rtc_worker/exports/__init__.py" with { type: "text" };
import EXPORT_MEMORY from "./sleap_rtc_worker/exports/export_memory.py" with { type: "text" };
import FURTHER_TRACKS from "./sleap_rtc_worker/exports/further_tracks.py" with { type: "text" };
import NWB_NAMES from "./sleap_rtc_worker/exports/nwb_names.py" with { type: "text" };
import NWB_SERIES from "./sleap_rtc_worker/exports/nwb_series.py" with { type: "text" };
import WHOLE_FRAMES from "./sleap_rtc_worker/exports/whole_frames.py" with { type: "text" };
import FIXES_INIT from "./sleap_rtc_worker/fixes/__init__.py" with { type: "text" };
import BEST_CHECKPOINT from "./sleap_rtc_worker/fixes/best_checkpoint.py" with { type: "text" };
import CONTAINER_DAMAGE from "./sleap_rtc_worker/fixes/container_damage.py" with { type: "text" };
import DAMAGED_SEEKS from "./sleap_rtc_worker/fixes/damaged_seeks.py" with { type: "text" };
import EXACT_FRAMES from "./sleap_rtc_worker/fixes/exact_frames.py" with { type: "text" };
import FRAME_CURSOR from "./sleap_rtc_worker/fixes/frame_cursor.py" with { type: "text" };
import FRAME_DAMAGE from "./sleap_rtc_worker/fixes/frame_damage.py" with { type: "text" };
import GENERAL_READS from "./sleap_rtc_worker/fixes/general_reads.py" with { type: "text" };
import HDF5_AXES from "./sleap_rtc_worker/fixes/hdf5_axes.py" with { type: "text" };
import HEAP_TRIMMING from "./sleap_rtc_worker/fixes/heap_trimming.py" with { type: "text" };
import KEPT_LABELS from "./sleap_rtc_worker/fixes/kept_labels.py" with { type: "text" };
import LOST_COLOUR from "./sleap_rtc_worker/fixes/lost_colour.py" with { type: "text" };
import NEGATIVE_CENTROIDS from "./sleap_rtc_worker/fixes/negative_centroids.py" with {
  type: "text",
};
import ORDERED_VIDEOS from "./sleap_rtc_worker/fixes/ordered_videos.py" with { type: "text" };
import REPLACED_READER from "./sleap_rtc_worker/fixes/replaced_reader.py" with { type: "text" };
import VIDEO_DECODERS from "./sleap_rtc_worker/fixes/video_decoders.py" with { type: "text" };
import VIDEO_DESCRIPTION from "./sleap_rtc_worker/fixes/video_description.py" with { type: "text" };
import VIDEO_PACKETS from "./sleap_rtc_worker/fixes/video_packets.py" with { type: "text" };
import HOOKS_INIT from "./sleap_rtc_worker/hooks/__init__.py" with { type: "text" };
import EVALUATION_PROGRESS from "./sleap_rtc_worker/hooks/evaluation_progress.py" with {
  type: "text",
};
import LIVE_PROGRESS from "./sleap_rtc_worker/hooks/live_progress.py" with { type: "text" };
import NAMED_ANIMALS from "./sleap_rtc_worker/hooks/named_animals.py" with { type: "text" };
import RESUMABLE_FIT from "./sleap_rtc_worker/hooks/resumable_fit.py" with { type: "text" };
import SAVED_SETTINGS from "./sleap_rtc_worker/hooks/saved_settings.py" with { type: "text" };
import START_VALUES from "./sleap_rtc_worker/hooks/start_values.py" with { type: "text" };
import TRACKER_INPUT from "./sleap_rtc_worker/hooks/tracker_input.py" with { type: "text" };
import TRAINING_HOOK from "./sleap_rtc_worker/hooks/training_hook.py" with { type: "text" };
import TRIAL_NETWORK from "./sleap_rtc_worker/hooks/trial_network.py" with { type: "text" };
import TRIAL_VIDEO from "./sleap_rtc_worker/hooks/trial_video.py" with { type: "text" };
import POSES_INIT from "./sleap_rtc_worker/poses/__init__.py" with { type: "text" };
import ARRAYS from "./sleap_rtc_worker/poses/arrays.py" with { type: "text" };
import FLAT_TABLES from "./sleap_rtc_worker/poses/flat_tables.py" with { type: "text" };
import SHOWN_POSES from "./sleap_rtc_worker/poses/shown_poses.py" with { type: "text" };
import PREDICTION_INIT from "./sleap_rtc_worker/prediction/__init__.py" with { type: "text" };
import BATCH_SIZE from "./sleap_rtc_worker/prediction/batch_size.py" with { type: "text" };
import CHECKPOINTS from "./sleap_rtc_worker/prediction/checkpoints.py" with { type: "text" };
import DAMAGE_REPORT from "./sleap_rtc_worker/prediction/damage_report.py" with { type: "text" };
import FOLLOWER from "./sleap_rtc_worker/prediction/follower.py" with { type: "text" };
import FRAME_TABLES from "./sleap_rtc_worker/prediction/frame_tables.py" with { type: "text" };
import JOB from "./sleap_rtc_worker/prediction/job.py" with { type: "text" };
import LOOP from "./sleap_rtc_worker/prediction/loop.py" with { type: "text" };
import MERGE from "./sleap_rtc_worker/prediction/merge.py" with { type: "text" };
import MODEL from "./sleap_rtc_worker/prediction/model.py" with { type: "text" };
import NETWORK from "./sleap_rtc_worker/prediction/network.py" with { type: "text" };
import PICTURES from "./sleap_rtc_worker/prediction/pictures.py" with { type: "text" };
import PLAIN_COMMAND from "./sleap_rtc_worker/prediction/plain_command.py" with { type: "text" };
import POSE_FILTERS from "./sleap_rtc_worker/prediction/pose_filters.py" with { type: "text" };
import RECORD_FORMAT from "./sleap_rtc_worker/prediction/record_format.py" with { type: "text" };
import RECORDING from "./sleap_rtc_worker/prediction/recording.py" with { type: "text" };
import RECORDS from "./sleap_rtc_worker/prediction/records.py" with { type: "text" };
import RESULT from "./sleap_rtc_worker/prediction/result.py" with { type: "text" };
import RETRACKING from "./sleap_rtc_worker/prediction/retracking.py" with { type: "text" };
import SETTINGS from "./sleap_rtc_worker/prediction/settings.py" with { type: "text" };
import SHARD from "./sleap_rtc_worker/prediction/shard.py" with { type: "text" };
import SOURCE from "./sleap_rtc_worker/prediction/source.py" with { type: "text" };
import TRACKERS from "./sleap_rtc_worker/prediction/trackers.py" with { type: "text" };
import TUNING from "./sleap_rtc_worker/prediction/tuning.py" with { type: "text" };
import PROGRAMS_INIT from "./sleap_rtc_worker/programs/__init__.py" with { type: "text" };
import COMPILE_PACKAGE from "./sleap_rtc_worker/programs/compile_package.py" with { type: "text" };
import CONVERT_LEGACY_CONFIG from "./sleap_rtc_worker/programs/convert_legacy_config.py" with {
  type: "text",
};
import EXPORT_PREDICTIONS from "./sleap_rtc_worker/programs/export_predictions.py" with {
  type: "text",
};
import MEASURE_ACCURACY from "./sleap_rtc_worker/programs/measure_accuracy.py" with {
  type: "text",
};
import MEASURE_QUALITY from "./sleap_rtc_worker/programs/measure_quality.py" with { type: "text" };
import PREDICT from "./sleap_rtc_worker/programs/predict.py" with { type: "text" };
import PREPARE_CACHES from "./sleap_rtc_worker/programs/prepare_caches.py" with { type: "text" };
import RESTORE_VIDEOS from "./sleap_rtc_worker/programs/restore_videos.py" with { type: "text" };
import SLEAP_NN_ENTRY from "./sleap_rtc_worker/programs/sleap_nn_entry.py" with { type: "text" };
import SLEAP_RTC_RANK from "./sleap_rtc_worker/programs/sleap_rtc_rank.py" with { type: "text" };
import WARM_CLIENT from "./sleap_rtc_worker/programs/warm_client.py" with { type: "text" };
import WARM_SERVER from "./sleap_rtc_worker/programs/warm_server.py" with { type: "text" };
import QUALITY_INIT from "./sleap_rtc_worker/quality/__init__.py" with { type: "text" };
import ANIMAL_MEASURES from "./sleap_rtc_worker/quality/animal_measures.py" with { type: "text" };
import FOUND_ANIMALS from "./sleap_rtc_worker/quality/found_animals.py" with { type: "text" };
import FRAME_COVERAGE from "./sleap_rtc_worker/quality/frame_coverage.py" with { type: "text" };
import FRAME_STRETCHES from "./sleap_rtc_worker/quality/frame_stretches.py" with { type: "text" };
import PICTURE_MEASURES from "./sleap_rtc_worker/quality/picture_measures.py" with { type: "text" };
import PICTURE_SAMPLE from "./sleap_rtc_worker/quality/picture_sample.py" with { type: "text" };
import PICTURE_SURVEY from "./sleap_rtc_worker/quality/picture_survey.py" with { type: "text" };
import POSSIBLE_SWAPS from "./sleap_rtc_worker/quality/possible_swaps.py" with { type: "text" };
import QUALITY_RECORD from "./sleap_rtc_worker/quality/quality_record.py" with { type: "text" };
import SUSPECT_FRAMES from "./sleap_rtc_worker/quality/suspect_frames.py" with { type: "text" };
import SWAP_ODDS from "./sleap_rtc_worker/quality/swap_odds.py" with { type: "text" };
import TRACK_MEASURES from "./sleap_rtc_worker/quality/track_measures.py" with { type: "text" };
import SHORTCUTS_INIT from "./sleap_rtc_worker/shortcuts/__init__.py" with { type: "text" };
import CHECKED_CALLS from "./sleap_rtc_worker/shortcuts/checked_calls.py" with { type: "text" };
import FAST_FEEDING from "./sleap_rtc_worker/shortcuts/fast_feeding.py" with { type: "text" };
import FAST_GROUPING from "./sleap_rtc_worker/shortcuts/fast_grouping.py" with { type: "text" };
import FRAME_CACHE from "./sleap_rtc_worker/shortcuts/frame_cache.py" with { type: "text" };
import FRAME_SCORES from "./sleap_rtc_worker/shortcuts/frame_scores.py" with { type: "text" };
import GROUPING_THREAD from "./sleap_rtc_worker/shortcuts/grouping_thread.py" with { type: "text" };
import KEPT_MODEL from "./sleap_rtc_worker/shortcuts/kept_model.py" with { type: "text" };
import LOADER_POOL from "./sleap_rtc_worker/shortcuts/loader_pool.py" with { type: "text" };
import LOADER_PROCESSES from "./sleap_rtc_worker/shortcuts/loader_processes.py" with {
  type: "text",
};
import NUMBERED_BATCHES from "./sleap_rtc_worker/shortcuts/numbered_batches.py" with {
  type: "text",
};
import PARALLEL_READING from "./sleap_rtc_worker/shortcuts/parallel_reading.py" with {
  type: "text",
};
import POSE_LAYERS from "./sleap_rtc_worker/shortcuts/pose_layers.py" with { type: "text" };
import SPARSE_TARGETS from "./sleap_rtc_worker/shortcuts/sparse_targets.py" with { type: "text" };
import THREADED_MAP from "./sleap_rtc_worker/shortcuts/threaded_map.py" with { type: "text" };
import STAGE_INIT from "./sleap_rtc_worker/stage/__init__.py" with { type: "text" };
import ARGUMENTS from "./sleap_rtc_worker/stage/arguments.py" with { type: "text" };
import FORKED_WORK from "./sleap_rtc_worker/stage/forked_work.py" with { type: "text" };
import GPU_UNNEEDED from "./sleap_rtc_worker/stage/gpu_unneeded.py" with { type: "text" };
import JOB_WARNINGS from "./sleap_rtc_worker/stage/job_warnings.py" with { type: "text" };
import MEMORY_REQUEST from "./sleap_rtc_worker/stage/memory_request.py" with { type: "text" };
import MISSING_WEIGHTS from "./sleap_rtc_worker/stage/missing_weights.py" with { type: "text" };
import PARTIAL_RESULT from "./sleap_rtc_worker/stage/partial_result.py" with { type: "text" };
import PROGRAM_STATE from "./sleap_rtc_worker/stage/program_state.py" with { type: "text" };
import PROGRESS from "./sleap_rtc_worker/stage/progress.py" with { type: "text" };
import QUICK_EXIT from "./sleap_rtc_worker/stage/quick_exit.py" with { type: "text" };
import REQUIRED_GPUS from "./sleap_rtc_worker/stage/required_gpus.py" with { type: "text" };
import STAGE_ORDER from "./sleap_rtc_worker/stage/stage_order.py" with { type: "text" };
import STAGE_OUTCOME from "./sleap_rtc_worker/stage/stage_outcome.py" with { type: "text" };
import STOP_REQUEST from "./sleap_rtc_worker/stage/stop_request.py" with { type: "text" };
import SURVEY_FILE from "./sleap_rtc_worker/stage/survey_file.py" with { type: "text" };
import UPSTREAM_INIT from "./sleap_rtc_worker/upstream/__init__.py" with { type: "text" };
import AVAILABILITY from "./sleap_rtc_worker/upstream/availability.py" with { type: "text" };
import INVENTORY from "./sleap_rtc_worker/upstream/inventory.py" with { type: "text" };
import PATCHING from "./sleap_rtc_worker/upstream/patching.py" with { type: "text" };
import WARM_INIT from "./sleap_rtc_worker/warm/__init__.py" with { type: "text" };
import FORK_GROWTH from "./sleap_rtc_worker/warm/fork_growth.py" with { type: "text" };
import FORK_POOL from "./sleap_rtc_worker/warm/fork_pool.py" with { type: "text" };
import FORK_ROLES from "./sleap_rtc_worker/warm/fork_roles.py" with { type: "text" };
import FORK_SAFETY from "./sleap_rtc_worker/warm/fork_safety.py" with { type: "text" };
import OUTPUT_TRANSIT from "./sleap_rtc_worker/warm/output_transit.py" with { type: "text" };
import WARM_FORK from "./sleap_rtc_worker/warm/warm_fork.py" with { type: "text" };
import WARM_LINK from "./sleap_rtc_worker/warm/warm_link.py" with { type: "text" };
import FEATURES from "./sleap_rtc_worker/upstream/inventory.json" with { type: "json" };

/** The text of each file, by its path in the package. */
export const WORKER_FILES = {
  "__init__.py": INIT,
  "exports/__init__.py": EXPORTS_INIT,
  "exports/export_memory.py": EXPORT_MEMORY,
  "exports/further_tracks.py": FURTHER_TRACKS,
  "exports/nwb_names.py": NWB_NAMES,
  "exports/nwb_series.py": NWB_SERIES,
  "exports/whole_frames.py": WHOLE_FRAMES,
  "fixes/__init__.py": FIXES_INIT,
  "fixes/best_checkpoint.py": BEST_CHECKPOINT,
  "fixes/container_damage.py": CONTAINER_DAMAGE,
  "fixes/damaged_seeks.py": DAMAGED_SEEKS,
  "fixes/exact_frames.py": EXACT_FRAMES,
  "fixes/frame_cursor.py": FRAME_CURSOR,
  "fixes/frame_damage.py": FRAME_DAMAGE,
  "fixes/general_reads.py": GENERAL_READS,
  "fixes/hdf5_axes.py": HDF5_AXES,
  "fixes/heap_trimming.py": HEAP_TRIMMING,
  "fixes/kept_labels.py": KEPT_LABELS,
  "fixes/lost_colour.py": LOST_COLOUR,
  "fixes/negative_centroids.py": NEGATIVE_CENTROIDS,
  "fixes/ordered_videos.py": ORDERED_VIDEOS,
  "fixes/replaced_reader.py": REPLACED_READER,
  "fixes/video_decoders.py": VIDEO_DECODERS,
  "fixes/video_description.py": VIDEO_DESCRIPTION,
  "fixes/video_packets.py": VIDEO_PACKETS,
  "hooks/__init__.py": HOOKS_INIT,
  "hooks/evaluation_progress.py": EVALUATION_PROGRESS,
  "hooks/live_progress.py": LIVE_PROGRESS,
  "hooks/named_animals.py": NAMED_ANIMALS,
  "hooks/resumable_fit.py": RESUMABLE_FIT,
  "hooks/saved_settings.py": SAVED_SETTINGS,
  "hooks/start_values.py": START_VALUES,
  "hooks/tracker_input.py": TRACKER_INPUT,
  "hooks/training_hook.py": TRAINING_HOOK,
  "hooks/trial_network.py": TRIAL_NETWORK,
  "hooks/trial_video.py": TRIAL_VIDEO,
  "poses/__init__.py": POSES_INIT,
  "poses/arrays.py": ARRAYS,
  "poses/flat_tables.py": FLAT_TABLES,
  "poses/shown_poses.py": SHOWN_POSES,
  "prediction/__init__.py": PREDICTION_INIT,
  "prediction/batch_size.py": BATCH_SIZE,
  "prediction/checkpoints.py": CHECKPOINTS,
  "prediction/damage_report.py": DAMAGE_REPORT,
  "prediction/follower.py": FOLLOWER,
  "prediction/frame_tables.py": FRAME_TABLES,
  "prediction/job.py": JOB,
  "prediction/loop.py": LOOP,
  "prediction/merge.py": MERGE,
  "prediction/model.py": MODEL,
  "prediction/network.py": NETWORK,
  "prediction/pictures.py": PICTURES,
  "prediction/plain_command.py": PLAIN_COMMAND,
  "prediction/pose_filters.py": POSE_FILTERS,
  "prediction/record_format.py": RECORD_FORMAT,
  "prediction/recording.py": RECORDING,
  "prediction/records.py": RECORDS,
  "prediction/result.py": RESULT,
  "prediction/retracking.py": RETRACKING,
  "prediction/settings.py": SETTINGS,
  "prediction/shard.py": SHARD,
  "prediction/source.py": SOURCE,
  "prediction/trackers.py": TRACKERS,
  "prediction/tuning.py": TUNING,
  "programs/__init__.py": PROGRAMS_INIT,
  "programs/compile_package.py": COMPILE_PACKAGE,
  "programs/convert_legacy_config.py": CONVERT_LEGACY_CONFIG,
  "programs/export_predictions.py": EXPORT_PREDICTIONS,
  "programs/measure_accuracy.py": MEASURE_ACCURACY,
  "programs/measure_quality.py": MEASURE_QUALITY,
  "programs/predict.py": PREDICT,
  "programs/prepare_caches.py": PREPARE_CACHES,
  "programs/restore_videos.py": RESTORE_VIDEOS,
  "programs/sleap_nn_entry.py": SLEAP_NN_ENTRY,
  "programs/sleap_rtc_rank.py": SLEAP_RTC_RANK,
  "programs/warm_client.py": WARM_CLIENT,
  "programs/warm_server.py": WARM_SERVER,
  "quality/__init__.py": QUALITY_INIT,
  "quality/animal_measures.py": ANIMAL_MEASURES,
  "quality/found_animals.py": FOUND_ANIMALS,
  "quality/frame_coverage.py": FRAME_COVERAGE,
  "quality/frame_stretches.py": FRAME_STRETCHES,
  "quality/picture_measures.py": PICTURE_MEASURES,
  "quality/picture_sample.py": PICTURE_SAMPLE,
  "quality/picture_survey.py": PICTURE_SURVEY,
  "quality/possible_swaps.py": POSSIBLE_SWAPS,
  "quality/quality_record.py": QUALITY_RECORD,
  "quality/suspect_frames.py": SUSPECT_FRAMES,
  "quality/swap_odds.py": SWAP_ODDS,
  "quality/track_measures.py": TRACK_MEASURES,
  "shortcuts/__init__.py": SHORTCUTS_INIT,
  "shortcuts/checked_calls.py": CHECKED_CALLS,
  "shortcuts/fast_feeding.py": FAST_FEEDING,
  "shortcuts/fast_grouping.py": FAST_GROUPING,
  "shortcuts/frame_cache.py": FRAME_CACHE,
  "shortcuts/frame_scores.py": FRAME_SCORES,
  "shortcuts/grouping_thread.py": GROUPING_THREAD,
  "shortcuts/kept_model.py": KEPT_MODEL,
  "shortcuts/loader_pool.py": LOADER_POOL,
  "shortcuts/loader_processes.py": LOADER_PROCESSES,
  "shortcuts/numbered_batches.py": NUMBERED_BATCHES,
  "shortcuts/parallel_reading.py": PARALLEL_READING,
  "shortcuts/pose_layers.py": POSE_LAYERS,
  "shortcuts/sparse_targets.py": SPARSE_TARGETS,
  "shortcuts/threaded_map.py": THREADED_MAP,
  "stage/__init__.py": STAGE_INIT,
  "stage/arguments.py": ARGUMENTS,
  "stage/forked_work.py": FORKED_WORK,
  "stage/gpu_unneeded.py": GPU_UNNEEDED,
  "stage/job_warnings.py": JOB_WARNINGS,
  "stage/memory_request.py": MEMORY_REQUEST,
  "stage/missing_weights.py": MISSING_WEIGHTS,
  "stage/partial_result.py": PARTIAL_RESULT,
  "stage/program_state.py": PROGRAM_STATE,
  "stage/progress.py": PROGRESS,
  "stage/quick_exit.py": QUICK_EXIT,
  "stage/required_gpus.py": REQUIRED_GPUS,
  "stage/stage_order.py": STAGE_ORDER,
  "stage/stage_outcome.py": STAGE_OUTCOME,
  "stage/stop_request.py": STOP_REQUEST,
  "stage/survey_file.py": SURVEY_FILE,
  "upstream/__init__.py": UPSTREAM_INIT,
  "upstream/availability.py": AVAILABILITY,
  "upstream/inventory.py": INVENTORY,
  "upstream/patching.py": PATCHING,
  "warm/__init__.py": WARM_INIT,
  "warm/fork_growth.py": FORK_GROWTH,
  "warm/fork_pool.py": FORK_POOL,
  "warm/fork_roles.py": FORK_ROLES,
  "warm/fork_safety.py": FORK_SAFETY,
  "warm/output_transit.py": OUTPUT_TRANSIT,
  "warm/warm_fork.py": WARM_FORK,
  "warm/warm_link.py": WARM_LINK,
  "upstream/inventory.json": JSON.stringify(FEATURES),
};
