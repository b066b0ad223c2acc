/** Tells the user what a training will use. */

import { detail, notice, type UserNote } from "../base/note.ts";
import { shownPath } from "../os/shown_path.ts";
import { takesNegativeFrames } from "../sleap/config/default_config.ts";
import { settingsIn } from "../sleap/config/legacy_config.ts";
import { isReported } from "../sleap/config/wandb.ts";
import { valueAt } from "../sleap/config/yaml_text.ts";
import type { PackageDetails } from "../sleap/labels/training_package.ts";
import { count, formatBytes } from "../text/amount.ts";
import { omittedLabelsNotes } from "./config_paths.ts";
import { labelsName } from "./input_option.ts";
import { networkWarnings } from "./network_view.ts";
import type { TrainedModels } from "./result_place.ts";
import { type CompleteOptions, localPathsOf, type ModelConfig } from "./training_inputs.ts";
import type { TrainingPlan } from "./training_plan.ts";

/** The user's API key is never sent to a worker (docs/dev/runs.md#running-sleap-nn). */
const REPORTED_LATER =
  "Weights & Biases: the run is logged offline and downloaded with the results. " +
  "Upload it afterwards with `wandb sync`.";

export async function trainingNotes(
  { file, resume, sweep = [] }: CompleteOptions,
  { bundle, info, more, validation, labels, configs, named, checkpoints, data, prediction }:
    TrainingPlan,
  runs: TrainedModels["sweptRuns"],
): Promise<UserNote[]> {
  const allLabels = localPathsOf([...labels.training, ...labels.validation, ...labels.test]);
  const resumed = checkpoints.flatMap((one) => one ? `Resuming from ${shownPath(one.local)}` : []);
  return [
    labelsNote("Labels", labelsName(file, bundle), info),
    ...more.map((each) => labelsNote("Labels", each.input.local, each.details)),
    ...validation.map((each) => labelsNote("Validation", each.input.local, each.details)),
    ...omittedLabelsNotes(configs, allLabels).map(notice),
    ...(data.set?.notes ?? []).map(notice),
    ...configs.map(configNote),
    ...negativeFrameNotes(configs, [info, ...more.map(({ details }) => details)]),
    ...(await networkWarnings(configs, localPathsOf(labels.training), sweep)).map(notice),
    ...named.map(({ key, input }) => notice(`Including ${shownPath(input.local)} (${key})`)),
    ...prediction.notes.map(notice),
    ...runs === undefined ? [] : [notice(`Sweep of ${count(runs.length, "run")}`)],
    // Without --resume, it is the configuration that has chosen the checkpoint.
    ...resumed.map(resume.length > 0 ? detail : notice),
    ...configs.some(({ text }) => isReported(text)) ? [notice(REPORTED_LATER)] : [],
  ];
}

function configNote({ file, modelType, conversion }: ModelConfig): UserNote {
  const text = `Configuration ${file}: ${modelType}`;
  return conversion ? notice(`${text}, with all frames converted to ${conversion}`) : detail(text);
}

/** A configuration that sets the key has made its own choice. */
function negativeFrameNotes(
  configs: readonly ModelConfig[],
  labels: readonly PackageDetails[],
): UserNote[] {
  const frames = labels.reduce((sum, { negativeFrames }) => sum + negativeFrames, 0);
  const key = "data_config.use_negative_frames";
  return configs
    .filter(({ modelType }) => frames > 0 && takesNegativeFrames(modelType))
    .filter(({ text }) => valueAt(settingsIn(text), key.split(".")) === undefined)
    .map(({ file }) =>
      notice(
        `${file} leaves out ${count(frames, "frame")} marked as empty. ` +
          `To learn from such frames, set ${key} to true.`,
      )
    );
}

function labelsNote(
  what: string,
  file: string,
  { labelledFrames, nodes, bytes }: PackageDetails,
): UserNote {
  const contents = `${count(labelledFrames, "labelled frame")}, ${count(nodes.length, "keypoint")}`;
  return detail(`${what} ${file}: ${contents}, ${formatBytes(bytes)}`);
}
