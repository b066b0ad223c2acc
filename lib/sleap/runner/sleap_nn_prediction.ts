/** Builds the stages in which sleap-nn predicts, after a training or by themselves. */

import { formatFrames, frameRanges } from "../../base/frames.ts";
import { FRAMES_FILE } from "./frame_selection.ts";
import { SHARD_STEP } from "./out_of_memory.ts";
import { FRAMES_CHECKPOINT_NAME } from "./result_files.ts";
import type { RunnerJob, Stage } from "./runner.ts";
import type { Executables, RunnerPaths } from "./runner_command.ts";
import { shardFolders } from "./shard_files.ts";
import {
  numberedName,
  predictionArgs,
  predictionOptionArgs,
  predictionRetry,
  type PredictionSettings,
} from "./sleap_nn_command.ts";
import type { TrackingRequest, Training } from "./sleap_nn_job.ts";
import { sleapNnCommand, trainerPythonOf } from "./sleap_nn_program.ts";
import { orderArgs, type ProgramOrders } from "./stage_order.ts";
import { PREDICTION_TITLE } from "./stage_title.ts";
import { PREDICTIONS_NAME } from "./training_field.ts";

const PREDICTION_CODE = { code: "prediction" } as const;

/** Returns the options of each prediction that a job makes. */
export function predictionSettingsOf(spec: Training | TrackingRequest): PredictionSettings[] {
  const first = spec.kind === "train" ? spec.prediction : spec;
  return [first, ...spec.next_predictions ?? []].map((prediction) => ({
    batch_size: spec.batch_size,
    ...prediction,
  }));
}

export function predictionTexts(spec: Training | TrackingRequest): RunnerJob["texts"] {
  return predictionSettingsOf(spec).flatMap(({ frames }, index) =>
    frames === undefined
      ? []
      : [{ name: numberedName(FRAMES_FILE, index), text: formatFrames(frameRanges(frames)) }]
  );
}

/** `models` are folders on this worker. */
export function predictionStages(
  spec: Training | TrackingRequest,
  models: string[],
  paths: RunnerPaths,
  executables: Executables,
): Stage[] {
  const { output } = paths;
  const { shards: count = 0, shard } = spec.kind === "track" ? spec : {};
  const merged = shard === undefined ? shardFolders(count).map((one) => paths.inputOf(one)) : [];
  const title = merged.length > 0 ? "Merging the shards" : "Predicting";
  return predictionSettingsOf(spec).map((settings, index, { length }): Stage => {
    const { frames, batch_size = null } = settings;
    const order: ProgramOrders["predict"] = {
      source: paths.inputOf(spec.package),
      models,
      frames: frames === undefined ? null : `${paths.texts}/${numberedName(FRAMES_FILE, index)}`,
      predictions: `${output}/${numberedName(PREDICTIONS_NAME, index)}`,
      records: `${output}/${numberedName(FRAMES_CHECKPOINT_NAME, index)}`,
      shard: shard === undefined ? null : { index: shard, count, batch_size },
      merged,
      only_saves: false,
      releases_gpu: index === length - 1,
      cores: executables.cores ?? null,
      precision: settings.precision === "fp16" ? "fp16" : "fp32",
      digests: paths.digests ?? {},
    };
    const isPlain = trainerPythonOf(executables) === undefined;
    const args = isPlain
      ? predictionArgs(order.source, models, { output, index, settings })
      : predictionOptionArgs({ ...settings, frames: undefined, precision: undefined });
    const commandFor = (only_saves: boolean) =>
      sleapNnCommand(executables, args, orderArgs("predict", { ...order, only_saves }));
    const stage = {
      ...spec.kind === "train" ? { title: PREDICTION_TITLE, code: PREDICTION_CODE } : { title },
      command: commandFor(false),
    };
    // Tracking existing predictions uses no batches and no GPU.
    if (models.length === 0) return { ...stage, isCpuOnly: true };
    return {
      ...stage,
      retry: predictionRetry(settings, output, shard === undefined ? undefined : SHARD_STEP),
      ...merged.length === 0 && { reuse: { role: "model" } },
      ...!isPlain && { records: { path: order.records, salvage: commandFor(true).args } },
    };
  });
}
