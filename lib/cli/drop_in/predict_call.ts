/** The commands `sleap-nn predict …` and `sleap-nn track …` as a job. */

import { basename, dirname, join, parse, resolve } from "node:path";
import { OPTION_KINDS } from "../../job/runner/tracking_option.ts";
import { PREDICTIONS_NAME } from "../../job/runner/training_field.ts";
import { nameOf } from "../../job/runner/foreign_path.ts";
import { readVideos } from "../../runtime/inputs/training_package/video_list.ts";
import { asMistake } from "../job/input_option.ts";
import { prepareTracking, type TrackingFlags } from "../job/tracking_request.ts";
import { Mistake } from "../terminal/mistake.ts";
import { type ClickLine, readClickLine, RUN_LOCALLY } from "./click_line.ts";
import type { TrainerCall } from "./trainer_call.ts";

const FRAME_FILTERS = [
  ["only_suggested_frames", "suggested"],
  ["only_labeled_frames", "user"],
  ["only_predicted_frames", "predicted"],
] as const;

const GRAMMAR = {
  options: {
    ...{ data_path: 1, model_paths: 1, output_path: 1, output_format: 1 },
    ...{ batch_size: 1, peak_threshold: 1, frames: 1, video_index: 1, exclude_user_labeled: 0 },
    // These describe the caller's hardware. The worker chooses its own.
    ...{ device: 1, queue_maxsize: 1, cpu_workers: 1, paf_workers: 1 },
    ...Object.fromEntries(FRAME_FILTERS.map(([name]) => [name, 0])),
    ...Object.fromEntries([...OPTION_KINDS].map(([name, kind]) => [name, kind === "flag" ? 0 : 1])),
  },
  aliases: {
    "-i": "data_path",
    "-m": "model_paths",
    "-o": "output_path",
    "-d": "device",
    "-b": "batch_size",
    "-t": "tracking",
    "-n": "max_instances",
    "--peak-conf-threshold": "peak_threshold",
    "--no-ensure_rgb": "no-ensure_rgb",
    "--no-ensure_grayscale": "no-ensure_grayscale",
  },
};

/**
 * @param command The two differ in what they call their output where `-o` is left out.
 * @param args The words after it.
 * @throws {Mistake} Where they cannot be used.
 */
export async function predictCall(command: string, args: readonly string[]): Promise<TrainerCall> {
  const line = readClickLine(args, GRAMMAR);
  const flags = flagsOf(line);
  const output = resolve(
    line.options.get("output_path")?.at(-1) ?? await defaultOutput(command, flags),
  );
  const name = basename(output);
  const stem = name.replace(/(\.predictions)?\.slp$/, "");
  const layout = [
    { from: PREDICTIONS_NAME, to: name },
    { from: "predictions.", to: `${stem}.` },
    { from: "", to: `${name}.` },
  ];
  return {
    prepare: (maps) => prepareTracking(flags, maps),
    place: () => ({ outputFolder: dirname(output), layout }),
    overwrites: (file) =>
      file === name || (flags.exports.length > 0 && file === `${stem}.analysis.h5`),
    ending: "cancel",
    viewer: {},
  };
}

function flagsOf({ options, positionals: [stray] }: ClickLine): TrackingFlags {
  const text = (name: string) => options.get(name)?.at(-1);
  const number = (name: string) => {
    if (!options.has(name)) return undefined;
    if (Number.isFinite(Number(text(name)))) return Number(text(name));
    throw new Mistake(`Expected a number after --${name}, got \`${text(name)}\``);
  };
  const file = text("data_path");
  if (stray !== undefined) {
    throw new Mistake(`Expected an option such as --data_path, got \`${stray}\``);
  }
  if (file === undefined) {
    throw new Mistake("Expected --data_path with a video or labels, got none");
  }
  if (!options.has("model_paths") && !options.has("tracking")) {
    throw new Mistake("Expected --model_paths or --tracking, got neither");
  }
  const formats = options.get("output_format") ?? [];
  const unknown = formats.find((format) => format !== "slp" && format !== "analysis_h5");
  if (unknown !== undefined) {
    throw new Mistake(
      `Expected slp or analysis_h5 after --output_format, got ${unknown}; or ${RUN_LOCALLY}`,
    );
  }
  return {
    file,
    runner: "sleap-nn",
    // A model may be named by its configuration or its weights.
    models: (options.get("model_paths") ?? [])
      .map((path) => /(\.ya?ml|\.json|\bbest\.ckpt)$/.test(path) ? dirname(path) : path),
    batchSize: number("batch_size"),
    peakThreshold: number("peak_threshold"),
    only: FRAME_FILTERS.find(([name]) => options.has(name))?.[1],
    excludeUserLabeled: options.has("exclude_user_labeled"),
    // SLEAP's window writes a range as `0,-99`.
    frames: text("frames")?.replaceAll(" ", "").replace(",-", "-") || undefined,
    videoIndex: number("video_index"),
    exports: formats.includes("analysis_h5") ? ["h5"] : [],
    options: Object.fromEntries([...OPTION_KINDS].map(([name, kind]) => {
      if (kind === "flag") return [name, options.has(name)];
      return [name, kind === "count" || kind === "part" ? number(name) : text(name)];
    })),
    runName: undefined,
    maps: [],
  };
}

/** The names that sleap-nn 0.3.5 gives. */
async function defaultOutput(
  command: string,
  { file, videoIndex }: TrackingFlags,
): Promise<string> {
  const { dir, name, ext } = parse(file);
  if (videoIndex === undefined || ext !== ".slp") {
    return command === "track" ? join(dir, `${name}.predictions.slp`) : `${file}.slp`;
  }
  const videos = await asMistake(file, () => readVideos(file));
  const [first = file, ...more] = videos[videoIndex]?.files ?? [];
  const video = more.length === 0 ? parse(nameOf(first)).name : `video_${videoIndex}`;
  return join(dir, `${name}.${video}.predictions.slp`);
}
