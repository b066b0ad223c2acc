/**
 * Streams the room state to the clients that watch this worker. Subscribers are read-only replicas.
 *
 * A subscription is a lease of `WATCH_MS`, which the client renews by sending its heads. A client
 * that has stopped reading therefore expires, and each renewal says exactly what it lacks.
 */

import type { LinkId, PeerId } from "../../base/id.ts";
import { addMs, FAR_FUTURE, FAR_PAST, type Instant, SECOND_MS } from "../../base/time.ts";
import type { SubscriberMessage, WatchReport } from "../../protocol/link/watch_message.ts";
import { WORKERS_LISTED_MAX } from "../../protocol/worker/query.ts";
import type { Sharing } from "../queue/sharing.ts";
import { answerOf, CHANGES_PER_MESSAGE, type StateBroadcast } from "../replica/change_batch.ts";
import type { RoomState } from "../replica/room_state.ts";
import type { Outbox } from "../step/outbox.ts";
import type { RoomStatus } from "./directory.ts";
import type { RoomView } from "./room_view.ts";

/**
 * Maximum subscribers per worker. Higher: each change is sent more often; lower: a full classroom
 * is refused.
 */
export const SUBSCRIBERS_MAX = 32;
/**
 * The lease of a subscription. Higher: silent clients cost for longer; lower: a stalled laptop is
 * dropped.
 */
export const WATCH_MS = 15 * SECOND_MS;

export interface SubscribersParts {
  readonly roomView: RoomView;
  readonly outbox: Outbox;
  readonly state: RoomState;
  readonly sharing: Sharing;
  /** The interval between reports while nothing changes. */
  readonly heartbeatMs: number;
}

interface Subscriber {
  readonly peerId: PeerId;
  until: Instant;
  /**
   * The heads that it has or was sent. `undefined` until it requests the rest of a partial answer.
   */
  heads: readonly string[] | undefined;
  /** The room state's revision when it was last brought up to date. */
  revision: number;
  /** The number of equivocation proofs sent. */
  proofs: number;
  /** The `statusKey` of the last report sent. */
  reportedKey: string | undefined;
  shares?: Sharing["shares"];
}

export class Subscribers {
  readonly #parts: SubscribersParts;
  readonly #subscribers = new Map<LinkId, Subscriber>();
  #reportAt: Instant = FAR_PAST;

  constructor(parts: SubscribersParts) {
    this.#parts = parts;
  }

  get size(): number {
    return this.#subscribers.size;
  }

  get links(): Iterable<LinkId> {
    return this.#subscribers.keys();
  }

  /** Whether the client on that link is subscribed. */
  has(linkId: LinkId): boolean {
    return this.#subscribers.has(linkId);
  }

  /** When the next periodic report is due. */
  get nextAt(): Instant {
    return this.#subscribers.size === 0 ? FAR_FUTURE : this.#reportAt;
  }

