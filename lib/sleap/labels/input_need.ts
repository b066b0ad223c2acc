/** Reads which sleap-nn a job's inputs need. Laptops, keepers and workers all ask. */

import { posix } from "node:path";
import { readText, TextFileError } from "../../os/disk/text_file.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { NEED_REASON_MAX, type TrainerNeed } from "../../protocol/job/run.ts";
import { greatestNeed, modelNeed } from "../runner/model_need.ts";
import { runnerJobOf } from "../runner/registry.ts";
import { sleapNn } from "../runner/sleap_nn.ts";
import { NEXT_GENERATION } from "../runner/sleap_nn_version.ts";
import { type InputFile, InputRefused } from "./input_bundle.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "./model_metrics.ts";
import type { FormatSurvey } from "./slp/format_loss.ts";
import { isLabels } from "./slp/signature.ts";

const EXPORT_METADATA = "export_metadata.json";

/**
 * Returns the need of the job's models and pretrained weights, as far as they are among `files`.
 *
 * @throws {InputRefused} If a model's configuration cannot be read.
 */
export async function readModelsNeed(
  spec: JobSpec,
  files: readonly InputFile[],
): Promise<TrainerNeed | undefined> {
  if (spec.runner !== sleapNn.name) return undefined;
  const needs: (TrainerNeed | undefined)[] = [];
  for (const input of sleapNn.jobOf(spec).inputs) {
    const within = files.filter(({ path }) => posix.dirname(path) === input.path);
    if (within.length > 0) needs.push(await readModelNeed(within));
    else if (input.path.endsWith(".safetensors")) {
      needs.push({ version: NEXT_GENERATION, reason: "it starts from a .safetensors file" });
    }
  }
  return greatestNeed(needs);
}

/** Returns those of `files` that the job may open as labels. */
export async function labelsAmong(
  spec: JobSpec,
  files: readonly InputFile[],
): Promise<InputFile[]> {
  const named = runnerJobOf(spec).inputs.filter(({ isLabels }) => isLabels);
  const labels: InputFile[] = [];
  for (const file of files.filter(({ path }) => named.some((one) => one.path === path))) {
    if (await isLabels(file.local)) labels.push(file);
  }
  return labels;
}

/** Returns the need of the labels at `path`, if they would lose something in an older format. */
export function labelsNeed(path: string, { loss }: FormatSurvey): TrainerNeed | undefined {
  if (loss === undefined) return undefined;
  const reason = `only SLEAP's format 3.0 can hold all of ${posix.basename(path)}: it has ${loss}`;
  return { version: NEXT_GENERATION, reason: reason.slice(0, NEED_REASON_MAX).toWellFormed() };
}

/**
 * Returns the need of the model that consists of `files`.
 *
 * @throws {InputRefused} If its configuration cannot be read.
 */
export async function readModelNeed(files: readonly InputFile[]): Promise<TrainerNeed | undefined> {
  const places = new Map(files.map(({ path, local }) => [posix.basename(path), local]));
  const textOf = async (name: string) => {
    const local = places.get(name);
    return local && await readText(local, CONFIG_TEXT).catch((error: unknown) => {
      throw error instanceof TextFileError ? new InputRefused(error.message) : error;
    });
  };
  return modelNeed({
    names: [...places.keys()],
    config: await textOf(TRAINING_CONFIG) ?? "",
    exportMetadata: await textOf(EXPORT_METADATA),
  });
}
