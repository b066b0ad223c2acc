/** Provides labels, configurations and error matchers for tests of `train` and `track` requests. */

import { match } from "node:assert/strict";
import { join } from "node:path";
import { UsageError } from "../../lib/base/usage_error.ts";
import { exitCodeOf } from "../../lib/cli/terminal/exit_code.ts";
import type { PreparedJob } from "../../lib/planning/input_option.ts";
import type { TrackingOptions } from "../../lib/planning/tracking_request.ts";
import type { TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { writeSamplePackage } from "../../lib/sleap/labels/sample/label_writer.ts";

/** The default options of `train`, which tests override. */
export const TRAINING: TrainingOptions = {
  file: "",
  moreFiles: [],
  runner: "sleap-nn",
  configs: [],
  epochs: undefined,
  batchSize: undefined,
  learningRate: undefined,
  runName: undefined,
  valLabels: [],
  resume: undefined,
  predict: false,
  maps: [],
};

/** The default options of `track`. */
export const TRACKING: TrackingOptions = {
  file: "",
  runner: "sleap-nn",
  models: [],
  batchSize: undefined,
  peakThreshold: undefined,
  only: undefined,
  excludeUserLabeled: false,
  frames: undefined,
  videoIndex: undefined,
  exports: [],
  options: {},
  runName: undefined,
  maps: [],
};

/** Returns a configuration for `model`, anchored at `part`. */
export function configOf(model: string, part = "head"): string {
  return [
    "data_config: {}",
    "model_config:",
    "  backbone_config: unet",
    "  head_configs:",
    `    ${model}:`,
    "      confmaps:",
    `        anchor_part: ${part}`,
    "trainer_config: {}",
    "",
  ].join("\n");
}

/** Returns a matcher for a usage error with that exit code and message. */
export function isUsageError(exitCode: number, message: RegExp): (error: unknown) => boolean {
  return (error: unknown) => {
    if (!(error instanceof UsageError)) return false;
    match(error.message, message);
    return exitCodeOf(error.kind) === exitCode;
  };
}

/** Writes a package of three labelled frames, and returns its path. Each seed gives other frames. */
export async function samplePackage(folder: string, seed = 1): Promise<string> {
  const file = join(folder, "fly.pkg.slp");
  await Deno.mkdir(folder, { recursive: true });
  await writeSamplePackage(file, { frames: 3, seed, width: 48, height: 48 });
  return file;
}

/** Returns the text of a job's notes, one to a line. */
export function notesOf({ notes }: Pick<PreparedJob, "notes">): string {
  return notes.map(({ text }) => text).join("\n");
}
