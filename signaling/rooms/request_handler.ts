/**
 * Handles the requests of registered peers. The socket identifies the sender, so that no peer can
 * impersonate another through a message field.
 */

import type { PeerId } from "../../lib/base/id.ts";
import { type Instant, msBetween } from "../../lib/base/time.ts";
import { utf8Length } from "../../lib/base/utf8.ts";
import { decode } from "../../lib/protocol/decoding/decode.ts";
import type { FromServer } from "../../lib/protocol/signal/signal_message.ts";
import { type Metadata, metadataSchema } from "../../lib/protocol/worker/worker.ts";
import { matchesPeer } from "./match.ts";
import { type RelayRequest, toForwarded } from "./relay.ts";
import { isStandalone, type Member, type ServerRoom } from "./room.ts";
import {
  echoRequestId,
  type PeerRequest,
  type Refusal,
  refusal,
  type RoomsEffect,
} from "./room_event.ts";
import { withStandaloneWorkers } from "./worker_list.ts";

/**
 * A client's metadata as JSON. A worker gets all clients in one frame, which must have
 * space for a full room.
 */
const CLIENT_METADATA_BYTES_MAX = 2 * 1024;

/** A registered peer and its room. */
export interface Seat {
  readonly room: ServerRoom;
  readonly member: Member;
}

/** Handles one request and returns its effects. */
export function handlePeerRequest(message: PeerRequest, seat: Seat, now: Instant): RoomsEffect[] {
  const { room, member } = seat;
  const { socket, peer_id: from_peer_id } = member;
  const reply = (answer: FromServer): RoomsEffect[] => [
    { kind: "send", socket, message: answer },
  ];

  switch (message.type) {
    case "ping":
      // Each side has now heard the other, so the server's own ping can wait.
      member.pingedAt = now;
      return [
        ...message.check_admin ? room.checkAdmin(member, now) : [],
        ...reply({ type: "pong" }),
      ];
    case "pong":
    case "moving":
      return [];
    case "discover_peers": {
      const peers = room.visibleTo(member)
        .filter((other) => matchesPeer(other, message.filters))
        .map((other) => room.describePeer(other));
      const about = echoRequestId(message.request_id);
      const count = peers.length;
      return reply({ type: "peer_list", ...about, to_peer_id: from_peer_id, peers, count });
    }
    case "update_metadata":
      return reply(updateMetadata(member, message));
    case "peer_message":
    case "mesh_connect":
    case "mesh_answer":
    case "ice_candidate":
    case "offer":
    case "answer":
    case "candidate":
      return relay(seat, message);
    case "relay_link": {
      const { target_peer_id: to, link_id } = message;
      const target = room.find(to);
      if (target === undefined) return reply(peerNotFound(to, echoRequestId(message.request_id)));
      const sockets = [socket, target.socket] as const;
      return [{ kind: "relay_link", room_id: room.id, link_id, sockets }];
    }
    case "query_workers":
      return forwardQuery(seat, message, now);
    case "worker_list":
      return forwardAnswer(seat, message, now);
    case "claim_admin":
      return room.claim(member, message, now, echoRequestId(message.request_id));
    case "resign_admin":
      return room.resign(member, message.term, now);
    case "mesh_report": {
      if (member.role !== "worker") {
        const text = "Only workers can send mesh reports";
        return reply(refusal("NOT_A_WORKER", text, echoRequestId(message.request_id)));
      }
      const fact = {
        kind: "mesh_reported",
        dialsFailed: message.dials_failed,
        conflicts: message.conflicts,
        conflictMs: message.conflict_ms,
        unknownMessages: message.unknown_messages,
      } as const;
      const discoveries = (message.discovery_ms ?? [])
        .map((tookMs) => ({ kind: "discovered", way: "direct", tookMs }) as const);
      return [fact, ...discoveries].map((fact) => ({ kind: "count", fact }));
    }
  }
  return message satisfies never;
}

/** Forwards `request`, or tells the sender that the target is not in the room. */
function relay({ room, member }: Seat, request: RelayRequest): RoomsEffect[] {
  const { to, relayed, about } = toForwarded(request, member.peer_id);
  const target = room.find(to);
  if (target === undefined) {
    return [{ kind: "send", socket: member.socket, message: peerNotFound(to, about) }];
  }
  const { socket } = target;
  return [
    relayed.era === "legacy"
      ? { kind: "send_legacy", socket, message: relayed.message }
      : { kind: "send", socket, message: relayed.message },
    { kind: "count", fact: { kind: "relayed", type: request.type } },
  ];
}

