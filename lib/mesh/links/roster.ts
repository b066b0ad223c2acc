/** Takes note of workers as they come, grow quiet and go, in every part that must hear of it. */

import type { LinkId, PeerId } from "../../base/id.ts";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { type Instant, MINUTE_MS } from "../../base/time.ts";
import type { PeerInfo } from "../../protocol/link/mesh_message.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { Election } from "../election/election.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerView } from "../membership/server_view.ts";
import type { Outbox } from "../step/outbox.ts";
import type { DialTable } from "./dial_table.ts";
import type { FailureDetector } from "./failure_detector.ts";
import type { LinkTable } from "./link_table.ts";

/** What a worker is told whose key has lied. */
export const PUT_OUT =
  "This worker's key signed two different changes with the same sequence number";

/** For how long new links hear who was declared gone. Lower: a slow dial misses it; higher: it may be out of date. */
const GONE_TOLD_MS = MINUTE_MS;

/** The parts that hear of workers. */
export interface RosterParts {
  readonly self: PeerId;
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly server: ServerView;
  readonly dials: DialTable;
  readonly election: Election;
  readonly failureDetector: FailureDetector;
  readonly outbox: Outbox;
  /** How long the admin has to introduce a newcomer, in milliseconds. */
  readonly introductionMs: number;
}

/** The comings and goings of other workers. */
export class Roster {
  readonly #parts: RosterParts;
  /** Later lives of linked workers that others spoke of: one at most of each. */
  readonly #successors = new Map<PeerId, PeerInfo>();
  /** Workers that a client declared gone for good, and when. */
  readonly #declaredGone = new Map<PeerId, Instant>();

  constructor(parts: RosterParts) {
    this.#parts = parts;
  }

  /**
   * There is such a worker: `witnessed` by the server or by a link of ours, or only told of. A new one,
   * or a new life of one, is dialled without delay.
   */
  meet(peer: PeerInfo, now: Instant, witnessed: boolean): void {
    const { self, membership, dials, links } = this.#parts;
    if (peer.peer_id === self) return;
    const before = membership.get(peer.peer_id)?.incarnation;
    const expendable = witnessed && before === undefined ? membership.expendable : undefined;
    if (expendable !== undefined) this.forget(expendable);
    if (!membership.announce(peer, now)) return;
    dials.endWait(peer.peer_id);
    const link = links.to(peer.peer_id);
    if (before !== undefined && link !== undefined) {
      this.drop(link.linkId, "The worker has restarted");
    }
  }

  /**
   * The server says that it is in the room. One that left, and is there with a lower number, came back
   * with its clock set back: nobody else could tell those who have to dial it.
   */
  present(peer: PeerInfo, now: Instant): void {
    const { membership } = this.#parts;
    const known = membership.get(peer.peer_id);
    const isBack = known?.leftAt !== undefined && peer.incarnation < known.incarnation;
    if (isBack) membership.returned(peer, now);
    this.meet(peer, now, true);
  }

  /**
   * The server says that it has come. The admin dials it at once; the others let the admin introduce
   * it, whose link then carries their offers, and dial on their own only if that takes too long.
   */
  expect(peer: PeerInfo, now: Instant): void {
    const { dials, election, introductionMs, membership } = this.#parts;
    const before = membership.get(peer.peer_id)?.incarnation;
    this.present(peer, now);
    if (before === peer.incarnation || election.leads) return;
    if (election.admin === undefined || election.admin === peer.peer_id) return;
    dials.wait(peer.peer_id, now + introductionMs);
  }

  /**
   * A worker that has a link to it says that it is there: the wait for that is over. What we hear on a
   * link of our own counts more: a life that is said to have followed it is met when that link is over.
   */
  introduced(by: PeerId, peer: PeerInfo, now: Instant): void {
    const { dials, links, membership } = this.#parts;
    const isHeard = links.to(peer.peer_id) !== undefined;
    if (!isHeard) this.meet(peer, now, false);
    else if (peer.incarnation > (membership.get(peer.peer_id)?.incarnation ?? 0)) {
      this.#successors.set(peer.peer_id, peer);
      this.doubt(peer.peer_id, now);
    }
    links.introduced(by, peer.peer_id);
    if (membership.get(peer.peer_id)?.incarnation !== peer.incarnation) return;
    dials.introduced(peer.peer_id);
  }

  /** Our link to it is over: if a later life of it was spoken of, that is met now. */
  parted(peerId: PeerId, now: Instant): void {
    const successor = this.#successors.get(peerId);
    if (successor === undefined) return;
    this.#successors.delete(peerId);
    this.meet(successor, now, false);
  }

