/** Builds the inputs and stages of a training with sleap-nn. */

import { withFrameCache } from "./frame_cache.ts";
import { deviceIn } from "./job_device.ts";
import { withLoaders } from "./loader_processes.ts";
import { programArgs } from "./python_entry.ts";
import { convertedName, isStageLeftover } from "./result_files.ts";
import { resultNeeds, resultStages } from "./result_stages.ts";
import type { RunnerJob, Stage } from "./runner.ts";
import { type Executables, pythonCommand, type RunnerPaths } from "./runner_command.ts";
import { isShortcutOff } from "./shortcut.ts";
import { isLegacy, type ModelRun, trainingArgs, trainingRetry } from "./sleap_nn_command.ts";
import type { Training } from "./sleap_nn_job.ts";
import { modelBatchSize, modelsOf, sharedEpochLimit } from "./sleap_nn_models.ts";
import { predictionStages, predictionTexts } from "./sleap_nn_prediction.ts";
import { SLEAP_NN_PROGRAM, sleapNnCommand, trainerPythonOf } from "./sleap_nn_program.ts";
import { configRefusal, pinRefusal, plainRefusal } from "./sleap_nn_refusal.ts";
import { orderArgs } from "./stage_order.ts";
import { trainingTitle } from "./stage_title.ts";
import { PREDICTIONS_NAME } from "./training_field.ts";

/** Gloo could replace NCCL, but it fails to start in several releases of PyTorch for Windows. */
const NO_NCCL = "Training on several GPUs needs a Linux worker, because only PyTorch for Linux " +
  "has NCCL. Leave out --gpus, or run the worker in WSL2.";

const UNSAVED_PREDICTION = "The prediction of this job starts over if its worker is lost. " +
  "For a long video, use `sleap-rtc track --after JOB`, which saves its progress";

export function trainingRunnerJob(spec: Training): RunnerJob {
  const models = modelsOf(spec);
  const hasRanks = (spec.gpus ?? 1) > 1;
  return {
    inputs: trainingInputs(spec, models),
    texts: [
      ...models.map(({ config }) => config),
      ...predictionTexts(spec),
    ],
    logs: models.map(({ name }) => {
      const inFolder = `output/${name}/training_log.csv`;
      return models.length === 1 ? ["output/training_log.csv", inFolder] : [inFolder];
    }),
    ...(models.length > 1 &&
      { models: models.map((model) => ({ name: labelOf(spec, model), folder: model.name })) }),
    epochsMax: () => sharedEpochLimit(spec),
    batchSize: () =>
      spec.auto_batch_size
        ? undefined
        : Math.max(...models.map((model) => modelBatchSize(spec, model))),
    refusal: (executables) =>
      (hasRanks && executables.lacksNccl === true ? NO_NCCL : undefined) ??
        pinRefusal(spec, executables) ??
        configRefusal(models, executables.programs[SLEAP_NN_PROGRAM.name]) ??
        plainRefusal(executables, {
          "convert a configuration of SLEAP 1.4 or older": models.some(isLegacy),
          ...spec.predict === true && resultNeeds(spec),
        }),
    stages: (paths, executables) => trainingJobStages(spec, models, paths, executables),
    deviceIn,
    restartNotice: () => spec.predict === true ? UNSAVED_PREDICTION : undefined,
    isWorkFile: (name) =>
      isStageLeftover(name) || models.some(({ config }) => name === convertedName(config.name)),
    // A stopped training keeps its models, but not a prediction that was cut short, or its exports.
    mayBeUnfinished: (name) => name.startsWith(PREDICTIONS_NAME.replace(/slp$/, "")),
    lacking: (files) => {
      if (files.length === 0) return "file";
      return files.some(({ path }) => path.endsWith(".ckpt")) ? undefined : "model (best.ckpt)";
    },
  };
}

function trainingInputs(spec: Training, models: readonly ModelRun[]): RunnerJob["inputs"] {
  return [
    ...[spec.package, ...spec.more_packages ?? []]
      .map((path) => ({ path, what: "package", isLabels: true })),
    ...(spec.val_packages ?? [])
      .map((path) => ({ path, what: "validation package", isLabels: true })),
    ...models.flatMap(({ checkpoint: path }) =>
      path ? { path, what: "checkpoint", isCheckpoint: true } : []
    ),
    ...(spec.config_files ?? []).map(({ path, key }) => ({
      path,
      what: `file for ${key}`,
      isLabels: path.endsWith(".slp"),
      isCheckpoint: path.endsWith(".ckpt"),
    })),
    ...(spec.prediction?.models ?? []).map((path) => ({ path, what: "model" })),
  ];
}

/** Trains each model, predicts with all of them if the job asks for that, and then makes the results. */
function trainingJobStages(
  spec: Training,
  models: readonly ModelRun[],
  paths: RunnerPaths,
  executables: Executables,
): Stage[] {
  const trainings = models.flatMap((model) => [
    ...conversionStages(model, paths, executables),
    {
      ...trainingHeading(spec, model, models.length),
      ...trainingProgram(spec, model, paths, executables),
    },
  ]);
  const after = resultStages(spec, paths, executables)
    .map((stage) => ({ ...stage, isCleanup: true }));
  if (spec.predict !== true) return [...trainings, ...after];
  const trained = [
    ...models.map(({ name }) => `${paths.output}/${name}`),
    ...(spec.prediction?.models ?? []).map((model) => paths.inputOf(model)),
  ];
  return [...trainings, ...predictionStages(spec, trained, paths, executables), ...after];
}

function trainingHeading(
  spec: Training,
  model: ModelRun,
  modelCount: number,
): Pick<Stage, "title" | "code" | "model"> {
  const { name, index } = model;
  if (modelCount === 1) return { title: `Training ${name}` };
  const title = trainingTitle(index, modelCount, labelOf(spec, model));
  return { title, code: { code: "training", model: index }, model: index };
}

function trainingProgram(
  spec: Training,
  model: ModelRun,
  paths: RunnerPaths,
  executables: Executables,
): Pick<Stage, "command" | "retry"> {
  const entry = programArgs((spec.gpus ?? 1) > 1 ? "sleap_rtc_rank" : "sleap_nn_entry");
  const isHooked = trainerPythonOf(executables) !== undefined;
  const mayCache = isHooked && !isShortcutOff(executables, "frame_cache");
  const caching = withFrameCache(
    sleapNnCommand(executables, trainingArgs(spec, paths, model), entry),
    mayCache ? executables.frameCacheBytes : undefined,
  );
  const command = isHooked ? withLoaders(caching, executables) : caching;
  if (spec.auto_batch_size !== true) return { command };
  return { command, retry: trainingRetry(modelBatchSize(spec, model), paths.output, model.name) };
}

function labelOf(spec: Training, { index, name }: ModelRun): string {
  return spec.model_types?.[index] ?? name;
}

/** Converts a configuration of SLEAP 1.4 into the output, because its own folder is read-only. */
function conversionStages(
  model: ModelRun,
  { texts, output }: RunnerPaths,
  executables: Executables,
): Stage[] {
  const python = trainerPythonOf(executables);
  if (!isLegacy(model) || python === undefined) return [];
  const { name } = model.config;
  const order = { config: `${texts}/${name}`, converted: `${output}/${convertedName(name)}` };
  const command = pythonCommand(python, orderArgs("convert_legacy_config", order));
  return [{ title: "Converting the configuration of SLEAP 1.4", command }];
}
