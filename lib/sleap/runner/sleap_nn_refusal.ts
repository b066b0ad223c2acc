/** Says why a worker's sleap-nn must not run a job. */

import { NEWEST_LISTED, unknownKeyFault } from "../config/config_keys.ts";
import { installAdvice } from "../config/install_advice.ts";
import { settingsIn } from "../config/legacy_config.ts";
import { readTrainingConfig } from "../config/training_config.ts";
import { valueAt } from "../config/yaml_text.ts";
import { framesFault } from "./frame_selection.ts";
import { needsOwnFilters } from "./prediction_filter.ts";
import type { Executables, InstalledProgram } from "./runner_command.ts";
import { type ModelRun, predictionOptionArgs } from "./sleap_nn_command.ts";
import type { TrackingRequest, Training } from "./sleap_nn_job.ts";
import { predictionSettingsOf } from "./sleap_nn_prediction.ts";
import { trainerPythonOf, trainerVersionOf } from "./sleap_nn_program.ts";
import { canShard, knownBugFault, versionFault } from "./sleap_nn_version.ts";

const PRETRAINED_BACKBONE = ["model_config", "backbone_config", "pretrained"];

export function pinRefusal(
  { trainer_version: wanted }: Training | TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  const version = trainerVersionOf(executables);
  if (wanted === undefined || wanted === version) return undefined;
  const others = (executables.otherTrainers ?? []).flatMap((other) => other.version ?? []);
  return `The job must run on sleap-nn ${wanted}, but the worker has ` +
    `${[version ?? "an unknown version", ...others].join(", ")}; ${installAdvice(wanted)}`;
}

/** Models predict together only as the two steps of a top-down pipeline. */
export function pipelineRefusal(
  modelCount: number,
  executables: Omit<Executables, "self">,
): string | undefined {
  const version = trainerVersionOf(executables);
  if (version === undefined || modelCount < 2) return undefined;
  return knownBugFault(version, ["top_down_prediction"]);
}

export function shardRefusal(
  { shards }: TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  const isAble = trainerPythonOf(executables) !== undefined &&
    canShard(trainerVersionOf(executables));
  if (shards === undefined || isAble) return undefined;
  return "Shards need sleap-nn 0.3.1 or newer, installed with uv, pip or conda; " +
    `${installAdvice(NEWEST_LISTED)}, or add --shards off`;
}

export function filterRefusal(
  spec: TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  const isAble = trainerPythonOf(executables) !== undefined;
  if (isAble || !needsOwnFilters(spec, trainerVersionOf(executables))) return undefined;
  return "sleap-nn must be installed with uv, pip or conda to filter existing predictions, but " +
    "this worker uses a custom program; remove the filter options";
}

export function predictionRefusal(
  spec: Training | TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  return predictionSettingsOf(spec).map(({ frames, ...prediction }) =>
    framesFault(frames, trainerPythonOf(executables) !== undefined) ??
      versionFault(trainerVersionOf(executables), predictionOptionArgs(prediction))
  ).find(Boolean);
}

/**
 * The client has checked them too, to report lines in its own files, but a worker trusts no client.
 */
export function configRefusal(
  models: readonly ModelRun[],
  program: InstalledProgram | undefined,
): string | undefined {
  const installed = program?.version;
  for (const { config: { text }, replaced, index } of models) {
    const config = readTrainingConfig(text, { replaced });
    if ("message" in config) {
      return `${config.message} (configuration ${index + 1}, line ${config.line})`;
    }
    const fault = versionFault(installed, [config.modelType]);
    if (fault !== undefined) return fault;
    if (config.isLegacy && program?.python === undefined) {
      return "The configuration is from SLEAP 1.4 or older, and this worker's sleap-nn cannot " +
        "convert it; export it again in SLEAP 1.5 or newer";
    }
    if (installed === undefined) continue;
    const isChecked = !config.isLegacy && program?.isFromSource !== true;
    const unknown = isChecked ? unknownKeyFault(text, installed) : undefined;
    if (unknown !== undefined) {
      const place = models.length === 1 ? "The configuration" : `Configuration ${index + 1}`;
      return `${place} (${config.modelType}), line ${unknown.line}: ${unknown.message}`;
    }
    if (program?.lacksTransformers && valueAt(settingsIn(text), PRETRAINED_BACKBONE)) {
      return "A pretrained backbone needs the package transformers, which this worker's sleap-nn " +
        "lacks; install sleap-nn[backbones] in its environment and restart the worker, or choose " +
        "another backbone";
    }
    const bug = config.modelType === "multi_class_topdown"
      ? knownBugFault(installed, ["multi_class_topdown_training"])
      : undefined;
    if (bug !== undefined) return bug;
  }
  return undefined;
}
