/** Turns the inference script of a SLEAP job package into the predictions that follow training. */

import { basename, win32 } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { readText, TextFileError } from "../os/disk/text_file.ts";
import type { InputBundle, InputFile } from "../sleap/labels/input_bundle.ts";
import { modelInputs, readModelOutput, selectModels } from "../sleap/labels/model_folder.ts";
import type { PackageDetails } from "../sleap/labels/training_package.ts";
import { PREDICTION_SCRIPT, predictionCommands } from "../sleap/runner/exported_prediction.ts";
import type { ModelFiles } from "../sleap/runner/runner.ts";
import { PREDICTIONS_MAX } from "../sleap/runner/sleap_nn_job.ts";
import { detectionFault, trackerFault } from "../sleap/runner/tracker_fault.ts";
import { optionFields } from "../sleap/runner/tracking_option.ts";
import { predictLineSpelling, readPredictLine } from "./predict_line.ts";
import { type TrackedInput, translateTrackOptions } from "./track_translation.ts";
import type { TrackingOptions } from "./tracking_request.ts";

const SCRIPT = { what: "inference script", bytesMax: 1024 * 1024 };

/** The predictions that a package asks for. */
export interface PackagePrediction {
  /** The job's `prediction` field, then its `next_predictions`. All use the first one's models. */
  readonly predictions: readonly Readonly<Record<string, unknown>>[];
  /** The files of models that the package does not train. */
  readonly files: readonly InputFile[];
  /** One sentence per command, which says whether it runs, and its warnings. */
  readonly notes: readonly string[];
}

/** What a package trains. */
export interface PackageTraining {
  readonly labels: PackageDetails;
  readonly modelTypes: readonly string[];
}

/**
 * Picks the commands of the script that can run on the package, and reports all others.
 *
 * @throws {InputRefused} If a command names a folder without a model.
 */
export async function packagePrediction(
  bundle: InputBundle,
  modelFiles: ModelFiles,
  training: PackageTraining,
): Promise<PackagePrediction | undefined> {
  const script = bundle.others.find(({ path }) => basename(path) === PREDICTION_SCRIPT);
  if (script === undefined) return undefined;
  const notes: string[] = [];
  const commands = await readText(script.local, SCRIPT).then(predictionCommands, (error) => {
    if (!(error instanceof TextFileError)) throw error;
    notes.push(`Not running ${PREDICTION_SCRIPT}. ${error.message}`);
    return [];
  });
  const chosen: TrackingOptions[] = [];
  for (const [index, words] of commands.entries()) {
    const name = `command ${index + 1} of ${commands.length} in ${PREDICTION_SCRIPT}`;
    try {
      const { flags, isTrack } = readCommand(words, basename(bundle.labels.local));
      if (!isDeepStrictEqual(flags.models, (chosen[0] ?? flags).models)) {
        throw new UsageError("It uses other models than the first.");
      }
      if (chosen.length === PREDICTIONS_MAX) {
        throw new UsageError(`A training makes at most ${PREDICTIONS_MAX} predictions.`);
      }
      const spelling = predictLineSpelling(flags.only);
      const { options, warnings } = isTrack
        ? translateTrackOptions(
          flags.options,
          await trackedInput(flags, modelFiles, training),
          spelling,
        )
        : { options: flags.options, warnings: [] };
      const fault = trackingFault({ ...flags, options });
      if (fault !== undefined) throw new UsageError(fault);
      chosen.push({ ...flags, options });
      notes.push(`Predicting after training, as ${name} asks`, ...warnings);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      notes.push(
        `Not running ${name}. ${error.message} Use \`sleap-rtc track\` for it after training.`,
      );
    }
  }
  const [first, ...next] = chosen;
  if (first === undefined) return { predictions: [], files: [], notes };
  const models = (await selectModels(existingModels(first), modelFiles))
    .map((model, index) => modelInputs(model, index + 1));
  const paths = models.length === 0 ? undefined : models.map(({ path }) => path);
  if (chosen.some(({ exports }) => exports.length > 0)) {
    notes.push("The analysis file that it asks for is not written");
  }
  return {
    predictions: [{ ...predictionFields(first), models: paths }, ...next.map(predictionFields)],
    files: models.flatMap(({ files }) => files),
    notes,
  };
}

function predictionFields(flags: TrackingOptions): Record<string, unknown> {
  // `--gui` only changes how progress is printed.
  const options = Object.entries(flags.options)
    .filter(([name, value]) => name !== "gui" && value !== undefined && value !== false);
  return {
    // The frames come last, as in the specifications that are already recorded.
    ...optionFields({ ...flags, frames: undefined }),
    frames: flags.frames,
    options: options.length === 0 ? undefined : Object.fromEntries(options),
  };
}

/** @throws {UsageError} If the command cannot run as part of the training on `labels`. */
function readCommand(
  words: readonly string[],
  labels: string,
): { flags: TrackingOptions; isTrack: boolean } {
  const start = words.findIndex((word) => /^(sleap-nn-)?(predict|infer|track)$/.test(word));
  if (start < 0) throw new UsageError("It is written for SLEAP 1.4 or older.");
  const { flags } = readPredictLine(["--data_path", labels, ...words.slice(start + 1)]);
  const input = win32.basename(flags.file);
  // A package has the labelled and suggested frames of the project that it was exported from.
  const isInPackage = (flags.only === "user" || flags.only === "suggested") &&
    input === labels.replace(/\.pkg\.slp$/, ".slp");
  if (input !== labels && !isInPackage) {
    throw new UsageError(`It reads ${flags.file}, not ${labels}.`);
  }
  const absent = existingModels(flags).find((model) => !isVisibleSync(model));
  if (absent !== undefined) throw new UsageError(`The model ${absent} is not on this computer.`);
  return { flags, isTrack: words[start]?.endsWith("track") === true };
}

async function trackedInput(
  flags: TrackingOptions,
  modelFiles: ModelFiles,
  { labels, modelTypes }: PackageTraining,
): Promise<TrackedInput> {
  const existing = await selectModels(existingModels(flags), modelFiles);
  const outputs = await Promise.all(existing.map(readModelOutput));
  return {
    modelTypes: [...modelTypes, ...outputs.map(({ type }) => type)],
    hasOneBodyPart: labels.nodes.length === 1,
    hasSeveralVideos: flags.videoIndex === undefined && labels.videos.length > 1,
  };
}

/** The models are not trained yet, so only options that can track nothing are faults. */
function trackingFault({ options, only }: TrackingOptions): string | undefined {
  if (!options["tracking"]) return undefined;
  const flag = predictLineSpelling(only);
  const kinds = ["poses", "points", "masks"] as const;
  return trackerFault(options, flag) ?? detectionFault(options, kinds, flag);
}

/** SLEAP writes absolute paths for models that are already trained, and relative ones for new models. */
function existingModels({ models }: TrackingOptions): string[] {
  return models.filter((model) => win32.isAbsolute(model));
}
