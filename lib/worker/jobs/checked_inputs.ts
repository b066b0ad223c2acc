/**
 * Checks the checkpoints among a job's inputs before its trainer starts.
 *
 * PyTorch is told to load only weights, but its older versions make exceptions, and so do Lightning's.
 * This check covers those, and gives a clearer error.
 */

import { join } from "node:path";
import type { Sha256 } from "../../base/id.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { STOPPED_FRAMES_PATH, withoutCheckpoints } from "../../protocol/job/checkpoint.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import {
  findCodeInCheckpoints,
  isCheckpointName,
} from "../../sleap/labels/model_code/model_files.ts";
import { runnerCalled, runnerJobOf } from "../../sleap/runner/registry.ts";

/** Checkpoints that are remembered. Lower: jobs that alternate check their models again. */
const REMEMBERED_MAX = 256;

export class CheckedInputs {
  /** The digests of the checkpoints that have passed. Each video of a batch has the same ones. */
  readonly #passed = new Set<Sha256>();

  /** @throws {Error} If a checkpoint is more than weights, or cannot be read. */
  async requireWeightsOnly(
    spec: JobSpec,
    folder: Pick<JobFolder, "inputs" | "manifest">,
  ): Promise<void> {
    if (runnerCalled(spec.runner)?.program === undefined) return;
    const inputs = await folder.manifest();
    if (inputs === undefined) throw new Error("The list of the job's inputs is missing");
    const named = runnerJobOf(spec).inputs.filter(({ isCheckpoint }) => isCheckpoint);
    // The files from which a moved run resumes have formats of our own.
    const submitted = new Set(withoutCheckpoints(inputs).files);
    const unchecked = inputs.files.filter((file) => {
      const { path, sha256 } = file;
      const isModel = isCheckpointName(path) && submitted.has(file) && path !== STOPPED_FRAMES_PATH;
      return (isModel || named.some((one) => one.path === path)) && !this.#passed.has(sha256);
    });
    const code = await findCodeInCheckpoints(
      unchecked.map(({ path }) => ({ path, local: join(folder.inputs, path) })),
    );
    if (code !== undefined) {
      throw new Error(
        `A checkpoint may hold only weights, but ${code}. Use another model, or save the file ` +
          "again (see docs/training.md#weights-only).",
      );
    }
    if (this.#passed.size > REMEMBERED_MAX) this.#passed.clear();
    for (const { sha256 } of unchecked) this.#passed.add(sha256);
  }
}
