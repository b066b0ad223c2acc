/** Checks whether a worker can run a job at all, without reading any files. */

import type { JobSpec } from "../../../protocol/job/job_spec.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import { isExportOnly } from "../../../sleap/runner/prediction_export.ts";
import { runnerCalled } from "../../../sleap/runner/registry.ts";
import type { Executables } from "../../../sleap/runner/runner_command.ts";
import { trainerRefusal } from "../../../sleap/runner/trainer_choice.ts";
import type { Refused } from "../slot/refusal.ts";
import type { JobConditions } from "./pending_request.ts";

/** Maximum total size of one job's inputs. */
const INPUT_BYTES_MAX = 256 * 1024 ** 3;

/** What a worker can run. */
export interface Offer {
  /** The names of its runners. */
  readonly runners: readonly string[];
  /** Number of slots, one per GPU. Defaults to 1. */
  readonly slotCount?: number | undefined;
  /** How many runs may continue without a GPU. Defaults to 0. */
  readonly cpuSlotCount?: number | undefined;
  readonly executables: Omit<Executables, "self">;
}

/**
 * Returns why the worker refuses the job, or `undefined` if it can run it. A failed GPU or trainer
 * is reported first, because no change to the job would help.
 */
export function refusalFor(
  spec: JobSpec,
  inputs: Manifest,
  { runners, executables, slotCount = 1 }: Offer,
  { gpuFault, trainerFault, trainerChange }: JobConditions = {},
): Refused | undefined {
  if (gpuFault !== undefined && !isExportOnly(spec)) return { code: "closed", reason: gpuFault };
  if (trainerChange !== undefined) {
    return { code: "no_runner", reason: trainerChange, isTemporary: true };
  }
  if (trainerFault !== undefined) {
    const reason = `${spec.runner} failed its self-test on the worker: ${trainerFault}`;
    return { code: "no_runner", reason, isTemporary: true };
  }
  const runner = runners.includes(spec.runner) ? runnerCalled(spec.runner) : undefined;
  if (runner === undefined) {
    const has = runners.join(", ") || "none";
    return {
      code: "no_runner",
      reason: `The worker does not have the runner ${spec.runner} (available: ${has})`,
    };
  }
  const unsuitable = (reason: string): Refused => ({ code: "unsuitable", reason });
  const fault = runner.faultOf(spec);
  if (fault !== undefined) {
    return unsuitable(`The job is not valid for the worker's ${runner.name} runner: ${fault}`);
  }
  if ((spec.gpus ?? 1) > slotCount) {
    return unsuitable(`The job needs ${spec.gpus} GPUs, but the worker has ${slotCount}`);
  }
  const job = runner.jobOf(spec);
  const absent = job.inputs.find(({ path: name }) =>
    !inputs.files.some(({ path }) => path === name || path.startsWith(`${name}/`))
  );
  if (absent !== undefined) {
    return unsuitable(`The ${absent.what} ${absent.path} is missing from the job's inputs`);
  }
  const bytes = inputs.files.reduce((sum, file) => sum + file.bytes, 0);
  if (bytes > INPUT_BYTES_MAX) {
    const reason = `The inputs are too large: ${bytes} bytes (maximum ${INPUT_BYTES_MAX})`;
    return { code: "too_large", reason };
  }
  const refusal = trainerRefusal(job, spec, executables);
  return refusal === undefined ? undefined : unsuitable(refusal);
}
