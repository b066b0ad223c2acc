/** Ranks workers by how much of a job's inputs they have cached, to shorten the upload. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import { withinOr } from "../../os/deadline.ts";
import { isUsedByOthers } from "../../protocol/worker/gpu_fit.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { RoomAccess } from "../../settings/config.ts";
import {
  askEligibility,
  type EligibilityAnswer,
  type EligibilityOptions,
} from "./eligibility_check.ts";
import type { JobRecords } from "../../results/job_records.ts";
import { type JobRequest, packagePlace } from "./job_request.ts";

/**
 * Minimum input size for asking workers, and the granularity of the ranking. Higher: more is
 * uploaded again. Lower: small jobs start later.
 */
const WORTH_BYTES = 50e6;
/** Maximum number of workers to ask. Higher: more links per job. */
const ASKED_MAX = 8;
/** Timeout for all answers. Higher: distant workers are included, but the job starts later. */
const ANSWERS_MS = 3 * SECOND_MS;

/**
 * Sorts `candidates` by cached input bytes, keeping the order of ties. Asks no worker if there is
 * only one candidate, or the inputs are small.
 *
 * @param previousWorker See {@linkcode byCachedBytes}.
 * @throws The signal's reason, if it is aborted.
 */
export async function holdersFirst(
  candidates: readonly WorkerView[],
  options: EligibilityOptions,
  previousWorker: PeerId | undefined,
  answersMs = ANSWERS_MS,
): Promise<readonly WorkerView[]> {
  const bytes = options.inputs.files.reduce((sum, file) => sum + file.bytes, 0);
  if (candidates.length < 2 || bytes < WORTH_BYTES) {
    return byCachedBytes(candidates, new Map(), previousWorker);
  }
  const enough = new AbortController();
  const signal = AbortSignal.any([options.options.signal, enough.signal]);
  const asked = { ...options, options: { ...options.options, signal } };
  const cachedBytes = new Map<PeerId, number>();
  const answers = candidates.slice(0, ASKED_MAX).map(async ({ peer_id: worker }) => {
    cachedBytes.set(worker, cachedInputBytes(await askEligibility(worker, asked)));
  });
  // A slow or invalid answer only loses the ranking. That worker stays a candidate.
  const all = Promise.allSettled(answers).then(() => {});
  await withinOr(all, answersMs, undefined);
  enough.abort();
  await all;
  options.options.signal.throwIfAborted();
  return byCachedBytes(candidates, cachedBytes, previousWorker);
}

/** Returns how many input bytes a suitable worker already has. */
export function cachedInputBytes(answer: EligibilityAnswer): number {
  if (answer instanceof Failure || answer.type === "job_refused") return 0;
  return answer.had_bytes ?? 0;
}

/**
 * Sorts workers by cached input bytes, most first. Workers whose GPU other programs use stay last.
 *
 * @param previousWorker Breaks ties. It received an earlier version of the inputs, and has the unchanged
 *   chunks.
 */
export function byCachedBytes(
  candidates: readonly WorkerView[],
  cachedBytes: ReadonlyMap<PeerId, number>,
  previousWorker: PeerId | undefined,
): readonly WorkerView[] {
  const worth = ({ peer_id }: WorkerView) =>
    Math.floor((cachedBytes.get(peer_id) ?? 0) / WORTH_BYTES);
  const isFormer = ({ peer_id }: WorkerView) => Number(peer_id === previousWorker);
  const isShared = ({ metadata }: WorkerView) => Number(isUsedByOthers(metadata.properties));
  return candidates.toSorted((one, other) =>
    isShared(one) - isShared(other) ||
    worth(other) - worth(one) || isFormer(other) - isFormer(one)
  );
}

/** Returns the worker to which this computer last sent a version of the package, if recorded. */
export async function previousWorkerOf(
  request: Omit<JobRequest, "worker">,
  records: JobRecords,
  { room: { roomId }, log }: { readonly room: Pick<RoomAccess, "roomId">; readonly log: Log },
): Promise<PeerId | undefined> {
  const runs = await records.runOutlines((reason) => log.write("info", reason));
  const place = packagePlace(request);
  return runs.find((run) => run.room_id === roomId && run.package === place)?.worker;
}