function forwardQuery(
  { room, member }: Seat,
  { request_id: requestId, filters }: Extract<PeerRequest, { type: "query_workers" }>,
  now: Instant,
): RoomsEffect[] {
  const { admin } = room;
  const { socket, peer_id: from_peer_id } = member;
  if (admin === undefined) {
    const text = room.keepsRegistry
      ? "The room has no admin worker right now; try again, or query the server"
      : "The room's mesh is turned off, so only the server can be queried";
    return [{ kind: "send", socket, message: refusal("NO_ADMIN", text, echoRequestId(requestId)) }];
  }
  const request_id = room.openQueries.ask(from_peer_id, {
    askedAt: now,
    requestId,
    filters: room.members.some(isStandalone) ? filters : undefined,
  });
  const message = { type: "query_workers", from_peer_id, request_id, filters } as const;
  return [
    { kind: "send", socket: admin.socket, message },
    { kind: "count", fact: { kind: "relayed", type: "query_workers" } },
  ];
}

function forwardAnswer(
  { room, member }: Seat,
  { request_id, list: meshList, to_peer_id, timestamp }: Extract<
    PeerRequest,
    { type: "worker_list" }
  >,
  now: Instant,
): RoomsEffect[] {
  const { socket, peer_id: from_peer_id } = member;
  if (room.admin !== member) {
    const text = "Only the admin worker can answer a query";
    const about = { request_id, admin_peer_id: room.admin?.peer_id ?? null, term: room.term };
    return [{ kind: "send", socket, message: refusal("NOT_THE_ADMIN", text, about) }];
  }
  const requester = room.find(to_peer_id);
  if (requester === undefined) {
    return [{ kind: "send", socket, message: peerNotFound(to_peer_id, { request_id }) }];
  }
  const query = room.openQueries.take(to_peer_id, request_id);
  const list = query?.filters === undefined
    ? meshList
    : withStandaloneWorkers(meshList, room, query.filters, now);
  const sender = { type: "worker_list", from_peer_id } as const;
  const effects: RoomsEffect[] = [
    query !== undefined && query.requestId === undefined
      ? {
        kind: "send_legacy",
        socket: requester.socket,
        message: { ...sender, ...list, timestamp },
      }
      : { kind: "send", socket: requester.socket, message: { ...sender, request_id, list } },
    { kind: "count", fact: { kind: "relayed", type: "worker_list" } },
  ];
  if (query !== undefined) {
    const tookMs = msBetween(query.askedAt, now);
    effects.push({ kind: "count", fact: { kind: "discovered", way: "admin", tookMs } });
  }
  return effects;
}

function peerNotFound(to: PeerId, about: Partial<Refusal>): Refusal {
  const text = `Peer ${to} is not in the room`;
  return refusal("PEER_NOT_FOUND", text, { ...about, target_peer_id: to });
}

/**
 * Merges the update into the member's metadata. Omitted fields are kept unless `replace` is set.
 */
function updateMetadata(
  member: Member,
  message: Extract<PeerRequest, { type: "update_metadata" }>,
): FromServer {
  const about = echoRequestId(message.request_id);
  const kept = message.replace ? { tags: [], properties: {} } : member.metadata;
  const merged = decode({
    tags: message.metadata.tags ?? kept.tags,
    properties: { ...kept.properties, ...message.metadata.properties },
  }, metadataSchema);
  const problem = merged.ok ? checkMetadataSize(merged.value, member) : merged.reason;
  if (!merged.ok || problem !== undefined) {
    return refusal("INVALID_MESSAGE", problem ?? "Unexpected metadata", about);
  }
  member.metadata = merged.value;
  return {
    type: "metadata_updated",
    ...about,
    peer_id: member.peer_id,
    metadata: member.metadata,
  };
}

/** Returns an error message if `metadata` is too large for the role, or else `undefined`. */
export function checkMetadataSize(
  metadata: Metadata,
  { role }: Pick<Member, "role">,
): string | undefined {
  if (role === "worker") return undefined;
  const bytes = utf8Length(JSON.stringify(metadata));
  return bytes <= CLIENT_METADATA_BYTES_MAX
    ? undefined
    : `The client's metadata is too large: ${bytes} bytes (maximum ${CLIENT_METADATA_BYTES_MAX})`;
}
