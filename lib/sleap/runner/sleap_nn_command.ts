/** Builds sleap-nn's command-line arguments. */

import type { SentKey, UploadedKey } from "../config/config_files.ts";
import { hydraText } from "../config/hydra_text.ts";
import { readSettings } from "../config/legacy_config.ts";
import { BATCH_SIZE_SLOT, type BatchRetry } from "./out_of_memory.ts";
import { convertedName, OUTCOMES_NAME, WARNINGS_NAME } from "./result_files.ts";
import type { RunnerPaths } from "./runner_command.ts";
import type { TrackingRequest, Training } from "./sleap_nn_job.ts";
import { framesArgument } from "./frame_selection.ts";
import {
  PREDICTION_OPTIONS,
  type PredictionValues,
  trackingOptionArgs,
} from "./tracking_option.ts";
import { PREDICTIONS_NAME } from "./training_field.ts";
import { BATCH_SIZE_KEYS, configOverrides } from "./training_option.ts";
import { readTrainingConfig } from "../config/training_config.ts";
import { offlineOverrides } from "../config/wandb.ts";

/** sleap-nn's default, for training and prediction. */
export const DEFAULT_BATCH_SIZE = 4;

/** One of the models that a job trains. */
export interface ModelRun {
  /** The run name, which is also its folder. */
  readonly name: string;
  readonly index: number;
  /** Its configuration's file name and content. */
  readonly config: { readonly name: string; readonly text: string };
  /** Keys whose files the job uploads. */
  readonly replaced: readonly UploadedKey[];
  /** The other files that its configuration names, as input paths. */
  readonly files: readonly { readonly key: SentKey; readonly path: string }[];
  /** The input that it resumes from. Null if only other models of the job resume. */
  readonly checkpoint: string | null | undefined;
}

/** A configuration key and its new value, in Hydra's grammar. */
type Override = readonly [key: string, value: string];

/**
 * Returns the arguments of `sleap-nn train`: the job's overrides in the original sleap-rtc's order,
 * then the worker's. Each uses `++` (add or replace), because Hydra otherwise refuses to override a
 * key that the configuration lacks.
 */
export function trainingArgs(spec: Training, paths: RunnerPaths, model: ModelRun): string[] {
  const overrides = [...jobOverrides(spec, paths, model), ...workerOverrides(spec, paths, model)];
  const [name, folder] = isLegacy(model)
    ? [convertedName(model.config.name), paths.output]
    : [model.config.name, paths.texts];
  return [
    ...["train", "--config-name", name, "--config-dir", folder],
    ...overrides.map(([key, value]) => `++${key}=${value}`),
  ];
}

/** Returns whether a model's configuration is from SLEAP 1.4 or older. */
export function isLegacy({ config: { text } }: ModelRun): boolean {
  const read = readSettings(text);
  return "isLegacy" in read && read.isLegacy;
}

/** Returns how a training that starts at batch size `size` is repeated, as `--batch-size` would. */
export function trainingRetry(size: number, output: string, model: string): BatchRetry {
  const folder = `${output}/${model}`;
  const outcomes = `${output}/${OUTCOMES_NAME}`;
  const args = BATCH_SIZE_KEYS.map((key) => `++${key}=${BATCH_SIZE_SLOT}`);
  return {
    step: "The training",
    size,
    args,
    warnings: `${folder}/${WARNINGS_NAME}`,
    outcomes,
    folder,
  };
}

/** Returns how a prediction is repeated. */
export function predictionRetry(
  { batch_size: size = DEFAULT_BATCH_SIZE }: PredictionSettings,
  output: string,
  step = "The prediction",
): BatchRetry {
  const args = ["--batch_size", BATCH_SIZE_SLOT];
  return {
    step,
    size,
    args,
    warnings: `${output}/${WARNINGS_NAME}`,
    outcomes: `${output}/${OUTCOMES_NAME}`,
  };
}

/** Returns the keys whose values in the configuration have no effect. */
export function overriddenKeys(spec: Training, model: ModelRun): string[] {
  const paths = { inputOf: (path: string) => path, output: ".", texts: ".", names: "." };
  return [...jobOverrides(spec, paths, model), ...workerOverrides(spec, paths, model)].map((
    [key],
  ) => key);
}

