/** The runner for sleap-nn, SLEAP's trainer since version 1.5. */

import { z } from "zod";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { UploadedKey } from "../config/config_files.ts";
import { NEWEST_LISTED, unknownKeyFault } from "../config/config_keys.ts";
import { installAdvice } from "../config/install_advice.ts";
import { accuracyStages } from "./accuracy_stage.ts";
import { withCpuDevice } from "./cpu_device.ts";
import { readTrainingConfig } from "../config/training_config.ts";
import { withFrameCache } from "./frame_cache.ts";
import { FRAMES_FILE, framesFault, framesFileText, needsSeek } from "./frame_selection.ts";
import { deviceIn } from "./job_device.ts";
import { needsOwnFilters } from "./prediction_filter.ts";
import { programArgs } from "./python_entry.ts";
import { qualityStages } from "./quality_stage.ts";
import { resultRefusal, resultStages } from "./result_stages.ts";
import { defineRunner, type RunnerJob, type Stage } from "./runner.ts";
import {
  type Executables,
  type InstalledProgram,
  pythonCommand,
  type RunnerCommand,
  type RunnerPaths,
} from "./runner_command.ts";
import {
  convertedName,
  PARTIAL_COPY_NAME,
  SURVEY_NAME,
  TRACKER_INPUT_NAME,
} from "./result_files.ts";
import { shardFolders, shardStage } from "./shard_command.ts";
import { isShortcutOff } from "./shortcut.ts";
import {
  DEFAULT_BATCH_SIZE,
  isLegacy,
  type ModelRun,
  numberedName,
  predictionArgs,
  predictionOptionArgs,
  predictionRetry,
  type PredictionSettings,
  trainingArgs,
  trainingRetry,
} from "./sleap_nn_command.ts";
import {
  type TrackingRequest,
  trackingSchema,
  type Training,
  trainingSchema,
} from "./sleap_nn_job.ts";
import {
  canShard,
  canSpool,
  knownBugFault,
  predictionProgramOf,
  versionFault,
} from "./sleap_nn_version.ts";
import { orderArgs } from "./stage_order.ts";
import { FRAME_NOTE, PREDICTION_TITLE, trainingTitle } from "./stage_title.ts";
import { flagPreventing } from "./tracking_option.ts";
import { PREDICTIONS_NAME } from "./training_field.ts";

const PROGRAM = {
  name: "sleap-nn",
  besides: ["sleap"],
  tools: ["sleap", "sleap-nn", "sleap-connect"],
  advice: "install it with `sleap-rtc trainer install` or --install-trainer, use --sleap-nn " +
    "PATH, or test without it using --runner demo",
} as const;

/**
 * PyTorch's own overhead, about half of this, plus a small network. Higher: small models wait
 * needlessly; lower: jobs run out of memory.
 */
const FREE_GPU_MEMORY_MB = 1_000;

/** The files in a model's folder that prediction needs. */
const NEEDED = new RegExp(
  [
    "(best|last)\\.ckpt",
    "(training|initial)_config\\.(yaml|yml|json)",
    // SLEAP up to 1.4 (sleap-nn reads its UNets).
    "best_model\\.h5",
    // `sleap-nn export`
    "model\\.(onnx|trt)(\\.data|\\.metadata\\.json)?",
    "export_metadata\\.json",
  ].map((name) => `^${name}$`).join("|"),
);
const HOLDS_WEIGHTS = /^(best|last)\.ckpt$|^best_model\.h5$|^model\.(onnx|trt)$/;

const INEXACT_SEEK = `${FRAME_NOTE} This worker starts sleap-nn through a wrapper script, so ` +
  "sleap-nn finds --frames by time. If the video has dropped frames, it reads other frames.";

/** Gloo could replace NCCL, but it fails to start in several releases of PyTorch for Windows. */
const NO_NCCL = "Training on several GPUs needs a Linux worker, because only PyTorch for Linux " +
  "has NCCL. Leave out --gpus, or run the worker in WSL2.";

