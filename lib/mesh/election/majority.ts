/**
 * Whether this worker is with the majority of its room, and since when it is not. Knows who counts in one;
 * not who leads, nor who should.
 *
 * That a worker is partitioned is computed from who lives each time, so that it cannot lag behind its own
 * report.
 */

import type { PeerId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { Decision, Situation } from "./decision.ts";
import { isHalf, isMajority } from "./quorum.ts";
import { type Noted, VoterSet } from "./voter_set.ts";

/** The majority of a room, as one worker sees it. */
export class Majority {
  readonly #voters: VoterSet;
  readonly #arrivalMs: number;
  #noted = false;
  /** The term in which the members last agreed; 0 for a newcomer. */
  #agreedTerm = 0;
  /** Workers that say that they are cut off, and in which term their room last agreed. */
  readonly #cutOff = new Map<PeerId, number>();
  #tied = false;
  #mayBootstrap = false;
  /** Until when a newcomer that follows nobody yet is on its way in, rather than cut off. */
  #arrivingUntil: Instant = -Infinity;
  #partitionedSince: Instant | undefined;

  /** @param arrivalMs For a newcomer to meet the others, in milliseconds. */
  constructor(self: PeerId, arrivalMs: number) {
    this.#voters = new VoterSet(self);
    this.#arrivalMs = arrivalMs;
  }

  /** Since when it is out of reach. */
  get partitionedSince(): Instant | undefined {
    return this.#partitionedSince;
  }

  /** Whether exactly half of them are in reach: then the server's word decides. */
  get tied(): boolean {
    return this.#tied;
  }

  /** Whether those in reach would bootstrap the room, if the server says that nobody leads it. */
  get mayBootstrap(): boolean {
    return this.#mayBootstrap;
  }

  /** The members when the room last agreed. */
  get agreed(): ReadonlySet<PeerId> {
    return this.#voters.settled;
  }

  /** The term in which they did. */
  get agreedTerm(): number {
    return this.#agreedTerm;
  }

  /** Newcomers that a majority need not have heard of yet. */
  get joining(): ReadonlySet<PeerId> {
    return this.#voters.joining;
  }

  /** Whether this worker is one of them. */
  get isNewcomer(): boolean {
    return this.#voters.isNewcomer;
  }

  /** The workers that say that they are cut off. */
  get cutOff(): PeerId[] {
    return [...this.#cutOff.keys()];
  }

  /** When a newcomer is no longer on its way in. */
  get arrivingUntil(): Instant {
    return this.#arrivingUntil;
  }

  /** Whether it is a member, settled or new. */
  has(peerId: PeerId): boolean {
    return this.agreed.has(peerId) || this.joining.has(peerId);
  }

  /** Whether a newcomer was noted, since this was last asked: it counts once a majority has said so. */
  takeNoted(): boolean {
    const noted = this.#noted;
    this.#noted = false;
    return noted;
  }

  /** There is nobody but this worker, and nothing to be cut off from. */
  reset(): void {
    this.#partitionedSince = undefined;
    this.#arrivingUntil = -Infinity;
    this.#tied = false;
    this.#cutOff.clear();
    this.#voters.reset();
  }

  /** Terms begin anew at `term`. */
  beginAnew(term: number): void {
    this.#agreedTerm = Math.min(this.#agreedTerm, term);
    this.#cutOff.clear();
  }

  /** These are in the room to which this worker comes. */
  arrive(peers: readonly PeerId[], now: Instant): void {
    this.#voters.arrive(peers);
    this.#arrivingUntil = now + this.#arrivalMs;
  }

  /** There is such a member, met or not: where nobody has met it in time, it counts as absent. */
  expect(peerId: PeerId): void {
    this.#voters.note(peerId);
  }

  /** It left, or nobody ever met it: it counts in no majority. */
  dismiss(peerId: PeerId): void {
    this.#voters.dismiss(peerId);
  }

  /** It counts in no majority from now on, whoever says that it is a member. */
  putOut(peerId: PeerId): void {
    this.#voters.putOut(peerId);
  }

  /**
   * A worker says whom it has noted, and in which term its room last agreed if it is cut off from that;
   * `undefined` where it is not.
   */
  heard(from: PeerId, noted: Noted, cutOffTerm: number | undefined): void {
    if (cutOffTerm === undefined) this.#cutOff.delete(from);
    else this.#cutOff.set(from, cutOffTerm);
    this.#voters.acknowledged(from, noted);
  }

  /**
   * A worker that is in reach says that it is with the majority of those who agreed since: from now on
   * we count by them too, and by those who are `joining` them. Not where our own room is a later one: a
   * newcomer that met nobody is the majority of itself alone.
   */
  rejoin(agreed: readonly PeerId[], joining: readonly PeerId[], agreedTerm: number): void {
    if (agreedTerm < Math.max(this.#agreedTerm, ...this.#cutOff.values())) return;
    this.#agreedTerm = agreedTerm;
    this.#voters.adopt(agreed, joining);
  }

  /**
   * Finds out whether the living are the majority, and gives what follows from that. `undefined` where it
   * is too early to say: a newcomer that follows nobody is on its way in.
   */
  judge(
    living: ReadonlySet<PeerId>,
    server: Situation["server"],
    isFollowing: boolean,
    now: Instant,
  ): Decision[] | undefined {
    const founders = this.#founders(living, isFollowing, now);
    if (founders !== undefined && server !== undefined && server.adminPeerId === undefined) {
      this.#voters.bootstrap(founders);
    }
    const agreed = this.#voters.counted(living);
    const inMajority = isMajority({ agreed, living, server });
    this.#tied = isHalf(agreed, living);
    this.#mayBootstrap = founders !== undefined;
    // Whoever met part of a later room than its own is no majority of that, whatever it counts.
    const partitioned = !inMajority || this.#cutOffTerm(living) > this.#agreedTerm;
    // It leads nobody and follows nobody; to call it partitioned would be a false alarm.
    if (partitioned && !isFollowing && now < this.#arrivingUntil) return undefined;
    if (partitioned === (this.#partitionedSince !== undefined)) return [];
    this.#partitionedSince = partitioned ? now : undefined;
    const missing = [...agreed.difference(living)];
    const facts = { living: living.size, agreed: agreed.size, missing };
    return [{ type: "partition", partitioned, ...facts }];
  }

  /** The living agree on who leads them in `term`. */
  agree(living: ReadonlySet<PeerId>, inGrace: ReadonlySet<PeerId>, term: number): void {
    this.#agreedTerm = term;
    if (this.#voters.settle(living, inGrace)) this.#noted = true;
  }

  /**
   * Those with whom the room would be bootstrapped, where it seems that nobody leads it: this worker has waited for
   * those that the server named, nobody in reach was ever led, and they are half of all or more. For the
   * first worker of a room may be one that nobody can link to. The server must say so too: a room that is
   * led, and only out of reach, has its admin there.
   */
  #founders(
    living: ReadonlySet<PeerId>,
    isFollowing: boolean,
    now: Instant,
  ): ReadonlySet<PeerId> | undefined {
    const wasLed = this.#agreedTerm > 0 || isFollowing;
    if (wasLed || now < this.#arrivingUntil || this.#cutOffTerm(living) > 0) return undefined;
    const founders = this.#voters.union(living);
    return living.size * 2 < founders.size ? undefined : founders;
  }

  /** The latest term in which the room of a living worker that is cut off agreed; 0 without any. */
  #cutOffTerm(living: ReadonlySet<PeerId>): number {
    let latest = 0;
    for (const [peerId, term] of this.#cutOff) {
      if (living.has(peerId)) latest = Math.max(latest, term);
      else this.#cutOff.delete(peerId);
    }
    return latest;
  }
}
