/**
 * Tracks the room's other workers and decides which are alive, suspected or dead.
 *
 * It follows SWIM (Das, Gupta and Motivala, 2002) with the local health awareness of Lifeguard
 * (Dadgar, Phillips and Currey, 2018). Rooms are small enough to gossip all liveness evidence with
 * its age.
 *
 * Invariants:
 * 1. Ages are differences on this process's monotonic clock. Clocks of different machines are never
 *    compared.
 * 2. Any evidence newer than a suspicion refutes it.
 * 3. A hint, such as a closed link or the server's `peer_left`, only raises suspicion. It never
 *    declares a worker dead.
 * 4. A worker that has left returns only with a higher incarnation, or on first-hand evidence.
 */

import type { PeerId } from "../../base/id.ts";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import {
  addMs,
  earliest,
  FAR_FUTURE,
  FAR_PAST,
  type Instant,
  latest,
  msBetween,
} from "../../base/time.ts";
import type { PeerInfo } from "../../protocol/link/mesh_message.ts";
import { linkSilenceMs, type MeshTiming } from "../step/timing.ts";
import { type KnownWorker, type Liveness, newMember, type SignOfLife } from "./member.ts";

/**
 * Maximum members, including dead and merely announced ones. Higher: a member that invents others
 * costs more memory; lower: a room with high churn meets some workers late.
 */
const MEMBERS_MAX = KNOWN_WORKERS_MAX;

export class Membership {
  readonly #members = new Map<PeerId, KnownWorker>();
  readonly #timing: MeshTiming;
  /** Permanently excluded workers, at most one per equivocation proof. */
  readonly #banned = new Set<PeerId>();
  /**
   * Nobody is declared dead before this time. Set after a pause so long that the others have closed
   * their links to us.
   */
  #noDeathsBefore: Instant = FAR_PAST;
  /** Cache for {@linkcode Membership.living}. Cleared whenever liveness or metadata changes. */
  #living: readonly KnownWorker[] | undefined;

  constructor(timing: MeshTiming) {
    this.#timing = timing;
  }

  /** Every worker that has been announced and not forgotten. */
  get members(): Iterable<KnownWorker> {
    return this.#members.values();
  }

  get(peerId: PeerId): KnownWorker | undefined {
    return this.#members.get(peerId);
  }

