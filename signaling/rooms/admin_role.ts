/**
 * Records a room's admin (its elected worker) and term.
 *
 * The workers hold the election among themselves. The winner then claims the role here, and the
 * server orders competing claims by compare-and-set on the term.
 */

import type { PeerId } from "../../lib/base/id.ts";
import { addMs, type Instant, msBetween } from "../../lib/base/time.ts";
import { TERM_JUMP_MAX } from "../../lib/protocol/signal/signal_message.ts";
import { type Refusal, refusal } from "./room_event.ts";
import type { LiveRoomSnapshot } from "./snapshot.ts";

/** One incarnation of a worker. A restarted worker is a different claimant. */
export interface Claimant {
  readonly peer_id: PeerId;
  readonly incarnation: number;
}

/**
 * Invariants:
 * 1. The term never decreases. A new holder must claim a higher term, so no term has two holders.
 * 2. The admin, if there is one, is the holder of the current term.
 */
export class AdminRole {
  #term = 0;
  /** The holder of the current term, remembered so that it can reclaim it after reconnecting. */
  #holder: Claimant | undefined;
  /** Whether the holder has not left, resigned or been deposed since its claim. */
  #isActive = false;
  #vacantSince: Instant | undefined;

  /** The term of the last granted claim, or 0 if there was none. */
  get term(): number {
    return this.#term;
  }

  /** The current admin (invariant 2). */
  get admin(): PeerId | undefined {
    return this.#isActive ? this.#holder?.peer_id : undefined;
  }

  /** Since when the room has had candidates but no admin. */
  get vacantSince(): Instant | undefined {
    return this.#vacantSince;
  }

  snapshot(now: Instant): LiveRoomSnapshot["adminPlace"] {
    const vacantMs = this.#vacantSince === undefined
      ? undefined
      : msBetween(this.#vacantSince, now);
    return { term: this.#term, holder: this.#holder, isTaken: this.#isActive, vacantMs };
  }

  restore({ term, holder, isTaken, vacantMs }: LiveRoomSnapshot["adminPlace"], now: Instant): void {
    this.#term = term;
    this.#holder = holder;
    this.#isActive = isTaken;
    this.#vacantSince = vacantMs === undefined ? undefined : addMs(now, -vacantMs);
  }

  /** Records that an eligible worker has joined. */
  onCandidateJoined(now: Instant): void {
    if (!this.#isActive) this.#vacantSince ??= now;
  }

  /** Records that the last eligible worker has left. */
  onLastCandidateLeft(): void {
    this.#vacantSince = undefined;
  }

  /**
   * Returns the refusal for a claim, or `undefined` if it is valid (invariant 1). The jump is
   * limited, so that one claim cannot exhaust the range of terms.
   */
  checkClaim({ peer_id, incarnation }: Claimant, term: number): Refusal | undefined {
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

  /** Makes `claimant` the admin. The claim must have passed `checkClaim`. */
  grant({ peer_id, incarnation }: Claimant, term: number): void {
    this.#term = term;
    this.#holder = { peer_id, incarnation };
    this.#isActive = true;
    this.#vacantSince = undefined;
  }

  /** Clears the admin. It may reclaim its term until another worker claims a higher one. */
  vacate(now: Instant): void {
    this.#isActive = false;
    this.#vacantSince = now;
  }
}
