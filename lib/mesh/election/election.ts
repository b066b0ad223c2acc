/**
 * Elects the room's admin. There are no ballots: every worker ranks the live workers in the same
 * way (`candidate.ts`). The winner claims the next term (`term.ts`), and the others verify that it
 * responds (`verification.ts`) and follow it. Only a group with a quorum may do either
 * (`quorum.ts`). The quorum is recomputed on every step, so it never lags behind what this worker
 * reports.
 *
 * Invariants:
 * 1. The term never decreases, unless it is too far above the server's for any claim to be granted.
 * 2. A claim's term is above every term seen.
 * 3. A candidate is followed only after it has announced that it leads, has answered
 *    `admin_verify`, or is followed in the highest term by a worker that we hear (links need not be
 *    transitive). This evidence is discarded when the election ends: in the next one it could be
 *    about a dead worker.
 * 4. One worker's claims are at least `checkMs` apart. Otherwise two workers that cannot hear each
 *    other would outbid each other endlessly through the server's announcements.
 * 5. Without a majority, a worker leads only in a term that the server has granted to it, and only
 *    while its record of the server is fresh. The server grants each term once.
 * 6. A group with only the server as its witness removes no voter that the server lists, and no
 *    other before `forgetMs`. Otherwise a short partition would leave two majorities behind.
 * 7. A replaced admin claims again only once its live successor follows it, or their link has been
 *    open for `verifyMs`. After a freeze, the successor takes it for dead until they reconnect, and
 *    would outbid it. Links need not be transitive, so the wait also ends after `RELINK_MS`.
 */

