/** Reads which sleap-nn the models among a job's inputs need. Laptops, keepers and workers all ask. */

import { posix } from "node:path";
import { readText, TextFileError } from "../../os/disk/text_file.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { TrainerNeed } from "../../protocol/job/run.ts";
import { greatestNeed, modelNeed } from "../runner/model_need.ts";
import { sleapNn } from "../runner/sleap_nn.ts";
import { NEXT_GENERATION } from "../runner/sleap_nn_version.ts";
import { type InputFile, InputRefused } from "./input_bundle.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "./model_metrics.ts";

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
