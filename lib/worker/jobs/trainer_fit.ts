/**
 * Checks a job's uploaded files against its trainer. A client states their need before the upload, but
 * an earlier release does not, and a file may have changed since.
 */

import { join, posix } from "node:path";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { TrainerNeed } from "../../protocol/job/run.ts";
import { labelsAmong, labelsNeed, readModelsNeed } from "../../sleap/labels/input_need.ts";
import { labelsUse } from "../../sleap/runner/labels_use.ts";
import { sleapNn } from "../../sleap/runner/sleap_nn.ts";
import { needRefusal } from "../../sleap/runner/sleap_nn_refusal.ts";
import { isAtLeast, NEXT_GENERATION } from "../../sleap/runner/sleap_nn_version.ts";
import { count } from "../../text/amount.ts";
import type { WorkerSearch } from "../inputs/worker_videos.ts";

/**
 * Returns the labels that must be converted for sleap-nn `version`, each with a note for the job's log.
 *
 * @throws {Error} If the inputs need a newer version, or cannot be read.
 */
export async function fitInputsToTrainer(
  spec: JobSpec,
  version: string | undefined,
  { uploads, reader }: Pick<WorkerSearch, "uploads" | "reader">,
): Promise<ReadonlyMap<string, string>> {
  const conversions = new Map<string, string>();
  if (spec.runner !== sleapNn.name) return conversions;
  const requireMet = (need: TrainerNeed | undefined) => {
    const refusal = needRefusal(need, version);
    if (refusal !== undefined) throw new Error(refusal);
  };
  const files = uploads.paths.map((path) => ({ path, local: join(uploads.folder, path) }));
  requireMet(await readModelsNeed(spec, files));
  if (isAtLeast(version, NEXT_GENERATION)) return conversions;
  for (const { path, local } of await labelsAmong(spec, files)) {
    const survey = await reader.surveyFormat(local, labelsUse(spec));
    if (survey === undefined) continue;
    requireMet(labelsNeed(path, survey));
    const note = `Converted ${posix.basename(path)} from format 3.0 for this worker's sleap-nn`;
    const occluded = `, which treats ${
      count(survey.occludedPoints, "occluded point")
    } as not visible`;
    conversions.set(path, survey.occludedPoints === 0 ? note : note + occluded);
  }
  return conversions;
}
