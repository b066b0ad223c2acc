/**
 * Combines the lists of the room that a laptop gets with its own attempts to reach workers.
 *
 * To a laptop without a network, every worker looks dead. So a failed attempt counts against a
 * worker only if the room was answering all the while, and only until the next sign of life
 * (invariant 3 in docs/dev/liveness.md).
 */

import { setNewest } from "../../base/bounded_map.ts";
import type { PeerId } from "../../base/id.ts";
import { WORKERS_MAX } from "../../base/limits.ts";
import { addMs, FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import { LIVENESS_TIMING } from "../../net/core/liveness_timing.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";

/** The workers whose last failed attempt is remembered. Any other counts as untried. */
const MISSES_MAX = 8 * WORKERS_MAX;

/** One list of the room. */
export interface RoomLook {
  readonly workers: readonly WorkerView[];
  /** Set if it is the server's own copy, which has every worker whose socket is still open. */
  readonly isServerCopy: boolean;
  readonly startedAt: Instant;
  /** The workers whose link to this laptop is open, and has not stalled. */
  readonly heard: ReadonlySet<PeerId>;
}

/** What a laptop's own attempts say about a worker. */
export type Reach =
  /** No attempt has failed since the worker's return, or since the laptop's own. */
  | "untried"
  /** One has failed, but the room has not answered since, so the fault may be here. */
  | "unconfirmed"
  | "unreachable"
  /** It was unreachable a while ago. */
  | "stale";

interface Miss {
  /** The start of the first in a series of failed attempts. */
  readonly firstAt: Instant;
  readonly startedAt: Instant;
  readonly failedAt: Instant;
  /** When the room first answered afterwards. */
  confirmedAt?: Instant;
}

export class LaptopView {
  readonly #misses = new Map<PeerId, Miss>();
  /** The workers that the last list had alive, and since when. */
  #listedSince = new Map<PeerId, Instant>();
  #workers: readonly WorkerView[] = [];
  #isOut = false;
  #returnedAt: Instant = FAR_PAST;

  /** When the room came back into view after the last outage. */
  get returnedAt(): Instant {
    return this.#returnedAt;
  }

  /** Takes a new list. Returns the workers as this laptop should see them. */
  see(look: RoomLook, now: Instant): readonly WorkerView[] {
    const isSlow = msBetween(look.startedAt, now) > LIVENESS_TIMING.viewGapMs;
    if (this.#isOut || isSlow) this.#returnedAt = now;
    this.#isOut = false;
    this.#listedSince = new Map(
      look.workers.filter(({ alive }) => alive)
        .map(({ peer_id }) => [peer_id, this.#listedSince.get(peer_id) ?? now]),
    );
    for (const miss of this.#misses.values()) miss.confirmedAt ??= now;
    const listed = look.workers.filter((worker) =>
      !look.isServerCopy || !this.#isLost(worker, now)
    );
    return this.#workers = this.#withHeard(listed, look.heard);
  }

  /** Nobody has answered. */
  lose(): void {
    this.#isOut = true;
  }

  /** An attempt to reach a worker, which began at `startedAt`, has failed. */
  miss(worker: PeerId, startedAt: Instant, now: Instant): void {
    const last = this.#misses.get(worker);
    const isSeries = last !== undefined && this.#counts(worker, last) &&
      msBetween(last.failedAt, startedAt) < LIVENESS_TIMING.serverLagMs;
    const firstAt = isSeries ? last.firstAt : startedAt;
    setNewest(this.#misses, worker, { firstAt, startedAt, failedAt: now }, MISSES_MAX);
  }

  reachOf(worker: PeerId, now: Instant): Reach {
    const miss = this.#misses.get(worker);
    if (miss === undefined) return "untried";
    if (miss.confirmedAt === undefined || this.#isOut) return "unconfirmed";
    if (!this.#counts(worker, miss)) return "untried";
    return msBetween(miss.confirmedAt, now) > LIVENESS_TIMING.freshMs ? "stale" : "unreachable";
  }

  #counts(worker: PeerId, { startedAt }: Miss): boolean {
    return startedAt >= this.#returnedAt &&
      startedAt >= (this.#listedSince.get(worker) ?? FAR_PAST);
  }

  /** The server lists a machine that has lost power for a minute, but says when it last heard it. */
  #isLost({ peer_id, last_heard_ms }: WorkerView, now: Instant): boolean {
    const miss = this.#misses.get(peer_id);
    if (miss === undefined || !this.#counts(peer_id, miss)) return false;
    return addMs(now, -(last_heard_ms ?? 0)) < miss.firstAt;
  }

  /** A list is hearsay. It comes from one side of a partition, and this laptop may reach both. */
  #withHeard(listed: readonly WorkerView[], heard: ReadonlySet<PeerId>): readonly WorkerView[] {
    const isListed = (id: PeerId) => listed.some(({ peer_id, alive }) => alive && peer_id === id);
    const kept = this.#workers.filter(({ peer_id }) => heard.has(peer_id) && !isListed(peer_id))
      .map((worker) => worker.alive ? worker : { ...worker, alive: true });
    if (kept.length === 0) return listed;
    const keptIds = new Set(kept.map(({ peer_id }) => peer_id));
    return [...listed.filter(({ peer_id }) => !keptIds.has(peer_id)), ...kept];
  }
}
