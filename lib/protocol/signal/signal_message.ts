/**
 * WebSocket messages between peers and the signaling server, one JSON object per frame. Names and
 * shapes follow the Python original where it has them. The server never trusts a sender named in a
 * frame: it sets `from_peer_id` from the socket.
 */

import { z } from "zod";
import {
  linkIdSchema,
  peerIdSchema,
  requestIdSchema,
  roleSchema,
  roomIdSchema,
} from "../name/name.ts";
import { passSchema, publicKeySchema } from "../member/pass.ts";
import { removalsSchema } from "../member/removal.ts";
import { linkHelpSchema } from "./ice_server.ts";
import { answerSchema, candidateSchema, offerSchema } from "./link_signal.ts";
import { registrationSchema } from "./registration.ts";
import { refusalCodeSchema } from "./refusal_code.ts";
import { legacyCandidateShape, legacyDescriptionShape } from "./legacy_relay.ts";
import { filtersSchema, workerListSchema } from "../worker/query.ts";
import { metadataSchema } from "../worker/worker.ts";

/** A peer as the server shows it to the others. */
export const registeredPeerSchema = z.object({
  peer_id: peerIdSchema,
  role: roleSchema,
  incarnation: z.int().min(0),
  metadata: metadataSchema,
  is_admin: z.boolean(),
  /** When its socket registered, in seconds since 1970 by the server's clock. */
  connected_at: z.int().min(0).optional(),
});
export type RegisteredPeer = z.infer<typeof registeredPeerSchema>;

const reason = z.string().max(1_000);
/** Correlates a refusal with its request. */
const asked = { request_id: requestIdSchema.optional() };
/** The cap on each number in a report. It limits how far one worker can skew the server's metrics. */
export const COUNTED_MAX = 1_000_000;
/** Discoveries in one report. Higher: a report costs the server more. Lower: more reports. */
export const REPORTED_DISCOVERIES_MAX = 200;
const counted = z.int().min(0).max(COUNTED_MAX).default(0);

/**
 * How far a claim may exceed the room's term. The server forgets terms when it restarts, so it must
 * accept a jump; this allows one election a minute for two years. Higher: a hostile worker gets
 * closer to the largest safe integer, beyond which nobody could claim
 * (docs/dev/mesh.md#elections). Lower: a long-lived mesh is refused after a server restart.
 */
export const TERM_JUMP_MAX = 2 ** 20;

