/** Turns a request into a signed task, which any keeper can run without its owner. */

import { join, resolve } from "node:path";
import type { JobId } from "../../base/id.ts";
import { requestFault } from "../../remote/run/eligibility_check.ts";
import {
  type AddressedRequest,
  constraintsOf,
  inputFiles,
  type JobRequest,
  packagePlace,
  requestDigest,
  withExpectedInputs,
} from "../../remote/run/job_request.ts";
import type { RequestInfo } from "../../results/provenance.ts";
import { describeRequest } from "../../remote/run/request_info.ts";
import { needsOf } from "../../remote/run/worker_choice.ts";
import { keepersOf, taskState } from "../../keeper/core/task_record.ts";
import { linkOrCopy } from "../../keeper/file_linking.ts";
import { JobCopy } from "../../keeper/job_copy.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { LIVENESS_TIMING } from "../../net/core/liveness_timing.ts";
import { systemClock } from "../../os/clock.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { signMandate } from "../../protocol/job/mandate.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { RUNS_MAX, type TaskTerms } from "../../protocol/job/run.ts";
import type { JobContext } from "../connection/job_context.ts";
import { modelName } from "../view/job_names.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";

/**
 * Maximum length of the provenance note. The order and its list of inputs must fit into one
 * message.
 */
const NOTE_LENGTH_MAX = 32 * 1024;

/** A task whose copy is in the keeper's store, and that is not scheduled yet. */
export interface SignedTask {
  readonly copy: JobCopy;
  readonly entry: SubmittedTask;
  readonly request: AddressedRequest;
}

/** A task's identity within its job. */
export interface TaskIdentity {
  readonly id: JobId;
  readonly name: string;
  readonly subfolder?: string | undefined;
  readonly count: number;
  readonly part?: TaskTerms["part"];
  /** The description of the whole job, if the task is a part of it. */
  readonly jobInfo?: RequestInfo;
}

/**
 * Signs a task and writes its copy to the disk. The inputs stay where they are.
 *
 * @throws {Failure} If the request is too large to send.
 */
export async function signTask(
  request: AddressedRequest,
  inputs: Manifest,
  { id, name, subfolder, count, part, jobInfo }: TaskIdentity,
  { keeper, options: { identity } }: Pick<JobContext, "keeper" | "options">,
): Promise<SignedTask> {
  const { spec, priority, minGpuMemoryMb = 0, failoverMs, after, layout } = request;
  const { peerId, membership } = keeper.session;
  const { pass } = membership;
  const mandate = signMandate(
    {
      job_id: id,
      client_id: peerId,
      public_key: identity.publicKey,
      ...(pass && { pass }),
      grace_ms: failoverMs ?? LIVENESS_TIMING.failoverMs,
      ...(after && { after: [...after] }),
    },
    { spec, inputs },
    { machine: identity, invite: membership },
  );
  const info = jobInfo ?? await describeRequest(request, inputs);
  const note = JSON.stringify(info);
  const model = kindTraits(spec.kind).predicts &&
    modelName(info, (job) => keeper.tasksOf(job)[0]?.info);
  const run = {
    number: 1,
    mandate,
    min_gpu_memory_mb: minGpuMemoryMb,
    ...(priority && { priority }),
    ...(request.preferredTrainer && { preferred_trainer: request.preferredTrainer }),
    ...(note.length <= NOTE_LENGTH_MAX && inputs.files.length <= 100 && { note }),
    terms: {
      name: name.slice(-512),
      ...(request.isNamed && { is_named: true } as const),
      ...(subfolder !== undefined && { subfolder: subfolder.slice(-512) }),
      ...(model && { model_name: model.slice(0, 256) }),
      count,
      submitted_at_ms: systemClock.wallMs(),
      runs_max: failoverMs === undefined ? 1 : RUNS_MAX,
      needs: needsOf(constraintsOf(request)),
      ...(canResend(request) && { can_resend: true } as const),
      ...(part && { part }),
    },
  };
  const fault = requestFault({ ...spec, run }, withExpectedInputs(inputs, after));
  if (fault !== undefined) throw fault;
  const copy = new JobCopy(keeper.store.folderOf(id), {
    spec: { ...spec, run },
    inputs,
    local_paths: inputFiles(request).map(({ local }) => resolve(local)),
    ...(request.isFresh === true && { is_fresh: true }),
  });
  await keeper.store.add(copy);
  const entry = {
    id,
    name,
    package: packagePlace(request),
    output_folder: resolve(request.outputFolder),
    ...(layout && { layout }),
    ...(subfolder !== undefined && { subfolder }),
    request_sha256: requestDigest(request, inputs),
    request_facts: info,
  };
  return { copy, entry, request };
}

/** People keep saving their labels, so a worker's copy soon is the only one of that version. */
function canResend(request: Omit<JobRequest, "worker">): boolean {
  return !hasTemporaryInputs(request) &&
    !inputFiles(request).some(({ local }) => /(?<!\.pkg)\.slp$/i.test(local));
}

/** Returns whether a request has inputs that are deleted when its command ends. */
function hasTemporaryInputs(request: Omit<JobRequest, "worker">): boolean {
  return inputFiles(request).some(({ local }) => isTemporary(local, request));
}

/** Moves temporary inputs into the task's copy if this computer is still its only keeper. */
export async function keepTemporaryInputs(
  id: JobId,
  request: Omit<JobRequest, "worker">,
  keeper: LocalKeeper,
): Promise<void> {
  const task = keeper.scheduler.get(id);
  const isNeeded = task?.hasInputs === true && taskState(task) === "queued" &&
    keepersOf(task).length === 0 && hasTemporaryInputs(request);
  const copy = isNeeded ? await keeper.store.copy(id) : undefined;
  if (copy === undefined) return;
  const local_paths: string[] = [];
  for (const { path, local } of inputFiles(request)) {
    const kept = join(copy.placeOf("inputs").folder, path);
    if (isTemporary(local, request)) await linkOrCopy(local, kept);
    local_paths.push(isTemporary(local, request) ? kept : resolve(local));
  }
  await copy.save({ local_paths });
}

function isTemporary(local: string, { madeOf, unpacked }: Omit<JobRequest, "worker">): boolean {
  return madeOf?.has(local) === true ||
    (unpacked !== undefined && isWithin(unpacked.folder, local));
}
