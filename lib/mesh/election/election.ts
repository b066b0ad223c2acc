/**
 * Whom this worker follows: candidates, verification and terms. Knows who lives only by what it is
 * given, and by `Majority` whether they may decide; sends nothing itself.
 *
 * Invariants
 *  1. The term that is held never goes back, unless the server's is so far below that it was made up.
 *  2. A claim has a term above every term seen.
 *  3. Nobody is followed before it has said itself that it lives and leads, or was asked and answered,
 *     or is followed in the highest term by a worker that we hear: links need not be transitive.
 *     Such a word counts while an admin is sought, and is forgotten as soon as there is one: in the next
 *     search it would be old, and may be a dead worker's.
 *  4. Claims of one worker are `checkMs` apart: two who cannot hear each other must not race by the
 *     server's announcements.
 */

import type { PeerId } from "../../base/id.ts";
import { memoizeLast } from "../../base/memo.ts";
import type { Instant } from "../../base/time.ts";
import type { MeshTiming } from "../step/timing.ts";
import { compareCandidates, electAdmin } from "./candidate.ts";
import type { Decision, Situation } from "./decision.ts";
import { Term } from "./term.ts";
import { Majority } from "./majority.ts";
import { Verification } from "./verification.ts";
import type { Noted } from "./voter_set.ts";

