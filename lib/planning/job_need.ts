/** Adds to a job's specification what its inputs require of a worker's sleap-nn. */

import { inputFiles } from "../remote/run/job_request.ts";
import { checkpointConfigs } from "../remote/run/saved_configs.ts";
import { readModelsNeed } from "../sleap/labels/input_need.ts";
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
  const { spec } = job;
  if (spec.runner !== sleapNn.name) return job;
  const need = greatestNeed([
    job.published?.trainer_need,
    await asUsageError(job.packagePath, () => readModelsNeed(spec, inputFiles(job))),
    ...(await checkpointConfigs(job)).map((config) => modelNeed({ names: [], config })),
  ]);
  return { ...job, spec: { ...spec, ...need && { trainer_need: need } } };
}
