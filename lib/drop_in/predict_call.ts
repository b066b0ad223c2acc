/** Converts a `sleap-nn predict` or `sleap-nn track` command line to a job. */

import { statSync } from "node:fs";
import { basename, dirname, join, parse, resolve } from "node:path";
import { notice } from "../base/note.ts";
import { UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { FileSet } from "../os/disk/file_set.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { asUsageError, filesReadBy, type PreparedJob } from "../planning/input_option.ts";
import { refuseMispackedModels } from "../planning/mispacked_model.ts";
import { checkOptions } from "../planning/option_check.ts";
import { predictLineSpelling, readPredictLine } from "../planning/predict_line.ts";
import { translateTrackOptions } from "../planning/track_translation.ts";
import { prepareTracking, type TrackingOptions } from "../planning/tracking_request.ts";
import { modelFilesOf } from "../planning/training_models.ts";
import { selectModels } from "../sleap/labels/model_folder.ts";
import { readVideos } from "../sleap/labels/slp/video_list.ts";
import { nameOf } from "../sleap/runner/foreign_path.ts";
import type { FlagSpelling } from "../sleap/runner/option_group.ts";
import { ACCURACY_NAME, QUALITY_NAME, WARNINGS_NAME } from "../sleap/runner/result_files.ts";
import { PREDICTIONS_NAME } from "../sleap/runner/training_field.ts";
import { AnalysisNames } from "./analysis_names.ts";
import { readTrackedInput } from "./tracked_input.ts";
import type { TrainerCall } from "./trainer_call.ts";

/**
 * @param command `predict` or `track`. They differ in the default output name, and in how they track.
 * @param args The arguments after the command.
 * @throws {UsageError} If they are invalid.
 */
export async function predictCall(command: string, args: readonly string[]): Promise<TrainerCall> {
  const { flags, output } = readPredictLine(args);
  const named = output || await defaultOutput(command, flags);
  const spelling = predictLineSpelling(flags.only);
  if (command !== "track") return await predictionCall(flags, named, spelling);
  const input = await readTrackedInput(flags);
  const { options, warnings } = translateTrackOptions(flags.options, input, spelling);
  return { ...await predictionCall({ ...flags, options }, named, spelling), warnings };
}

/**
 * Returns the call that writes the predictions to `outputPath`.
 *
 * @param spelling Names the options in errors and warnings.
 * @throws {UsageError} If the output is a folder.
 */
export async function predictionCall(
  flags: TrackingOptions,
  outputPath: string,
  spelling: FlagSpelling,
): Promise<TrainerCall> {
  const output = resolve(outputPath);
  if (isVisibleSync(output) && statSync(output).isDirectory()) {
    throw new UsageError(`The output ${output} is a folder. Give -o the name of a .slp file.`);
  }
  const name = basename(output);
  const stem = name.replace(/(\.predictions)?\.slp$/, "");
  const layout = [
    { from: PREDICTIONS_NAME, to: name },
    { from: "predictions.", to: `${stem}.` },
    { from: "", to: `${name}.` },
  ];
  const analysis = new AnalysisNames(stem, flags.exports.length > 0 ? await videoNames(flags) : []);
  const replaced = [
    name,
    ...[WARNINGS_NAME, QUALITY_NAME, ACCURACY_NAME].map((file) => `${name}.${file}`),
    ...analysis.possible,
  ];
  return {
    prepare: (maps, settings = []) => prepareChecked({ ...flags, maps }, settings, spelling),
    place: (job) => {
      const inputs = new FileSet([flags.file, ...filesReadBy(job)]);
      for (const file of replaced) {
        const input = inputs.find(join(dirname(output), file));
        if (input === undefined) continue;
        throw new UsageError(
          `The output ${file} would replace the input ${input}. Choose another name with -o.`,
        );
      }
      return { outputFolder: dirname(output), layout };
    },
    overwrites: (file) => replaced.includes(file),
    renames: (names) => analysis.renames(names),
    ending: "cancel",
    viewer: {},
  };
}

/** @throws {UsageError} If an input cannot be used, or sleap-nn would fail when it starts to track. */
async function prepareChecked(
  flags: TrackingOptions,
  settings: readonly PathMap[],
  spelling: FlagSpelling,
): Promise<PreparedJob> {
  const { file, runner } = flags;
  const { options, warnings } = await asUsageError(file, async () => {
    const models = await selectModels(flags.models, modelFilesOf(runner));
    const inputs = { files: [file], models, training: undefined };
    await refuseMispackedModels(models);
    return await checkOptions(flags, inputs, spelling);
  });
  const job = await prepareTracking({ ...flags, options }, settings);
  return { ...job, notes: [...job.notes, ...warnings.map(notice)] };
}

/** Returns the name that sleap-nn uses for each video in its analysis file names. */
async function videoNames({ file, videoIndex }: TrackingOptions): Promise<string[]> {
  const { name, ext } = parse(file);
  if (ext !== ".slp" || videoIndex !== undefined) return [name];
  const videos = await asUsageError(file, () => readVideos(file));
  return videos.map(({ files }, index) => videoName(files, index, file));
}

function videoName([first, ...more]: readonly string[], index: number, labels: string): string {
  return more.length === 0 ? parse(nameOf(first ?? labels)).name : `video_${index}`;
}

/** Returns the output name that sleap-nn 0.3.5 uses by default. */
async function defaultOutput(
  command: string,
  { file, videoIndex, models }: TrackingOptions,
): Promise<string> {
  const { dir, name, ext } = parse(file);
  if (videoIndex === undefined || ext !== ".slp" || models.length === 0 && command !== "track") {
    return command === "track" ? join(dir, `${name}.predictions.slp`) : `${file}.slp`;
  }
  const videos = await asUsageError(file, () => readVideos(file));
  const video = videoName(videos[videoIndex]?.files ?? [], videoIndex, file);
  return join(dir, `${name}.${video}.predictions.slp`);
}