/** The election as one worker takes part in it. */
export class Election {
  /** Whether those in reach may decide who leads. */
  readonly majority: Majority;
  readonly #self: PeerId;
  readonly #timing: MeshTiming;
  readonly #verification: Verification;
  readonly #field = memoizeLast((candidates: Situation["living"]) => ({
    living: new Set(candidates.map(({ peerId }) => peerId)),
    best: electAdmin(candidates),
  }));
  #claimedAt: Instant = -Infinity;
  #following: { readonly peerId: PeerId; readonly term: number } | undefined;
  readonly #term = new Term();
  #leaderlessSince: Instant | undefined;

  constructor(self: PeerId, timing: MeshTiming) {
    this.#self = self;
    this.#timing = timing;
    this.#verification = new Verification(timing.verifyMs);
    this.majority = new Majority(self, timing.deadVoterGraceMs);
  }

  /** The admin that this worker follows; itself where it leads. */
  get admin(): PeerId | undefined {
    return this.#following?.peerId;
  }

  /** Whether this worker leads. Without a majority, or in a term that is over, it does not. */
  get leads(): boolean {
    return this.#holdsTerm && this.majority.partitionedSince === undefined;
  }

  /** The highest term seen. */
  get term(): number {
    return this.#term.held;
  }

  /** The room keeps no registry: there is nobody to lead or to follow. */
  resign(): void {
    this.#following = undefined;
    this.#leaderlessSince = undefined;
    this.#verification.clear();
    this.majority.reset();
  }

  /** The server's word at registration: these are in the room. Only a newcomer needs it. */
  arrive(peers: readonly PeerId[], now: Instant): void {
    if (this.#following !== undefined) return;
    this.majority.arrive(peers, now);
  }

  /** It left, or nobody ever met it: it counts in no majority. */
  dismiss(peerId: PeerId): void {
    this.majority.dismiss(peerId);
    this.#verification.dismiss(peerId);
    if (this.#following?.peerId === peerId) this.#following = undefined;
  }

  /** It is proven to lie: it counts in no majority, whoever says that it is a member. */
  putOut(peerId: PeerId): void {
    this.majority.putOut(peerId);
    this.dismiss(peerId);
  }

  /**
   * A worker spoke of a term. Whoever leads in a new one is a member of the room, met or not: a count
   * without it could make a majority of those that it leads no more.
   */
  saw(term: number, adminPeerId: PeerId | undefined): void {
    if (!this.#term.heard(term)) return;
    if (adminPeerId !== undefined) this.majority.expect(adminPeerId);
  }

  /** The server spoke of its term. Where ours has to begin anew, so does all that was of ours. */
  told(term: number, adminPeerId: PeerId | undefined): void {
    if (!this.#term.granted(term)) return this.saw(term, adminPeerId);
    this.majority.beginAnew(term);
    this.#resign();
  }

  /** A worker says whom it follows. That is worth an answer to a question (invariant 3). */
  heard(
    from: PeerId,
    says: {
      adminPeerId: PeerId | undefined;
      term: number;
      agreedTerm: number;
      partitioned: boolean;
      /** All members of which it knows. */
      noted: Noted;
    },
  ): void {
    const isCutOff = says.partitioned && this.#term.isCredible(says.agreedTerm);
    // Whoever is cut off soon counts by the word of others: what it knows itself will be forgotten.
    const noted = says.partitioned ? new Set<PeerId>() : says.noted;
    this.majority.heard(from, noted, isCutOff ? says.agreedTerm : undefined);
    this.saw(says.term, says.partitioned ? undefined : says.adminPeerId);
    if (says.partitioned || says.adminPeerId === undefined) return;
    if (says.adminPeerId === from || says.term === this.#term.held) {
      this.answered(says.adminPeerId);
    }
  }

  /** The server refused a claim: the term that it was for is another's. */
  refused(term: number, adminPeerId: PeerId | undefined): void {
    this.told(term, adminPeerId);
    this.#resign();
  }

  /** A worker answered that it will lead. */
  answered(peerId: PeerId): void {
    this.#verification.answered(peerId);
  }

  /** A worker that is in reach says that it is with the majority of those who agreed since. */
  rejoin(agreed: readonly PeerId[], joining: readonly PeerId[], agreedTerm: number): void {
    if (this.#term.isCredible(agreedTerm)) this.majority.rejoin(agreed, joining, agreedTerm);
  }

  /** Decides what follows from `situation`. Calling it twice with the same decides nothing new. */
  reconcile(situation: Situation, now: Instant): Decision[] {
    const { living, best } = this.#field(situation.living);
    const isFollowing = this.#following !== undefined;
    const decisions = this.majority.judge(living, situation.server, isFollowing, now);
    if (decisions === undefined) return [];
    if (this.#following !== undefined && !living.has(this.#following.peerId)) {
      this.#leaderlessSince ??= now;
    }
    this.#verification.keep(living);
    if (this.majority.partitionedSince !== undefined) {
      this.#verification.clear();
      return decisions;
    }
    this.#leaderlessSince ??= this.#following === undefined ? now : undefined;
    if (best === this.#self) decisions.push(...this.#lead(now));
    else if (best !== undefined) decisions.push(...this.#follow(best, situation, now));
    if (this.#following !== undefined && living.has(this.#following.peerId)) {
      this.majority.agree(living, situation.inGrace, this.#term.held);
    }
    return decisions;
  }

  /** When {@linkcode Election.reconcile} has something to find that no input brings. */
  nextAt(now: Instant): Instant {
    const claimAt = this.#claimedAt + this.#timing.checkMs;
    const dueAts = [claimAt, this.majority.arrivingUntil, ...this.#verification.dueAts];
    // What is overdue waits for an input: nobody is verified in a partition.
    return Math.min(Infinity, ...dueAts.filter((dueAt) => dueAt > now));
  }

  get #holdsTerm(): boolean {
    return this.#following?.peerId === this.#self && this.#following.term === this.#term.held;
  }

  /** Where this worker led, it leads no more, and may claim the room again. */
  #resign(): void {
    // A term that nobody can be in: not even a server that begins with 0 confirms it.
    if (this.#following?.peerId === this.#self) this.#following = { peerId: this.#self, term: -1 };
  }

  #lead(now: Instant): Decision[] {
    if (this.#holdsTerm) return [];
    if (now < this.#claimedAt + this.#timing.checkMs) return [];
    this.#claimedAt = now;
    const term = this.#term.next();
    this.#following = { peerId: this.#self, term };
    return [{ type: "claim", term, tookMs: this.#took(now) }];
  }

  #follow(best: PeerId, { living, linked }: Situation, now: Instant): Decision[] {
    if (this.#following?.peerId === best) {
      this.#following = { peerId: best, term: this.#term.held };
      this.#verification.clear();
      return [];
    }
    const decisions: Decision[] = [];
    if (this.#verification.hasAnswered(best)) {
      if (this.#following?.peerId === this.#self) {
        decisions.push({ type: "demote", term: this.#term.held });
      }
      this.#following = { peerId: best, term: this.#term.held };
      this.#verification.clear();
      decisions.push({
        type: "follow",
        peerId: best,
        term: this.#term.held,
        tookMs: this.#took(now),
      });
      return decisions;
    }
    for (const peerId of this.#verification.takeSilent(now)) {
      decisions.push({ type: "doubt", peerId });
    }
    // All who are better than we are at once: if the first stays silent, the second has answered.
    const self = living.find((candidate) => candidate.peerId === this.#self);
    const unasked = living
      .filter((candidate) => self !== undefined && compareCandidates(candidate, self) < 0)
      .map((candidate) => candidate.peerId)
      .filter((peerId) => linked.has(peerId) && !this.#verification.has(peerId));
    for (const peerId of unasked) this.#verification.ask(peerId, now);
    if (unasked.length > 0) decisions.push({ type: "verify", peerIds: unasked });
    return decisions;
  }

  #took(now: Instant): number {
    const sinceMs = this.#leaderlessSince === undefined ? 0 : now - this.#leaderlessSince;
    this.#leaderlessSince = undefined;
    return sinceMs;
  }
}