  /** Starts or renews a subscription. */
  watch(linkId: LinkId, peerId: PeerId, heads: readonly string[], now: Instant): void {
    const until = addMs(now, WATCH_MS);
    const known = this.#subscribers.get(linkId);
    if (known !== undefined) {
      known.until = until;
      known.heads = heads;
      known.revision = -1;
      return;
    }
    // Keep one subscription per client. It may have reconnected before its old link timed out.
    for (const [older, { peerId: other }] of this.#subscribers) {
      if (other === peerId) this.#subscribers.delete(older);
    }
    const { outbox } = this.#parts;
    if (this.#subscribers.size >= SUBSCRIBERS_MAX) {
      return this.refuse(
        linkId,
        `${SUBSCRIBERS_MAX} clients are already watching this worker; watch another one`,
      );
    }
    this.#subscribers.set(linkId, {
      peerId,
      until,
      heads,
      revision: -1,
      proofs: 0,
      reportedKey: undefined,
    });
    outbox.log("debug", "watched", `${peerId} started watching`, { peer_id: peerId });
  }

  /** Refuses a subscription. */
  refuse(linkId: LinkId, reason: string): void {
    send(this.#parts.outbox, linkId, { type: "watch_refused", reason });
  }

  /** Ends the subscription of a link that has closed. */
  unwatch(linkId: LinkId): void {
    this.#subscribers.delete(linkId);
  }

  /** Extends all leases after a local pause, since renewals may be waiting unread. */
  compensatePause(lateMs: number): void {
    for (const subscriber of this.#subscribers.values()) {
      subscriber.until = addMs(subscriber.until, lateMs);
    }
  }

  /** Expires leases, and sends each subscriber what it lacks. */
  reconcile(now: Instant): void {
    if (this.#subscribers.size === 0) return;
    const { heartbeatMs, outbox, roomView } = this.#parts;
    for (const [linkId, { peerId, until }] of this.#subscribers) {
      if (now < until) continue;
      this.#subscribers.delete(linkId);
      outbox.log("info", "subscriber_silent", `${peerId} did not renew its subscription`);
      outbox.add({ type: "drop", linkId, reason: "The `watch` subscription was not renewed" });
    }
    const status = roomView.status(now);
    const reportKey = statusKey(status);
    const isDue = now >= this.#reportAt;
    if (isDue) this.#reportAt = addMs(now, heartbeatMs);
    let report: WatchReport | undefined;
    const lacked = new Map<string, StateBroadcast>();
    for (const [linkId, subscriber] of this.#subscribers) {
      this.#supply(linkId, subscriber, lacked);
      if (!isDue && subscriber.reportedKey === reportKey) continue;
      subscriber.reportedKey = reportKey;
      report ??= this.#report(status);
      send(outbox, linkId, report);
    }
  }

  /**
   * `lacked` caches answers by heads. Most subscribers have the same heads, and the answer is
   * expensive to compute.
   */
  #supply(
    linkId: LinkId,
    subscriber: Subscriber,
    lacked: Map<string, StateBroadcast>,
  ): void {
    const { outbox, state } = this.#parts;
    const { shares } = this.#parts.sharing;
    if (shares !== undefined && shares !== subscriber.shares) {
      send(outbox, linkId, { type: "watch_shares", shares });
      subscriber.shares = shares;
    }
    const { revision } = state;
    for (const proof of state.proofs.slice(subscriber.proofs)) {
      send(outbox, linkId, { type: "equivocation", proof });
      subscriber.proofs++;
    }
    if (subscriber.heads === undefined || subscriber.revision === revision) return;
    const key = subscriber.heads.join();
    const answer = lacked.get(key) ??
      answerOf(state.lackedBy(subscriber.heads, CHANGES_PER_MESSAGE + 1));
    lacked.set(key, answer);
    // After `more`, the subscriber requests the rest once it has merged these.
    subscriber.heads = answer.more === true ? undefined : state.heads;
    subscriber.revision = revision;
    if (answer.changes.length > 0) send(outbox, linkId, answer);
  }

  #report({ lives, ...status }: RoomStatus): WatchReport {
    return {
      type: "watch_report",
      ...status,
      heads: this.#parts.state.advertisedHeads,
      // Omit workers that were never heard, since there may be many.
      lives: [...lives].filter(([, { last_heard_ms }]) => last_heard_ms !== null)
        .slice(0, WORKERS_LISTED_MAX)
        .map(([peer_id, life]) => ({ peer_id, ...life })),
    };
  }
}

function send(outbox: Outbox, linkId: LinkId, message: SubscriberMessage): void {
  outbox.add({ type: "tell_subscriber", linkId, message });
}

/**
 * Summarizes the parts of a status whose change is reported immediately: everything except ages.
 */
function statusKey({ admin_peer_id, term, stale, lives }: RoomStatus): string {
  const living = [...lives].map(([peerId, { alive }]) => [peerId, alive]);
  return JSON.stringify([admin_peer_id, term, stale, living]);
}
