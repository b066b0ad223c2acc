/** Reads the configurations that sleap-nn has saved with a job's models and checkpoints. */

import { dirname, join } from "node:path";
import { readText, TextFileError } from "../../os/disk/text_file.ts";
import { boundedParse } from "../../protocol/decoding/bounded_parse.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "../../sleap/labels/model_metrics.ts";
import { trackingSchema, trainingSchema } from "../../sleap/runner/sleap_nn_job.ts";
import type { OriginalJob } from "./job_request.ts";

/** Returns those of a prediction's models, as far as they are on this computer. */
export function modelConfigs({ spec, others = [] }: OriginalJob): Promise<string[]> {
  const { models = [] } = boundedParse(spec, trackingSchema).data ?? {};
  const paths = models.map((model) => `${model}/${TRAINING_CONFIG}`);
  return readConfigs(others.filter(({ path }) => paths.includes(path)).map(({ local }) => local));
}

/** Returns those beside the checkpoints that a training resumes. */
export function checkpointConfigs({ spec, others = [] }: OriginalJob): Promise<string[]> {
  const { resume_ckpt, next_resume_ckpts = [] } = boundedParse(spec, trainingSchema).data ?? {};
  const resumed = others.filter(({ path }) => [resume_ckpt, ...next_resume_ckpts].includes(path));
  return readConfigs(resumed.map(({ local }) => join(dirname(local), TRAINING_CONFIG)));
}

/** Skips missing files: a checkpoint may have been copied out of its folder. */
async function readConfigs(paths: readonly string[]): Promise<string[]> {
  const texts: string[] = [];
  for (const path of paths) {
    try {
      texts.push(await readText(path, CONFIG_TEXT));
    } catch (error) {
      if (!(error instanceof TextFileError)) throw error;
    }
  }
  return texts;
}
