/** Subscribes to one worker's room state, and keeps a replica of it until the link is lost. */

import { Failure } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { Acceptance } from "../../mesh/replica/change_intake.ts";
import { WATCH_MS } from "../../mesh/view/subscribers.ts";
import type { BackendName, LinkBackend } from "../../net/link/lifecycle/link.ts";
import { rowOf } from "../../net/room/link_stats.ts";
import { nodeSigner } from "../../net/room/node_signer.ts";
import { systemClock } from "../../os/clock.ts";
import { onAbort, onTimeout } from "../../os/deadline.ts";
import { isSubscriberMessage } from "../../protocol/link/link_message.ts";
import type { SubscriberMessage } from "../../protocol/link/watch_message.ts";
import type { Needs } from "../../protocol/worker/queue_message.ts";
import type { LinkSample } from "./link_rates.ts";
import { Replica } from "./replica.ts";
import type { Session } from "./session.ts";
import { WorkerClient } from "./worker_client.ts";
import type { WorkerLinkOptions } from "./worker_link.ts";

/** Timeout for the initial synchronization. */
const SYNC_MS = 5 * SECOND_MS;
/** Interval between renewals of the subscription. A third of its lifetime, to tolerate delays. */
const RENEW_MS = WATCH_MS / 3;
/** Interval between requests for link statistics. Higher: rates lag. Lower: watching costs more. */
export const LINKS_EVERY_MS = 2 * SECOND_MS;

/** A job to keep in the queue. */
export interface QueueRequest {
  readonly jobId: JobId;
  readonly needs: Needs;
  /** The worker refused to queue the job, or another command has withdrawn it. */
  refused(reason: string, isWithdrawn: boolean): void;
}

export interface WorkerWatchOptions extends WorkerLinkOptions {
  readonly log: Log;
  /** A job to keep in the queue. Its request is repeated with every renewal. */
  readonly request?: QueueRequest | undefined;
  /** The replica may have changed. */
  changed(): void;
  /** Receives link statistics every `LINKS_EVERY_MS`. Absent: none are requested. */
  measured?: ((measure: LinkSample) => void) | undefined;
}

export class WorkerWatch {
  readonly worker: PeerId;
  readonly replica: Replica;
  readonly #options: WorkerWatchOptions;
  readonly #self: PeerId;
  /** Resolves when the replica has caught up, or with the failure that prevents it. */
  readonly #caughtUp = Promise.withResolvers<Failure | undefined>();
  readonly #lost = Promise.withResolvers<Failure>();
  #link: WorkerClient | undefined;
  #timer: ReturnType<typeof setInterval> | undefined;
  #linkTimer: ReturnType<typeof setInterval> | undefined;
  /** Whether a further page of changes has been requested. */
  #isPaging = false;

  private constructor(worker: PeerId, session: Session, options: WorkerWatchOptions) {
    const { room: { roomId }, identity } = options;
    const { peerId, incarnation } = session;
    const author = { roomId, peerId, incarnation, signer: nodeSigner(identity) };
    this.worker = worker;
    this.replica = new Replica(author, systemClock.now());
    this.#options = options;
    this.#self = peerId;
  }