  /** There is reason to doubt that it lives: ask. */
  doubt(peerId: PeerId, now: Instant): void {
    const { failureDetector, membership } = this.#parts;
    if (membership.doubt(peerId, now)) failureDetector.ask(peerId);
  }

  /** Asks about the quiet, ends the links of the dead, and forgets those that nobody needs to remember. */
  judgeLives(now: Instant): void {
    const { election, failureDetector, links, membership, outbox, server } = this.#parts;
    const { suspected, died } = membership.advance(now, links.isEmpty);
    for (const { peerId } of suspected) failureDetector.ask(peerId);
    for (const { peerId, evidenceAt } of died) {
      const facts = { peer_id: peerId, silent_ms: Math.round(now - (evidenceAt ?? now)) };
      outbox.log("warning", "peer_dead", `${peerId} is not responding`, facts);
      const link = links.to(peerId);
      if (link !== undefined) this.drop(link.linkId, "The worker is not responding");
    }
    // Without the server's word that it is not there, the dead may only be out of reach.
    if (!server.reachable) return;
    const isCutOff = election.majority.partitionedSince !== undefined;
    for (const { peerId, deadAt } of membership.forgettable(now)) {
      // Nor is that word enough for a minority: those that are missed may go on without us.
      if (isCutOff && deadAt !== undefined) continue;
      if (!server.has(peerId) && links.to(peerId) === undefined) this.forget(peerId);
    }
  }

  /** It said goodbye. */
  leave(peerId: PeerId, incarnation: number, now: Instant): void {
    const { membership, election, outbox } = this.#parts;
    if (!membership.leave(peerId, incarnation, now)) return;
    election.dismiss(peerId);
    outbox.log("info", "peer_left", `${peerId} left the room`, { peer_id: peerId });
  }

  /**
   * Somebody who knows says that they are gone for good: they count in no majority any more. Whoever gives
   * signs of life stays.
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
   * A client says that they are gone for good. We tell every worker that has a link, or gets one soon: we may
   * have only just started. Those tell nobody: a word that each passes on goes round for ever.
   */
  declareGone(peerIds: readonly PeerId[], now: Instant): void {
    for (const peerId of peerIds) this.#declaredGone.set(peerId, now);
    for (const peerId of [...this.#declaredGone.keys()].slice(0, -KNOWN_WORKERS_MAX)) {
      this.#declaredGone.delete(peerId);
    }
    for (const { linkId } of this.#parts.links.links) this.greet(linkId, now);
    this.forgetGone(peerIds, now);
  }

  /** Tells the worker on that link who was recently declared gone. */
  greet(linkId: LinkId, now: Instant): void {
    this.#expireDeclarations(now);
    const peer_ids = [...this.#declaredGone.keys()];
    if (peer_ids.length > 0) this.#parts.outbox.send(linkId, { type: "forget_workers", peer_ids });
  }

  /** One that was heard since is not gone: if it is cut off later, it must count against a majority. */
  #expireDeclarations(now: Instant): void {
    for (const [peerId, declaredAt] of this.#declaredGone) {
      const heardAt = this.#parts.membership.get(peerId)?.evidenceAt ?? -Infinity;
      if (now - declaredAt >= GONE_TOLD_MS || heardAt > declaredAt) {
        this.#declaredGone.delete(peerId);
      }
    }
  }

  /** It is proven to lie: whatever anybody says, it is no worker of this room any more. */
  putOut(peerId: PeerId): void {
    const { election, links, membership, outbox, self } = this.#parts;
    const message =
      `${peerId} sent conflicting changes to different workers and was removed from the room`;
    outbox.log("warning", "liar_put_out", message, { peer_id: peerId });
    if (peerId === self) return;
    membership.putOut(peerId);
    election.putOut(peerId);
    this.forget(peerId);
    const link = links.to(peerId);
    if (link !== undefined) this.drop(link.linkId, PUT_OUT);
  }

  /** Nobody needs to remember it. */
  forget(peerId: PeerId): void {
    const { membership, election, dials } = this.#parts;
    membership.forget(peerId);
    this.#successors.delete(peerId);
    election.dismiss(peerId);
    dials.endWait(peerId);
  }

  /** Ends a link or a dial. */
  drop(linkId: LinkId, reason: string): void {
    this.#parts.outbox.add({ type: "drop", linkId, reason });
  }
}
