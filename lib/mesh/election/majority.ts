/**
 * Decides whether the workers that this one can reach are a majority of the room. `voter_set.ts`
 * tracks who counts, and `quorum.ts` has the arithmetic.
 */

import type { PeerId } from "../../base/id.ts";
import { addMs, FAR_PAST, type Instant } from "../../base/time.ts";
import { isMajority } from "./quorum.ts";
import { type Noted, VoterSet } from "./voter_set.ts";

export class Majority {
  readonly #voters: VoterSet;
  readonly #arrivalMs: number;
  #hasNewMember = false;
  /** The last term in which this worker had a majority and an admin, or 0 for a newcomer. */
  #agreedTerm = 0;
  /** Workers that report having no majority, and the last term in which each had one. */
  readonly #cutOff = new Map<PeerId, number>();
  /** Until when a newcomer without an admin counts as joining rather than partitioned. */
  #arrivingUntil: Instant = FAR_PAST;

  /** @param arrivalMs How long a newcomer has to connect to the others. */
  constructor(self: PeerId, arrivalMs: number) {
    this.#voters = new VoterSet(self);
    this.#arrivalMs = arrivalMs;
  }

  /** The settled voters. */
  get agreed(): ReadonlySet<PeerId> {
    return this.#voters.settled;
  }

  /** The last term in which this worker had a majority and an admin. */
  get agreedTerm(): number {
    return this.#agreedTerm;
  }

  /** The members that do not vote yet. */
  get joining(): ReadonlySet<PeerId> {
    return this.#voters.joining;
  }

  /** Whether this worker does not vote yet. */
  get isNewcomer(): boolean {
    return this.#voters.isNewcomer;
  }

  /** The workers that report having no majority. */
  get cutOff(): PeerId[] {
    return [...this.#cutOff.keys()];
  }

  /** When a newcomer's grace period ends. */
  get arrivingUntil(): Instant {
    return this.#arrivingUntil;
  }

  /** Whether a worker is a member, settled or joining. */
  has(peerId: PeerId): boolean {
    return this.agreed.has(peerId) || this.joining.has(peerId);
  }

  /**
   * Whether a newcomer was added since the last call. It is waiting for our acknowledgement in a
   * heartbeat.
   */
  takeNewMember(): boolean {
    const noted = this.#hasNewMember;
    this.#hasNewMember = false;
    return noted;
  }

  /** Resets the room to this worker alone. */
  reset(): void {
    this.#arrivingUntil = FAR_PAST;
    this.#cutOff.clear();
    this.#voters.reset();
  }

  /** Handles a reset of the term to `term`. */
  resetTerm(term: number): void {
    this.#agreedTerm = Math.min(this.#agreedTerm, term);
    this.#cutOff.clear();
  }

  /** Starts joining a room that has these workers. */
  arrive(peers: readonly PeerId[], now: Instant): void {
    this.#voters.arrive(peers);
    this.#arrivingUntil = addMs(now, this.#arrivalMs);
  }

  /** Adds a member that we may not have met. While it is unreachable, it raises the quorum. */
  expect(peerId: PeerId): void {
    this.#voters.note(peerId);
  }

  /** Removes a worker that has left or been forgotten. */
  dismiss(peerId: PeerId): void {
    this.#voters.dismiss(peerId);
  }

  /** Permanently excludes a worker from the quorum, even if peers still list it. */
  ban(peerId: PeerId): void {
    this.#voters.ban(peerId);
  }

  /**
   * Records the members that `from` acknowledges. `cutOffTerm` is its last term with a majority if
   * it has none now, and `undefined` otherwise.
   */
  onReport(from: PeerId, noted: Noted, cutOffTerm: number | undefined): void {
    if (cutOffTerm === undefined) this.#cutOff.delete(from);
    else this.#cutOff.set(from, cutOffTerm);
    this.#voters.acknowledged(from, noted);
  }

  /**
   * Adopts the voter set of a worker in the majority, unless we know of a later term with one.
   * That check is needed because a newcomer that has met nobody is a majority of one.
   */
  rejoin(agreed: readonly PeerId[], joining: readonly PeerId[], agreedTerm: number): void {
    if (agreedTerm < Math.max(this.#agreedTerm, ...this.#cutOff.values())) return;
    this.#agreedTerm = agreedTerm;
    this.#voters.adopt(agreed, joining);
  }

  /** Returns the workers of which a majority is needed. */
  counted(living: ReadonlySet<PeerId>): ReadonlySet<PeerId> {
    // Unreachable newcomers count too, since the other side may have made them voters.
    return this.#voters.counted(living);
  }

  /** Whether the live workers are a majority. */
  holds(living: ReadonlySet<PeerId>): boolean {
    // A reachable worker that had a majority in a later term proves that our voter set is outdated.
    const isOutdated = this.#cutOffTerm(living) > this.#agreedTerm;
    return !isOutdated && isMajority(this.counted(living), living);
  }

  /** Records that the live workers have an admin in `term`, and updates the voter set. */
  agree(living: ReadonlySet<PeerId>, inGrace: ReadonlySet<PeerId>, term: number): void {
    this.#agreedTerm = term;
    if (this.#voters.settle(living, inGrace)) this.#hasNewMember = true;
  }

  /**
   * Makes all known workers voters if the reachable ones are a majority of them, our grace period is
   * over, and none of them was ever in a majority. Otherwise a first worker that nobody can reach
   * would remain the only voter forever.
   */
  bootstrap(living: ReadonlySet<PeerId>, now: Instant): void {
    if (this.#agreedTerm > 0 || now < this.#arrivingUntil || this.#cutOffTerm(living) > 0) return;
    const founders = this.#voters.union(living);
    if (isMajority(founders, living)) this.#voters.bootstrap(founders);
  }

  /** Returns the latest term in which a reachable worker without a majority had one, or 0. */
  #cutOffTerm(living: ReadonlySet<PeerId>): number {
    let latest = 0;
    for (const [peerId, term] of this.#cutOff) {
      if (living.has(peerId)) latest = Math.max(latest, term);
      else this.#cutOff.delete(peerId);
    }
    return latest;
  }
}
