/** Whether a job can be run by a worker at all, from what the worker says of itself. Knows no files. */

import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { runnerCalled } from "../runner/registry.ts";
import type { Executables } from "../runner/runner_command.ts";
import type { Refused } from "../slot/refusal.ts";
import type { JobConditions } from "./job_question.ts";

/** Bytes of inputs that a worker takes for one job. */
const INPUT_BYTES_MAX = 256 * 1024 ** 3;

/** What a worker can run. */
export interface Offer {
  /** The names of its runners. */
  readonly runners: readonly string[];
  /** How many slots it has, one for each GPU; 1 where left out. */
  readonly slotCount?: number | undefined;
  readonly executables: Omit<Executables, "self">;
}

/**
 * Why a worker with this offer does not take the job as things stand; `undefined` where it does. A GPU that
 * has failed comes first, and a trainer that has: nothing else helps.
 */
export function refusalFor(
  spec: JobSpec,
  inputs: Manifest,
  { runners, executables, slotCount = 1 }: Offer,
  { gpuFault, trainerFault }: JobConditions = {},
): Refused | undefined {
  if (gpuFault !== undefined) return { code: "closed", reason: gpuFault };
  if (trainerFault !== undefined) {
    const reason = `The worker's ${spec.runner} cannot train there: ${trainerFault}`;
    return { code: "no_runner", reason };
  }
  const runner = runners.includes(spec.runner) ? runnerCalled(spec.runner) : undefined;
  if (runner === undefined) {
    const has = runners.join(", ") || "none";
    return { code: "no_runner", reason: `The worker has no runner ${spec.runner}; it has ${has}` };
  }
  const unsuitable = (reason: string): Refused => ({ code: "unsuitable", reason });
  const fault = runner.faultOf(spec);
  if (fault !== undefined) {
    return unsuitable(`Expected a job that the worker's ${runner.name} takes: ${fault}`);
  }
  if ((spec.gpus ?? 1) > slotCount) {
    return unsuitable(`Expected a worker with ${spec.gpus} GPUs, got one with ${slotCount}`);
  }
  const job = runner.jobOf(spec);
  const absent = job.inputs.find(({ path: name }) =>
    !inputs.files.some(({ path }) => path === name || path.startsWith(`${name}/`))
  );
  if (absent !== undefined) {
    return unsuitable(`The ${absent.what} ${absent.path} is not among the inputs`);
  }
  const bytes = inputs.files.reduce((sum, file) => sum + file.bytes, 0);
  if (bytes > INPUT_BYTES_MAX) {
    const reason = `The inputs have ${bytes} bytes; the worker takes ${INPUT_BYTES_MAX}`;
    return { code: "too_large", reason };
  }
  const objection = job.objection(executables);
  return objection === undefined ? undefined : unsuitable(objection);
}
