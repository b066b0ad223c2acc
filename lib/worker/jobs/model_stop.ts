/** Requests to stop one of a job's models. They are files, so they survive a restart of the worker. */

import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { runnerJobOf } from "../../sleap/runner/registry.ts";
import type { RunnerJob } from "../../sleap/runner/runner.ts";

/**
 * Asks a running job to stop the model with that index. Returns the reason if that is not possible.
 *
 * @throws {Error} If the job's folder cannot be read or written.
 */
export async function requestModelStop(
  folder: JobFolder,
  model: number,
): Promise<string | undefined> {
  const spec = await folder.spec();
  const models = spec && runnerJobOf(spec).models;
  if (models === undefined) {
    return "The job does not train several models in order. Stop the whole job instead.";
  }
  const name = models[model]?.name;
  if (name === undefined) return `The job has no model ${model + 1}; it trains ${models.length}`;
  const files = folder.modelStopFiles(model);
  if (pathExistsSync(files.ended)) return `The ${name} model has already finished training`;
  if (!pathExistsSync(files.started)) return `The ${name} model has not started training yet`;
  await Deno.writeTextFile(files.request, "");
  return undefined;
}

/** Returns the models that were asked to stop. */
export function stoppedModels(
  folder: JobFolder,
  { models = [] }: RunnerJob,
): NonNullable<RunnerJob["models"]> {
  return models.filter((_, model) => pathExistsSync(folder.modelStopFiles(model).request));
}
