/**
 * Keeps a live replica of a room, from the admin if there is one, and fails over to another worker
 * if that link is lost. In between, queries are answered from the last replica and marked as stale.
 */

import { fullJitterMs } from "../../base/backoff.ts";
import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { msBetween, SECOND_MS } from "../../base/time.ts";
import type { BackendName, LinkBackend } from "../../net/link/lifecycle/link.ts";
import { loadAutomerge } from "../../net/room/automerge_module.ts";
import { systemClock } from "../../os/clock.ts";
import { unlessAborted } from "../../os/deadline.ts";
import { pause } from "../../os/pause.ts";
import { systemRandom } from "../../os/random_ids.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import type { LinkSample } from "./link_rates.ts";
import { BLANK_LIST } from "./room_change.ts";
import type { Session } from "./session.ts";
import type { WorkerLinkOptions } from "./worker_link.ts";
import { type QueueRequest, WorkerWatch } from "./worker_watch.ts";

/** Backoff between rounds of attempts while no worker can be watched. */
const RETRY_BACKOFF = { baseMs: SECOND_MS, capMs: 5 * SECOND_MS, floorMs: 250 } as const;

/** An event for the owner of a watch. */
export type WatchEvent =
  /** The replica now comes from this worker. */
  | {
    readonly type: "watching";
    readonly worker: PeerId;
    readonly rtc: BackendName;
    readonly tookMs: number;
  }
  /** The watched worker is lost, and the watch looks for another. */
  | { readonly type: "lost"; readonly worker: PeerId; readonly reason: string }
  /** No worker can be watched at the moment. The watch keeps retrying. */
  | { readonly type: "waiting"; readonly reason: string }
  /** The room may have changed. Call `list` for its state. */
  | { readonly type: "changed" };

export interface RoomWatchOptions extends WorkerLinkOptions {
  readonly log: Log;
  /** The worker to watch first. Defaults to the admin. */
  readonly from?: PeerId | undefined;
  /** A job to keep in the queue, through whichever worker is being watched. */
  readonly request?: QueueRequest | undefined;
  hear(event: WatchEvent): void;
  /**
   * Receives the watched worker's link statistics every two seconds. Absent: none are requested.
   */
  readonly measured?: ((measure: LinkSample) => void) | undefined;
}

/** Watches a room until it is closed or its signal is aborted. */
export class RoomWatch {
  readonly #session: Session;
  readonly #backend: LinkBackend;
  readonly #options: RoomWatchOptions;
  readonly #closing = new AbortController();
  readonly #signal: AbortSignal;
  readonly #startedAt = systemClock.now();
  readonly #over: Promise<void>;
  #watch: WorkerWatch | undefined;

  constructor(session: Session, backend: LinkBackend, options: RoomWatchOptions) {
    this.#session = session;
    this.#backend = backend;
    this.#options = options;
    this.#signal = AbortSignal.any([options.signal, this.#closing.signal]);
    this.#over = this.#run();
  }

  /** The worker that the current or last replica came from. */
  get worker(): PeerId | undefined {
    return this.#watch?.worker;
  }

  /** Resolves after a close or abort, once all resources are released. */
  get over(): Promise<void> {
    return this.#over;
  }

  /** Returns the matching workers from the local replica. Empty until a worker is being watched. */
  list(filters: Filters): WorkerList {
    const now = systemClock.now();
    if (this.#watch !== undefined) return this.#watch.replica.list(filters, now);
    return { ...BLANK_LIST, stale: true, stale_ms: msBetween(this.#startedAt, now) };
  }

  /** Ends the watch. A queued job leaves the queue. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#over;
  }

  async #run(): Promise<void> {
    try {
      await loadAutomerge();
      let lastReason = "";
      for (let attempt = 0; !this.#signal.aborted; attempt++) {
        try {
          const watchedMs = await this.#watchNext(attempt);
          lastReason = "";
          // Fail over at once, but back off if links keep dropping soon after they open.
          if (watchedMs >= RETRY_BACKOFF.capMs) attempt = -1;
          else await pause(fullJitterMs(attempt, RETRY_BACKOFF, systemRandom), this.#signal);
        } catch (error) {
          if (this.#signal.aborted) return;
          if (!(error instanceof Failure)) throw error;
          // Do not repeat the same reason.
          if (error.message !== lastReason) {
            this.#options.hear({ type: "waiting", reason: error.message });
          }
          lastReason = error.message;
          await pause(fullJitterMs(attempt, RETRY_BACKOFF, systemRandom), this.#signal);
        }
      }
    } finally {
      const watch = this.#watch;
      this.#watch = undefined;
      await watch?.close({ keepsPlace: false });
    }
  }

  /** Watches one worker until it is lost. Returns the duration in ms. */
  async #watchNext(attempt: number): Promise<number> {
    const startedAt = systemClock.now();
    const watch = await this.#open(await this.#candidates(attempt));
    const former = this.#watch;
    this.#watch = watch;
    await former?.close({ keepsPlace: true });
    const { worker, backend: rtc } = watch;
    const watchedAt = systemClock.now();
    const tookMs = msBetween(startedAt, watchedAt);
    this.#options.hear({ type: "watching", worker, rtc, tookMs });
    this.#options.hear({ type: "changed" });
    const failure = await unlessAborted(watch.lost, this.#signal);
    this.#signal.throwIfAborted();
    this.#options.hear({ type: "lost", worker, reason: failure.message });
    this.#options.hear({ type: "changed" });
    return msBetween(watchedAt, systemClock.now());
  }

  async #open(candidates: readonly PeerId[]): Promise<WorkerWatch> {
    const reasons: string[] = [];
    for (const worker of candidates) {
      try {
        const changed = () => {
          if (this.#watch?.worker === worker) this.#options.hear({ type: "changed" });
        };
        const options = { ...this.#options, signal: this.#signal, changed };
        return await WorkerWatch.open(worker, this.#backend, this.#session, options);
      } catch (error) {
        this.#signal.throwIfAborted();
        if (!(error instanceof Failure)) throw error;
        reasons.push(error.message);
      }
    }
    const why = reasons.length === 0 ? "none is online" : reasons.join("; ");
    throw new Failure("no_worker", `Cannot connect to any worker: ${why}`);
  }

  /**
   * Returns the workers to try: the requested one, the admin, the other live ones, and last the one
   * just lost. The first attempt uses the last replica's list, which needs no server.
   */
  async #candidates(attempt: number): Promise<PeerId[]> {
    const former = this.#watch;
    const list = former !== undefined && attempt === 0
      ? this.list({})
      : (await this.#session.discover({})).list;
    const living = list.workers.filter(({ alive }) => alive).map(({ peer_id }) => peer_id);
    const { from } = this.#options;
    const wanted = [
      ...(former === undefined && from !== undefined ? [from] : []),
      ...(list.admin_peer_id === null ? [] : [list.admin_peer_id]),
      ...living,
    ];
    const others = wanted.filter((peerId) => peerId !== former?.worker);
    const last = wanted.filter((peerId) => peerId === former?.worker);
    return [...new Set([...others, ...last])];
  }
}
