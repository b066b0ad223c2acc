/** Converts a `sleap-train` command line to a job, with the meaning that it has in SLEAP 1.6.6. */

import { statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { quote } from "../base/text.ts";
import { UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { type ClickLine, readClickLine } from "../planning/click_line.ts";
import { readConfig } from "../planning/config_option.ts";
import { asUsageError } from "../planning/input_option.ts";
import { readVideos } from "../sleap/labels/slp/video_list.ts";
import { nameOf } from "../sleap/runner/foreign_path.ts";
import { DEVICE_OPTIONS } from "./sleap_track_line.ts";
import { openTrainingProfile } from "./training_profile.ts";
import { trainingCall } from "./train_call.ts";
import type { TrainerCall } from "./trainer_call.ts";

const GRAMMAR = {
  options: {
    video_paths: 1,
    val_labels: 1,
    test_labels: 1,
    base_checkpoint: 1,
    save_viz: 0,
    keep_viz: 0,
    zmq: 0,
    run_name: 1,
    prefix: 1,
    suffix: 1,
    ...DEVICE_OPTIONS,
  },
  aliases: { "--val": "val_labels", "--test": "test_labels" },
};

/**
 * @param gpus The number of GPUs.
 * @throws {UsageError} If the arguments or the configuration are invalid.
 */
export async function sleapTrainCall(args: readonly string[], gpus?: number): Promise<TrainerCall> {
  const line = readClickLine(args, GRAMMAR);
  const text = (name: string) => line.options.get(name)?.at(-1);
  const [config, labels, stray] = line.positionals;
  if (config === undefined || stray !== undefined) {
    throw new UsageError("Give one configuration and its labels: `sleap-train CONFIG LABELS.slp`.");
  }
  const profile = openTrainingProfile(await readConfig(config), config);
  const file = labels ?? onlyLabels(profile.trainingLabels, config);
  const validation = text("val_labels");
  const weights = text("base_checkpoint");
  if (weights !== undefined && !/\.(ckpt|h5)$/.test(weights)) {
    throw new UsageError(
      `--base_checkpoint takes a model's best.ckpt or best_model.h5, not ${quote(weights)}.`,
    );
  }
  const runName = runNameOf(line, profile.trainer.run_name);
  const hasViz = line.options.has("save_viz");
  const configText = profile.edited({
    labels: file,
    validation: validation ?? null,
    test: text("test_labels"),
    weights,
    savesViz: hasViz || undefined,
    keepsViz: line.options.has("keep_viz") || undefined,
  });
  const valLabels = validation === undefined ? [] : [validation];
  const movedVideos = await foundVideos([file, ...valLabels], text("video_paths"));
  const call = trainingCall(
    { config, configText, file, moreFiles: [], valLabels, movedVideos, gpus },
    {
      ...profile.trainer,
      run_name: runName,
      ...(hasViz && { visualize_preds_during_training: true }),
      ...(!line.options.has("zmq") && { zmq: undefined }),
    },
  );
  const { ignoredRunName, validationLabels: [ignoredLabels] } = profile;
  const warnings = [
    validation === undefined && ignoredLabels !== undefined &&
    `the validation labels in ${config} are not used. Add --val_labels ${quote(ignoredLabels)}`,
    !line.options.has("run_name") && ignoredRunName !== undefined &&
    `the run name in ${config} is not used. Add --run_name ${quote(ignoredRunName)}`,
  ].flatMap((text) => text ? `Warning: As in SLEAP 1.6.6, ${text}.` : []);
  return { ...call, warnings };
}

function onlyLabels([file, ...more]: readonly string[], config: string): string {
  if (file !== undefined && more.length === 0) return file;
  throw new UsageError(`Name the labels to train on: \`sleap-train ${config} LABELS.slp\`.`);
}

function runNameOf({ options }: ClickLine, configured: string | undefined): string | undefined {
  const [name = configured, prefix = "", suffix = ""] = ["run_name", "prefix", "suffix"]
    .map((option) => options.get(option)?.at(-1));
  if (name !== undefined) return `${prefix}${name}${suffix}` || undefined;
  if (prefix === "" && suffix === "") return undefined;
  throw new UsageError(
    `${prefix ? "--prefix" : "--suffix"} needs a run name. Add --run_name NAME.`,
  );
}

/**
 * Looks for each missing video by its name in the folders of `--video-paths`, in order. A file there
 * stands for its folder.
 */
async function foundVideos(labels: readonly string[], typed = ""): Promise<PathMap[]> {
  const folders = typed.split(",").filter((path) => path !== "")
    .map((path) => isVisibleSync(path) && statSync(path).isFile() ? dirname(path) : path);
  const maps: PathMap[] = [];
  for (const file of folders.length === 0 ? [] : labels) {
    for (const { files: [from, ...more] } of await asUsageError(file, () => readVideos(file))) {
      if (from === undefined || more.length > 0) continue;
      if (isVisibleSync(from) || isVisibleSync(join(dirname(file), nameOf(from)))) continue;
      const to = folders.map((folder) => resolve(folder, nameOf(from))).find(isVisibleSync);
      if (to !== undefined) maps.push({ from, to });
    }
  }
  return maps;
}
