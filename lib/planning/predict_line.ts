/** Reads the arguments of `sleap-nn predict` and `track`, from the drop-in or a job package's script. */

import { dirname } from "node:path";
import { formatFrames, frameRanges, parseFrames } from "../base/frames.ts";
import { quote } from "../base/text.ts";
import { UsageError } from "../base/usage_error.ts";
import type { FlagSpelling } from "../sleap/runner/option_group.ts";
import {
  OPTION_KINDS,
  type OptionKind,
  PREDICTION_OPTIONS,
  sleapNnNames,
} from "../sleap/runner/tracking_option.ts";
import { type ClickLine, readClickLine, RUN_LOCALLY } from "./click_line.ts";
import type { TrackingOptions } from "./tracking_request.ts";

/** Flags that have a `--no-` form. */
const SWITCHES = [
  "ensure_rgb",
  "ensure_grayscale",
  "restore_source_videos",
  "mask_cleanup",
  "merge_fragments",
  "full_res_masks",
];

const GRAMMAR = {
  options: {
    data_path: 1,
    model_paths: 1,
    output_path: 1,
    output_format: 1,
    batch_size: 1,
    stream_to_file: 1,
    write_interval: 1,
    ...Object.fromEntries(SWITCHES.map((name) => [`no-${name}`, 0])),
    // These describe the caller's hardware. The worker chooses its own.
    device: 1,
    queue_maxsize: 1,
    cpu_workers: 1,
    paf_workers: 1,
    ...Object.fromEntries(
      PREDICTION_OPTIONS.flatMap((one) =>
        sleapNnNames(one).map((name) => [name, one.kind === "flag" || one.choiceFlags ? 0 : 1])
      ),
    ),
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
    ...Object.fromEntries(
      SWITCHES.flatMap((name) =>
        [name, name.replaceAll("_", "-")].map((typed) => [`--no-${typed}`, `no-${name}`])
      ),
    ),
  },
};

/** Spells the options of a prediction as sleap-nn does. `only` is the kind of frames that it selects. */
export function predictLineSpelling(only: TrackingOptions["only"]): FlagSpelling {
  const flags = PREDICTION_OPTIONS.find(({ key }) => key === "only")?.choiceFlags;
  const filter = (only && flags?.[only]) ?? "";
  return (name) => `--${name === "only" ? filter : name === "model" ? "model_paths" : name}`;
}

/** @throws {UsageError} If an argument is invalid or not supported on workers. */
export function readPredictLine(
  args: readonly string[],
): { readonly flags: TrackingOptions; readonly output: string | undefined } {
  const line = readClickLine(args, GRAMMAR);
  const outputs = line.options.get("stream_to_file") ?? line.options.get("output_path");
  return { flags: flagsOf(line), output: outputs?.at(-1) };
}

function flagsOf({ options, positionals: [stray] }: ClickLine): TrackingOptions {
  const text = (name: string) => options.get(name)?.at(-1);
  const number = (name: string) => {
    if (!options.has(name)) return undefined;
    if (text(name)?.trim() && Number.isFinite(Number(text(name)))) return Number(text(name));
    throw new UsageError(`--${name} takes a number, not ${quote(text(name) ?? "")}.`);
  };
  const value = (name: string, kind: OptionKind) => {
    if (kind === "flag") return options.has(name);
    if (kind === "pairs") return options.get(name)?.join(" ");
    if (kind === "frames") return framesOf(text(name) ?? "");
    return kind === "count" || kind === "part" ? number(name) : text(name);
  };
  const choice = (flags: Readonly<Record<string, string>>) =>
    Object.entries(flags).find(([, name]) => options.has(name))?.[0];
  const file = text("data_path");
  if (stray !== undefined) {
    throw new UsageError(
      `Unexpected argument ${quote(stray)}. Put -i before the input and -m before each model.`,
    );
  }
  if (file === undefined) {
    throw new UsageError("No input was given. Add --data_path with a video or labels file.");
  }
  if (!options.has("model_paths") && !options.has("tracking")) {
    throw new UsageError(
      "No model was given. Add --model_paths, or --tracking to track existing predictions.",
    );
  }
  const formats = options.get("output_format") ?? [];
  const unknown = formats.find((format) => format !== "slp" && format !== "analysis_h5");
  if (unknown !== undefined) {
    throw new UsageError(
      `--output_format takes slp or analysis_h5, not ${quote(unknown)}.`,
    );
  }
  if (/^[a-z][a-z0-9]+:\/\//i.test(file)) {
    throw new UsageError(`Workers do not read URLs. Download the input first, or ${RUN_LOCALLY}.`);
  }
  for (const option of PREDICTION_OPTIONS) {
    const given = sleapNnNames(option).filter((name) => options.has(name));
    if (given.length > 1) throw new UsageError(`Use only one of --${given.join(" and --")}.`);
  }
  return {
    file,
    runner: "sleap-nn",
    // A model may be named by its configuration or its weights.
    models: (options.get("model_paths") ?? [])
      .map((path) => /(\.ya?ml|\.json|\bbest\.ckpt)$/.test(path) ? dirname(path) : path),
    batchSize: number("batch_size"),
    ...Object.fromEntries(PREDICTION_OPTIONS.map(({ key, field, kind, choiceFlags }) => [
      key,
      choiceFlags ? choice(choiceFlags) : value(field, kind),
    ])),
    exports: formats.includes("analysis_h5") ? ["h5"] : [],
    options: Object.fromEntries([...OPTION_KINDS].map(([name, kind]) => [name, value(name, kind)])),
    runName: undefined,
    maps: [],
  };
}

function framesOf(typed: string): string | undefined {
  if (typed.trim() === "") return undefined;
  // For sleap-nn, commas in a plain list always separate frames.
  if (typed.split(",").every((part) => /^ *\d{1,9} *$/.test(part))) {
    return formatFrames(frameRanges(typed));
  }
  // SLEAP's window writes a range as `0,-99`.
  const parsed = parseFrames(typed.replace(/, *-/, "-"));
  if (parsed.ok) return formatFrames(parsed.value);
  throw new UsageError(`--frames: ${parsed.reason}`);
}
