/** The runner for sleap-nn, SLEAP's trainer since version 1.5. */

import { z } from "zod";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { accuracyStages } from "./accuracy_stage.ts";
import { framesFault } from "./frame_selection.ts";
import { deviceIn } from "./job_device.ts";
import { keptFramesOf, repetitionNotice } from "./kept_frames.ts";
import { filtersPredictions } from "./prediction_filter.ts";
import { qualityStages } from "./quality_stage.ts";
import { isStageLeftover } from "./result_files.ts";
import { resultNeeds, resultStages } from "./result_stages.ts";
import { defineRunner, type RunnerJob } from "./runner.ts";
import { shardFolders } from "./shard_files.ts";
import { DEFAULT_BATCH_SIZE } from "./sleap_nn_command.ts";
import {
  type TrackingRequest,
  trackingSchema,
  type Training,
  trainingSchema,
} from "./sleap_nn_job.ts";
import { modelFolderName } from "./sleap_nn_models.ts";
import { predictionSettingsOf, predictionStages, predictionTexts } from "./sleap_nn_prediction.ts";
import { SLEAP_NN_PROGRAM, trainerPythonOf } from "./sleap_nn_program.ts";
import { pinRefusal, plainRefusal } from "./sleap_nn_refusal.ts";
import { trainingRunnerJob } from "./sleap_nn_training.ts";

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
    // sleap-nn 0.4: shared weights, and the architecture of a pretrained backbone.
    "model\\.safetensors",
    "backbone_config\\.json",
  ].map((name) => `^${name}$`).join("|"),
);
const HOLDS_WEIGHTS = /^(best|last)\.ckpt$|^best_model\.h5$|^model\.(onnx|trt|safetensors)$/;

/** sleap-nn's smallest network, trained for one step. It takes colour, and resizes its frames. */
const TRIAL_CONFIG = `data_config: { preprocessing: { scale: 0.5, ensure_rgb: true } }
model_config:
  backbone_config: { unet: { filters: 4, max_stride: 8, output_stride: 4 } }
  head_configs: { single_instance: { confmaps: { sigma: 2.5, output_stride: 4 } } }
trainer_config: { min_train_steps_per_epoch: 1, train_steps_per_epoch: 1 }
`;

export const sleapNn = defineRunner<Training | TrackingRequest>({
  name: "sleap-nn",
  purpose: "SLEAP's trainer",
  kinds: ["train", "track"],
  program: SLEAP_NN_PROGRAM,
  freeGpuMemoryMb: FREE_GPU_MEMORY_MB,
  hasConfigurations: true,
  readsVideos: true,
  modelFiles: {
    isNeeded: (name) => NEEDED.test(name),
    isModel: (names) => names.some((name) => HOLDS_WEIGHTS.test(name)),
    wanted: "best.ckpt, last.ckpt, model.safetensors, best_model.h5 or model.onnx",
    trainedFolders: (runName, types) => {
      const count = Math.max(types.length, 1);
      return Array.from(
        { length: count },
        (_, at) => `${modelFolderName(runName, types, at, count)}/`,
      );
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
  trialPrediction: (isTracked) => ({
    kind: "track",
    runner: "sleap-nn",
    package: "animal.mkv",
    // These need a jump over dropped frames.
    frames: "30-1049",
    run_name: "trial",
    models: ["trial"],
    batch_size: 50,
    // The model has learned nothing, but the tracker needs poses.
    peak_threshold: 0,
    ...(isTracked && { options: { tracking: true } }),
  }),
  schema: z.discriminatedUnion("kind", [trainingSchema, trackingSchema]).superRefine(
    (spec, context) => {
      const fault = predictionSettingsOf(spec).map(({ frames }) => framesFault(frames)).find(
        Boolean,
      );
      if (fault !== undefined) context.addIssue(fault);
    },
  ),
  takenSchema: z.discriminatedUnion("kind", [trainingSchema.strip(), trackingSchema.strip()]),
  job: (spec) => {
    if (spec.kind === "train") return trainingRunnerJob(spec);
    return spec.export_only ? exportJob(spec) : trackingJob(spec);
  },
});

/**
 * Returns why a release of sleap-nn must not run a job, however it is installed.
 *
 * @throws {Error} If `spec` is not a job for sleap-nn.
 */
export function specFault(spec: JobSpec, version: string): string | undefined {
  const program = { path: SLEAP_NN_PROGRAM.name, python: "python", version };
  return sleapNn.jobOf(spec).refusal({ programs: { [SLEAP_NN_PROGRAM.name]: program } });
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
      pinRefusal(spec, executables) ?? plainRefusal(executables, {
        "predict shards": shards !== undefined,
        "filter existing predictions": filtersPredictions(spec),
        ...resultNeeds(spec),
      }),
    stages: (paths, executables) => {
      const python = trainerPythonOf(executables);
      const after = [
        ...accuracyStages(spec, paths, python),
        ...resultStages(spec, paths, executables),
        ...qualityStages(spec, paths, python),
      ];
      const models = spec.models.map((model) => paths.inputOf(model));
      const predictions = predictionStages(spec, models, paths, executables);
      return [...predictions, ...after];
    },
    deviceIn,
    keptFrames: (executables) => keptFramesOf(spec, executables),
    restartNotice: (executables) => {
      const frames = keptFramesOf(spec, executables);
      if (frames.kept === "always") return undefined;
      return `This job starts over if its worker is lost, because ${frames.obstacle}`;
    },
    repetitionNotice: (frames) => repetitionNotice(spec, frames),
    isShard: shard !== undefined,
    needsCleanExit: true,
    isWorkFile: isStageLeftover,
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
      pinRefusal(spec, executables) ?? plainRefusal(executables, resultNeeds(spec)),
    stages: (paths, executables) => [
      ...resultStages(spec, paths, executables, spec.package),
      ...qualityStages(spec, paths, trainerPythonOf(executables)),
    ],
    needsCleanExit: true,
    isWorkFile: isStageLeftover,
    lacking: ({ length }) => length === 0 ? "file" : undefined,
  };
}
