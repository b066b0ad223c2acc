/**
 * Carries out the decisions of `Election`: verifies candidates, claims the admin role at the
 * server, and logs the outcome. As admin, it also introduces newcomers.
 */

import { isRequestId, type PeerId, type RequestId } from "../base/id.ts";
import { memoizeLast } from "../base/memo.ts";
import { type Instant, msBetween } from "../base/time.ts";
import type { PeerInfo } from "../protocol/link/mesh_message.ts";
import { workerArgument } from "../protocol/name/peer_name.ts";
import { gpuMemoryMb } from "../protocol/worker/worker.ts";
import { AdminSilence } from "./election/admin_silence.ts";
import type { Candidate } from "./election/candidate.ts";
import type { ElectionDecision } from "./election/decision.ts";
import type { Election } from "./election/election.ts";
import type { Heartbeats } from "./heartbeats.ts";
import type { LinkTable, OpenLink } from "./links/link_table.ts";
import type { Roster } from "./links/roster.ts";
import type { KnownWorker } from "./membership/member.ts";
import type { Membership } from "./membership/membership.ts";
import type { ServerView } from "./membership/server_view.ts";
import type { OwnEntry } from "./replica/own_entry.ts";
import type { StateSync } from "./replica/state_sync.ts";
import type { Outbox } from "./step/outbox.ts";

/** Maximum unreachable workers named in a log message. The log's fields list all of them. */
const MISSING_NAMED_MAX = 8;

export interface AdminDutiesParts {
  readonly self: PeerId;
  readonly own: OwnEntry;
  readonly links: LinkTable;
  readonly server: ServerView;
  readonly outbox: Outbox;
  readonly membership: Membership;
  readonly election: Election;
  readonly roster: Roster;
  readonly sync: StateSync;
  readonly heartbeats: Heartbeats;
  /** How long a dead worker still counts toward the quorum. */
  readonly deadVoterGraceMs: number;
}

