/**
 * Holds a job's place in the room's queue while its client waits, and reports when its turn comes.
 */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { LinkBackend } from "../../net/link/lifecycle/link.ts";
import { unlessAborted } from "../../os/deadline.ts";
import { freeSlotsOf } from "../../protocol/worker/gpu_fit.ts";
import type { Needs } from "../../protocol/worker/queue_message.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { RoomWatch } from "../room/room_watch.ts";
import { Session, type SessionOptions } from "../room/session.ts";
import type { WorkerLinkOptions } from "../room/worker_link.ts";
import type { QueueRequest } from "../room/worker_watch.ts";
import { eligibleWorkers, holderOf, type QueueStatus, queueStatusOf } from "./queue_status.ts";

export interface QueuePlaceOptions extends WorkerLinkOptions, SessionOptions {
  readonly jobId: JobId;
  readonly needs: Needs;
  /** Called with the initial status and on every change. */
  tell(queueStatus: QueueStatus): void;
}

/** A queue entry, held until it is disposed of. */
export class QueuePlace implements AsyncDisposable {
  readonly #options: QueuePlaceOptions;
  readonly #session: Session;
  readonly #watch: RoomWatch;
  readonly #request: { readonly jobId: JobId; needs: Needs; refused: QueueRequest["refused"] };
  readonly #refused = Promise.withResolvers<Failure>();
  #changed = Promise.withResolvers<void>();
  #reportedStatus = "";
  #turnAt: PeerId | undefined;
  /** Why the room cannot be watched at the moment. */
  #trouble: string | undefined;

  private constructor(session: Session, backend: LinkBackend, options: QueuePlaceOptions) {
    const { jobId, needs } = options;
    this.#options = options;
    this.#session = session;
    const refused = (reason: string, isWithdrawn: boolean) =>
      this.#refused.resolve(
        isWithdrawn
          ? new Failure(
            "job_cancelled",
            "The queued job was cancelled with `sleap-rtc cancel`",
          )
          : new Failure("no_worker", `Cannot queue ${jobId}: ${reason}`),
      );
    this.#request = { jobId, needs, refused };
    this.#watch = new RoomWatch(session, backend, {
      ...options,
      request: this.#request,
      hear: (event) => {
        if (event.type === "watching") this.#trouble = undefined;
        if (event.type === "waiting") this.#trouble = event.reason;
        this.#update();
      },
    });
  }

  /**
   * Joins the end of the queue, or resumes the job's existing place. Opens its own session, because
   * a worker keeps one link per client and the job needs one too.
   *
   * @throws {Failure} If the server refuses or is unreachable.
   * @throws The signal's reason, if it is aborted.
   */
  static async open(backend: LinkBackend, options: QueuePlaceOptions): Promise<QueuePlace> {
    return new QueuePlace(await Session.open(options), backend, options);
  }

  /** The last known workers of the room. */
  get workers(): readonly WorkerView[] {
    return this.#watch.list({}).workers;
  }

  /**
   * Waits for the job's turn, and returns the worker that is reserved for it. Returns `undefined`
   * early if `hasChanged` returns true for the current workers.
   *
   * @throws {Failure} If the job is refused or cancelled, or this client loses access to the room.
   * @throws The signal's reason, if it is aborted.
   */
  async turn(
    hasChanged: (workers: readonly WorkerView[]) => boolean,
  ): Promise<WorkerView | undefined> {
    const { jobId, signal } = this.#options;
    for (;;) {
      signal.throwIfAborted();
      const list = this.#watch.list({});
      const holder = holderOf(list, jobId);
      if (holder !== undefined || hasChanged(list.workers)) return holder;
      const news = Promise.race([this.#refused.promise, this.#changed.promise]);
      const refusal = await unlessAborted(news, signal);
      if (refusal instanceof Failure) throw refusal;
    }
  }

  /** Changes the job's needs without losing its place. The room learns of it within seconds. */
  change(needs: Needs): void {
    this.#request.needs = needs;
  }

  /** Leaves the queue. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#watch.close();
    await this.#session.close();
  }

  #update(): void {
    const { refusal } = this.#session;
    if (refusal !== undefined) return this.#refused.resolve(refusal);
    const { jobId, tell } = this.#options;
    const { needs } = this.#request;
    const trouble = this.#trouble;
    const known = queueStatusOf(this.#watch.list({}), jobId, needs);
    const queueStatus = { ...known, ...(trouble !== undefined && { trouble }) };
    const text = JSON.stringify(queueStatus);
    // The position is unknown until a worker has recorded the request.
    const isKnown = known.position !== undefined || this.#reportedStatus !== "" ||
      trouble !== undefined;
    // The place is kept during the upload. Reporting the turn again would show the job as queued.
    const isSameTurn = known.turnAt !== undefined && known.turnAt === this.#turnAt;
    const hasChanged = text !== this.#reportedStatus && isKnown && !isSameTurn;
    if (hasChanged) {
      this.#reportedStatus = text;
      this.#turnAt = known.turnAt;
      tell(queueStatus);
    }
    this.#changed.resolve();
    this.#changed = Promise.withResolvers<void>();
  }
}

/**
 * Returns a free worker to ask directly if the queue has refused a request, or else throws `error`.
 *
 * The queue refuses a run that has left it once, until every worker that listed it has heard of that,
 * which a retired worker never does. A worker still prefers any queued job to a direct request.
 */
export function workerWithoutTurn(
  error: unknown,
  workers: readonly WorkerView[],
  needs: Needs,
): WorkerView {
  const free = eligibleWorkers({ workers }, needs)
    .find((worker) => freeSlotsOf(worker, needs).length >= (needs.gpus ?? 1));
  if (error instanceof Failure && error.kind === "no_worker" && free !== undefined) return free;
  throw error;
}

/** A run's request in the room's queue. Disposing of it leaves the queue. */
export type QueuedRun = Pick<QueuePlace, "turn" | "change" | "workers"> & AsyncDisposable;
