/**
 * Caches the signaling server's view of the room. The workers elect the admin; the server records
 * the result, and is the witness for workers that have no majority.
 */

import type { PeerId } from "../../base/id.ts";
import { FAR_PAST, type Instant, latest, msBetween } from "../../base/time.ts";
import type { Metadata } from "../../protocol/worker/worker.ts";
import type { ServerRecord } from "../step/server_record.ts";

/** Freshness limits for the server's view. */
export interface ServerTiming {
  /** After this much silence the view stops counting, since the socket may be dead. */
  readonly freshMs: number;
  /** Interval between pings while a fresh view is needed. */
  readonly pingMs: number;
}

export class ServerView {
  readonly #timing: ServerTiming;
  #reachable = false;
  #heardAt: Instant = FAR_PAST;
  #pingedAt: Instant = FAR_PAST;
  #checkedAt: Instant = FAR_PAST;
  #adminPeerId: PeerId | undefined;
  #term = 0;
  #changedAt: Instant = FAR_PAST;
  /** The term of our outstanding claim, until the server answers it. */
  #claimedTerm: number | undefined;
  readonly #peers = new Set<PeerId>();
  #keepsRegistry = true;
  #hasUnsentMetadata = false;
  /** The last metadata sent since registering, as JSON. */
  #sentMetadata: string | undefined;

  constructor(timing: ServerTiming) {
    this.#timing = timing;
  }

  /** Whether we are registered and the WebSocket is open. */
  get reachable(): boolean {
    return this.#reachable;
  }

  /** Whether the room has a mesh, an admin and room state. True until the server says otherwise. */
  get keepsRegistry(): boolean {
    return this.#keepsRegistry;
  }

  /** The admin that the server has on record. */
  get adminPeerId(): PeerId | undefined {
    return this.#adminPeerId;
  }

  /**
   * Records any message from the server. Messages arrive in order, so each confirms the cached
   * admin.
   */
  heard(now: Instant): void {
    this.#heardAt = now;
  }

  /**
   * Whether to send a ping now. Any message from the server postpones one that only keeps the record
   * fresh, but not one that asks it to check the admin.
   */
  takePing(checksAdmin: boolean, now: Instant): boolean {
    const lastAt = checksAdmin ? this.#checkedAt : latest(this.#heardAt, this.#pingedAt);
    if (!this.#reachable || msBetween(lastAt, now) < this.#timing.pingMs) return false;
    this.#pingedAt = now;
    if (checksAdmin) this.#checkedAt = now;
    return true;
  }

  /**
   * Returns the server's record, or `undefined` if it is stale: an update may be stuck in a dead
   * socket.
   */
  freshRecord(now: Instant): ServerRecord | undefined {
    if (!this.#reachable || msBetween(this.#heardAt, now) > this.#timing.freshMs) return undefined;
    return {
      adminPeerId: this.#adminPeerId,
      term: this.#term,
      changedAt: this.#changedAt,
      workers: this.#peers,
    };
  }

  /** Whether the worker is currently connected to the server. */
  has(peerId: PeerId): boolean {
    return this.#reachable && this.#peers.has(peerId);
  }

  /** Whether the server confirms that the worker is not connected to it. */
  lacks(peerId: PeerId): boolean {
    return this.#reachable && !this.#peers.has(peerId);
  }

  /** The number of workers connected to the server, including this one. */
  get workers(): number {
    return this.#peers.size + 1;
  }

  /** Whether the server's last report listed the worker, however old that report is. */
  lastListed(peerId: PeerId): boolean {
    return this.#peers.has(peerId);
  }

  /** Records a successful registration, with the other connected workers. */
  registered(
    adminPeerId: PeerId | null,
    term: number,
    peers: readonly PeerId[],
    keepsRegistry = true,
  ): void {
    this.#reachable = true;
    this.#sentMetadata = undefined;
    this.#keepsRegistry = keepsRegistry;
    this.adminChanged(adminPeerId, term);
    this.#peers.clear();
    for (const peerId of peers) this.#peers.add(peerId);
  }

  /** Records that this worker's status or metadata changed. */
  metadataChanged(): void {
    this.#hasUnsentMetadata = true;
  }

  /**
   * Whether to send this worker's metadata now; true once per change. A change made while unregistered
   * waits for the next registration, which may already be in flight with an older copy. Many
   * changes, such as a job's progress, leave the metadata as it was, and are not sent.
   */
  takeUnsentMetadata(own: { readonly serverMetadata: Metadata }): boolean {
    if (!this.#reachable || !this.#hasUnsentMetadata) return false;
    this.#hasUnsentMetadata = false;
    const before = this.#sentMetadata;
    this.#sentMetadata = JSON.stringify(own.serverMetadata);
    return this.#sentMetadata !== before;
  }

  /** Records a granted claim, or that the role is vacant. */
  adminChanged(adminPeerId: PeerId | null, term: number): void {
    this.#adminPeerId = adminPeerId ?? undefined;
    this.#term = term;
    this.#changedAt = this.#heardAt;
    this.#claimedTerm = undefined;
  }

  /** Whether `self` must send a claim for `term`. Each claim is sent once. */
  needsClaim(self: PeerId, term: number): boolean {
    if (!this.#reachable || this.#claimedTerm === term) return false;
    return this.#adminPeerId !== self || this.#term < term;
  }

  /** Records that a claim was sent. */
  claimSent(term: number): void {
    this.#claimedTerm = term;
  }

  joined(peerId: PeerId): void {
    this.#peers.add(peerId);
  }

  left(peerId: PeerId): void {
    this.#peers.delete(peerId);
  }

  /** Records the loss of the WebSocket. The cached view remains, but no longer counts. */
  lost(): void {
    this.#reachable = false;
  }
}