/** sleap-nn's smallest network, trained for one step. Its scale makes predictions resize frames. */
const TRIAL_CONFIG = `data_config: { preprocessing: { scale: 0.5 } }
model_config:
  backbone_config: { unet: { filters: 4, max_stride: 8, output_stride: 4 } }
  head_configs: { single_instance: { confmaps: { sigma: 2.5, output_stride: 4 } } }
trainer_config: { min_train_steps_per_epoch: 1, train_steps_per_epoch: 1 }
`;

export const sleapNn = defineRunner<Training | TrackingRequest>({
  name: "sleap-nn",
  purpose: "SLEAP's trainer",
  kinds: ["train", "track"],
  program: PROGRAM,
  freeGpuMemoryMb: FREE_GPU_MEMORY_MB,
  hasConfigurations: true,
  readsVideos: true,
  modelFiles: {
    isNeeded: (name) => NEEDED.test(name),
    isModel: (names) => names.some((name) => HOLDS_WEIGHTS.test(name)),
    wanted: "best.ckpt, last.ckpt, best_model.h5 or model.onnx",
    trainedFolders: (runName, types) => {
      const count = Math.max(types.length, 1);
      return Array.from({ length: count }, (_, at) => `${modelName(runName, types, at, count)}/`);
    },
  },
  trial: {
    kind: "train",
    runner: "sleap-nn",
    package: "animal.pkg.slp",
    run_name: "trial",
    config_content: TRIAL_CONFIG,
    max_epochs: 1,
    batch_size: 2,
  },
  trialPrediction: (version, isTracked) => ({
    kind: "track",
    runner: "sleap-nn",
    package: "animal.mp4",
    run_name: "trial",
    models: ["trial"],
    batch_size: 50,
    // The model has learned nothing, but the tracker needs poses.
    peak_threshold: 0,
    // The older `track` command has no tracker for a single-instance model.
    ...(isTracked && predictionProgramOf(version) === "predict" && { options: { tracking: true } }),
  }),
  schema: z.discriminatedUnion("kind", [trainingSchema, trackingSchema]).superRefine(
    (spec, context) => {
      const fault = predictionsOf(spec).map(({ frames }) => framesFault(frames, true)).find(
        Boolean,
      );
      if (fault !== undefined) context.addIssue(fault);
    },
  ),
  takenSchema: z.discriminatedUnion("kind", [trainingSchema.strip(), trackingSchema.strip()]),
  job: (spec) => {
    if (spec.kind === "train") return trainingJob(spec);
    return spec.export_only ? exportJob(spec) : trackingJob(spec);
  },
});

/**
 * Returns why a release of sleap-nn must not run a job, however it is installed.
 *
 * @throws {Error} If `spec` is not a job for sleap-nn.
 */
export function specFault(spec: JobSpec, version: string): string | undefined {
  const program = { path: PROGRAM.name, python: "python", version };
  return sleapNn.jobOf(spec).refusal({ programs: { [PROGRAM.name]: program } });
}

