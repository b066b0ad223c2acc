/** Steers a job to workers that have the version of sleap-nn that wrote its inputs. */

import { trainerVersionSchema } from "../../protocol/job/run.ts";
import { boundedParse } from "../../protocol/decoding/bounded_parse.ts";
import { isUsedByOthers } from "../../protocol/worker/gpu_fit.ts";
import type { Needs } from "../../protocol/worker/queue_message.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { writerVersion } from "../../sleap/config/writer_version.ts";
import { sleapNn } from "../../sleap/runner/sleap_nn.ts";
import { trainingSchema } from "../../sleap/runner/sleap_nn_job.ts";
import { compareVersions, isSupported } from "../../sleap/runner/sleap_nn_version.ts";
import { isResuming, pinnedVersion } from "../../sleap/runner/trainer_choice.ts";
import { hasTrainer } from "../../sleap/runner/trainer_info.ts";
import { type AddressedRequest, constraintsOf, type OriginalJob } from "./job_request.ts";
import { eligibleWorkers } from "./queue_status.ts";
import { checkpointConfigs, modelConfigs } from "./saved_configs.ts";
import { namesInNeeds } from "./trainer_refusal.ts";
import { needsOf } from "./worker_choice.ts";

/**
 * Returns the version that wrote a job's checkpoints, or else its configurations or models. If they
 * differ, it is the newest, which is the likeliest to read them all. A pinned job has no preference,
 * and neither has one from an unsupported version.
 */
export async function preferredTrainerOf(job: OriginalJob): Promise<string | undefined> {
  if (job.spec.runner !== sleapNn.name || pinnedVersion(job.spec) !== undefined) return undefined;
  const training = boundedParse(job.spec, trainingSchema).data;
  if (training === undefined) return newestWriter(await modelConfigs(job));
  return newestWriter(await checkpointConfigs(job)) ??
    newestWriter([training.config_content, ...training.next_config_contents ?? []]);
}

/** Moves the workers that have `version` to the front. GPUs that other programs use stay last. */
export function preferredFirst(
  workers: readonly WorkerView[],
  version: string | undefined,
): readonly WorkerView[] {
  if (version === undefined) return workers;
  const rank = ({ metadata }: WorkerView) =>
    2 * Number(isUsedByOthers(metadata.properties)) + Number(!hasTrainer(metadata, version));
  return workers.toSorted((one, other) => rank(one) - rank(other));
}

/**
 * Limits a resumed run to the workers that have its checkpoint's version, even if they are busy. If
 * none could run it, any worker may: losing the only such machine must not strand a training.
 */
export function keepTrainer(
  needs: Needs,
  version: string | undefined,
  workers: readonly WorkerView[],
): Needs {
  if (version === undefined) return needs;
  const eligible = eligibleWorkers({ workers }, needs);
  const having = eligible.filter(({ metadata }) => hasTrainer(metadata, version));
  const isMixed = having.length > 0 && having.length < eligible.length;
  return isMixed ? { ...needs, workers: namesInNeeds(having) } : needs;
}

/** Applies {@linkcode keepTrainer} to the first run of a request, if it resumes a training. */
export function withKeptTrainer(
  request: AddressedRequest,
  workers: readonly WorkerView[],
): AddressedRequest {
  if (!isResuming(request.spec)) return request;
  const kept = keepTrainer(needsOf(constraintsOf(request)), request.preferredTrainer, workers);
  return { ...request, ...(kept.workers && { workers: kept.workers }) };
}

function newestWriter(configs: readonly string[]): string | undefined {
  return configs.flatMap((config) =>
    trainerVersionSchema.safeParse(writerVersion(config)).data ?? []
  )
    .filter(isSupported).toSorted(compareVersions).at(-1);
}