/** The overrides from the job's options. */
function jobOverrides(spec: Training, paths: RunnerPaths, model: ModelRun): Override[] {
  const labels = (packages: readonly string[]) =>
    `[${packages.map((path) => hydraText(paths.inputOf(path))).join(",")}]`;
  const trainedOn = [spec.package, ...spec.more_packages ?? []];
  const overrides: Override[] = [["data_config.train_labels_path", labels(trainedOn)]];
  if (spec.val_packages !== undefined) {
    // Pass a list, because sleap-nn's schema does not coerce the plain string that the original
    // passes. sleap-nn pairs training and validation files, and fails at the end if one has no
    // partner. Repeating a file does not change the mean.
    const [first = ""] = spec.val_packages;
    const validatedOn = trainedOn.map((_, index) => spec.val_packages?.[index] ?? first);
    overrides.push(["data_config.val_labels_path", labels(validatedOn)]);
  }
  overrides.push(...configOverrides(spec));
  for (const [key, files] of Map.groupBy(model.files, ({ key }) => key)) {
    const [first = "", ...others] = files.map(({ path }) => hydraText(paths.inputOf(path)));
    overrides.push([key, others.length === 0 ? first : `[${[first, ...others].join(",")}]`]);
  }
  overrides.push(["trainer_config.run_name", hydraText(model.name)]);
  if (model.checkpoint === undefined) return overrides;
  const checkpoint = model.checkpoint === null
    ? "null"
    : hydraText(paths.inputOf(model.checkpoint));
  return [...overrides, ["trainer_config.resume_ckpt_path", checkpoint]];
}

/** The overrides for machine-specific settings, which the worker decides. */
function workerOverrides(
  { gpus = 1 }: Training,
  { output }: RunnerPaths,
  model: ModelRun,
): Override[] {
  return [
    // The environment selects the job's GPUs, or the CPU.
    ["trainer_config.trainer_accelerator", "auto"],
    ["trainer_config.trainer_devices", String(gpus)],
    ["trainer_config.trainer_device_indices", "null"],
    ["trainer_config.trainer_strategy", "auto"],
    // By default sleap-nn saves no model.
    ["trainer_config.save_ckpt", "true"],
    ...(keepsNoModel(model) ? [["trainer_config.model_ckpt.save_top_k", "1"] as const] : []),
    ["trainer_config.ckpt_dir", hydraText(output)],
    // Cache images next to the checkpoints, reuse none, and delete them before the download.
    ["data_config.cache_img_path", "null"],
    ["data_config.use_existing_imgs", "false"],
    ["data_config.delete_cache_imgs_after_training", "true"],
    ...offlineOverrides(model.config.text),
    // The original's fixed ports 9000 and 9001 conflict between jobs on one machine. Progress is
    // read from `training_log.csv` instead.
    ["trainer_config.zmq.controller_port", "null"],
    ["trainer_config.zmq.publish_port", "null"],
  ];
}

/** Whether the configuration sets `save_top_k` to 0. */
function keepsNoModel({ config: { text }, replaced }: ModelRun): boolean {
  // Parsing a long configuration takes a second, so skip those that cannot match.
  if (!text.includes("save_top_k")) return false;
  const config = readTrainingConfig(text, { replaced });
  return !("message" in config) && config.modelsKept === 0;
}

/** The options of one prediction. */
export type PredictionSettings =
  & PredictionValues<"field">
  & Pick<TrackingRequest, "batch_size" | "options">;

/**
 * Returns the arguments of `sleap-nn predict`, with its options in the original's order. It writes one
 * file.
 *
 * @param models The folders of the trained models.
 */
export function predictionArgs(
  labels: string,
  models: readonly string[],
  { output, settings, index = 0 }: {
    readonly output: string;
    /** The index among the job's predictions. */
    readonly index?: number;
    readonly settings: PredictionSettings;
  },
): string[] {
  return [
    "predict",
    "--data_path",
    labels,
    ...models.flatMap((model) => ["--model_paths", model]),
    "-o",
    `${output}/${numberedName(PREDICTIONS_NAME, index)}`,
    ...predictionOptionArgs(settings),
  ];
}

/** Returns the name of a file of a job's prediction `index`: `predictions.2.slp` for the second. */
export function numberedName(name: string, index: number): string {
  return index === 0 ? name : name.replace(/\.\w+$/, `.${index + 1}$&`);
}

/** Converts prediction options to sleap-nn's arguments. */
export function predictionOptionArgs(settings: PredictionSettings): string[] {
  const { batch_size: batch, frames } = settings;
  return [
    ...(batch === undefined ? [] : ["--batch_size", String(batch)]),
    ...PREDICTION_OPTIONS.flatMap(({ field, choiceFlags }) => {
      const value = settings[field] ?? false;
      if (value === false || field === "frames") return [];
      if (choiceFlags !== undefined) return [`--${choiceFlags[String(value)]}`];
      return value === true ? [`--${field}`] : [`--${field}`, String(value)];
    }),
    ...(frames === undefined ? [] : ["--frames", framesArgument(frames)]),
    ...trackingOptionArgs(settings.options ?? {}),
  ];
}
