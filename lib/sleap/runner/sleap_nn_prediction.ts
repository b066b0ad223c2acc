/** Builds the stages in which sleap-nn predicts, after a training or by themselves. */

import { FRAMES_FILE, framesFileText } from "./frame_selection.ts";
import { filtersPredictions } from "./prediction_filter.ts";
import { programArgs } from "./python_entry.ts";
import type { RunnerJob, Stage } from "./runner.ts";
import type { Executables, RunnerPaths } from "./runner_command.ts";
import { isShortcutOff } from "./shortcut.ts";
import {
  numberedName,
  predictionArgs,
  predictionRetry,
  type PredictionSettings,
} from "./sleap_nn_command.ts";
import type { TrackingRequest, Training } from "./sleap_nn_job.ts";
import { SLEAP_NN_PROGRAM, sleapNnCommand, trainerPythonOf } from "./sleap_nn_program.ts";
import { canSpool } from "./sleap_nn_version.ts";
import { orderArgs } from "./stage_order.ts";
import { PREDICTION_TITLE } from "./stage_title.ts";
import { flagPreventing } from "./tracking_option.ts";

/** Returns the options of each prediction that a job makes. */
export function predictionSettingsOf(spec: Training | TrackingRequest): PredictionSettings[] {
  const first = spec.kind === "train" ? spec.prediction : spec;
  return [first, ...spec.next_predictions ?? []].map((prediction) => ({
    batch_size: spec.batch_size,
    ...prediction,
  }));
}

export function predictionTexts(spec: Training | TrackingRequest): RunnerJob["texts"] {
  return predictionSettingsOf(spec).flatMap(frameTexts);
}

function frameTexts({ frames }: PredictionSettings, index: number): RunnerJob["texts"] {
  const text = framesFileText(frames);
  return text === undefined ? [] : [{ name: numberedName(FRAMES_FILE, index), text }];
}

/** `models` are folders on this worker. */
export function predictionStages(
  spec: Training | TrackingRequest,
  models: string[],
  paths: RunnerPaths,
  executables: Executables,
): Stage[] {
  return predictionSettingsOf(spec).map((prediction, index, { length }) => {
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
    };
  });
}

function predictionProgram(
  job: PredictionSettings & Pick<TrackingRequest, "package" | "models"> & {
    readonly index: number;
    readonly isLast: boolean;
  },
  paths: RunnerPaths,
  executables: Executables,
): Pick<Stage, "command" | "reuse"> {
  const hasFile = trainerPythonOf(executables) !== undefined &&
    frameTexts(job, job.index).length > 0;
  const args = predictionArgs(paths.inputOf(job.package), job.models, {
    output: paths.output,
    index: job.index,
    settings: hasFile ? { ...job, frames: undefined } : job,
  });
  const file = `${paths.texts}/${numberedName(FRAMES_FILE, job.index)}`;
  const frames = hasFile ? ["--frames", `@${file}`] : [];
  const isSpooled = job.isLast && job.models.length > 0 && job.options?.["tracking"] === true &&
    tracksInParallel(executables);
  const isFiltered = filtersPredictions(job);
  const entry = isSpooled
    ? orderArgs("tracking_entry", { allows_blocks: flagPreventing("blocks", args) === undefined })
    : programArgs(isFiltered ? "prediction_filters" : "prediction_entry");
  const reuse = { role: "model", obstacle: flagPreventing("kept_model", args) } as const;
  return {
    command: sleapNnCommand(executables, [...args, ...frames], entry),
    ...job.models.length > 0 && { reuse },
  };
}

export function tracksInParallel(executables: Executables): boolean {
  return canSpool(executables.programs[SLEAP_NN_PROGRAM.name]) &&
    !isShortcutOff(executables, "parallel_tracking");
}