  /**
   * Links to `worker`, and waits until the replica has caught up. Automerge must already be loaded.
   *
   * @throws {Failure} If the worker is unreachable or refuses the subscription.
   * @throws The signal's reason, if it is aborted.
   */
  static async open(
    worker: PeerId,
    backend: LinkBackend,
    session: Session,
    options: WorkerWatchOptions,
  ): Promise<WorkerWatch> {
    const watch = new WorkerWatch(worker, session, options);
    try {
      watch.#link = await WorkerClient.open(worker, { backend, session, options }, {
        outlivesSignal: true,
        message: (message) => isSubscriberMessage(message) && watch.#onMessage(message),
        lost: (failure) => watch.#end(failure),
      });
      await watch.#begin(options.signal);
      return watch;
    } catch (error) {
      await watch.close({ keepsPlace: !options.signal.aborted });
      throw error;
    }
  }

  get backend(): BackendName {
    if (this.#link === undefined) throw new Error("Cannot watch a worker without a connection");
    return this.#link.backend;
  }

  /** Resolves when the worker is lost, or the watch was closed. */
  get lost(): Promise<Failure> {
    return this.#lost.promise;
  }

  /**
   * Closes the link and frees the replica. A queued job leaves the queue unless `keepsPlace` is
   * set.
   */
  async close({ keepsPlace }: { readonly keepsPlace: boolean }): Promise<void> {
    const { request } = this.#options;
    if (this.#link !== undefined) {
      if (request !== undefined && !keepsPlace) {
        this.#link.say({ type: "queue_leave", job_id: request.jobId });
      }
      this.#link.close("The client stopped watching");
      await this.#lost.promise;
    }
    this.replica.dispose();
  }

  async #begin(signal: AbortSignal): Promise<void> {
    const late = new Failure(
      "worker_lost",
      `Timed out waiting for the room state from ${this.worker}`,
    );
    using _timer = onTimeout(SYNC_MS, () => this.#caughtUp.resolve(late));
    using _abort = onAbort(signal, () => this.#caughtUp.resolve(undefined));
    this.#timer = setInterval(() => this.#subscribe(), RENEW_MS);
    this.#subscribe();
    if (this.#options.measured !== undefined) {
      this.#linkTimer = setInterval(() => this.#askForLinks(), LINKS_EVERY_MS);
      this.#askForLinks();
    }
    const failure = await this.#caughtUp.promise;
    signal.throwIfAborted();
    if (failure !== undefined) throw failure;
  }

  #subscribe(): void {
    this.#link?.say({ type: "watch", heads: this.replica.heads });
    const { request } = this.#options;
    if (request !== undefined) {
      this.#link?.say({ type: "queue_join", job_id: request.jobId, needs: request.needs });
    }
  }

  #askForLinks(): void {
    this.#link?.say({ type: "link_query" });
  }

  #onMessage(message: SubscriberMessage): void {
    switch (message.type) {
      case "state_broadcast": {
        const { applied } = this.#logged(this.replica.merge(message.changes));
        this.#isPaging = message.more === true && applied.length > 0;
        if (this.#isPaging) this.#subscribe();
        break;
      }
      case "equivocation":
        this.#logged(this.replica.addProof(message.proof));
        break;
      case "watch_report":
        this.replica.onReport(message, systemClock.now());
        if (this.replica.isCaughtUp) this.#caughtUp.resolve(undefined);
        else if (!this.#isPaging) this.#subscribe();
        break;
      case "watch_shares":
        this.replica.shares = message.shares;
        break;
      case "link_report":
        return this.#options.measured?.({
          at: systemClock.now(),
          self: this.#self,
          worker: this.worker,
          own: this.#link === undefined ? [] : rowOf(this.#link.link),
          reported: message.links,
        });
      case "watch_refused": {
        const failure = new Failure("worker_lost", `${this.worker}: ${message.reason}`);
        this.#caughtUp.resolve(failure);
        return this.#link?.close(message.reason);
      }
      case "queue_refused":
        if (message.job_id !== this.#options.request?.jobId) return;
        return this.#options.request.refused(
          `${this.worker}: ${message.reason}`,
          message.is_withdrawn === true,
        );
      default:
        return message satisfies never;
    }
    this.#options.changed();
  }

  #logged(acceptance: Acceptance): Acceptance {
    for (const reason of acceptance.refused) {
      const info = { from_peer_id: this.worker };
      this.#options.log.write("warning", `Change refused: ${reason}`, info);
    }
    return acceptance;
  }

  #end(failure: Failure): void {
    clearInterval(this.#timer);
    clearInterval(this.#linkTimer);
    this.replica.end();
    this.#caughtUp.resolve(failure);
    this.#lost.resolve(failure);
  }
}
