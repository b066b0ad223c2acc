/** Adds to a job's specification what its inputs require of a worker's sleap-nn. */

import { badInput } from "../base/usage_error.ts";
import type { TrainerNeed } from "../protocol/job/run.ts";
import { inputFiles } from "../remote/run/job_request.ts";
import { checkpointConfigs } from "../remote/run/saved_configs.ts";
import { labelsAmong, labelsNeed, readModelsNeed } from "../sleap/labels/input_need.ts";
import { demo } from "../sleap/runner/demo.ts";
import { labelsUse } from "../sleap/runner/labels_use.ts";
import { greatestNeed, modelNeed } from "../sleap/runner/model_need.ts";
import { sleapNn } from "../sleap/runner/sleap_nn.ts";
import { asUsageError, type PreparedJob } from "./input_option.ts";

/**
 * Returns the job with the fields by which a worker refuses it before the upload. A job that every
 * worker can run gets none, because a worker of an earlier release refuses unknown fields.
 *
 * @throws {UsageError} If an input cannot be read.
 */
export async function withTrainerNeed(job: PreparedJob): Promise<PreparedJob> {
  const { spec, packagePath } = job;
  if (spec.runner !== sleapNn.name && spec.runner !== demo.name) return job;
  const labels = await asUsageError(packagePath, () => format3Needs(job));
  if (spec.runner === demo.name && labels.length > 0) {
    throw badInput(
      `The demo runner cannot read ${packagePath}, which is in SLEAP's format 3.0. Use sleap-nn.`,
    );
  }
  const need = greatestNeed([
    ...labels,
    job.published?.trainer_need,
    await asUsageError(packagePath, () => readModelsNeed(spec, inputFiles(job))),
    ...(await checkpointConfigs(job)).map((config) => modelNeed({ names: [], config })),
  ]);
  const fields = {
    ...need && { trainer_need: need },
    ...labels.length > 0 && { labels_format: 3 },
  };
  return { ...job, spec: { ...spec, ...fields } };
}

/** Returns the need of each labels file in format 3, which is `undefined` if it can be converted. */
async function format3Needs(job: PreparedJob): Promise<(TrainerNeed | undefined)[]> {
  const needs: (TrainerNeed | undefined)[] = [];
  for (const { path, local } of await labelsAmong(job.spec, inputFiles(job))) {
    const { surveyFormat } = await import("../sleap/labels/slp/format_loss.ts");
    const survey = await surveyFormat(local, labelsUse(job.spec));
    if (survey !== undefined) needs.push(labelsNeed(path, survey));
  }
  return needs;
}