import { assert } from "../../base/assert.ts";
import type { PeerId } from "../../base/id.ts";
import { memoizeLast } from "../../base/memo.ts";
import { addMs, earliest, FAR_FUTURE, FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import type { ServerRecord } from "../step/server_record.ts";
import type { MeshTiming } from "../step/timing.ts";
import { compareCandidates, electAdmin } from "./candidate.ts";
import type { ElectionDecision, Situation } from "./decision.ts";
import { Term } from "./term.ts";
import { Majority } from "./majority.ts";
import { hasWitness, type Quorum, YIELD_MS } from "./quorum.ts";
import { Verification } from "./verification.ts";
import type { Noted } from "./voter_set.ts";

/** A replaced admin's longest wait for its successor. Lower: it claims before it has reconnected. */
const RELINK_MS = 8_000;

export class Election {
  /** Decides whether the reachable workers are a majority. */
  readonly majority: Majority;
  readonly #self: PeerId;
  readonly #timing: MeshTiming;
  readonly #verification: Verification;
  readonly #ranking = memoizeLast((candidates: Situation["living"]) => ({
    living: new Set(candidates.map(({ peerId }) => peerId)),
    best: electAdmin(candidates),
  }));
  #claimedAt: Instant = FAR_PAST;
  #following: { readonly peerId: PeerId; readonly term: number } | undefined;
  readonly #term = new Term();
  #leaderlessSince: Instant | undefined;
  #quorum: Quorum = "majority";
  #quorumSince: Instant = FAR_PAST;
  #server: ServerRecord | undefined;
  /** Workers that have no majority, and cannot or will not ask the server to be their witness. */
  readonly #ineligible = new Set<PeerId>();
  /** The worker that has replaced us as admin, and the deadlines of our wait for it (invariant 7). */
  #successor:
    | { readonly peerId: PeerId; until?: Instant; linkedUntil?: Instant | undefined }
    | undefined;

  constructor(self: PeerId, timing: MeshTiming) {
    this.#self = self;
    this.#timing = timing;
    this.#verification = new Verification(timing.verifyMs);
    this.majority = new Majority(self, timing.deadVoterGraceMs);
  }

  /** The admin that this worker follows, which may be itself. */
  get admin(): PeerId | undefined {
    return this.#following?.peerId;
  }

  /** What entitles this worker's group to an admin. */
  get quorum(): Quorum {
    return this.#quorum;
  }

  /** Since when this worker has had no quorum, or `undefined` if it has one. */
  get partitionedSince(): Instant | undefined {
    return this.#quorum === "none" ? this.#quorumSince : undefined;
  }

  /** Whether this worker has no majority, but could claim the admin role at the server. */
  get seeksWitness(): boolean {
    return this.#quorum !== "majority" && this.#server !== undefined;
  }

  /** Whether this worker has won the current term in a group with a quorum. */
  get claims(): boolean {
    return this.#holdsTerm && this.#quorum !== "none";
  }

  /** Whether this worker is the admin (invariant 5). */
  get leads(): boolean {
    const isGranted = this.#server?.adminPeerId === this.#self && this.#server.term === this.term;
    return this.claims && (this.#quorum === "majority" || isGranted);
  }

  /** The highest term seen. */
  get term(): number {
    return this.#term.held;
  }

  /** Resets the election, for a room that has no mesh and lists its workers through the server. */
  reset(): void {
    this.#successor = undefined;
    this.#following = undefined;
    this.#leaderlessSince = undefined;
    this.#quorum = "majority";
    this.#verification.clear();
    this.majority.reset();
  }

  /**
   * Seeds the voter set with the workers that the server listed at registration, unless we already
   * follow an admin.
   */
  arrive(peers: readonly PeerId[], now: Instant): void {
    if (this.#following !== undefined) return;
    this.majority.arrive(peers, now);
  }

  /** Removes a worker that has left or been forgotten from the quorum and the candidates. */
  dismiss(peerId: PeerId): void {
    this.majority.dismiss(peerId);
    this.#verification.dismiss(peerId);
    this.#ineligible.delete(peerId);
    if (this.#following?.peerId === peerId) this.#following = undefined;
  }

  /** Permanently excludes a misbehaving worker from the quorum, even if peers still list it. */
  ban(peerId: PeerId): void {
    this.majority.ban(peerId);
    this.dismiss(peerId);
  }

  /**
   * Handles a term reported by a worker. The admin of a new term counts as a member even if we have
   * not met it. Otherwise the workers that it has lost contact with could form a quorum without it.
   */
  onPeerTerm(term: number, adminPeerId: PeerId | undefined): void {
    if (!this.#term.onPeerTerm(term)) return;
    if (adminPeerId === undefined) return;
    this.majority.expect(adminPeerId);
    if (this.admin === this.#self && adminPeerId !== this.#self) {
      this.#successor = { ...this.#successor, peerId: adminPeerId };
    }
  }

  /**
   * Handles the server's term. If ours was invalid and is reset, the quorum's term and our claim
   * reset too.
   */
  onServerTerm(term: number, adminPeerId: PeerId | undefined): void {
    if (!this.#term.onServerTerm(term)) return this.onPeerTerm(term, adminPeerId);
    this.majority.resetTerm(term);
    this.#invalidateClaim();
  }

  /**
   * Handles a heartbeat's election state. The admin that it names may count as verified (invariant
   * 3).
   */
  onReport(
    from: PeerId,
    report: {
      adminPeerId: PeerId | undefined;
      term: number;
      agreedTerm: number;
      /** Whether the sender has no majority. */
      partitioned: boolean;
      seeksWitness: boolean;
      /** All members that the sender knows of. */
      noted: Noted;
    },
  ): void {
    if (report.partitioned && !report.seeksWitness) this.#ineligible.add(from);
    else this.#ineligible.delete(from);
    const isPartitioned = report.partitioned && this.#term.isCredible(report.agreedTerm);
    // A partitioned worker will replace its voter set when it rejoins, so its acknowledgements do
    // not count.
    const noted = report.partitioned ? new Set<PeerId>() : report.noted;
    this.majority.onReport(from, noted, isPartitioned ? report.agreedTerm : undefined);
    this.onPeerTerm(report.term, report.partitioned ? undefined : report.adminPeerId);
    if (report.partitioned || report.adminPeerId === undefined) return;
    if (report.adminPeerId === this.#self && from === this.#successor?.peerId) {
      this.#successor = undefined;
    }
    if (report.adminPeerId === from || report.term === this.#term.held) {
      this.onVerified(report.adminPeerId);
    }
  }

  /** Handles the server's refusal of our claim, whose term belongs to another worker. */
  onClaimRefused(term: number, adminPeerId: PeerId | undefined): void {
    this.onServerTerm(term, adminPeerId);
    this.#invalidateClaim();
  }

  /** Records that a candidate is responsive. */
  onVerified(peerId: PeerId): void {
    this.#verification.answered(peerId);
  }

  /** Adopts the voter set of a worker in the majority, if its term is credible. */
  rejoin(agreed: readonly PeerId[], joining: readonly PeerId[], agreedTerm: number): void {
    if (this.#term.isCredible(agreedTerm)) this.majority.rejoin(agreed, joining, agreedTerm);
  }

  /** Checks the quorum, then claims or follows. Idempotent. */
  reconcile(situation: Situation, now: Instant): ElectionDecision[] {
    const { living, best } = this.#ranking(situation.living);
    this.#server = situation.server;
    const quorum = this.#evaluate(living, situation, now);
    if (quorum === undefined) return [];
    const decisions = this.#setQuorum(quorum, living, now);
    if (this.#following !== undefined && !living.has(this.#following.peerId)) {
      this.#leaderlessSince ??= now;
    }
    this.#verification.keep(living);
    if (quorum !== "majority") this.#verification.clear();
    if (quorum === "none") return decisions;
    this.#leaderlessSince ??= this.#following === undefined ? now : undefined;
    if (quorum === "witness") return [...decisions, ...this.#electWithWitness(situation, now)];
    if (best === this.#self) decisions.push(...this.#lead(situation, now));
    else if (best !== undefined) decisions.push(...this.#follow(best, situation, now));
    if (this.#following !== undefined && living.has(this.#following.peerId)) {
      this.majority.agree(living, situation.inGrace, this.#term.held);
    }
    return decisions;
  }

  /** When {@linkcode Election.reconcile} must run next even without an input. */
  nextAt(now: Instant): Instant {
    const claimAt = addMs(this.#claimedAt, this.#timing.checkMs);
    const yieldsUntil = this.#quorum === "none"
      ? addMs(this.#server?.changedAt ?? FAR_PAST, YIELD_MS)
      : FAR_PAST;
    const dueAts = [
      claimAt,
      this.#successor?.until ?? FAR_PAST,
      this.#successor?.linkedUntil ?? FAR_PAST,
      yieldsUntil,
      this.majority.arrivingUntil,
      ...this.#verification.dueAts,
    ];
    // Overdue deadlines wait for an input, since a minority verifies nobody.
    return earliest(FAR_FUTURE, ...dueAts.filter((dueAt) => dueAt > now));
  }

  get #holdsTerm(): boolean {
    return this.#following?.peerId === this.#self && this.#following.term === this.#term.held;
  }

  /** Returns the quorum, or `undefined` if this worker is still joining and cannot tell yet. */
  #evaluate(
    living: ReadonlySet<PeerId>,
    { server, inGrace }: Situation,
    now: Instant,
  ): Quorum | undefined {
    const { majority } = this;
    if (server !== undefined) majority.bootstrap(living, now);
    const isWitnessed = hasWitness(server, living, now);
    const isLasting = this.#quorum === "witness" &&
      msBetween(this.#quorumSince, now) >= this.#timing.forgetMs;
    if (isWitnessed && isLasting) {
      // Invariant 6.
      for (const peerId of majority.counted(living).difference(living).difference(inGrace)) {
        if (!server?.workers.has(peerId)) majority.dismiss(peerId);
      }
    }
    if (majority.holds(living)) return "majority";
    // A newcomer waits for its links, unless the workers that it has met lack a majority too.
    const isArriving = this.#following === undefined && now < majority.arrivingUntil;
    if (isArriving && !(isWitnessed && majority.cutOff.length > 0)) return undefined;
    return isWitnessed ? "witness" : "none";
  }

  #setQuorum(quorum: Quorum, living: ReadonlySet<PeerId>, now: Instant): ElectionDecision[] {
    const before = this.#quorum;
    if (quorum === before) return [];
    this.#quorum = quorum;
    this.#quorumSince = now;
    const counted = this.majority.counted(living);
    const missing = [...counted.difference(living)];
    return [{ type: "quorum", before, quorum, living: living.size, agreed: counted.size, missing }];
  }

  /**
   * Elects without a majority: the best eligible worker claims the role, and the others follow the
   * admin that the server names. Its grant replaces verification.
   */
  #electWithWitness(situation: Situation, now: Instant): ElectionDecision[] {
    const { living, linked, server } = situation;
    // A report counts only while its link is open, since no later one could correct it.
    const eligible = living.filter(({ peerId }) =>
      !this.#ineligible.has(peerId) || !linked.has(peerId)
    );
    if (electAdmin(eligible) === this.#self) return this.#lead(situation, now);
    const admin = server?.adminPeerId;
    return admin === undefined || admin === this.#self ? [] : this.#adopt(admin, now);
  }

  /** Invalidates our own claim, if any, so that we must claim again to lead. */
  #invalidateClaim(): void {
    // -1 matches no term, not even the 0 of a restarted server.
    if (this.#following?.peerId === this.#self) this.#following = { peerId: this.#self, term: -1 };
  }

  #lead({ living, linked }: Situation, now: Instant): ElectionDecision[] {
    if (this.#holdsTerm) return [];
    const successor = this.#successor;
    if (successor !== undefined && living.some(({ peerId }) => peerId === successor.peerId)) {
      successor.until ??= addMs(now, RELINK_MS);
      successor.linkedUntil = linked.has(successor.peerId)
        ? successor.linkedUntil ?? addMs(now, this.#timing.verifyMs)
        : undefined;
      if (now < earliest(successor.until, successor.linkedUntil ?? FAR_FUTURE)) return [];
    }
    if (now < addMs(this.#claimedAt, this.#timing.checkMs)) return [];
    return this.#claim(now);
  }

  /** It asserts only what this worker has decided, so that no peer's message can make it throw. */
  #claim(now: Instant): ElectionDecision[] {
    const highest = this.#term.held;
    const term = this.#term.next();
    assert(this.#quorum !== "none", "only a group with a quorum claims a term");
    assert(term > highest, "a claim's term is above every term seen");
    assert(now >= addMs(this.#claimedAt, this.#timing.checkMs), "claims are checkMs apart");
    assert(
      this.#quorum === "majority" || this.#server !== undefined,
      "a claim without a majority needs the server",
    );
    this.#claimedAt = now;
    this.#successor = undefined;
    this.#following = { peerId: this.#self, term };
    return [{ type: "claim", term, tookMs: this.#elapsedMs(now) }];
  }

  #follow(best: PeerId, { living, linked }: Situation, now: Instant): ElectionDecision[] {
    if (this.#following?.peerId === best || this.#verification.hasAnswered(best)) {
      return this.#adopt(best, now);
    }
    const decisions: ElectionDecision[] = [];
    for (const peerId of this.#verification.takeSilent(now)) {
      decisions.push({ type: "doubt", peerId });
    }
    // Verify all better candidates at once, so that if the best is silent, the next has already
    // answered.
    const self = living.find((candidate) => candidate.peerId === this.#self);
    const unasked = living
      .filter((candidate) => self !== undefined && compareCandidates(candidate, self) < 0)
      .map((candidate) => candidate.peerId)
      .filter((peerId) => linked.has(peerId) && !this.#verification.has(peerId));
    for (const peerId of unasked) this.#verification.ask(peerId, now);
    if (unasked.length > 0) decisions.push({ type: "verify", peerIds: unasked });
    return decisions;
  }

  /** Follows `peerId` in the current term. */
  #adopt(peerId: PeerId, now: Instant): ElectionDecision[] {
    const { admin: before, term } = this;
    this.#following = { peerId, term };
    this.#successor = undefined;
    this.#verification.clear();
    // This also ends the wait if the same admin is back, so that the next election does not count it.
    const tookMs = this.#elapsedMs(now);
    if (before === peerId) return [];
    const follow = { type: "follow", peerId, term, tookMs } as const;
    return before === this.#self ? [{ type: "demote", term }, follow] : [follow];
  }

  #elapsedMs(now: Instant): number {
    const sinceMs = this.#leaderlessSince === undefined ? 0 : msBetween(this.#leaderlessSince, now);
    this.#leaderlessSince = undefined;
    return sinceMs;
  }
}