/** From a peer to the server. */
export const toServerSchema = z.discriminatedUnion("type", [
  registrationSchema,
  z.object({
    type: z.literal("discover_peers"),
    ...asked,
    filters: filtersSchema.default({}),
  }),
  z.object({
    type: z.literal("update_metadata"),
    ...asked,
    /** Merged into the stored metadata. Omitted fields are unchanged. */
    metadata: z.object({
      tags: metadataSchema.shape.tags.unwrap().optional(),
      properties: metadataSchema.shape.properties.unwrap().optional(),
    }),
    /** Discards the stored metadata first. */
    replace: z.boolean().optional(),
  }),
  z.object({
    type: z.literal("peer_message"),
    ...asked,
    to_peer_id: peerIdSchema,
    // It is parsed JSON already. `z.json()` would copy it, and keep this schema from being compiled.
    payload: z.record(z.string().max(128), z.unknown()),
  }),
  z.object({
    type: z.literal("mesh_connect"),
    ...asked,
    target_peer_id: peerIdSchema,
    link_id: linkIdSchema,
    offer: offerSchema,
  }),
  z.object({
    type: z.literal("mesh_answer"),
    ...asked,
    target_peer_id: peerIdSchema,
    link_id: linkIdSchema,
    answer: answerSchema,
  }),
  z.object({
    type: z.literal("ice_candidate"),
    ...asked,
    target_peer_id: peerIdSchema,
    link_id: linkIdSchema,
    candidate: candidateSchema,
  }),
  /** Asks the server to relay a link's frames. */
  z.object({
    type: z.literal("relay_link"),
    ...asked,
    target_peer_id: peerIdSchema,
    link_id: linkIdSchema,
  }),
  /** A query without an ID is answered in the flat shape of `legacy_relay.ts`. */
  z.object({
    type: z.literal("query_workers"),
    ...asked,
    filters: filtersSchema.default({}),
  }),
  z.object({
    type: z.literal("worker_list"),
    request_id: requestIdSchema,
    to_peer_id: peerIdSchema,
    list: workerListSchema,
    /** Seconds since 1970 by the admin's clock. */
    timestamp: z.int().min(0).optional(),
  }),
  z.object({
    type: z.literal("claim_admin"),
    ...asked,
    term: z.int().min(1),
    /** How long the previous admin had been silent at the election, for metrics. */
    admin_silent_ms: z.int().min(0).optional(),
  }),
  /** The admin steps down for this term. */
  z.object({ type: z.literal("resign_admin"), term: z.int().min(1) }),
  z.object({ type: z.literal("offer"), ...asked, ...legacyDescriptionShape }),
  z.object({ type: z.literal("answer"), ...asked, ...legacyDescriptionShape }),
  z.object({ type: z.literal("candidate"), ...asked, ...legacyCandidateShape }),
  /** Mesh counters since the worker's last report, used only for metrics. */
  z.object({
    type: z.literal("mesh_report"),
    ...asked,
    dials_failed: counted,
    conflicts: counted,
    /** Total time until the conflicts were resolved everywhere. */
    conflict_ms: counted,
    /** Ignored messages from other versions. */
    unknown_messages: counted,
    /** How long the worker took for each query that a client sent it directly. */
    discovery_ms: z.array(z.number().min(0).max(COUNTED_MAX)).max(REPORTED_DISCOVERIES_MAX)
      .optional(),
  }),
  /** The answer to `move`, and the last frame on this socket. */
  z.object({ type: z.literal("moving") }),
  /** With `check_admin`, the sender cannot reach the admin, and asks the server to check it. */
  z.object({ type: z.literal("ping"), check_admin: z.boolean().optional() }),
  z.object({ type: z.literal("pong") }),
]);
export type ToServer = z.infer<typeof toServerSchema>;