export class AdminDuties {
  readonly #parts: AdminDutiesParts;
  readonly #candidates = memoizeLast((
    ownMb: number,
    others: readonly KnownWorker[],
  ): Candidate[] => [
    { peerId: this.#parts.self, gpuMemoryMb: ownMb },
    ...others.map(({ peerId, metadata }) => ({ peerId, gpuMemoryMb: gpuMemoryMb(metadata) })),
  ]);
  readonly #silence = new AdminSilence();
  /** The silence before the latest election, until a claim has reported it to the server. */
  #silentMs = 0;
  #requests = 0;

  constructor(parts: AdminDutiesParts) {
    this.#parts = parts;
  }

  /** Runs the election on the current facts and carries out its decisions. */
  reconcile(now: Instant): void {
    const { self, own, election, links, membership, server } = this.#parts;
    for (const { peerId } of membership.unmet(now)) {
      // Count it even if the server has since become unreachable: the same partition may be hiding
      // this worker.
      if (server.lastListed(peerId)) election.majority.expect(peerId);
    }
    this.#watchAdmin(now);
    const decisions = election.reconcile({
      living: this.#candidates(own.candidate.gpuMemoryMb, membership.living(now)),
      linked: { has: (peerId) => links.to(peerId) !== undefined },
      inGrace: this.#inGrace(now),
      server: server.freshRecord(now),
    }, now);
    for (const decision of decisions) this.#carryOut(decision, now);
    this.#pingServer(now);
    if (election.claims && server.needsClaim(self, election.term)) this.#claim();
  }

  /** If this worker is the admin, introduces a newly linked worker and the others to each other. */
  introduce(link: OpenLink, newcomer: PeerInfo, now: Instant): void {
    const { election, links, membership, outbox } = this.#parts;
    if (!election.leads) return;
    const peers = membership.living(now)
      .filter((member) => member.peerId !== link.peerId)
      .map(peerInfoOf);
    outbox.send(link.linkId, {
      type: "mesh_peer_list",
      peer_ids: peers.map((peer) => peer.peer_id),
      peer_metadata: Object.fromEntries(peers.map((peer) => [peer.peer_id, peer.metadata])),
      peers,
    });
    for (const { peerId, linkId } of links.links) {
      if (peerId !== link.peerId) {
        outbox.send(linkId, { type: "mesh_peer_joined", peer: newcomer });
      }
    }
  }

  /**
   * Returns the workers that died within `deadVoterGraceMs`, and those announced but never heard.
   */
  #inGrace(now: Instant): ReadonlySet<PeerId> {
    const inGrace = new Set<PeerId>();
    for (const { peerId, deadAt, evidenceAt } of this.#parts.membership.members) {
      const counts = deadAt === undefined
        ? evidenceAt === undefined
        : msBetween(deadAt, now) < this.#parts.deadVoterGraceMs;
      if (counts) inGrace.add(peerId);
    }
    return inGrace;
  }

  #watchAdmin(now: Instant): void {
    const { election: { admin, term }, membership } = this.#parts;
    if (admin === undefined) return;
    if (membership.isAlive(admin, now)) return this.#silence.onAlive();
    const member = membership.get(admin);
    const heardAt = member?.leftAt ?? member?.evidenceAt;
    if (heardAt !== undefined) this.#silence.onSilent(heardAt, term);
  }

  #carryOut(decision: ElectionDecision, now: Instant): void {
    const { self, heartbeats, links, outbox, roster, sync } = this.#parts;
    switch (decision.type) {
      case "verify":
        for (const peerId of decision.peerIds) {
          const link = links.to(peerId);
          if (link === undefined) continue;
          outbox.send(link.linkId, { type: "admin_verify", request_id: this.#nextRequestId() });
        }
        return;
      case "doubt":
        return roster.suspect(decision.peerId, now);
      case "claim":
        heartbeats.dueNow(now);
        sync.nameAdmin(decision.term);
        return this.#reportElection(self, decision, now);
      case "follow":
        this.#reportElection(decision.peerId, decision, now);
        if (links.to(decision.peerId) !== undefined) {
          outbox.log("info", "already_linked", "Already connected to new admin");
        }
        return;
      case "demote":
        outbox.log("info", "demoted", "Another worker is now the admin", { term: decision.term });
        return;
      case "quorum":
        heartbeats.dueNow(now);
        return this.#reportQuorum(decision);
    }
    decision satisfies never;
  }

  #reportQuorum(change: Extract<ElectionDecision, { type: "quorum" }>): void {
    const { before, quorum, living, agreed, missing } = change;
    const { outbox } = this.#parts;
    // `living` includes newcomers, which do not count toward the majority yet.
    const reach = `${agreed - missing.length} of ${agreed} workers are reachable`;
    if (quorum !== "none") {
      const state = quorum === "witness" ? `${reach}, with the server as witness` : reach;
      const info = { living, agreed, quorum };
      return before === "none"
        ? outbox.log("info", "healed", `Healed: ${state}`, info)
        : outbox.log("info", "quorum_changed", state, info);
    }
    const names = missing.slice(0, MISSING_NAMED_MAX).map(workerArgument).join(" ");
    // A newcomer has no missing voters of its own. It has only heard that the others are
    // partitioned.
    const message = missing.length === 0
      ? "Partitioned: most workers are unreachable, so worker lists may be out of date. " +
        "Jobs keep running. The other workers' logs list the missing workers."
      : `Partitioned: ${reach}, so worker lists may be out of date. Jobs keep running. If the ` +
        `missing workers are permanently offline, run \`sleap-rtc room forget ${names}\``;
    outbox.log("warning", "partitioned", message, { living, agreed, missing });
  }

  /**
   * Pings the server while it is needed as a witness, now or once a suspect is declared dead, because
   * only a fresh record counts. If we do not hear its admin, it must check that worker: a
   * frozen one keeps its socket open.
   */
  #pingServer(now: Instant): void {
    const { self, election, membership, outbox, server } = this.#parts;
    if (election.quorum === "majority" && !membership.hasSuspects) return;
    const { adminPeerId: admin } = server;
    const checksAdmin = admin !== undefined && admin !== self && !membership.isAlive(admin, now);
    if (!server.takePing(checksAdmin, now)) return;
    const message = { type: "ping", ...(checksAdmin && { check_admin: true }) } as const;
    outbox.add({ type: "tell_server", message });
  }

  #claim(): void {
    const { election, outbox, server } = this.#parts;
    server.claimSent(election.term);
    const silence = this.#silentMs > 0 && { admin_silent_ms: Math.round(this.#silentMs) };
    this.#silentMs = 0;
    const message = { type: "claim_admin", term: election.term, ...silence } as const;
    outbox.add({ type: "tell_server", message });
  }

  #reportElection(admin: PeerId, { term, tookMs }: { term: number; tookMs: number }, now: Instant) {
    this.#silentMs = this.#silence.end(term, now);
    this.#parts.outbox.log("info", "admin_elected", `Admin elected: ${admin}`, {
      admin_peer_id: admin,
      term,
      election_time_ms: Math.round(Math.max(tookMs, this.#silentMs)),
      num_workers: this.#parts.membership.living(now).length + 1,
    });
  }

  #nextRequestId(): RequestId {
    const id = `verify-${++this.#requests}`;
    if (!isRequestId(id)) throw new Error(`Invalid request ID: ${id}`);
    return id;
  }
}

function peerInfoOf({ peerId, incarnation, metadata }: KnownWorker): PeerInfo {
  return { peer_id: peerId, incarnation, metadata };
}
