/** Finds a worker that takes a job: a free one, or the one whose turn it waits for. Knows nothing of what follows. */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { mandatedOwner } from "../../job/worker/job_record.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { delay } from "../room/delay.ts";
import type { Session } from "../room/session.ts";
import {
  EligibilityCheck,
  type EligibilityOptions,
  RejectedTurns,
  requestFault,
} from "./eligibility_check.ts";
import { holdersFirst } from "./input_holders.ts";
import { type PlacedRequest, wishOf } from "./job_request.ts";
import { QueuePlace } from "./queue_place.ts";
import { serversOf } from "./queue_status.ts";
import { refusalOfAll } from "./refusal.ts";
import { isRejection, type Rejection } from "./rejection.ts";
import { chooseWorkers, needsOf, requireQueueFor } from "./worker_choice.ts";
import type { WorkerSessionParts } from "./worker_session.ts";
import { isStaying } from "../../job/failover/job_survey.ts";
import { systemClock } from "../../runtime/system/clock.ts";

/** A room whose admin has just died needs so long to answer again. */
const DISCOVER_AGAIN_MS = SECOND_MS;
/** Between two attempts at a worker that is held for us and could not be reached. */
const TURN_AGAIN_MS = SECOND_MS;

/** A job that needs a worker. */
export interface Placement<T> extends WorkerSessionParts {
  readonly request: PlacedRequest;
  readonly jobId: JobId;
  /** The worker that was sent an earlier version of its package. */
  readonly former: PeerId | undefined;
  /** Runs it on `worker`, and calls `settled` once it has started there. */
  runOn(worker: PeerId, settled?: () => Promise<void>): Promise<T | Rejection>;
}

/**
 * Offers the job to `candidates` one after the other, since somebody else may have been faster at the best one;
 * then it waits in the queue.
 *
 * @throws {Failure} Where no worker takes it.
 */
export async function placeJob<T extends object>(
  candidates: readonly WorkerView[],
  inputs: Manifest,
  placement: Placement<T>,
): Promise<T> {
  const fault = requestFault(placement.request.spec, inputs);
  if (fault !== undefined) throw fault;
  const rejections: Rejection[] = [];
  const eligibility = eligibilityOf(inputs, placement);
  // Where all is to be sent in any case, it does not matter who has some of it.
  const inOrder = placement.request.isFresh === true ? candidates : await holdersFirst(
    candidates,
    questionOf(inputs, placement),
    placement.former,
  );
  for (const worker of inOrder) {
    placement.options.watch({ type: "worker_chosen", worker, available: candidates.length });
    const result = await offerTo(worker.peer_id, placement);
    if (!isRejection(result)) return result;
    rejections.push(result);
    if (!result.mayPass) eligibility.refused(worker, result.failure);
  }
  if (placement.request.mayWait === true) {
    return await placeInTurn(placement, eligibility);
  }
  throw refusalOfAll(rejections.map(({ failure }) => failure));
}

/**
 * Waits in the queue, and runs the job on the worker whose turn it is for.
 *
 * @param eligibility What workers have said to the job so far.
 */
async function placeInTurn<T extends object>(
  placement: Placement<T>,
  eligibility: EligibilityCheck,
): Promise<T> {
  const { backend, jobId, options, session } = placement;
  const { signal, watch } = options;
  const { workers } = (await session.discover({})).list;
  requireQueueFor(workers, placement.request.spec.gpus);
  // Before it waits for hours: somebody must find its files.
  const needs = await eligibility.needs(workers);
  await using leave = new AsyncDisposableStack();
  const place = leave.use(
    await QueuePlace.open(backend, {
      ...options,
      jobId,
      needs,
      tell: (queueStatus) => watch({ type: "waiting", jobId, queueStatus }),
    }),
  );
  const turns = new RejectedTurns();
  for (;;) {
    const worker = await place.turn((workers) => eligibility.isWorthAsking(workers));
    if (worker !== undefined) {
      // Held for this job: the others are busy, or it would not have waited.
      watch({ type: "worker_chosen", worker, available: 1 });
      // Once the job runs, it waits no more; until then the place is ours.
      const result = await offerTo(worker.peer_id, placement, () => leave.disposeAsync());
      if (!isRejection(result)) return result;
      if (turns.isLasting(worker.peer_id, result, systemClock.now())) {
        eligibility.refused(worker, result.failure);
      }
      await delay(TURN_AGAIN_MS, signal);
    }
    place.change(await eligibility.needs(place.workers));
  }
}

/** Runs the job on `worker`. One that is taken away during the upload ends the lease: that is a rejection too. */
async function offerTo<T>(
  worker: PeerId,
  placement: Placement<T>,
  settled?: () => Promise<void>,
): Promise<T | Rejection> {
  let hasStarted = false;
  try {
    return await placement.runOn(worker, async () => {
      hasStarted = true;
      await settled?.();
    });
  } catch (failure) {
    const isRefusal = failure instanceof Failure && failure.kind === "job_refused";
    if (hasStarted || !isRefusal || placement.request.spec.run === undefined) throw failure;
    await delay(DISCOVER_AGAIN_MS, placement.options.signal);
    const { workers } = (await placement.session.discover({})).list;
    if (workers.some((one) => one.peer_id === worker && isStaying(one))) throw failure;
    return { failure, mayPass: true };
  }
}

function eligibilityOf(inputs: Manifest, placement: Placement<object>): EligibilityCheck {
  const { spec } = placement.request;
  const owner = spec.run?.resumed && mandatedOwner(spec);
  return new EligibilityCheck(
    questionOf(inputs, placement),
    { ...needsOf(wishOf(placement.request)), ...(owner && { owner }) },
  );
}

/** What workers are asked that are to hold nothing yet. */
function questionOf(
  inputs: Manifest,
  { session, backend, options, request: { spec } }: Placement<object>,
): EligibilityOptions {
  return { session, backend, options, spec, inputs };
}

/**
 * The workers to ask, best first; none where the job is to wait. Asked twice: right after an admin's
 * death the first answer is old.
 */
export async function findWorkers(
  session: Session,
  request: PlacedRequest,
  signal: AbortSignal,
): Promise<readonly WorkerView[]> {
  const wish = wishOf(request);
  const first = chooseWorkers((await session.discover({})).list.workers, wish);
  if (first.candidates.length > 0) return first.candidates;
  await delay(DISCOVER_AGAIN_MS, signal);
  const { list } = await session.discover({});
  const second = chooseWorkers(list.workers, wish);
  if (second.candidates.length > 0) return second.candidates;
  if (request.mayWait === true && serversOf(list, needsOf(wish)).length > 0) return [];
  throw new Failure(
    "no_worker",
    `No suitable worker is available: ${second.objections.join("; ")}. ` +
      "Run `sleap-rtc discover` to see the workers.",
  );
}