/** From the server to a peer. */
export const fromServerSchema = z.discriminatedUnion("type", [
  /** The first frame on a socket at `/ws`: the nonce that the registration must sign. */
  z.object({ type: z.literal("challenge"), nonce: z.string().min(16).max(64) }),
  z.object({
    type: z.literal("registered_auth"),
    room_id: roomIdSchema,
    peer_id: peerIdSchema,
    admin_peer_id: peerIdSchema.nullable(),
    /** The term of the last granted claim, or 0 if there was none. */
    term: z.int().min(0),
    /** The others in the room. */
    peers: z.array(registeredPeerSchema),
    /** The same peers, in the Python original's format. */
    peer_list: z.array(peerIdSchema),
    peer_metadata: z.record(z.string(), metadataSchema),
    /** When the room expires if empty, in seconds since 1970. Null for never. */
    expires_at: z.int().nullable(),
    /** Maximum simultaneous workers. */
    max_workers: z.int().min(1).optional(),
    /** The keepalive interval for both sides. */
    ping_interval_ms: z.int().min(100),
    /**
     * True (the default) if the room has a mesh and an admin. False if only the server lists
     * workers.
     */
    registry: z.boolean().optional(),
    /** Whether a worker has opted out of the mesh, so that only the server lists it. */
    has_standalone: z.boolean().optional(),
    /** The room's display name, if it has one. */
    room_name: z.string().max(200).optional(),
    /** The pass of the peer's invite. Absent for the owner's invite. */
    pass: passSchema.optional(),
    /** The room's public key, for peers that were given only the room ID, token and secret. */
    room_key: publicKeySchema.optional(),
    /** The room's revocations. */
    removals: removalsSchema.optional(),
    /** Settings for links across networks. */
    link_help: linkHelpSchema.optional(),
    /** The server's `SOFTWARE_VERSION`. */
    version: z.string().min(1).max(64).optional(),
  }),
  /** Updates `has_standalone`. Sent only to workers with the capability `room_queries`. */
  z.object({ type: z.literal("standalone_changed"), has_standalone: z.boolean() }),
  z.object({
    type: z.literal("peer_joined"),
    peer: registeredPeerSchema,
    /** The key of its invite, as `/members` lists it. A server of 0.7.0 omits it. */
    member_key: publicKeySchema.optional(),
  }),
  z.object({
    type: z.literal("peer_left"),
    peer_id: peerIdSchema,
    role: roleSchema,
    incarnation: z.int().min(0),
  }),
  z.object({
    type: z.literal("admin_changed"),
    admin_peer_id: peerIdSchema.nullable(),
    term: z.int().min(0),
  }),
  z.object({
    type: z.literal("peer_list"),
    request_id: requestIdSchema.optional(),
    to_peer_id: peerIdSchema,
    peers: z.array(registeredPeerSchema),
    count: z.int().min(0),
  }),
  z.object({
    type: z.literal("metadata_updated"),
    request_id: requestIdSchema.optional(),
    peer_id: peerIdSchema,
    metadata: metadataSchema,
  }),
  z.object({
    type: z.literal("peer_message"),
    from_peer_id: peerIdSchema,
    to_peer_id: peerIdSchema,
    payload: z.record(z.string(), z.unknown()),
  }),
  z.object({
    type: z.literal("mesh_offer"),
    from_peer_id: peerIdSchema,
    link_id: linkIdSchema,
    offer: offerSchema,
  }),
  z.object({
    type: z.literal("mesh_answer"),
    from_peer_id: peerIdSchema,
    link_id: linkIdSchema,
    answer: answerSchema,
  }),
  z.object({
    type: z.literal("ice_candidate"),
    from_peer_id: peerIdSchema,
    link_id: linkIdSchema,
    candidate: candidateSchema,
  }),
  /** Sent to both ends of a link: the ticket for its WebSocket at `/relay`. */
  z.object({
    type: z.literal("link_relayed"),
    link_id: linkIdSchema,
    ticket: z.string().regex(/^[A-Za-z0-9_-]{16,64}$/),
  }),
  /** A client's query, forwarded to the admin. */
  z.object({
    type: z.literal("query_workers"),
    from_peer_id: peerIdSchema,
    request_id: requestIdSchema,
    filters: filtersSchema,
  }),
  /** The admin's answer, forwarded to the client. */
  z.object({
    type: z.literal("worker_list"),
    from_peer_id: peerIdSchema,
    request_id: requestIdSchema,
    list: workerListSchema,
  }),
  z.object({ type: z.literal("ping") }),
  z.object({ type: z.literal("pong") }),
  z.object({ type: z.literal("room_expiring"), expires_at: z.int() }),
  z.object({ type: z.literal("room_closed"), reason }),
  /** The room's owner has revoked an invite. */
  z.object({ type: z.literal("members_removed"), removals: removalsSchema }),
  /** This cluster server is stopping, so the peer should move to another (`move.ts`). */
  z.object({ type: z.literal("move") }),
  /** Replaces `registered_auth` after a move in which no message was lost. */
  z.object({ type: z.literal("resumed") }),
  /** The server is stopping, or is too busy to admit this peer. Reconnect after the delay. */
  z.object({ type: z.literal("server_draining"), retry_after_ms: z.int().min(0) }),
  z.object({
    type: z.literal("error"),
    code: refusalCodeSchema,
    message: reason,
    request_id: requestIdSchema.optional(),
    /** The target of the refused message, if it had one. */
    target_peer_id: peerIdSchema.optional(),
    link_id: linkIdSchema.optional(),
    admin_peer_id: peerIdSchema.nullable().optional(),
    term: z.int().min(0).optional(),
  }),
]);
export type FromServer = z.infer<typeof fromServerSchema>;
