/**
 * Keeps this worker's replica of the room state equal to the others'. Knows links only as ways to send.
 * A new change goes to every link at once; what was missed is fetched by heads, never guessed.
 */

import type { JobId, LinkId, PeerId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { Equivocation, MeshMessage, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { QueueRow } from "../../protocol/worker/queue_message.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";
import type { LinkTable, OpenLink } from "../links/link_table.ts";
import { PUT_OUT, type Roster } from "../links/roster.ts";
import type { Outbox } from "../step/outbox.ts";
import {
  answerOf,
  broadcastsOf,
  CHANGES_PER_MESSAGE,
  type StateBroadcast,
} from "./change_batch.ts";
import type { Acceptance } from "./change_intake.ts";
import type { RoomState } from "./room_state.ts";

type StateRequest = Extract<MeshMessage, { type: "state_request" }>;

interface Fetch {
  readonly from: OpenLink;
  readonly heads: readonly string[];
  readonly until: Instant;
}

/** What the replication of a room state works with. */
export interface StateSyncParts {
  readonly state: RoomState;
  readonly links: LinkTable;
  readonly roster: Roster;
  readonly outbox: Outbox;
  /** How long an answer to a request may take, in milliseconds. */
  readonly fetchMs: number;
}

/** The replication of one room state. */
export class StateSync {
  readonly #state: RoomState;
  readonly #links: LinkTable;
  readonly #roster: Roster;
  readonly #outbox: Outbox;
  readonly #fetchMs: number;
  /** What was asked for: until it is there or the time is over, nobody else is asked. */
  #fetch: Fetch | undefined;
  /** Of those that have what we lack, the versions that they spoke of last. */
  readonly #offers = new Map<PeerId, readonly string[]>();

  constructor({ state, links, roster, outbox, fetchMs }: StateSyncParts) {
    this.#state = state;
    this.#links = links;
    this.#roster = roster;
    this.#outbox = outbox;
    this.#fetchMs = fetchMs;
  }

  /** Writes our own entry where it differs from `entry`, and tells everybody. */
  publish(entry: WorkerEntry): void {
    const change = this.#state.update(entry);
    if (change !== undefined) this.#broadcast([change], []);
  }

  /** Writes our own rows of the queue, and tells everybody. */
  publishRows(rows: ReadonlyMap<JobId, QueueRow | undefined>): void {
    const changes = this.#state.writeRows(rows);
    if (changes.length > 0) this.#broadcast(changes, []);
  }

  /** Replaces our history by a snapshot, and tells everybody. Not while we catch up: it would lack rows. */
  compact(entry: WorkerEntry, now: Instant): void {
    if (this.#fetch !== undefined && now < this.#fetch.until) return;
    this.#broadcast(this.#state.compact(entry), []);
  }

  /** Notes in the room state that this worker leads in `term`. */
  nameAdmin(term: number): void {
    const change = this.#state.nameAdmin(term);
    if (change !== undefined) this.#broadcast([change], []);
  }

  /** A worker says which versions it has: ask it for what we lack. */
  compare(link: OpenLink, heads: readonly string[], now: Instant): void {
    if (!this.#state.lacks(heads)) return;
    this.#offers.set(link.peerId, heads);
    this.#fetchNext(now);
  }

  /** A worker has a link now: it must know who lied before it counts them in. */
  greet(linkId: LinkId): void {
    for (const proof of this.#state.proofs) {
      this.#outbox.send(linkId, { type: "equivocation", proof });
    }
  }

  /** It is a liar's link. It may be the twin of an honest one, and has to hear why nobody wants it. */
  turnAway(linkId: LinkId): void {
    this.greet(linkId);
    this.#roster.drop(linkId, PUT_OUT);
  }

  /** A worker asks for what it lacks: it has `heads` and, of each actor, `held` changes. */
  supply(link: OpenLink, { heads, held, wants }: StateRequest): void {
    const lacked = this.#state.lackedBy(heads, CHANGES_PER_MESSAGE + 1, held, wants);
    this.#outbox.send(link.linkId, answerOf(lacked));
  }

  /**
   * Changes arrived. `unreached` are peers that the sender cannot reach itself; where this worker
   * leads, it passes the changes on to them.
   */
  take(
    link: OpenLink,
    { changes, more }: StateBroadcast,
    unreached: readonly PeerId[],
    now: Instant,
  ): void {
    const { applied } = this.#accept(link, this.#state.merge(changes));
    if (applied.length > 0 && unreached.length > 0) {
      this.#broadcast(applied, [link.peerId], unreached);
    }
    if (more === true && applied.length > 0) this.#request(link, []);
    // A version that was asked for may have been compacted away meanwhile, and never come.
    else if (this.#fetch?.from === link) this.#fetch = undefined;
    this.#fetchNext(now);
  }

  /** A worker brings a proof that another one lied. */
  convict(link: OpenLink, proof: Equivocation): void {
    this.#accept(link, this.#state.convict(proof));
  }

  #accept(link: OpenLink, acceptance: Acceptance): Acceptance {
    for (const reason of acceptance.refused) {
      this.#outbox.log("warning", "change_refused", reason, { from_peer_id: link.peerId });
    }
    for (const proof of acceptance.lies) {
      const message = { type: "equivocation", proof } as const;
      for (const { linkId } of this.#links.links) this.#outbox.send(linkId, message);
      this.#roster.putOut(proof[0].author);
    }
    return acceptance;
  }

  /**
   * One request at a time: nine peers would send the same changes nine times. But as soon as one is
   * answered the next is asked for what is lacking still, or each would cost a heartbeat.
   */
  #fetchNext(now: Instant): void {
    const open = this.#fetch;
    const isOpen = open !== undefined && now < open.until && this.#state.lacks(open.heads);
    if (isOpen && this.#links.has(open.from)) return;
    this.#fetch = undefined;
    for (const [peerId, heads] of this.#offers) {
      this.#offers.delete(peerId);
      const link = this.#links.to(peerId);
      if (link === undefined || !this.#state.lacks(heads)) continue;
      this.#fetch = { from: link, heads, until: now + this.#fetchMs };
      return this.#request(link, this.#state.lackedOf(heads));
    }
  }

  #request(link: OpenLink, wants: string[]): void {
    const { toldHeads: heads, held } = this.#state;
    this.#outbox.send(link.linkId, { type: "state_request", heads, held, wants });
  }

  /** One message object for all links: whoever sends it writes it out once. */
  #broadcast(
    changes: readonly SignedChange[],
    without: readonly PeerId[],
    only?: readonly PeerId[],
  ) {
    // Changes that waited for one may become many at once.
    const messages = broadcastsOf(changes);
    for (const { linkId, peerId } of this.#links.links) {
      if (without.includes(peerId) || only?.includes(peerId) === false) continue;
      for (const message of messages) this.#outbox.send(linkId, message);
    }
  }
}
