/** Says for each program of the worker's Python package where it runs in the real sandbox. */

/** The stages that `sandboxed_stages_slow_test.ts` must see run. */
export const SANDBOXED_STAGES = [
  "convert_legacy_config",
  "export_predictions",
  "measure_accuracy",
  "measure_quality",
  "predict",
  "restore_videos",
  "sleap_nn_entry",
];

/** The other programs, each with the reason. */
export const OTHER_PROGRAMS = {
  sleap_rtc_rank: "tests/suites/system/distributed_training_slow_test.ts runs it in the sandbox",
  warm_client: "starts the stages of a prediction",
  warm_server: "runs the stages of a prediction",
  compile_package: "runs outside of jobs",
  prepare_caches: "runs outside of jobs",
};
