/**
 * Translates the arguments of `sleap-track` to sleap-nn's options, as SLEAP 1.6.6 does. Several mean
 * something else there than in SLEAP 1.4, for which most scripts were written, so those get a warning.
 */

import { quote } from "../base/text.ts";
import { UsageError } from "../base/usage_error.ts";
import { type ClickLine, readClickLine } from "../planning/click_line.ts";
import { readPredictLine } from "../planning/predict_line.ts";
import type { TrackingOptions } from "../planning/tracking_request.ts";
import type { FlagSpelling } from "../sleap/runner/option_group.ts";

/**
 * How an option is passed on. A `switch` is an integer that turns a flag on unless it is 0. An
 * `amount` is an integer, and a `threshold` a number, that counts only above 0.
 */
type Kind = "flag" | "text" | "integer" | "number" | "switch" | "amount" | "threshold";

/** The options that sleap-nn has too, with its name for each. */
const RENAMED: readonly (readonly [flag: string, name: string, kind: Kind])[] = [
  ["--model", "model_paths", "text"],
  ["--frames", "frames", "text"],
  ["--only-labeled-frames", "only_labeled_frames", "flag"],
  ["--only-suggested-frames", "only_suggested_frames", "flag"],
  ["--no-empty-frames", "no_empty_frames", "flag"],
  ["--video.dataset", "video_dataset", "text"],
  ["--video.input_format", "video_input_format", "text"],
  ["--video.index", "video_index", "integer"],
  ["--max_edge_length_ratio", "max_edge_length_ratio", "number"],
  ["--dist_penalty_weight", "dist_penalty_weight", "number"],
  ["--batch_size", "batch_size", "integer"],
  ["--peak_threshold", "peak_threshold", "number"],
  ["--max_instances", "max_instances", "integer"],
  ["--tracking.max_tracks", "max_tracks", "integer"],
  ["--tracking.target_instance_count", "tracking_target_instance_count", "amount"],
  ["--tracking.pre_cull_to_target", "tracking_pre_cull_to_target", "amount"],
  ["--tracking.pre_cull_iou_threshold", "tracking_pre_cull_iou_threshold", "threshold"],
  ["--tracking.post_connect_single_breaks", "post_connect_single_breaks", "switch"],
  ["--tracking.clean_instance_count", "tracking_clean_instance_count", "amount"],
  ["--tracking.clean_iou_threshold", "tracking_clean_iou_threshold", "threshold"],
  ["--tracking.match", "track_matching_method", "text"],
  ["--tracking.track_window", "tracking_window_size", "integer"],
  ["--tracking.min_new_track_points", "min_new_track_points", "integer"],
  ["--tracking.min_match_points", "min_match_points", "integer"],
  ["--tracking.img_scale", "of_img_scale", "number"],
  ["--tracking.of_window_size", "of_window_size", "integer"],
  ["--tracking.of_max_levels", "of_max_levels", "integer"],
];

/** The options of `sleap-track` and `sleap-train` for the caller's hardware. Workers choose their own. */
export const DEVICE_OPTIONS = { cpu: 0, first_gpu: 0, last_gpu: 0, gpu: 1 };

const GRAMMAR = {
  options: {
    ...Object.fromEntries(RENAMED.map(([flag, , kind]) => [keyOf(flag), kind === "flag" ? 0 : 1])),
    "tracking.tracker": 1,
    "tracking.max_tracking": 1,
    "tracking.similarity": 1,
    "tracking.robust": 1,
    output: 1,
    verbosity: 1,
    ...DEVICE_OPTIONS,
  },
  aliases: { "-m": "model", "-o": "output", "-n": "max_instances" },
};

/** The features and the score of each `--tracking.similarity`. Any other word means `oks`. */
const SIMILARITIES: ReadonlyMap<string, readonly [features: string, score: string]> = new Map([
  ["oks", ["keypoints", "oks"]],
  ["centroids", ["centroids", "euclidean_dist"]],
  ["iou", ["bboxes", "iou"]],
]);

/** A command line of `sleap-track`. */
export interface SleapTrackLine {
  /** The options without those of the tracker. */
  readonly flags: TrackingOptions;
  /** Set if the line asks for tracking: all options, and the warnings about the tracker's. */
  readonly tracked?: { readonly flags: TrackingOptions; readonly warnings: readonly string[] };
  /** The `--tracking.*` options that the line has. */
  readonly trackerFlags: readonly string[];
  readonly output: string;
}