  /** If the table is full, a member that was never heard and can be evicted for a confirmed one. */
  get evictable(): PeerId | undefined {
    if (this.#members.size < MEMBERS_MAX) return undefined;
    for (const { peerId, evidenceAt } of this.#members.values()) {
      if (evidenceAt === undefined) return peerId;
    }
    return undefined;
  }

  /** Records a worker. Returns whether the worker or its incarnation is new. */
  announce({ peer_id, incarnation, metadata }: PeerInfo, now: Instant): boolean {
    const member = this.#members.get(peer_id);
    if (member === undefined) {
      if (this.#members.size >= MEMBERS_MAX || this.isBanned(peer_id)) return false;
      this.#members.set(peer_id, newMember(peer_id, incarnation, metadata, now));
      return true;
    }
    if (incarnation < member.incarnation) return false;
    member.metadata = metadata;
    this.#living = undefined;
    if (incarnation === member.incarnation) return false;
    this.#members.set(peer_id, newMember(peer_id, incarnation, metadata, now));
    return true;
  }

  /**
   * Accepts first-hand evidence of a lower incarnation than the known one, which means that the
   * worker's clock went back. Refuses, and returns false, while the higher incarnation is alive or
   * suspected.
   */
  acceptLowerIncarnation(peer: PeerInfo, now: Instant): boolean {
    const member = this.#members.get(peer.peer_id);
    if (member === undefined) return false;
    const liveness = this.livenessOf(member, now);
    if (liveness === "alive" || liveness === "suspect") return false;
    this.#members.set(peer.peer_id, newMember(peer.peer_id, peer.incarnation, peer.metadata, now));
    return true;
  }

  /** Records a message from the worker on our own link. */
  recordDirect(peerId: PeerId, now: Instant): void {
    const member = this.#members.get(peerId);
    if (member === undefined) return;
    member.directAt = now;
    this.#recordEvidence(member, now);
  }

  /**
   * Records gossiped evidence. Each hop adds `hearsayMs` to its age, so gossip cannot keep a dead
   * worker alive.
   */
  recordGossip(signs: readonly SignOfLife[], now: Instant): void {
    for (const sign of signs) {
      const member = this.#members.get(sign.peer_id);
      if (
        member === undefined || member.leftAt !== undefined ||
        sign.incarnation !== member.incarnation
      ) continue;
      const heardAt = addMs(now, -sign.age_ms);
      this.#recordEvidence(member, addMs(heardAt, -this.#timing.hearsayMs));
    }
  }

  /** Records a successful indirect probe. */
  recordIndirect(peerId: PeerId, incarnation: number, now: Instant): void {
    const member = this.#members.get(peerId);
    if (member === undefined || member.incarnation !== incarnation) return;
    this.#recordEvidence(member, now);
  }

  /** Suspects a live worker. Returns whether this started a new suspicion. */
  suspect(peerId: PeerId, now: Instant): boolean {
    const member = this.#members.get(peerId);
    if (member === undefined || member.suspicion !== undefined) return false;
    if (this.livenessOf(member, now) !== "alive") return false;
    member.suspicion = { startedAt: now, deadlineAt: addMs(now, this.#timing.checkMs) };
    return true;
  }

  /** Records a graceful leave. Returns false if it is for another incarnation. */
  leave(peerId: PeerId, incarnation: number, now: Instant): boolean {
    const member = this.#members.get(peerId);
    if (member === undefined || member.incarnation !== incarnation) return false;
    member.leftAt ??= now;
    this.#living = undefined;
    member.suspicion = undefined;
    return true;
  }

  /** Forgets a worker and ignores all later announcements of it. */
  ban(peerId: PeerId): void {
    this.#banned.add(peerId);
    this.forget(peerId);
  }

  isBanned(peerId: PeerId): boolean {
    return this.#banned.has(peerId);
  }

  forget(peerId: PeerId): void {
    this.#members.delete(peerId);
    this.#living = undefined;
  }

  livenessOf(member: KnownWorker, now: Instant): Liveness {
    if (member.leftAt !== undefined) return "left";
    if (member.deadAt !== undefined) return "dead";
    if (member.evidenceAt === undefined) return "unknown";
    return member.suspicion !== undefined && now >= member.suspicion.startedAt
      ? "suspect"
      : "alive";
  }

  /** Whether a worker is a member that is alive and not suspected. */
  isAlive(peerId: PeerId, now: Instant): boolean {
    const member = this.#members.get(peerId);
    return member !== undefined && this.livenessOf(member, now) === "alive";
  }

  /** Returns the members that have been dead, gone or unheard for `forgetMs`. */
  forgettable(now: Instant): KnownWorker[] {
    if (this.living(now).length === this.#members.size) return [];
    return [...this.#members.values()].filter((member) => {
      const { leftAt, deadAt, evidenceAt, announcedAt } = member;
      const goneAt = leftAt ?? deadAt ?? (evidenceAt === undefined ? announcedAt : undefined);
      return goneAt !== undefined && msBetween(goneAt, now) >= this.#timing.forgetMs;
    });
  }

  /** Returns the members that were announced but not heard within the failure detection time. */
  unmet(now: Instant): KnownWorker[] {
    if (this.living(now).length === this.#members.size) return [];
    const lateMs = this.#timing.quietMs + this.#timing.checkMs;
    return [...this.#members.values()].filter(({ evidenceAt, leftAt, announcedAt }) =>
      evidenceAt === undefined && leftAt === undefined && msBetween(announcedAt, now) > lateMs
    );
  }

  /** Whether any member is suspected. */
  get hasSuspects(): boolean {
    for (const member of this.#members.values()) if (member.suspicion !== undefined) return true;
    return false;
  }

  /**
   * Returns the members that are alive or suspected. The array keeps its identity until something
   * changes.
   */
  living(now: Instant): readonly KnownWorker[] {
    return this.#living ??= [...this.#members.values()].filter((member) => {
      const liveness = this.livenessOf(member, now);
      return liveness === "alive" || liveness === "suspect";
    });
  }

  /**
   * Suspects silent members and declares those past their deadline dead. A suspicion that this
   * worker cannot check waits for the full silence timeout, even after a hint.
   */
  advance(
    now: Instant,
    canCheck: (peerId: PeerId) => boolean,
  ): { readonly suspected: KnownWorker[]; readonly died: KnownWorker[] } {
    const suspected: KnownWorker[] = [];
    const died: KnownWorker[] = [];
    for (const member of this.#members.values()) {
      if (this.livenessOf(member, now) === "alive" && now >= this.#suspectAt(member)) {
        this.suspect(member.peerId, now);
        suspected.push(member);
      } else if (now >= this.#deadlineAt(member, canCheck)) {
        member.suspicion = undefined;
        member.deadAt = now;
        this.#living = undefined;
        died.push(member);
      }
    }
    return { suspected, died };
  }

  /** When {@linkcode Membership.advance} next has work to do. */
  nextAt(canCheck: (peerId: PeerId) => boolean): Instant {
    let nextAt = FAR_FUTURE;
    for (const member of this.#members.values()) {
      if (member.leftAt !== undefined || member.deadAt !== undefined) continue;
      const at = member.suspicion === undefined
        ? this.#suspectAt(member)
        : this.#deadlineAt(member, canCheck);
      nextAt = earliest(nextAt, at);
    }
    return nextAt;
  }

  /**
   * Compensates for a local pause of `lateMs` (local health), so that our own delay is not blamed
   * on others. All evidence and deadlines shift by the pause. Each suspicion gets at least its full
   * time from `now`, since the answer may be among the unread messages. After a pause longer than
   * `quietMs` our links are probably closed, so nobody is declared dead before there has been time
   * to redial.
   */
  compensatePause(lateMs: number, now: Instant): void {
    const { quietMs, checkMs } = this.#timing;
    if (lateMs > quietMs) this.#noDeathsBefore = addMs(now, quietMs + checkMs);
    for (const member of this.#members.values()) {
      if (member.evidenceAt !== undefined) member.evidenceAt = addMs(member.evidenceAt, lateMs);
      if (member.directAt !== undefined) member.directAt = addMs(member.directAt, lateMs);
      if (member.suspicion !== undefined) {
        const { startedAt, deadlineAt } = member.suspicion;
        member.suspicion = {
          startedAt: addMs(startedAt, lateMs),
          deadlineAt: latest(addMs(deadlineAt, lateMs), addMs(now, this.#timing.checkMs)),
        };
      }
    }
  }

  /** Returns the evidence that is recent enough to gossip. */
  gossip(now: Instant): SignOfLife[] {
    const signs: SignOfLife[] = [];
    // Longer than the suspicion timeout, so that a briefly paused worker keeps its links.
    const silenceMs = this.#timing.quietMs + this.#timing.checkMs;
    const linkMs = linkSilenceMs(this.#timing);
    for (
      const { peerId, incarnation, evidenceAt, directAt, leftAt, deadAt } of this.#members.values()
    ) {
      if (leftAt !== undefined || deadAt !== undefined || evidenceAt === undefined) continue;
      const ageMs = Math.max(0, msBetween(evidenceAt, now));
      if (ageMs > silenceMs) continue;
      signs.push({
        peer_id: peerId,
        incarnation,
        age_ms: Math.ceil(ageMs),
        direct: directAt !== undefined && msBetween(directAt, now) <= linkMs,
      });
    }
    return signs;
  }

  #suspectAt(member: KnownWorker): Instant {
    return member.evidenceAt === undefined
      ? FAR_FUTURE
      : addMs(member.evidenceAt, this.#timing.quietMs);
  }

  #deadlineAt(member: KnownWorker, canCheck: (peerId: PeerId) => boolean): Instant {
    if (member.suspicion === undefined) return FAR_FUTURE;
    const deadlineAt = latest(member.suspicion.deadlineAt, this.#noDeathsBefore);
    return canCheck(member.peerId)
      ? deadlineAt
      : latest(deadlineAt, addMs(this.#suspectAt(member), this.#timing.checkMs));
  }

  #recordEvidence(member: KnownWorker, at: Instant): void {
    if (member.evidenceAt === undefined || member.deadAt !== undefined) this.#living = undefined;
    if (member.evidenceAt === undefined || at > member.evidenceAt) member.evidenceAt = at;
    const suspectedAt = member.suspicion?.startedAt ?? member.deadAt;
    if (suspectedAt === undefined || at < suspectedAt) return;
    member.suspicion = undefined;
    member.deadAt = undefined;
  }
}