function trainingJob(spec: Training): RunnerJob {
  const models = modelsOf(spec);
  const label = ({ index, name }: ModelRun) => spec.model_types?.[index] ?? name;
  const hasRanks = (spec.gpus ?? 1) > 1;
  const predictingModels = spec.predict === true
    ? models.length + (spec.prediction?.models?.length ?? 0)
    : 0;
  const isAuto = spec.auto_batch_size === true;
  const batchSizeOf = (model: ModelRun) => spec.batch_size ?? configuredBatchSize(model);
  return {
    inputs: [
      ...[spec.package, ...spec.more_packages ?? []]
        .map((path) => ({ path, what: "package", isLabels: true })),
      ...(spec.val_packages ?? [])
        .map((path) => ({ path, what: "validation package", isLabels: true })),
      ...models.flatMap(({ checkpoint: path }) => path ? { path, what: "checkpoint" } : []),
      ...(spec.config_files ?? []).map(({ path, key }) => ({
        path,
        what: `file for ${key}`,
        isLabels: path.endsWith(".slp"),
      })),
      ...(spec.prediction?.models ?? []).map((path) => ({ path, what: "model" })),
    ],
    texts: [
      ...models.map(({ config }) => config),
      ...predictionTexts(spec),
    ],
    logs: models.map(({ name }) => {
      const inFolder = `output/${name}/training_log.csv`;
      return models.length === 1 ? ["output/training_log.csv", inFolder] : [inFolder];
    }),
    ...(models.length > 1 &&
      { models: models.map((model) => ({ name: label(model), folder: model.name })) }),
    epochsMax: () => epochsMaxOf(spec),
    batchSize: () => isAuto ? undefined : Math.max(...models.map(batchSizeOf)),
    refusal: (executables) =>
      (hasRanks && executables.lacksNccl === true ? NO_NCCL : undefined) ??
        pinRefusal(spec, executables) ??
        configRefusal(models, executables.programs[PROGRAM.name]) ??
        versionFault(versionOf(executables), hasRanks ? ["--gpus"] : []) ??
        predictionRefusal(spec, executables) ??
        pipelineRefusal(predictingModels, executables) ??
        (spec.predict === true ? resultRefusal(spec, pythonOf(executables)) : undefined),
    stages: (paths, executables) => {
      const entry = programArgs(hasRanks ? "sleap_rtc_rank" : "sleap_nn_entry");
      const mayCache = pythonOf(executables) !== undefined &&
        !isShortcutOff(executables, "frame_cache");
      const cacheBytes = mayCache ? executables.frameCacheBytes : undefined;
      const trainings = models.flatMap((
        model,
      ): Stage[] => [...conversionStages(model, paths, executables), {
        ...(models.length === 1 ? { title: `Training ${model.name}` } : {
          title: trainingTitle(model.index, models.length, label(model)),
          code: { code: "training", model: model.index },
          model: model.index,
        }),
        command: withFrameCache(
          commandOf(executables, trainingArgs(spec, paths, model), entry),
          cacheBytes,
        ),
        ...(isAuto &&
          { retry: trainingRetry(batchSizeOf(model), paths.output, model.name) }),
      }]);
      const after = resultStages(spec, paths, pythonOf(executables)).map((stage) => ({
        ...stage,
        isCleanup: true,
      }));
      if (spec.predict !== true) return [...trainings, ...after];
      const trained = [
        ...models.map(({ name }) => `${paths.output}/${name}`),
        ...(spec.prediction?.models ?? []).map((model) => paths.inputOf(model)),
      ];
      const predictions = predictionStages(spec, trained, paths, executables);
      return [...trainings, ...predictions, ...after];
    },
    deviceIn,
    workFiles: [
      TRACKER_INPUT_NAME,
      SURVEY_NAME,
      ...models.map(({ config }) => convertedName(config.name)),
    ],
    // A stopped training keeps its models, but not a prediction that was cut short, or its exports.
    mayBeUnfinished: (name) => name.startsWith(PREDICTIONS_NAME.replace(/slp$/, "")),
    lacking: (files) => {
      if (files.length === 0) return "file";
      return files.some(({ path }) => path.endsWith(".ckpt")) ? undefined : "model (best.ckpt)";
    },
  };
}

/** Converts a configuration of SLEAP 1.4 into the output, because its own folder is read-only. */
function conversionStages(
  model: ModelRun,
  { texts, output }: RunnerPaths,
  executables: Executables,
): Stage[] {
  const python = pythonOf(executables);
  if (!isLegacy(model) || python === undefined) return [];
  const { name } = model.config;
  const order = { config: `${texts}/${name}`, converted: `${output}/${convertedName(name)}` };
  const command = pythonCommand(python, orderArgs("convert_legacy_config", order));
  return [{ title: "Converting the configuration of SLEAP 1.4", command }];
}