/** @throws {UsageError} If an argument is invalid or not supported on workers. */
export function readSleapTrackLine(args: readonly string[]): SleapTrackLine {
  const line = readClickLine(args, GRAMMAR);
  const [file, stray] = line.positionals;
  if (file === undefined) {
    throw new UsageError("No input was given. Run `sleap-track VIDEO -m MODEL`.");
  }
  if (stray !== undefined) {
    throw new UsageError(
      `Unexpected argument ${quote(stray)}. Give one input, and put -m before each model.`,
    );
  }
  const tracker = valueOf(line, "--tracking.tracker");
  if (!line.options.has("model") && !tracker) {
    throw new UsageError(
      "No model was given. Add -m MODEL, or --tracking.tracker to track existing predictions.",
    );
  }
  if (line.options.has("only_labeled_frames") && line.options.has("only_suggested_frames")) {
    throw new UsageError("Use only one of --only-labeled-frames and --only-suggested-frames.");
  }
  const output = valueOf(line, "--output") ?? `${file}.predictions.slp`;
  if (!/\.slp$/i.test(output)) {
    throw new UsageError(`--output takes the name of a .slp file, not ${quote(output)}.`);
  }
  const common = [`--data_path=${file}`, ...renamedArgs(line, false), ...progressArgs(line)];
  const trackerFlags = [...line.options.keys()].filter((key) => key.startsWith("tracking."))
    .map((key) => `--${key}`);
  const { args: tracking, warnings } = trackerArgs(line, tracker ?? "");
  const { flags } = readPredictLine([...common, ...tracker ? tracking : []]);
  if (!tracker) return { flags, trackerFlags, output };
  // Without a model there is nothing to do but to track.
  const untracked = flags.models.length === 0 ? flags : readPredictLine(common).flags;
  return { flags: untracked, tracked: { flags, warnings }, trackerFlags, output };
}

/** Spells sleap-nn's options as `sleap-track` does. `only` is the kind of frames that it selects. */
export function sleapTrackSpelling(only: TrackingOptions["only"]): FlagSpelling {
  const spellings = new Map([
    ...RENAMED.map(([flag, name]) => [name, flag] as const),
    ["only", only === "user" ? "--only-labeled-frames" : "--only-suggested-frames"],
    ["use_flow", "--tracking.tracker flow"],
  ]);
  return (name) => spellings.get(name) ?? `--${name}`;
}

/** Returns sleap-nn's arguments for the tracker, and a warning for each value that may mislead. */
function trackerArgs(line: ClickLine, tracker: string): { args: string[]; warnings: string[] } {
  const similarity = valueOf(line, "--tracking.similarity") ?? "oks";
  const [features, score] = SIMILARITIES.get(similarity) ?? ["keypoints", "oks"];
  const isLimited = numberOf(line, "--tracking.max_tracking", true) === 1;
  const match = valueOf(line, "--tracking.match") ?? "hungarian";
  if (tracker !== "" && match !== "hungarian" && match !== "greedy") {
    throw new UsageError(`--tracking.match takes hungarian or greedy, not ${quote(match)}.`);
  }
  const args = [
    ...["--tracking", `--features=${features}`, `--scoring_method=${score}`],
    ...tracker.includes("flow") ? ["--use_flow"] : [],
    ...isLimited ? ["--candidates_method=local_queues"] : [],
    ...renamedArgs(line, true).filter((arg) => isLimited || !arg.startsWith("--max_tracks=")),
  ];
  const warnings = [
    /^none$/i.test(tracker) &&
    `--tracking.tracker ${tracker} turns tracking on. Remove it to get no tracks`,
    !SIMILARITIES.has(similarity) &&
    `--tracking.similarity ${quote(similarity)} means oks. The other choices are centroids and iou`,
    !isLimited && line.options.has("tracking.max_tracks") &&
    "--tracking.max_tracks has no effect. Add --tracking.max_tracking 1",
    (numberOf(line, "--tracking.robust", false) ?? 1) !== 1 && "--tracking.robust has no effect",
  ].flatMap((text) => text ? `Warning: As in SLEAP 1.6.6, ${text}.` : []);
  return { args, warnings };
}

/** Returns sleap-nn's arguments for the renamed options of the tracker, or for all the others. */
function renamedArgs(line: ClickLine, ofTracker: boolean): string[] {
  return RENAMED.flatMap(([flag, name, kind]) => {
    const values = line.options.get(keyOf(flag));
    if (values === undefined || flag.startsWith("--tracking.") !== ofTracker) return [];
    if (kind === "flag") return `--${name}`;
    if (kind === "text") return values.map((value) => `--${name}=${value}`);
    const value = numberOf(line, flag, kind !== "number" && kind !== "threshold") ?? 0;
    if (kind === "switch") return value === 0 ? [] : `--${name}`;
    return (kind === "amount" || kind === "threshold") && value <= 0 ? [] : `--${name}=${value}`;
  });
}

/** SLEAP 1.6.6 has no `--verbosity`, but many scripts have copied it from the window of SLEAP 1.4. */
function progressArgs(line: ClickLine): string[] {
  const verbosity = valueOf(line, "--verbosity") ?? "rich";
  if (verbosity === "rich") return [];
  if (verbosity === "json") return ["--gui"];
  throw new UsageError(`--verbosity takes rich or json, not ${quote(verbosity)}.`);
}

function numberOf(line: ClickLine, flag: string, isInteger: boolean): number | undefined {
  const text = valueOf(line, flag);
  if (text === undefined) return undefined;
  const form = isInteger ? /^[+-]?\d+$/ : /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
  if (form.test(text.trim())) return Number(text);
  throw new UsageError(
    `${flag} takes ${isInteger ? "an integer" : "a number"}, not ${quote(text)}.`,
  );
}

function valueOf({ options }: ClickLine, flag: string): string | undefined {
  return options.get(keyOf(flag))?.at(-1);
}

function keyOf(flag: string): string {
  return flag.slice("--".length).replaceAll("-", "_");
}
