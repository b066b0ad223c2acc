/**
 * The admin's place in one room: who was granted which term, and whether it still leads. Knows neither
 * who else is in the room nor who is told.
 */

import type { PeerId } from "../../lib/base/id.ts";
import type { Instant } from "../../lib/base/time.ts";
import { TERM_JUMP_MAX } from "../../lib/protocol/signal/signal_message.ts";
import { type Refusal, refusal } from "./room_event.ts";
import type { LiveRoomSnapshot } from "./snapshot.ts";

/** One life of a worker, which claims the place or has it. */
export interface Claimant {
  readonly peer_id: PeerId;
  readonly incarnation: number;
}

/**
 * Invariants:
 * 1. The term never falls. Whoever holds it got it by a claim above the one before.
 * 2. Whoever leads holds the term.
 */
export class AdminPlace {
  #term = 0;
  /** Who was granted the present term, so that it can claim it again after a lost socket. */
  #holder: Claimant | undefined;
  /** Whether the holder has been here ever since its claim. */
  #taken = false;
  #vacantSince: Instant | undefined;

  /** The term of the last granted claim; 0 where there was none. */
  get term(): number {
    return this.#term;
  }

  /** Who leads now (invariant 2). */
  get admin(): PeerId | undefined {
    return this.#taken ? this.#holder?.peer_id : undefined;
  }

  /** Since when there have been workers and no admin. */
  get vacantSince(): Instant | undefined {
    return this.#vacantSince;
  }

  snapshot(now: Instant): LiveRoomSnapshot["adminPlace"] {
    const vacantMs = this.#vacantSince === undefined ? undefined : now - this.#vacantSince;
    return { term: this.#term, holder: this.#holder, isTaken: this.#taken, vacantMs };
  }

  restore({ term, holder, isTaken, vacantMs }: LiveRoomSnapshot["adminPlace"], now: Instant): void {
    this.#term = term;
    this.#holder = holder;
    this.#taken = isTaken;
    this.#vacantSince = vacantMs === undefined ? undefined : now - vacantMs;
  }

  /** A worker came that could lead. */
  candidateCame(now: Instant): void {
    if (!this.#taken) this.#vacantSince ??= now;
  }

  /** Nobody is left who could lead. */
  candidatesGone(): void {
    this.#vacantSince = undefined;
  }

  /** Why `claimant` does not get the place for `term`, or `undefined` where it does (invariant 1). */
  objection({ peer_id, incarnation }: Claimant, term: number): Refusal | undefined {
    const about = { admin_peer_id: this.admin ?? null, term: this.#term };
    if (term > this.#term + TERM_JUMP_MAX) {
      const message =
        `The claimed term ${term} is more than ${TERM_JUMP_MAX} above the current term ` +
        `${this.#term}`;
      return refusal("TERM_TOO_FAR", message, about);
    }
    const isHeld = this.#holder?.peer_id === peer_id && this.#holder.incarnation === incarnation;
    if (term > this.#term || (isHeld && term === this.#term)) return undefined;
    const message = `The claimed term ${term} is not above the current term ${this.#term}`;
    return refusal("STALE_TERM", message, about);
  }

  /** `claimant` leads from now on. There must be no objection to it. */
  take({ peer_id, incarnation }: Claimant, term: number): void {
    this.#term = term;
    this.#holder = { peer_id, incarnation };
    this.#taken = true;
    this.#vacantSince = undefined;
  }

  /** Whoever led leads no more. It may claim its term again until another has claimed a higher one. */
  vacate(now: Instant): void {
    this.#taken = false;
    this.#vacantSince = now;
  }
}
