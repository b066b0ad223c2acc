/**
 * Replicates the room state. Each new change is pushed to every link immediately. Anti-entropy
 * repairs anything missed: heartbeats advertise heads, and a replica pulls the changes that it
 * lacks from one peer at a time.
 */

import type { JobId, LinkId, PeerId } from "../../base/id.ts";
import { addMs, type Instant } from "../../base/time.ts";
import type { Equivocation, MeshMessage, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { QueueRow } from "../../protocol/worker/queue_message.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";
import type { LinkTable, OpenLink } from "../links/link_table.ts";
import { BAN_REASON, type Roster } from "../links/roster.ts";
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

export interface StateSyncParts {
  readonly state: RoomState;
  readonly links: LinkTable;
  readonly roster: Roster;
  readonly outbox: Outbox;
  /** The timeout for a state request. */
  readonly fetchMs: number;
}

export class StateSync {
  readonly #state: RoomState;
  readonly #links: LinkTable;
  readonly #roster: Roster;
  readonly #outbox: Outbox;
  readonly #fetchMs: number;
  /** The outstanding request. No other peer is asked until it completes or times out. */
  #fetch: Fetch | undefined;
  /** The latest heads of each peer that has changes we lack. */
  readonly #offers = new Map<PeerId, readonly string[]>();

  constructor({ state, links, roster, outbox, fetchMs }: StateSyncParts) {
    this.#state = state;
    this.#links = links;
    this.#roster = roster;
    this.#outbox = outbox;
    this.#fetchMs = fetchMs;
  }

  /** Writes and broadcasts our entry if it has changed. */
  publish(entry: WorkerEntry): void {
    const change = this.#state.update(entry);
    if (change !== undefined) this.#broadcast([change], []);
  }

  /** Writes and broadcasts our queue rows. */
  publishRows(rows: ReadonlyMap<JobId, QueueRow | undefined>): void {
    const changes = this.#state.writeRows(rows);
    if (changes.length > 0) this.#broadcast(changes, []);
  }

  /**
   * Replaces our history with a snapshot and broadcasts it. If possible it waits for the end of a
   * fetch, during which the snapshot could lack some of our rows.
   */
  compact(entry: WorkerEntry, now: Instant): void {
    const reason = this.#state.urgentCompaction;
    if (reason !== undefined) {
      const message = `Replacing this worker's room state with a snapshot, because ${reason}`;
      this.#outbox.log("warning", "snapshot_forced", message);
    } else if (this.#fetch !== undefined && now < this.#fetch.until) return;
    this.#broadcast(this.#state.compact(entry), []);
  }

  /** Records and broadcasts that this worker is admin in `term`. */
  nameAdmin(term: number): void {
    const change = this.#state.nameAdmin(term);
    if (change !== undefined) this.#broadcast([change], []);
  }

  /** Compares a peer's heads with ours, and requests what we lack. */
  compare(link: OpenLink, heads: readonly string[], now: Instant): void {
    if (!this.#state.lacks(heads)) return;
    this.#offers.set(link.peerId, heads);
    this.#fetchNext(now);
  }

  /**
   * Sends all equivocation proofs on a new link, so that the peer does not count banned workers.
   */
  sendProofs(linkId: LinkId): void {
    for (const proof of this.#state.proofs) {
      this.#outbox.send(linkId, { type: "equivocation", proof });
    }
  }

  /**
   * Closes a banned worker's link. It may be an honest clone, so it first gets the proof that
   * explains why.
   */
  rejectBanned(linkId: LinkId): void {
    this.sendProofs(linkId);
    this.#roster.drop(linkId, BAN_REASON);
  }

  /** Answers a request with the changes that the peer lacks. */
  onRequest(link: OpenLink, { heads, held, wants }: StateRequest): void {
    const lacked = this.#state.lackedBy(heads, CHANGES_PER_MESSAGE + 1, held, wants);
    this.#outbox.send(link.linkId, answerOf(lacked));
  }

  /**
   * Merges received changes, and forwards the new ones to `unreached`: the peers that the sender
   * has no link to, if this worker is the admin.
   */
  onChanges(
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
    // A requested change may have been compacted away meanwhile, and will never arrive.
    else if (this.#fetch?.from === link) this.#fetch = undefined;
    this.#fetchNext(now);
  }

  /** Handles an equivocation proof from a peer. */
  onProof(link: OpenLink, proof: Equivocation): void {
    this.#accept(link, this.#state.addProof(proof));
  }

  #accept(link: OpenLink, acceptance: Acceptance): Acceptance {
    for (const reason of acceptance.refused) {
      this.#outbox.log("warning", "change_refused", reason, { from_peer_id: link.peerId });
    }
    for (const proof of acceptance.equivocations) {
      const message = { type: "equivocation", proof } as const;
      for (const { linkId } of this.#links.links) this.#outbox.send(linkId, message);
      this.#roster.ban(proof[0].author);
    }
    return acceptance;
  }

  /**
   * Keeps one request in flight, or nine peers would send the same changes nine times. The next
   * request follows each answer immediately, instead of waiting for a heartbeat.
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
      this.#fetch = { from: link, heads, until: addMs(now, this.#fetchMs) };
      return this.#request(link, this.#state.lackedOf(heads));
    }
  }

  #request(link: OpenLink, wants: string[]): void {
    const { advertisedHeads: heads, held } = this.#state;
    this.#outbox.send(link.linkId, { type: "state_request", heads, held, wants });
  }

  /** Uses the same message objects for all links, so that each is serialized only once. */
  #broadcast(
    changes: readonly SignedChange[],
    without: readonly PeerId[],
    only?: readonly PeerId[],
  ) {
    // One change can release many buffered ones, so this may take several messages.
    const messages = broadcastsOf(changes);
    for (const { linkId, peerId } of this.#links.links) {
      if (without.includes(peerId) || only?.includes(peerId) === false) continue;
      for (const message of messages) this.#outbox.send(linkId, message);
    }
  }
}
