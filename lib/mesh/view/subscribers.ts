/**
 * The clients that watch the room through this worker. They are told what it knows and have no say:
 * nothing that they send changes what it does, but for whether it goes on telling them.
 *
 * A watch is a promise of `WATCH_MS`, and whoever wants more says so again with the heads it has. So
 * one that has stopped to read is found without its word, and what a client lacks is never guessed.
 */

import type { LinkId, PeerId } from "../../base/id.ts";
import { type Instant, SECOND_MS } from "../../base/time.ts";
import type { SubscriberMessage, WatchReport } from "../../protocol/link/watch_message.ts";
import { WORKERS_LISTED_MAX } from "../../protocol/worker/query.ts";
import type { Sharing } from "../queue/sharing.ts";
import { answerOf, CHANGES_PER_MESSAGE, type StateBroadcast } from "../replica/change_batch.ts";
import type { RoomState } from "../replica/room_state.ts";
import type { Outbox } from "../step/outbox.ts";
import type { RoomStatus } from "./directory.ts";
import type { RoomView } from "./room_view.ts";

/** Clients that watch one worker at once. Higher: each change is sent more often; lower: a class is refused. */
export const SUBSCRIBERS_MAX = 32;
/** How long a watch holds. Higher: the silent cost for longer; lower: a laptop that hangs is dropped. */
export const WATCH_MS = 15 * SECOND_MS;

/** What subscribers are told from. */
export interface SubscribersParts {
  readonly roomView: RoomView;
  readonly outbox: Outbox;
  readonly state: RoomState;
  readonly sharing: Sharing;
  /** Between two reports while nothing changes, in milliseconds. */
  readonly heartbeatMs: number;
}

interface Subscriber {
  readonly peerId: PeerId;
  until: Instant;
  /** What it has, as far as it was sent; `undefined` while it owes us its heads. */
  heads: readonly string[] | undefined;
  /** The revision of the room state when it was last level. */
  revision: number;
  /** How many proofs of lies it was told. */
  proofs: number;
  /** What it was told last, but for the ages in it. */
  told: string | undefined;
  shares?: Sharing["shares"];
}

/** The subscribers of one worker. */
export class Subscribers {
  readonly #parts: SubscribersParts;
  readonly #subscribers = new Map<LinkId, Subscriber>();
  #reportAt: Instant = -Infinity;

  constructor(parts: SubscribersParts) {
    this.#parts = parts;
  }

  /** How many there are. */
  get size(): number {
    return this.#subscribers.size;
  }

  /** Their links. */
  get links(): Iterable<LinkId> {
    return this.#subscribers.keys();
  }

  /** Whether the client on that link watches. */
  has(linkId: LinkId): boolean {
    return this.#subscribers.has(linkId);
  }

  /** When there is something to tell next, as far as time alone brings it. */
  get nextAt(): Instant {
    return this.#subscribers.size === 0 ? Infinity : this.#reportAt;
  }

  /** A client wants to be told from now on, and has `heads`. */
  watch(linkId: LinkId, peerId: PeerId, heads: readonly string[], now: Instant): void {
    const until = now + WATCH_MS;
    const known = this.#subscribers.get(linkId);
    if (known !== undefined) {
      known.until = until;
      known.heads = heads;
      known.revision = -1;
      return;
    }
    // One watch a client: it may have come back before its old link was found dead.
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
      told: undefined,
    });
    outbox.log("debug", "watched", `${peerId} started watching`, { peer_id: peerId });
  }

  /** A client cannot be told anything, for that reason. */
  refuse(linkId: LinkId, reason: string): void {
    tell(this.#parts.outbox, linkId, { type: "watch_refused", reason });
  }

  /** A client wants no more, or its link is over. */
  unwatch(linkId: LinkId): void {
    this.#subscribers.delete(linkId);
  }

  /** This process was held up for `lateMs`: what subscribers said meanwhile is still to be heard. */
  excuse(lateMs: number): void {
    for (const subscriber of this.#subscribers.values()) subscriber.until += lateMs;
  }

  /** Tells everybody what is new to them. */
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
    const news = substanceOf(status);
    const isDue = now >= this.#reportAt;
    if (isDue) this.#reportAt = now + heartbeatMs;
    let report: WatchReport | undefined;
    const lacked = new Map<string, StateBroadcast>();
    for (const [linkId, subscriber] of this.#subscribers) {
      this.#supply(linkId, subscriber, lacked);
      if (!isDue && subscriber.told === news) continue;
      subscriber.told = news;
      report ??= this.#report(status);
      tell(outbox, linkId, report);
    }
  }

  /** `lacked` remembers what those with the same heads lack: most have the same, and to find it is dear. */
  #supply(
    linkId: LinkId,
    subscriber: Subscriber,
    lacked: Map<string, StateBroadcast>,
  ): void {
    const { outbox, state } = this.#parts;
    const { shares } = this.#parts.sharing;
    if (shares !== undefined && shares !== subscriber.shares) {
      tell(outbox, linkId, { type: "watch_shares", shares });
      subscriber.shares = shares;
    }
    const { revision } = state;
    for (const proof of state.proofs.slice(subscriber.proofs)) {
      tell(outbox, linkId, { type: "equivocation", proof });
      subscriber.proofs++;
    }
    if (subscriber.heads === undefined || subscriber.revision === revision) return;
    const key = subscriber.heads.join();
    const answer = lacked.get(key) ??
      answerOf(state.lackedBy(subscriber.heads, CHANGES_PER_MESSAGE + 1));
    lacked.set(key, answer);
    // Whoever is told that there are more asks for them when it has taken these.
    subscriber.heads = answer.more === true ? undefined : state.heads;
    subscriber.revision = revision;
    if (answer.changes.length > 0) tell(outbox, linkId, answer);
  }

  #report({ lives, ...status }: RoomStatus): WatchReport {
    return {
      type: "watch_report",
      ...status,
      heads: this.#parts.state.toldHeads,
      // Of those that nobody remembers there is nothing to tell, and there may be many.
      lives: [...lives].filter(([, { last_heard_ms }]) => last_heard_ms !== null)
        .slice(0, WORKERS_LISTED_MAX)
        .map(([peer_id, life]) => ({ peer_id, ...life })),
    };
  }
}

function tell(outbox: Outbox, linkId: LinkId, message: SubscriberMessage): void {
  outbox.add({ type: "tell_subscriber", linkId, message });
}

/** What of a room's status is worth telling at once: all but how the time passes. */
function substanceOf({ admin_peer_id, term, stale, lives }: RoomStatus): string {
  const living = [...lives].map(([peerId, { alive }]) => [peerId, alive]);
  return JSON.stringify([admin_peer_id, term, stale, living]);
}
