/**
 * Applies membership events (join, suspicion, death, leave and ban) to every component that they
 * affect.
 */

import type { LinkId, PeerId } from "../../base/id.ts";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { addMs, FAR_PAST, type Instant, MINUTE_MS, msBetween } from "../../base/time.ts";
import type { PeerInfo } from "../../protocol/link/mesh_message.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { Election } from "../election/election.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerView } from "../membership/server_view.ts";
import type { Outbox } from "../step/outbox.ts";
import type { DialTable } from "./dial_table.ts";
import type { FailureDetector } from "./failure_detector.ts";
import type { LinkTable } from "./link_table.ts";

/** The reason given when closing the link to a worker that has equivocated. */
export const BAN_REASON =
  "This worker's key signed two different changes with the same sequence number";

/**
 * How long new links are told of a `room forget`. Lower: a slow dial misses it; higher: it may be
 * outdated.
 */
const DECLARATION_TTL_MS = MINUTE_MS;

export interface RosterParts {
  readonly self: PeerId;
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly server: ServerView;
  readonly dials: DialTable;
  readonly election: Election;
  readonly failureDetector: FailureDetector;
  readonly outbox: Outbox;
  /** How long the admin has to introduce a newcomer. */
  readonly introductionMs: number;
}

export class Roster {
  readonly #parts: RosterParts;
  /** Newer incarnations of linked workers that we know only from gossip, at most one per worker. */
  readonly #successors = new Map<PeerId, PeerInfo>();
  /** Workers that a client declared permanently gone, and when. */
  readonly #declaredGone = new Map<PeerId, Instant>();
  /** Whether a suspicion can be tested: by a probe on any link, or against the server's list. */
  readonly #canCheck = (peerId: PeerId): boolean =>
    !this.#parts.links.isEmpty || this.#parts.server.lacks(peerId);

  constructor(parts: RosterParts) {
    this.#parts = parts;
  }

  /** When {@linkcode Roster.detectFailures} next has work to do. */
  get nextAt(): Instant {
    return this.#parts.membership.nextAt(this.#canCheck);
  }

  /**
   * Records a worker. `witnessed` means that the server or our own link confirms it, not just
   * gossip; only then may it evict an unheard member from a full table. A new worker or incarnation
   * is dialled immediately.
   */
  meet(peer: PeerInfo, now: Instant, witnessed: boolean): void {
    const { self, membership, dials, links } = this.#parts;
    if (peer.peer_id === self) return;
    const before = membership.get(peer.peer_id)?.incarnation;
    const expendable = witnessed && before === undefined ? membership.evictable : undefined;
    if (expendable !== undefined) this.forget(expendable);
    if (!membership.announce(peer, now)) return;
    dials.resetBackoff(peer.peer_id);
    const link = links.to(peer.peer_id);
    if (before !== undefined && link !== undefined) {
      this.drop(link.linkId, "The worker has restarted");
    }
  }

  /**
   * Records a worker that the server lists. If it left and now has a lower incarnation, it
   * restarted with its clock set back. Only the server can tell that to the workers that must dial
   * it.
   */
  onServerListed(peer: PeerInfo, now: Instant): void {
    const { membership } = this.#parts;
    const known = membership.get(peer.peer_id);
    const isBack = known?.leftAt !== undefined && peer.incarnation < known.incarnation;
    if (isBack) membership.acceptLowerIncarnation(peer, now);
    this.meet(peer, now, true);
  }

  /**
   * Handles the server's announcement of a new worker. The admin dials it immediately. The others
   * wait for the admin's introduction, so that its link can carry their offers, and dial on their
   * own only after a timeout.
   */
  onServerJoined(peer: PeerInfo, now: Instant): void {
    const { dials, election, introductionMs, membership } = this.#parts;
    const before = membership.get(peer.peer_id)?.incarnation;
    this.onServerListed(peer, now);
    if (before === peer.incarnation || election.leads) return;
    if (election.admin === undefined || election.admin === peer.peer_id) return;
    dials.defer(peer.peer_id, addMs(now, introductionMs));
  }

  /**
   * Handles an introduction of `peer` by `by`, which ends the wait for it. Our own link outranks
   * gossip: a newer incarnation of a linked worker only raises suspicion, and is adopted once that
   * link closes.
   */
  onIntroduced(by: PeerId, peer: PeerInfo, now: Instant): void {
    const { dials, links, membership } = this.#parts;
    const isLinked = links.to(peer.peer_id) !== undefined;
    if (!isLinked) this.meet(peer, now, false);
    else if (peer.incarnation > (membership.get(peer.peer_id)?.incarnation ?? 0)) {
      this.#successors.set(peer.peer_id, peer);
      this.suspect(peer.peer_id, now);
    }
    links.introduced(by, peer.peer_id);
    if (membership.get(peer.peer_id)?.incarnation !== peer.incarnation) return;
    dials.introduced(peer.peer_id);
  }

  /**
   * Adopts the newer incarnation that gossip announced, if any, now that the old link has closed.
   */
  onLinkClosed(peerId: PeerId, now: Instant): void {
    const successor = this.#successors.get(peerId);
    if (successor === undefined) return;
    this.#successors.delete(peerId);
    this.meet(successor, now, false);
  }

