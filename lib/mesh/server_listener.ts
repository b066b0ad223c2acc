/** Dispatches the signaling server's messages to the components that record them. */

import { NEARLY_FULL_SHARE, WORKERS_DEFAULT } from "../base/limits.ts";
import type { Instant } from "../base/time.ts";
import { signalOf } from "../protocol/signal/link_signal.ts";
import type { FromServer } from "../protocol/signal/signal_message.ts";
import type { RefusalCode } from "../protocol/signal/refusal_code.ts";
import type { Election } from "./election/election.ts";
import type { Roster } from "./links/roster.ts";
import type { SignalRouter } from "./links/signal_router.ts";
import type { Membership } from "./membership/membership.ts";
import type { ServerView } from "./membership/server_view.ts";
import type { Outbox } from "./step/outbox.ts";

export interface ServerListenerParts {
  readonly server: ServerView;
  readonly membership: Membership;
  readonly election: Election;
  readonly signalRouter: SignalRouter;
  readonly roster: Roster;
  readonly outbox: Outbox;
}

export class ServerListener {
  readonly #parts: ServerListenerParts;
  /** The highest worker count that has been warned about. */
  #workersWarnedOf = 0;
  #workersMax = WORKERS_DEFAULT;

  constructor(parts: ServerListenerParts) {
    this.#parts = parts;
  }

  /** Handles one message. `MeshNode` answers clients' queries itself. */
  onMessage(message: FromServer, now: Instant): void {
    const { server, election, signalRouter, roster, outbox } = this.#parts;
    server.heard(now);
    switch (message.type) {
      case "registered_auth": {
        const workers = message.peers.filter((peer) => peer.role === "worker");
        const peerIds = workers.map((peer) => peer.peer_id);
        server.registered(message.admin_peer_id, message.term, peerIds, message.registry);
        election.onServerTerm(message.term, message.admin_peer_id ?? undefined);
        election.arrive(peerIds, now);
        for (const peer of workers) roster.onServerListed(peer, now);
        this.#workersMax = message.max_workers ?? WORKERS_DEFAULT;
        return this.#warnIfNearlyFull();
      }
      case "peer_joined":
        if (message.peer.role !== "worker") return;
        server.joined(message.peer.peer_id);
        this.#warnIfNearlyFull();
        return roster.onServerJoined(message.peer, now);
      case "peer_left":
        if (message.role === "worker") this.#onPeerLeft(message, now);
        return;
      case "admin_changed":
        server.adminChanged(message.admin_peer_id, message.term);
        return election.onServerTerm(message.term, message.admin_peer_id ?? undefined);
      case "mesh_offer":
      case "mesh_answer":
      case "ice_candidate": {
        const { from_peer_id, link_id } = message;
        return signalRouter.receive(from_peer_id, link_id, signalOf(message), { by: "server" });
      }
      case "error":
        if (isRefusedClaim(message.code) && message.term !== undefined) {
          server.adminChanged(message.admin_peer_id ?? null, message.term);
          election.onClaimRefused(message.term, message.admin_peer_id ?? undefined);
        }
        if (message.link_id !== undefined) {
          signalRouter.undelivered(message.link_id, { by: "server" }, message.message);
        }
        return outbox.log("warning", "server_refused", message.message, { code: message.code });
      case "room_expiring":
      case "room_closed":
      case "server_draining":
        return outbox.log("warning", message.type, `The server sent ${message.type}`);
      case "challenge":
      case "move":
      case "resumed":
      case "peer_list":
      case "metadata_updated":
      case "peer_message":
      case "members_removed":
      case "standalone_changed":
      case "link_relayed":
      case "query_workers":
      case "worker_list":
      case "ping":
      case "pong":
        return;
    }
    message satisfies never;
  }

  /** Warns that the room is nearly full, once for each additional worker. */
  #warnIfNearlyFull(): void {
    const { workers } = this.#parts.server;
    if (workers <= this.#workersWarnedOf || workers < NEARLY_FULL_SHARE * this.#workersMax) return;
    this.#workersWarnedOf = workers;
    const message = `${workers} of at most ${this.#workersMax} workers are in the room`;
    const info = { workers, workers_max: this.#workersMax };
    this.#parts.outbox.log("warning", "room_nearly_full", message, info);
  }

  /**
   * A closed socket only raises suspicion. A worker that was never heard is forgotten, since the
   * server was the only evidence of it.
   */
  #onPeerLeft(left: Extract<FromServer, { type: "peer_left" }>, now: Instant): void {
    const { server, membership, roster } = this.#parts;
    server.left(left.peer_id);
    const member = membership.get(left.peer_id);
    if (member === undefined || member.incarnation > left.incarnation) return;
    if (member.evidenceAt === undefined) roster.forget(left.peer_id);
    else roster.suspect(left.peer_id, now);
  }
}

/** With either code, the next claim must be based on the term in the refusal. */
function isRefusedClaim(code: RefusalCode): boolean {
  return code === "STALE_TERM" || code === "TERM_TOO_FAR";
}