function trackingJob(spec: TrackingRequest): RunnerJob {
  const { shards, shard } = spec;
  const merged = shards === undefined || shard !== undefined ? [] : shardFolders(shards);
  return {
    inputs: [
      { path: spec.package, what: "package", isLabels: true },
      ...spec.models.map((path) => ({ path, what: "model" })),
      ...merged.map((path) => ({ path, what: "shard" })),
    ],
    texts: predictionTexts(spec),
    logs: [],
    epochsMax: () => undefined,
    batchSize: () => spec.batch_size ?? DEFAULT_BATCH_SIZE,
    refusal: (executables) =>
      pinRefusal(spec, executables) ?? predictionRefusal(spec, executables) ??
        pipelineRefusal(spec.models.length, executables) ?? shardRefusal(spec, executables) ??
        filterRefusal(spec, executables) ?? resultRefusal(spec, pythonOf(executables)),
    stages: (paths, executables) => {
      const python = pythonOf(executables);
      const after = [
        ...accuracyStages(spec, paths, python),
        ...resultStages(spec, paths, python),
        ...qualityStages(spec, paths, executables.programs[PROGRAM.name]),
      ];
      if (shards !== undefined) {
        if (python === undefined) throw new Error(shardRefusal(spec, executables));
        const isSpooled = tracksInParallel(executables);
        const shard = { ...spec, shards, isOnCpu: executables.hidesGpus, isSpooled };
        return [shardStage(shard, paths, python), ...after];
      }
      const models = spec.models.map((model) => paths.inputOf(model));
      const predictions = predictionStages(spec, models, paths, executables);
      return [...predictions, ...after];
    },
    deviceIn,
    needsCleanExit: true,
    workFiles: [TRACKER_INPUT_NAME, SURVEY_NAME, PARTIAL_COPY_NAME],
    lacking: ({ length }) => length === 0 ? "file" : undefined,
  };
}

/** Its results have no `.slp` file, so no download can take the place of the input. */
function exportJob(spec: TrackingRequest): RunnerJob {
  return {
    inputs: [{ path: spec.package, what: "package", isLabels: true }],
    texts: [],
    logs: [],
    epochsMax: () => undefined,
    refusal: (executables) =>
      pinRefusal(spec, executables) ?? resultRefusal(spec, pythonOf(executables)),
    stages: (paths, executables) => [
      ...resultStages(spec, paths, pythonOf(executables), paths.inputOf(spec.package)),
      ...qualityStages(spec, paths, executables.programs[PROGRAM.name]),
    ],
    needsCleanExit: true,
    workFiles: [PARTIAL_COPY_NAME],
    lacking: ({ length }) => length === 0 ? "file" : undefined,
  };
}

function pinRefusal(
  { trainer_version: wanted }: Training | TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  const version = versionOf(executables);
  if (wanted === undefined || wanted === version) return undefined;
  const others = (executables.otherTrainers ?? []).flatMap((other) => other.version ?? []);
  return `The job must run on sleap-nn ${wanted}, but the worker has ` +
    `${[version ?? "an unknown version", ...others].join(", ")}; ${installAdvice(wanted)}`;
}

/** Models predict together only as the two steps of a top-down pipeline. */
function pipelineRefusal(
  modelCount: number,
  executables: Omit<Executables, "self">,
): string | undefined {
  const version = versionOf(executables);
  if (version === undefined || modelCount < 2) return undefined;
  return knownBugFault(version, ["top_down_prediction"]);
}

function shardRefusal(
  { shards }: TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  const isAble = pythonOf(executables) !== undefined && canShard(versionOf(executables));
  if (shards === undefined || isAble) return undefined;
  return "Shards need sleap-nn 0.3.1 or newer, installed with uv, pip or conda; " +
    `${installAdvice(NEWEST_LISTED)}, or add --shards off`;
}

function filterRefusal(
  spec: TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  const isAble = pythonOf(executables) !== undefined;
  if (isAble || !needsOwnFilters(spec, versionOf(executables))) return undefined;
  return "sleap-nn must be installed with uv, pip or conda to filter existing predictions, but " +
    "this worker uses a custom program; remove the filter options";
}

/** Returns the options of each prediction that a job makes. */
function predictionsOf(spec: Training | TrackingRequest): PredictionSettings[] {
  const first = spec.kind === "train" ? spec.prediction : spec;
  return [first, ...spec.next_predictions ?? []].map((prediction) => ({
    batch_size: spec.batch_size,
    ...prediction,
  }));
}

