/** Says why a worker's sleap-nn must not run a job. */

import type { TrainerNeed } from "../../protocol/job/run.ts";
import { unknownKeyFault } from "../config/config_keys.ts";
import { installAdvice } from "../config/install_advice.ts";
import { settingsIn } from "../config/legacy_config.ts";
import { readTrainingConfig } from "../config/training_config.ts";
import { writerVersion } from "../config/writer_version.ts";
import { valueAt } from "../config/yaml_text.ts";
import { greatestNeed } from "./model_need.ts";
import type { Executables, InstalledProgram } from "./runner_command.ts";
import { type ModelRun } from "./sleap_nn_command.ts";
import type { TrackingRequest, Training } from "./sleap_nn_job.ts";
import { PLAIN_TRAINER_VARIABLE, trainerPythonOf, trainerVersionOf } from "./sleap_nn_program.ts";
import { isAtLeast, isSupported, OLDEST_SUPPORTED } from "./sleap_nn_version.ts";

const PRETRAINED_BACKBONE = ["model_config", "backbone_config", "pretrained"];

/** Refuses a version other than the job's own, or one that is too old for its inputs. */
export function pinRefusal(
  { trainer_version: wanted, trainer_need: need, run }: Training | TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  const version = trainerVersionOf(executables);
  if (wanted === undefined || wanted === version) {
    return needRefusal(greatestNeed([need, run?.trainer_need]), version);
  }
  const others = (executables.otherTrainers ?? []).flatMap((other) => other.version ?? []);
  const advice = isSupported(wanted)
    ? installAdvice(wanted)
    : `submit it again for ${OLDEST_SUPPORTED} or newer`;
  return `The job must run on sleap-nn ${wanted}, but the worker has ` +
    `${[version ?? "an unknown version", ...others].join(", ")}; ${advice}`;
}

/** Returns why a worker with `version` cannot meet a need, and how to upgrade it. */
export function needRefusal(
  need: TrainerNeed | undefined,
  version: string | undefined,
): string | undefined {
  if (need === undefined || isAtLeast(version, need.version)) return undefined;
  return `The job needs sleap-nn ${need.version} or newer, because ${need.reason}. It would run ` +
    `on ${version ?? "an unknown version"}; ${installAdvice(need.version)}`;
}

/**
 * Refuses the job on a plain trainer if it needs one of our Python programs.
 *
 * @param needs Whether the job needs each ability, by a phrase that follows "cannot".
 */
export function plainRefusal(
  executables: Omit<Executables, "self">,
  needs: Readonly<Record<string, boolean>>,
): string | undefined {
  const need = Object.keys(needs).find((phrase) => needs[phrase]);
  if (need === undefined || trainerPythonOf(executables) !== undefined) return undefined;
  return `The worker runs sleap-nn as a plain command, so it cannot ${need}; restart it without ` +
    PLAIN_TRAINER_VARIABLE;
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
    if (installed === undefined) continue;
    const isChecked = !config.isLegacy && program?.isFromSource !== true;
    const unknown = isChecked ? unknownKeyFault(text, installed) : undefined;
    if (unknown !== undefined) {
      const place = models.length === 1 ? "The configuration" : `Configuration ${index + 1}`;
      const writer = writerVersion(text);
      const upgrade = writer === undefined || isAtLeast(installed, writer)
        ? ""
        : ` (to use this configuration of ${writer} unchanged, ${installAdvice(writer)})`;
      return `${place} (${config.modelType}), line ${unknown.line}: ${unknown.message}${upgrade}`;
    }
    if (program?.lacksTransformers && valueAt(settingsIn(text), PRETRAINED_BACKBONE)) {
      return "A pretrained backbone needs the package transformers, which this worker's sleap-nn " +
        "lacks; install sleap-nn[backbones] in its environment and restart the worker, or choose " +
        "another backbone";
    }
  }
  return undefined;
}
