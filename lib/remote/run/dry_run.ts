/** Asks each worker whether it would run a job, without uploading or reserving anything. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { newJobId } from "../../os/random_ids.ts";
import type { MissingFile } from "../../protocol/job/mount.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import type { Needs } from "../../protocol/worker/queue_message.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { JobRecords } from "../../results/job_records.ts";
import { type LinkedOptions, LinkedSession } from "../room/linked_session.ts";
import { askEligibility, type EligibilityAnswer, lastingRefusal } from "./eligibility_check.ts";
import { byCachedBytes, cachedInputBytes, previousWorkerOf } from "./input_holders.ts";
import {
  addressedRequest,
  describeInputs,
  type JobRequest,
  withExpectedInputs,
} from "./job_request.ts";
import { eligibleWorkers, type QueueStatus, queueStatusOf } from "./queue_status.ts";
import { refusalReason } from "./refusal.ts";
import { trainerRefusals } from "./trainer_refusal.ts";
import { preferredFirst, preferredTrainerOf, withKeptTrainer } from "./trainer_preference.ts";
import { chooseWorkers, mismatchOf, needsOf } from "./worker_choice.ts";

/** One worker's verdict on a job. */
export interface DryRunAnswer {
  readonly worker: PeerId;
  /** Why it would not run the job, or `undefined` if it would. */
  readonly refusal: string | undefined;
  /** Set if the refusal follows from the worker's status, and continues its name: "is busy". */
  readonly isPredicate?: boolean;
  readonly missing: readonly MissingFile[];
}

/** The verdicts of all workers. */
export interface DryRun {
  readonly answers: readonly DryRunAnswer[];
  /** The worker that a real submission would try first. */
  readonly chosen: PeerId | undefined;
  /**
   * The job's would-be queue status, if it may wait and suitable workers exist but none is free.
   */
  readonly queueStatus?: QueueStatus;
}

/**
 * Asks every worker in the room whether it would run `request`.
 *
 * @throws {Failure} If the server or the room is unreachable.
 * @throws The signal's reason, if it is aborted.
 */
export async function dryRun(
  request: JobRequest,
  options: LinkedOptions & { readonly jobsFolder: string },
): Promise<DryRun> {
  const own = await describeInputs(request, () => options.signal.throwIfAborted());
  const inputs = withExpectedInputs(own, request.after);
  await using linked = await LinkedSession.open(options);
  const addressed = await addressedRequest(request, linked.session, options.signal);
  const { list } = await linked.session.discover({});
  const preferredTrainer = await preferredTrainerOf(request);
  const kept = withKeptTrainer({ ...addressed, preferredTrainer }, list.workers);
  const constraints = { ...kept, runner: request.spec.runner };
  const unfit = trainerRefusals(request, eligibleWorkers(list, needsOf(constraints)));
  const workers = list.workers.filter(({ peer_id }) => !unfit.has(peer_id));
  const { candidates } = chooseWorkers(workers, constraints);
  const { session, backend } = linked;
  const { spec } = request;
  const ask = (worker: PeerId) =>
    askEligibility(worker, { session, backend, options, spec, inputs });
  const answers = [...unfit].map(([worker, refusal]): DryRunAnswer => ({
    worker,
    refusal,
    missing: [],
  }));
  const refusing = new Set<PeerId>();
  const cachedBytes = new Map<PeerId, number>();
  for (const { peer_id: worker } of candidates) {
    const answer = await ask(worker);
    cachedBytes.set(worker, cachedInputBytes(answer));
    if (lastingRefusal(answer) !== undefined) refusing.add(worker);
    answers.push(answerOf(worker, answer));
  }
  const previousWorker = await previousWorkerOf(
    request,
    new JobRecords(options.jobsFolder),
    options,
  );
  const willing = new Set(
    answers.flatMap(({ worker, refusal }) => refusal === undefined ? [worker] : []),
  );
  const ranked = byCachedBytes(candidates, cachedBytes, previousWorker);
  const chosen = preferredFirst(ranked, preferredTrainer)
    .find(({ peer_id }) => willing.has(peer_id))?.peer_id;
  const servers = eligibleWorkers({ workers }, needsOf(constraints));
  for (const view of workers) {
    const mismatch = mismatchOf(view, constraints);
    if (mismatch === undefined) continue;
    // A permanent refusal is more useful to report than "busy".
    const refusal = servers.includes(view) ? lastingRefusal(await ask(view.peer_id)) : undefined;
    if (refusal !== undefined) refusing.add(view.peer_id);
    answers.push(
      refusal === undefined ? refusedUnasked(view, mismatch) : answerOf(view.peer_id, refusal),
    );
  }
  const isForLater = servers.some(({ peer_id }) => !refusing.has(peer_id));
  if (chosen !== undefined || request.mayWait !== true || !isForLater) return { answers, chosen };
  return { answers, chosen, queueStatus: queueStatusAtEnd(list, needsOf(constraints)) };
}

/** Returns the status that a job would have at the end of the queue. */
function queueStatusAtEnd(list: WorkerList, needs: Needs): QueueStatus {
  const { position: _position, ...status } = queueStatusOf(list, newJobId(), needs);
  const waiting = status.waiting + 1;
  return { ...status, waiting, position: waiting };
}

function answerOf(worker: PeerId, answer: EligibilityAnswer): DryRunAnswer {
  if (answer instanceof Failure) return { worker, refusal: answer.message, missing: [] };
  if (answer.type === "job_suitable") return { worker, refusal: undefined, missing: [] };
  return { worker, refusal: refusalReason(answer), missing: answer.missing ?? [] };
}

function refusedUnasked({ peer_id: worker }: WorkerView, refusal: string): DryRunAnswer {
  return { worker, refusal, isPredicate: true, missing: [] };
}
