/** Reads the labels, configurations and checkpoints that a training was given, and checks that they fit. */

import { UsageError } from "../base/usage_error.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import type { PipelineType } from "../sleap/config/model_pipeline.ts";
import type { InputBundle, InputFile } from "../sleap/labels/input_bundle.ts";
import { inspectPackage, type PackageDetails } from "../sleap/labels/training_package.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import type { TrainingValues } from "../sleap/runner/training_option.ts";
import { configsOf, readConfig, type ResumedModel } from "./config_option.ts";
import { namedValidationLabels } from "./config_paths.ts";
import type { GivenLabels } from "./data_set.ts";
import {
  type AdditionalLabels,
  additionalLabels,
  type LabelsInfo,
  labelsInfo,
} from "./further_labels.ts";
import { requireLearnable } from "./label_requirements.ts";
import { requireEpochsLeft, resumedModels } from "./resumed_model.ts";
import { settleConfigs } from "./settled_config.ts";
import { requirePretrainedSkeleton, requireResumedSkeleton } from "./trained_skeleton.ts";

/** The options of a training. Plain JSON. */
export interface TrainingOptions extends TrainingValues {
  readonly file: string;
  /** More labels to train on. */
  readonly moreFiles: readonly string[];
  readonly runner: string;
  /** The only version of sleap-nn that may run it. */
  readonly trainerVersion?: string | undefined;
  readonly configs: readonly string[];
  /** The pipeline whose defaults are used, in place of `configs`. */
  readonly type?: PipelineType | undefined;
  /** Replaces the text of the only configuration. */
  readonly configText?: string;
  /** Maps video paths, or their prefixes, to their location on this machine. */
  readonly movedVideos?: readonly PathMap[];
  readonly runName?: string | undefined;
  /** Labels to validate on. */
  readonly valLabels: readonly string[];
  /** Checkpoints, or folders of models. */
  readonly resume?: string | readonly string[] | undefined;
  readonly predict: boolean;
  /** Trains only the models with these indexes, and predicts nothing. */
  readonly onlyModels?: readonly number[] | undefined;
  /** Each as `KEY=A,B`. */
  readonly sweep?: readonly string[];
  /** Prefixes of video paths and their replacements. */
  readonly maps: readonly PathMap[];
}

/** `resume` is always a list. */
export type CompleteOptions = TrainingOptions & { readonly resume: readonly string[] };

export type ModelConfig = Awaited<ReturnType<typeof configsOf>>[number];

/** The files that a training was given, each read and checked. */
export interface TrainingInputs {
  readonly bundle: InputBundle;
  readonly info: PackageDetails;
  readonly more: readonly AdditionalLabels[];
  readonly validation: readonly AdditionalLabels[];
  readonly labels: GivenLabels;
  /** One for each model. None if the runner has no configurations. */
  readonly configs: readonly ModelConfig[];
  /** The other files that the configurations name, each with the index of its model. */
  readonly named: readonly (ModelConfig["files"][number] & { readonly model: number })[];
  /** For each model, the checkpoint that it resumes. */
  readonly checkpoints: readonly (InputFile | undefined)[];
}

/** @throws {UsageError} If a file cannot be used, or does not fit the others. */
export async function readTrainingInputs(
  flags: CompleteOptions,
  bundle: InputBundle,
): Promise<TrainingInputs> {
  const { hasConfigurations, readsVideos } = runnerCalled(flags.runner) ?? {};
  const frames = readsVideos ? "anywhere" : "inside";
  const info = await inspectPackage(bundle.labels.local, { frames });
  const more = await additionalLabels(flags.moreFiles, "more", info);
  const resumed = await resumedModels(flags.resume);
  await requireResumedSkeleton(resumed, info, flags.configs.length > 0);
  const valLabels = await validationFiles(flags, resumed);
  const validation = await additionalLabels(valLabels, "validation", info);
  const { configText: text, type } = flags;
  const source = {
    configs: flags.configs,
    text,
    type,
    hasValidation: valLabels.length > 0,
    resumed,
  };
  const summaries = labelsInfo(info, more, validation);
  const described = hasConfigurations ? await configsOf(source, bundle, summaries) : [];
  const chosen = flags.onlyModels?.map((index) => configAt(described, index)) ?? described;
  await requireTrainable(chosen, summaries, flags.epochs);
  const configs = await settleConfigs(chosen, summaries);
  const named = configs.flatMap(({ files }, model) => files.map((file) => ({ ...file, model })));
  const labels = {
    training: [bundle.labels, ...more.map(({ input }) => input)],
    validation: validation.map(({ input }) => input),
    test: named.filter(({ key }) => key === "data_config.test_file_path").map(({ input }) => input),
  };
  const checkpoints = configs.map(checkpointInput);
  return { bundle, info, more, validation, labels, configs, named, checkpoints };
}

/** Without `--val-labels`, the configurations may name them, as in sleap-nn's quickstart. */
async function validationFiles(
  { valLabels, configText, configs: files }: CompleteOptions,
  resumed: readonly ResumedModel[],
): Promise<readonly string[]> {
  if (valLabels.length > 0 || configText !== undefined) return valLabels;
  if (files.length === 0) {
    return namedValidationLabels(resumed.flatMap(({ config }) => config ?? []));
  }
  const configs: { file: string; text: string }[] = [];
  for (const file of files) configs.push({ file, text: await readConfig(file) });
  return namedValidationLabels(configs);
}

function configAt(configs: readonly ModelConfig[], index: number): ModelConfig {
  const config = configs[index];
  if (config !== undefined) return config;
  throw new UsageError(`The job no longer has a model ${index + 1}. Train it with --config.`);
}

async function requireTrainable(
  configs: readonly ModelConfig[],
  labels: LabelsInfo,
  epochs: number | undefined,
): Promise<void> {
  await requirePretrainedSkeleton(configs, labels.training[0]);
  await requireLearnable(configs.map(({ modelType }) => modelType), labels);
  for (const { checkpoint, epochsMax } of configs) {
    if (checkpoint !== undefined) await requireEpochsLeft(checkpoint, epochs ?? epochsMax);
  }
}

function checkpointInput({ checkpoint: local }: ModelConfig, model: number): InputFile | undefined {
  if (local === undefined) return undefined;
  return { path: model === 0 ? "resume/checkpoint.ckpt" : `resume/${model + 1}.ckpt`, local };
}

export function localPathsOf(files: readonly InputFile[]): string[] {
  return files.map(({ local }) => local);
}