function predictionTexts(spec: Training | TrackingRequest): RunnerJob["texts"] {
  return predictionsOf(spec).flatMap(frameTexts);
}

function frameTexts({ frames }: PredictionSettings, index: number): RunnerJob["texts"] {
  const text = framesFileText(frames);
  return text === undefined ? [] : [{ name: numberedName(FRAMES_FILE, index), text }];
}

function predictionRefusal(
  spec: Training | TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  return predictionsOf(spec).map(({ frames, ...prediction }) =>
    framesFault(frames, pythonOf(executables) !== undefined) ??
      versionFault(versionOf(executables), predictionOptionArgs(prediction))
  ).find(Boolean);
}

/** `models` are folders on this worker. */
function predictionStages(
  spec: Training | TrackingRequest,
  models: string[],
  paths: RunnerPaths,
  executables: Executables,
): Stage[] {
  return predictionsOf(spec).map((prediction, index, { length }) => {
    const job = {
      ...prediction,
      package: spec.package,
      models,
      index,
      isLast: index === length - 1,
    };
    return {
      title: spec.kind === "train" ? PREDICTION_TITLE : "Predicting",
      ...spec.kind === "train" && { code: { code: "prediction" } },
      ...predictionProgram(job, paths, executables),
      // Tracking existing predictions uses no batches and no GPU.
      ...(models.length > 0
        ? { retry: predictionRetry(prediction, paths.output) }
        : { isCpuOnly: true }),
      ...(pythonOf(executables) === undefined && seeksInVideo(job) && { note: INEXACT_SEEK }),
    };
  });
}

/** Whether a prediction jumps to frames that `exact_frames.py` would count from the start. */
function seeksInVideo(
  job: PredictionSettings & Pick<TrackingRequest, "package" | "models">,
): boolean {
  const readsVideo = !job.package.endsWith(".slp") ||
    (job.video_index !== undefined && job.frame_filter === undefined &&
      !job.package.endsWith(".pkg.slp"));
  return job.models.length > 0 && readsVideo && needsSeek(job.frames);
}

function predictionProgram(
  job: PredictionSettings & Pick<TrackingRequest, "package" | "models"> & {
    readonly index: number;
    readonly isLast: boolean;
  },
  paths: RunnerPaths,
  executables: Executables,
): Pick<Stage, "command" | "reuse"> {
  const hasFile = pythonOf(executables) !== undefined && frameTexts(job, job.index).length > 0;
  const args = predictionArgs(paths.inputOf(job.package), job.models, {
    output: paths.output,
    index: job.index,
    settings: hasFile ? { ...job, frames: undefined } : job,
    version: versionOf(executables),
  });
  const file = `${paths.texts}/${numberedName(FRAMES_FILE, job.index)}`;
  const frames = hasFile ? ["--frames", `@${file}`] : [];
  const isSpooled = job.isLast && job.models.length > 0 && job.options?.["tracking"] === true &&
    tracksInParallel(executables);
  const isFiltered = needsOwnFilters(job, versionOf(executables));
  const entry = isSpooled
    ? orderArgs("tracking_entry", { allows_blocks: flagPreventing("blocks", args) === undefined })
    : programArgs(isFiltered ? "prediction_filters" : "prediction_entry");
  const reuse = { role: "model", obstacle: flagPreventing("kept_model", args) } as const;
  return {
    command: commandOf(executables, [...args, ...frames], entry),
    ...job.models.length > 0 && { reuse },
  };
}

function tracksInParallel(executables: Executables): boolean {
  return canSpool(executables.programs[PROGRAM.name]) &&
    !isShortcutOff(executables, "parallel_tracking");
}

function pythonOf({ programs }: Omit<Executables, "self">): string | undefined {
  return programs[PROGRAM.name]?.python;
}

