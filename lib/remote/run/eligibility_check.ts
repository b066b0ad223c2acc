/**
 * Asks workers whether they would run a job, and caches their answers. Busy workers answer too. The
 * check reserves no slot and uploads nothing.
 */

import { Failure, isWorkerLoss } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { LINK_MESSAGE_BYTES_MAX } from "../../base/limits.ts";
import {
  addMs,
  type Clock,
  FAR_FUTURE,
  type Instant,
  latest,
  MINUTE_MS,
  msBetween,
  SECOND_MS,
} from "../../base/time.ts";
import { utf8Length } from "../../base/utf8.ts";
import { systemClock } from "../../os/clock.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { type Manifest, manifestSchema } from "../../protocol/job/manifest.ts";
import { decode } from "../../protocol/decoding/decode.ts";
import { unfitReason } from "../../protocol/worker/fitness.ts";
import { poolOf } from "../../protocol/worker/pool.ts";
import { NAMED_WORKERS_MAX, type Needs } from "../../protocol/worker/queue_message.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { JobRefusedAnswer, JobSuitableAnswer } from "../core/job_requests.ts";
import { WorkerClient, type WorkerReach } from "../room/worker_client.ts";
import { eligibleWorkers } from "./queue_status.ts";
import { refusalFailure, refusalOfAll, RefusedByWorkers } from "./refusal.ts";
import { isTemporaryRefusal, type RunRefusal } from "./run_refusal.ts";

/** Bytes reserved in a message for fields other than the job's specification and inputs. */
const ENVELOPE_BYTES = 1_024;
/**
 * A worker that is reserved for a job is abandoned after this many unanswered turns that span at
 * least `SILENT_MS`.
 */
const SILENT_TURNS_MAX = 3;
const SILENT_MS = 2 * MINUTE_MS;
/** Delay before asking again after a temporary refusal. */
export const ASK_AGAIN_MS = 15 * SECOND_MS;

/**
 * Returns a failure if the request would be invalid or too large. A worker would close the link on
 * it without a reply.
 */
export function requestFault(spec: JobSpec, inputs: Manifest): Failure | undefined {
  const decoded = decode(inputs, manifestSchema);
  if (!decoded.ok) {
    return new Failure("job_refused", `The job's files cannot be sent (${decoded.reason})`);
  }
  const bytes = utf8Length(JSON.stringify([spec, inputs]));
  if (bytes + ENVELOPE_BYTES <= LINK_MESSAGE_BYTES_MAX) return undefined;
  return new Failure(
    "job_refused",
    "The job lists too many files and videos for one request. Split it, or export a package " +
      "(.pkg.slp) from SLEAP.",
  );
}

/** The job to check, and how to reach workers. */
export interface EligibilityOptions extends WorkerReach {
  readonly spec: JobSpec;
  readonly inputs: Manifest;
}

/** A worker's acceptance or refusal, or the reason that it could not be asked. */
export type EligibilityAnswer = JobSuitableAnswer | JobRefusedAnswer | Failure;

/**
 * Asks `worker` whether it would run the job.
 *
 * @throws {Failure} If the request is invalid, or the worker violates the protocol.
 * @throws The signal's reason, if it is aborted.
 */
export async function askEligibility(
  worker: PeerId,
  given: EligibilityOptions,
): Promise<EligibilityAnswer> {
  const { spec, inputs } = given;
  const fault = requestFault(spec, inputs);
  if (fault !== undefined) throw fault;
  given.options.signal.throwIfAborted();
  try {
    await using link = await WorkerClient.open(worker, given);
    return await link.inquire(spec, inputs);
  } catch (error) {
    given.options.signal.throwIfAborted();
    // An unreachable worker is an answer, not an error, so that the others are still asked.
    if (isWorkerLoss(error)) return error;
    throw error;
  }
}

/** Returns the refusal, unless the worker is only busy or closed for now. */
export function lastingRefusal(answer: EligibilityAnswer): JobRefusedAnswer | undefined {
  // A worker that is unreachable now may still take the job at its turn.
  if (answer instanceof Failure || answer.type === "job_suitable") return undefined;
  return isTemporaryRefusal(answer) ? undefined : answer;
}

/** Asks `worker`, and returns why it would never run the job as it is. */
export async function refusalBy(
  worker: PeerId,
  options: EligibilityOptions,
): Promise<Failure | undefined> {
  const refused = lastingRefusal(await askEligibility(worker, options));
  return refused && refusalFailure(worker, refused);
}

/**
 * Distinguishes a worker that is briefly unavailable from one that will never answer a queued job.
 */
export class RefusedTurns {
  readonly #silent = new Map<PeerId, { readonly since: Instant; readonly turns: number }>();

