/**
 * Routes a dial's offers, answers and ICE candidates through the admin, the server or any other
 * linked worker.
 */

import type { LinkId, PeerId } from "../../base/id.ts";
import type { MeshMessage } from "../../protocol/link/mesh_message.ts";
import type { LinkSignal } from "../../protocol/signal/link_signal.ts";
import type { ToServer } from "../../protocol/signal/signal_message.ts";
import type { Election } from "../election/election.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerView } from "../membership/server_view.ts";
import type { Outbox } from "../step/outbox.ts";
import { dialLimitMs } from "../step/timing.ts";
import { type DialTable, isSameRoute, type SignalRoute } from "./dial_table.ts";
import type { LinkTable, OpenLink } from "./link_table.ts";

/** The messages that carry WebRTC signaling between workers. */
export type RelayedMessage = Extract<
  MeshMessage,
  { type: "mesh_offer" | "mesh_answer" | "mesh_ice_candidate" }
>;

/**
 * A relay for a link without a direct path: the server, or the worker at the other end of `linkId`.
 */
export type RelayRoute = { readonly by: "server" } | {
  readonly by: "link";
  readonly linkId: LinkId;
};

export interface SignalRouterParts {
  readonly self: PeerId;
  readonly links: LinkTable;
  readonly server: ServerView;
  readonly dials: DialTable;
  readonly election: Election;
  readonly membership: Membership;
  readonly outbox: Outbox;
  /** The timeout for answering an offer. */
  readonly answerMs: number;
}

export class SignalRouter {
  readonly #parts: SignalRouterParts;

  constructor(parts: SignalRouterParts) {
    this.#parts = parts;
  }

  /**
   * Returns the signaling routes to a worker, best first: the admin, the server, then other
   * workers. Workers that report no link to it are excluded.
   */
  routesTo(peerId: PeerId): SignalRoute[] {
    const { links, server, election } = this.#parts;
    const relays = links.peers.filter((relay) =>
      relay !== peerId && links.reaches(relay, peerId) !== false
    );
    const admin = relays.filter((relay) => relay === election.admin);
    const others = relays.filter((relay) => relay !== election.admin);
    return [
      ...admin.map((relay) => ({ by: "peer", peerId: relay }) as const),
      ...(server.has(peerId) ? [{ by: "server" } as const] : []),
      ...others.map((relay) => ({ by: "peer", peerId: relay }) as const),
    ];
  }

  /**
   * Returns the possible relays for a link to a worker, in the order to try them. The server comes
   * first, and the order rotates after each failure.
   */
  carriersTo(peerId: PeerId): RelayRoute[] {
    const { dials, links, server } = this.#parts;
    const carriers: RelayRoute[] = server.has(peerId) ? [{ by: "server" }] : [];
    for (const link of links.links) {
      const isBetween = link.peerId !== peerId && links.reaches(link.peerId, peerId) === true;
      if (isBetween) carriers.push({ by: "link", linkId: link.linkId });
    }
    // The first failure may belong to the previous link.
    const failures = Math.max(0, (dials.retries.get(peerId)?.attempts ?? 0) - 1);
    const first = failures % Math.max(1, carriers.length);
    return [...carriers.slice(first), ...carriers.slice(0, first)];
  }

  /** Sends a local signal to the other end of a dial. Does nothing if the dial has ended. */
  send(linkId: LinkId, signal: LinkSignal): void {
    const { dials, links, outbox, server } = this.#parts;
    const route = dials.routeOf(linkId);
    const peerId = dials.peerOf(linkId);
    if (route === undefined || peerId === undefined) return;
    const relay = route.by === "peer" ? links.to(route.peerId) : undefined;
    if (relay !== undefined) {
      outbox.send(relay.linkId, peerSignalMessage(this.#parts.self, peerId, linkId, signal));
    } else if (server.reachable) {
      outbox.add({ type: "tell_server", message: serverSignalMessage(peerId, linkId, signal) });
    } else {
      outbox.add({ type: "drop", linkId, reason: `No remaining route to ${peerId}` });
    }
  }

  /** Handles a signal that arrived by `route`. An offer starts a new link. */
  receive(from: PeerId, linkId: LinkId, signal: LinkSignal, route: SignalRoute): void {
    const { dials, membership, outbox } = this.#parts;
    if (signal.kind === "offer") {
      if (dials.peerOf(linkId) !== undefined) return;
      const stranger = membership.get(from) === undefined;
      // A known worker with a larger ID never offers, so this offer is forged.
      if (!stranger && dials.offersTo(from)) return;
      const attempts = dials.offered(from, linkId, route, stranger);
      if (attempts === undefined) {
        const info = { from_peer_id: from };
        return outbox.log(
          "debug",
          "offer_ignored",
          "Too many connection offers are pending",
          info,
        );
      }
      for (const replaced of attempts) {
        outbox.add({
          type: "drop",
          linkId: replaced,
          reason: "The peer started a new connection attempt",
        });
      }
      const limitMs = dialLimitMs(this.#parts.answerMs, this.#parts.server.workers);
      // Only workers signal through other workers, and such an offer may outrun its introduction.
      const isWorker = !stranger || route.by === "peer";
      outbox.add({ type: "answer", linkId, peerId: from, isWorker, limitMs });
    } else if (dials.peerOf(linkId) !== from) {
      return;
    }
    outbox.add({ type: "deliver", linkId, signal });
  }

  /**
   * Aborts a dial whose signal could not be delivered by `route`. A late report, about a candidate
   * that is no longer needed, must not close an open link.
   */
  undelivered(linkId: LinkId, route: SignalRoute, reason: string): void {
    const taken = this.#parts.dials.routeOf(linkId);
    if (taken === undefined || !isSameRoute(taken, route)) return;
    this.#parts.outbox.add({ type: "drop", linkId, reason });
  }

  /** Forwards a signal addressed to another worker. */
  relay(link: OpenLink, message: RelayedMessage): void {
    const onward = this.#parts.links.to(message.to_peer_id);
    if (onward === undefined) {
      const { to_peer_id, link_id } = message;
      this.#parts.outbox.send(link.linkId, { type: "mesh_undeliverable", to_peer_id, link_id });
      return;
    }
    // Overwrite the sender with the link's authenticated peer.
    this.#parts.outbox.send(onward.linkId, { ...message, from_peer_id: link.peerId });
  }
}

function peerSignalMessage(
  from: PeerId,
  to: PeerId,
  link_id: LinkId,
  signal: LinkSignal,
): RelayedMessage {
  const address = { from_peer_id: from, to_peer_id: to, link_id };
  switch (signal.kind) {
    case "offer":
      return { type: "mesh_offer", ...address, offer: { type: "offer", sdp: signal.sdp } };
    case "answer":
      return { type: "mesh_answer", ...address, answer: { type: "answer", sdp: signal.sdp } };
    case "candidate": {
      const { kind: _, ...candidate } = signal;
      return { type: "mesh_ice_candidate", ...address, candidate };
    }
  }
}

/** Builds the message that sends `signal` through the server. */
export function serverSignalMessage(
  target_peer_id: PeerId,
  link_id: LinkId,
  signal: LinkSignal,
): ToServer {
  const address = { target_peer_id, link_id };
  switch (signal.kind) {
    case "offer":
      return { type: "mesh_connect", ...address, offer: { type: "offer", sdp: signal.sdp } };
    case "answer":
      return { type: "mesh_answer", ...address, answer: { type: "answer", sdp: signal.sdp } };
    case "candidate": {
      const { kind: _, ...candidate } = signal;
      return { type: "ice_candidate", ...address, candidate };
    }
  }
}