/** Returns the job's models. Each has its own configuration, and a folder named after the run. */
export function modelsOf(spec: Training): ModelRun[] {
  const texts = [spec.config_content, ...spec.next_config_contents ?? []];
  const checkpoints = [spec.resume_ckpt, ...spec.next_resume_ckpts ?? []];
  const isResumed = checkpoints.some(Boolean);
  const replaced: readonly UploadedKey[] = [
    ...(spec.val_packages === undefined ? [] : ["data_config.val_labels_path"] as const),
    ...(isResumed ? ["trainer_config.resume_ckpt_path"] as const : []),
  ];
  return texts.map((text, index) => {
    const name = modelName(spec.run_name, spec.model_types ?? [], index, texts.length);
    const file = index === 0 ? "config.yaml" : `config_${index + 1}.yaml`;
    const files = (spec.config_files ?? []).filter(({ model }) => model === index);
    return {
      name,
      index,
      config: { name: file, text },
      replaced: [...replaced, ...files.map(({ key }) => key)],
      files,
      checkpoint: isResumed ? checkpoints[index] ?? null : undefined,
    };
  });
}

function modelName(run: string, types: readonly string[], index: number, count: number): string {
  return count === 1 ? run : `${run}.${index + 1}.${types[index] ?? "model"}`;
}

/** Returns the epochs that each model of a training may take. The job's option overrides its configuration. */
export function epochLimits(spec: Training): (number | undefined)[] {
  return modelsOf(spec).map(({ config: { text }, replaced }) => {
    if (spec.max_epochs !== undefined) return spec.max_epochs;
    const config = readTrainingConfig(text, { replaced });
    return "message" in config ? undefined : config.maxEpochs;
  });
}

/** Returns the limit that all models share, if they do. */
function epochsMaxOf(spec: Training): number | undefined {
  const limits = epochLimits(spec);
  const [first] = limits;
  return limits.every((limit) => limit === first) ? first : undefined;
}

function configuredBatchSize({ config: { text }, replaced }: ModelRun): number {
  const config = readTrainingConfig(text, { replaced });
  return ("message" in config ? undefined : config.batchSize) ?? DEFAULT_BATCH_SIZE;
}

/**
 * The client has checked them too, to report lines in its own files, but a worker trusts no client.
 */
function configRefusal(
  models: readonly ModelRun[],
  program: InstalledProgram | undefined,
): string | undefined {
  const installed = program?.version;
  for (const { config: { text }, replaced, index } of models) {
    const config = readTrainingConfig(text, { replaced });
    if ("message" in config) {
      return `${config.message} (configuration ${index + 1}, line ${config.line})`;
    }
    const fault = versionFault(installed, [config.modelType]);
    if (fault !== undefined) return fault;
    if (config.isLegacy && program?.python === undefined) {
      return "The configuration is from SLEAP 1.4 or older, and this worker's sleap-nn cannot " +
        "convert it; export it again in SLEAP 1.5 or newer";
    }
    if (installed === undefined) continue;
    const isChecked = !config.isLegacy && program?.isFromSource !== true;
    const unknown = isChecked ? unknownKeyFault(text, installed) : undefined;
    if (unknown !== undefined) {
      const place = models.length === 1 ? "The configuration" : `Configuration ${index + 1}`;
      return `${place} (${config.modelType}), line ${unknown.line}: ${unknown.message}`;
    }
    const bug = config.modelType === "multi_class_topdown"
      ? knownBugFault(installed, ["multi_class_topdown_training"])
      : undefined;
    if (bug !== undefined) return bug;
  }
  return undefined;
}

function versionOf({ programs }: Omit<Executables, "self">): string | undefined {
  return programs[PROGRAM.name]?.version;
}

/** Runs sleap-nn through its Python if that is known, so that a training can be asked to stop. */
function commandOf(
  { programs, hidesGpus }: Executables,
  given: readonly string[],
  entry: readonly string[],
): RunnerCommand {
  const program = programs[PROGRAM.name];
  if (program === undefined) {
    throw new Error(`sleap-nn is not installed on this worker; ${PROGRAM.advice}`);
  }
  const { path, python } = program;
  const args = hidesGpus ? withCpuDevice(given) : given;
  if (python === undefined) return pythonCommand(path, args);
  return pythonCommand(python, [...entry, ...args]);
}