  /**
   * Records that `worker` did not take the job at its turn. Returns whether to abandon the worker.
   */
  isLasting(worker: PeerId, { failure, mayPass }: RunRefusal, now: Instant): boolean {
    if (failure instanceof RefusedByWorkers || !mayPass) {
      this.#silent.delete(worker);
      return !mayPass;
    }
    const { since, turns } = this.#silent.get(worker) ?? { since: now, turns: 0 };
    this.#silent.set(worker, { since, turns: turns + 1 });
    return turns + 1 >= SILENT_TURNS_MAX && msBetween(since, now) >= SILENT_MS;
  }
}

/** One worker's cached answer. */
interface CachedAnswer {
  /** The incarnation that answered. After a restart, the worker may have other mounts. */
  readonly incarnation: number;
  readonly refusal: Failure | undefined;
  /** When the answer is outdated, even in the same incarnation. */
  readonly until: Instant;
}

/** Tracks which workers would run one queued job. */
export class EligibilityCheck {
  readonly #ask: (worker: WorkerView) => Promise<Failure | undefined>;
  readonly #needs: Needs;
  readonly #clock: Pick<Clock, "now">;
  readonly #known = new Map<PeerId, CachedAnswer>();
  /** Pools with a worker that has refused the job, and until when that counts. */
  readonly #ruledOutPools = new Map<PeerId, Instant>();

  /**
   * @param ask Returns why a worker would never run the job, as {@linkcode refusalBy} does.
   * @param needs What the job needs of every worker.
   */
  constructor(
    ask: (worker: WorkerView) => Promise<Failure | undefined>,
    needs: Needs,
    clock: Pick<Clock, "now"> = systemClock,
  ) {
    this.#clock = clock;
    this.#ask = ask;
    this.#needs = needs;
  }

  /** Whether any worker has refused the job. */
  get hasRefusals(): boolean {
    return this.#refusals().length > 0;
  }

  /** The workers' refusal messages, if any. */
  get refusalText(): string | undefined {
    return this.#refusals().map(({ message }) => message).join("; ") || undefined;
  }

  /** Returns the workers that fit the job and cannot be asked now. */
  absentees(workers: readonly WorkerView[]): WorkerView[] {
    const present = eligibleWorkers({ workers }, this.#needs);
    return workers.filter((worker) =>
      !present.includes(worker) &&
      unfitReason(worker, this.#needs) === undefined
    );
  }

  /** Records a refusal, including one that was received outside this check. */
  refused(worker: WorkerView, refusal: Failure): void {
    const isLasting = refusal instanceof RefusedByWorkers && refusal.isLasting;
    const until = isLasting ? FAR_FUTURE : addMs(this.#clock.now(), ASK_AGAIN_MS);
    this.#known.set(worker.peer_id, { incarnation: worker.incarnation, refusal, until });
    // Otherwise its pool would start one worker after another for a job that each refuses.
    const pool = poolOf(worker);
    if (pool === undefined) return;
    this.#ruledOutPools.set(pool, latest(until, this.#ruledOutPools.get(pool) ?? until));
  }

  /**
   * Returns whether an answer is missing or outdated. After a refusal the job names its eligible workers,
   * so it would miss a new one. Until then it waits for any worker, and gets the answer at its
   * turn.
   */
  isWorthAsking(workers: readonly WorkerView[]): boolean {
    return this.hasRefusals && this.#unknown(workers).length + this.#expiredPools().length > 0;
  }

  /**
   * Asks the workers that have no current answer, and returns the job's needs. If any worker
   * refuses, the needs list the remaining ones.
   *
   * @throws {Failure} If every worker refuses.
   * @throws The signal's reason, if it is aborted.
   */
  async needs(workers: readonly WorkerView[]): Promise<Needs> {
    for (const view of this.#unknown(workers)) {
      const { peer_id: worker, incarnation } = view;
      const refused = await this.#ask(view);
      if (refused !== undefined) this.refused(view, refused);
      else this.#known.set(worker, { incarnation, refusal: undefined, until: FAR_FUTURE });
    }
    for (const pool of this.#expiredPools()) this.#ruledOutPools.delete(pool);
    const refusals = this.#refusals();
    if (refusals.length === 0) return this.#needs;
    const open = [...this.#known].flatMap(([worker, { refusal }]) =>
      refusal || this.#ruledOutPools.has(worker) ? [] : [worker]
    );
    if (open.length === 0) throw refusalOfAll(refusals);
    return { ...this.#needs, workers: open.slice(-NAMED_WORKERS_MAX) };
  }

  #unknown(workers: readonly WorkerView[]): readonly WorkerView[] {
    return eligibleWorkers({ workers }, this.#needs).filter(({ peer_id, incarnation }) => {
      const known = this.#known.get(peer_id);
      return known?.incarnation !== incarnation || this.#clock.now() >= known.until;
    });
  }

  #expiredPools(): PeerId[] {
    return [...this.#ruledOutPools].flatMap(([pool, until]) =>
      this.#clock.now() >= until ? pool : []
    );
  }

  #refusals(): readonly Failure[] {
    return [...this.#known.values()].flatMap(({ refusal }) => refusal ?? []);
  }
}
