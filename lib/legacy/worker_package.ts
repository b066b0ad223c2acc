/** Lays out a prepared job as the package that the Python original's worker runs. */

import { quote } from "../base/text.ts";
import { badInput, UsageError } from "../base/usage_error.ts";
import type { PreparedJob } from "../planning/input_option.ts";
import { overrideOf } from "../sleap/config/hydra_override.ts";
import { editYaml } from "../sleap/config/yaml_text.ts";
import type { RunnerPaths } from "../sleap/runner/runner_command.ts";
import { modelsOf } from "../sleap/runner/sleap_nn_models.ts";
import { isLegacy, predictionArgs, trainingArgs } from "../sleap/runner/sleap_nn_command.ts";
import { trackingSchema, trainingSchema } from "../sleap/runner/sleap_nn_job.ts";
import type { ZipEntry } from "./zip_file.ts";

/** The folder in the package that the worker sends back. It puts models there regardless. */
export const RESULTS_FOLDER = "models";

/** The worker runs sleap-nn in the package's folder. */
const PATHS: RunnerPaths = {
  inputOf: (path) => `inputs/${path}`,
  output: RESULTS_FOLDER,
  texts: ".",
  names: "",
};
/** The worker overrides these too, which Hydra refuses if the configuration lacks them. */
const LOADER_KEYS = ["train_data_loader", "val_data_loader"]
  .map((loader) => `trainer_config.${loader}.num_workers=0`);

/**
 * The package's entries, relative to its folder.
 *
 * @throws {UsageError} If an old worker cannot run the job.
 */
export function packageEntries(
  { spec, packagePath, others, videos = [] }: PreparedJob,
): ZipEntry[] {
  if (videos.some(({ isNeeded }) => isNeeded)) {
    throw badInput(
      "An old worker cannot use labels with external videos. Export a .pkg.slp file with the " +
        "frames, or give the video itself to `track`.",
    );
  }
  const inputs = [{ path: spec.package, local: packagePath }, ...others]
    .map(({ path, local }) => ({ path: PATHS.inputOf(path), local }));
  const texts = spec.kind === "train" ? trainingTexts(spec) : trackingTexts(spec);
  return [...inputs, ...texts, { path: RESULTS_FOLDER }];
}

/** The worker takes only the configuration's name from the script, so options go into the YAML. */
function trainingTexts(spec: unknown): ZipEntry[] {
  const training = trainingSchema.parse(spec);
  const configs = modelsOf(training).map((model) => {
    if (isLegacy(model)) {
      throw badInput(
        "An old worker cannot convert a SLEAP 1.4 configuration. Export it again in SLEAP 1.5 or newer.",
      );
    }
    const overrides = trainingArgs(training, PATHS, model).filter((arg) => arg.startsWith("++"));
    const edits = [...overrides, ...LOADER_KEYS].flatMap((arg) => overrideOf(arg) ?? []);
    return { path: `${model.name}.yaml`, text: editYaml(model.config.text, edits) };
  });
  const commands = configs.map(({ path }) => ["train", "--config-name", path, "--config-dir", "."]);
  return [...configs, { path: "train-script.sh", text: script(commands) }];
}

function trackingTexts(spec: unknown): ZipEntry[] {
  const tracking = trackingSchema.parse(spec);
  const models = tracking.models.map(PATHS.inputOf);
  const options = { output: RESULTS_FOLDER, settings: tracking, version: undefined };
  const command = predictionArgs(PATHS.inputOf(tracking.package), models, options);
  return [{ path: "track-script.sh", text: script([command]) }];
}

function script(commands: readonly (readonly string[])[]): string {
  const spaced = commands.flat().find((word) => /\s/.test(word));
  if (spaced !== undefined) {
    throw new UsageError(`An old worker cannot use ${quote(spaced)}. Remove the spaces from it.`);
  }
  return commands.map((words) => `sleap-nn ${words.join(" ")}\n`).join("");
}
