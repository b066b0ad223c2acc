/**
 * Dispatches mesh messages from other workers to the components that record them. The sender is
 * always the link's peer.
 */

import type { PeerId } from "../base/id.ts";
import { type Instant, msBetween } from "../base/time.ts";
import { type Heartbeat, NO_REPORT, type RoomReport } from "../protocol/link/heartbeat.ts";
import type { MeshMessage } from "../protocol/link/mesh_message.ts";
import { workerName } from "../protocol/name/peer_name.ts";
import { signalOf } from "../protocol/signal/link_signal.ts";
import type { Election } from "./election/election.ts";
import type { FailureDetector } from "./links/failure_detector.ts";
import type { LinkTable, OpenLink } from "./links/link_table.ts";
import type { Roster } from "./links/roster.ts";
import type { SignalRouter } from "./links/signal_router.ts";
import type { SignOfLife } from "./membership/member.ts";
import type { Membership } from "./membership/membership.ts";
import type { RoomState } from "./replica/room_state.ts";
import type { StateSync } from "./replica/state_sync.ts";
import type { Outbox } from "./step/outbox.ts";

export interface PeerListenerParts {
  readonly self: PeerId;
  readonly links: LinkTable;
  readonly membership: Membership;
  readonly election: Election;
  readonly failureDetector: FailureDetector;
  readonly state: RoomState;
  readonly sync: StateSync;
  readonly signalRouter: SignalRouter;
  readonly roster: Roster;
  readonly outbox: Outbox;
  /** Silence after which a worker is suspected. */
  readonly suspicionMs: number;
}

export class PeerListener {
  readonly #parts: PeerListenerParts;
  /** The full report of each link's peer, accumulated from its deltas. */
  readonly #reports = new WeakMap<OpenLink, RoomReport>();
  #isSuspected = false;

  constructor(parts: PeerListenerParts) {
    this.#parts = parts;
  }

  /** Handles one message. Any message is evidence that its sender is alive. */
  onMessage(link: OpenLink, message: MeshMessage, now: Instant): void {
    const { self, election, signalRouter, membership, outbox, failureDetector, roster, sync } =
      this.#parts;
    const from = link.peerId;
    membership.recordDirect(from, now);
    switch (message.type) {
      case "mesh_peer_list":
        for (const peer of message.peers) roster.onIntroduced(from, peer, now);
        return;
      case "mesh_peer_joined":
        return roster.onIntroduced(from, message.peer, now);
      case "mesh_offer":
      case "mesh_answer":
      case "mesh_ice_candidate": {
        if (message.to_peer_id !== self) return signalRouter.relay(link, message);
        const route = { by: "peer", peerId: from } as const;
        return signalRouter.receive(
          message.from_peer_id,
          message.link_id,
          signalOf(message),
          route,
        );
      }
      case "mesh_undeliverable": {
        const reason = `${from} is not connected to ${message.to_peer_id}`;
        return signalRouter.undelivered(message.link_id, { by: "peer", peerId: from }, reason);
      }
      case "heartbeat":
        return this.#onHeartbeat(link, message, now);
      case "probe":
        return failureDetector.acknowledge(link, message.request_id);
      case "probe_ack": {
        const incarnation = membership.get(from)?.incarnation ?? 0;
        return failureDetector.onAck(from, message.request_id, incarnation);
      }
      case "probe_request":
        return failureDetector.probeFor(from, message.target_peer_id);
      case "probe_result":
        return membership.recordIndirect(message.target_peer_id, message.incarnation, now);
      case "admin_verify": {
        const { request_id } = message;
        const { term } = election;
        return outbox.send(link.linkId, { type: "admin_verify_ack", request_id, term });
      }
      case "admin_verify_ack":
        election.onPeerTerm(message.term, undefined);
        return election.onVerified(from);
      case "state_broadcast":
        return sync.onChanges(link, message, this.#unreachedBy(from), now);
      case "state_request":
        return sync.onRequest(link, message);
      case "equivocation":
        return sync.onProof(link, message.proof);
      case "leave":
        roster.leave(from, message.incarnation, now);
        return roster.drop(link.linkId, "The worker left");
      case "forget_workers":
        return roster.forgetGone(message.peer_ids, now);
      case "unknown_request": {
        const what =
          `${workerName(from)} runs an older version that does not support ${message.asked}; ` +
          "update sleap-rtc on that worker";
        return outbox.log("warning", "unknown_request", what, { peer_id: from });
      }
    }
    message satisfies never;
  }

  /** Whether a worker has suspected us since the last call, so that we should refute it. */
  takeSuspected(): boolean {
    const isSuspected = this.#isSuspected;
    this.#isSuspected = false;
    return isSuspected;
  }

  #onHeartbeat(link: OpenLink, beat: Heartbeat, now: Instant): void {
    const report = Object.assign(this.#reports.get(link) ?? { ...NO_REPORT }, beat);
    this.#reports.set(link, report);
    const signs = report.heard.slice(0, beat.ages.length).map((
      { peer_id, incarnation, direct },
      index,
    ) => ({ peer_id, incarnation, direct, age_ms: beat.ages[index] ?? Infinity }));
    this.#onReport(link, report, signs, now);
  }

  #onReport(
    link: OpenLink,
    report: RoomReport,
    signs: readonly SignOfLife[],
    now: Instant,
  ): void {
    const { self, election, links, membership, state, sync, roster, suspicionMs } = this
      .#parts;
    const from = link.peerId;
    for (const sign of signs) {
      const entry = state.entries.get(sign.peer_id);
      // Gossip names a worker that was never announced to us. Its entry has its metadata.
      if (entry !== undefined && membership.get(sign.peer_id) === undefined) {
        roster.meet(entry, now, false);
      }
    }
    membership.recordGossip(signs, now);
    const direct = signs.filter((sign) => sign.direct).map((sign) => sign.peer_id);
    links.reported(from, direct);
    if (!direct.includes(self) && msBetween(link.openedAt, now) > suspicionMs) {
      roster.drop(
        link.linkId,
        "The connection works in one direction only: the worker is not receiving messages",
      );
    }
    this.#isSuspected ||= report.suspects.includes(self);
    const { agreed, joining } = report;
    election.onReport(from, {
      adminPeerId: report.admin_peer_id ?? undefined,
      term: report.term,
      agreedTerm: report.agreed_term,
      partitioned: report.partitioned,
      seeksWitness: report.seeks_witness,
      noted: { has: (peerId) => agreed.includes(peerId) || joining.includes(peerId) },
    });
    // Adopt the voter set only from a settled voter. A newcomer does not know the membership
    // itself.
    const isSettledVoter = report.admin_peer_id !== null && !report.partitioned &&
      report.agreed.includes(from);
    // The sender must know that we are partitioned. Otherwise its report may predate the split.
    const knowsWeArePartitioned = election.quorum !== "majority" &&
      report.cut_off.includes(self);
    if (isSettledVoter && (knowsWeArePartitioned || election.majority.isNewcomer)) {
      election.rejoin(report.agreed, report.joining, report.agreed_term);
    }
    sync.compare(link, report.heads, now);
  }

  /** If this worker is the admin, returns the peers that `from` reports having no link to. */
  #unreachedBy(from: PeerId): PeerId[] {
    const { links, election } = this.#parts;
    if (!election.leads) return [];
    return links.peers.filter((peerId) => peerId !== from && links.reaches(from, peerId) === false);
  }
}