  /** Suspects a worker and probes it, unless it is already suspected. */
  suspect(peerId: PeerId, now: Instant): void {
    const { failureDetector, membership } = this.#parts;
    if (membership.suspect(peerId, now)) failureDetector.probe(peerId);
  }

  /**
   * Advances failure detection: probes silent workers, drops the links of dead ones, and forgets
   * those that are long gone.
   */
  detectFailures(now: Instant): void {
    const { election, failureDetector, links, membership, outbox, server } = this.#parts;
    const { suspected, died } = membership.advance(now, this.#canCheck);
    for (const { peerId } of suspected) failureDetector.probe(peerId);
    for (const { peerId, evidenceAt } of died) {
      const info = { peer_id: peerId, silent_ms: Math.round(msBetween(evidenceAt ?? now, now)) };
      outbox.log("warning", "peer_dead", `${peerId} is not responding`, info);
      const link = links.to(peerId);
      if (link !== undefined) this.drop(link.linkId, "The worker is not responding");
    }
    // Forget a worker only if the server confirms its absence. Otherwise it may just be
    // unreachable.
    if (!server.reachable) return;
    for (const { peerId, deadAt } of membership.forgettable(now)) {
      // A minority cannot rely even on that: the missing majority may be running without us and the
      // server.
      if (election.quorum !== "majority" && deadAt !== undefined) continue;
      if (server.lacks(peerId) && links.to(peerId) === undefined) this.forget(peerId);
    }
  }

  /** Handles a graceful leave. */
  leave(peerId: PeerId, incarnation: number, now: Instant): void {
    const { membership, election, outbox } = this.#parts;
    if (!membership.leave(peerId, incarnation, now)) return;
    election.dismiss(peerId);
    outbox.log("info", "peer_left", `${peerId} left the room`, { peer_id: peerId });
  }

  /**
   * Removes workers that were declared permanently gone from the quorum, except those that are
   * alive.
   */
  forgetGone(peerIds: readonly PeerId[], now: Instant): void {
    const { election, membership, outbox, self } = this.#parts;
    const living = new Set(membership.living(now).map(({ peerId }) => peerId)).add(self);
    const gone = peerIds.filter((peerId) =>
      !living.has(peerId) &&
      (membership.get(peerId) !== undefined || election.majority.has(peerId))
    );
    if (gone.length === 0) return;
    for (const peerId of gone) this.forget(peerId);
    const message = `Marked as permanently offline: ${gone.map(workerName).join(", ")}`;
    outbox.log("warning", "forgotten", message, { peer_ids: gone });
  }

  /**
   * Handles a client's declaration that workers are permanently gone. We forward it on every link,
   * including links that open soon, since we may have just started. Receivers do not forward it, or
   * it would circulate forever.
   */
  declareGone(peerIds: readonly PeerId[], now: Instant): void {
    for (const peerId of peerIds) this.#declaredGone.set(peerId, now);
    for (const peerId of [...this.#declaredGone.keys()].slice(0, -KNOWN_WORKERS_MAX)) {
      this.#declaredGone.delete(peerId);
    }
    for (const { linkId } of this.#parts.links.links) this.sendDeclarations(linkId, now);
    this.forgetGone(peerIds, now);
  }

  /** Sends the recent declarations on a link. */
  sendDeclarations(linkId: LinkId, now: Instant): void {
    this.#expireDeclarations(now);
    const peer_ids = [...this.#declaredGone.keys()];
    if (peer_ids.length > 0) this.#parts.outbox.send(linkId, { type: "forget_workers", peer_ids });
  }

  /**
   * A worker that was heard after its declaration is not gone, and must count toward the quorum if
   * it is partitioned later.
   */
  #expireDeclarations(now: Instant): void {
    for (const [peerId, declaredAt] of this.#declaredGone) {
      const heardAt = this.#parts.membership.get(peerId)?.evidenceAt ?? FAR_PAST;
      if (msBetween(declaredAt, now) >= DECLARATION_TTL_MS || heardAt > declaredAt) {
        this.#declaredGone.delete(peerId);
      }
    }
  }

  /** Permanently excludes a worker that has equivocated, even if peers still list it. */
  ban(peerId: PeerId): void {
    const { election, links, membership, outbox, self } = this.#parts;
    const message =
      `${peerId} sent conflicting changes to different workers and was removed from the room`;
    outbox.log("warning", "liar_put_out", message, { peer_id: peerId });
    if (peerId === self) return;
    membership.ban(peerId);
    election.ban(peerId);
    this.forget(peerId);
    const link = links.to(peerId);
    if (link !== undefined) this.drop(link.linkId, BAN_REASON);
  }

  /** Removes a worker from the membership, the quorum and the dial schedule. */
  forget(peerId: PeerId): void {
    const { membership, election, dials } = this.#parts;
    membership.forget(peerId);
    this.#successors.delete(peerId);
    election.dismiss(peerId);
    dials.resetBackoff(peerId);
  }

  /** Closes a link or aborts a dial. */
  drop(linkId: LinkId, reason: string): void {
    this.#parts.outbox.add({ type: "drop", linkId, reason });
  }
}
