/** Describes the server's larger WebSocket messages, for docs/api_reference.md. */

import type { z } from "zod";
import type { LinkHelp } from "../../../lib/protocol/signal/ice_server.ts";
import type {
  FromServer,
  RegisteredPeer,
  ToServer,
  toServerSchema,
} from "../../../lib/protocol/signal/signal_message.ts";
import type { KeysOf, KeyTable } from "./key_table.ts";

type Fields<Message, Type> = KeysOf<Omit<Extract<Message, { type: Type }>, "type" | "request_id">>;

/** The tables by their headings. */
export const SERVER_MESSAGES: Readonly<Record<string, KeyTable>> = {
  "`register`": {
    about: "The signatures cover six lines: `sleap-rtc/register/1`, the nonce, `room_id`, " +
      "`peer_id`, `role` and `incarnation`.",
    keys: {
      room_id: ["text", "The room to join"],
      peer_id: ["text", "The peer's name, a hyphen, and a digest of `public_key`"],
      role: ["text", "`worker` or `client`"],
      incarnation: ["number", "Tells this process from earlier ones with the same peer ID"],
      protocol: ["number", "The peer's protocol version"],
      public_key: ["text", "Its machine key"],
      signature: ["text", "By the machine key. It proves that the peer owns its ID."],
      member_key: ["text", "The public key that is [derived from the token](#authentication)"],
      member_signature: ["text", "By that key. It proves that the peer has the invite."],
      metadata: ["object", "Its `tags` and [`properties`](dev/protocol.md#worker-properties)"],
      version: ["optional text", "Its version of sleap-rtc. Other programs leave it out."],
      id_token: ["optional text", "Its sign-in. The server keeps that user while it is connected."],
      sponsor: [
        "optional object",
        "The `public_key` and `signature` of another key of the same computer. A client then shares that computer's place on a limited invite.",
      ],
      room_key: ["optional text", "The room's public key, if the peer has been in the room before"],
      token_proof: ["optional text", "The [proof](#authentication) for a room of protocol 1"],
      registry: ["optional boolean", "False keeps the peer out of the mesh and the room state."],
      can_move: ["optional boolean", "The peer understands [`move`](#moving-between-servers)."],
      can_wait: ["optional boolean", "The worker keeps retrying while the server is overloaded."],
      resumes: ["optional boolean", "The peer continues the session in which it sent `moving`."],
    } satisfies Fields<ToServer, "register">,
  },
  "`registered_auth`": {
    about: "The server sends this once it has admitted a peer.",
    keys: {
      room_id: ["text", "The room"],
      peer_id: ["text", "The admitted peer"],
      admin_peer_id: ["text or null", "The admin. Null for a worker outside the mesh."],
      term: ["number", "The term of the last granted claim, or 0"],
      peers: ["list", "The other [peers](#peer) that this one may see"],
      peer_list: ["list", "The IDs of the workers among them"],
      peer_metadata: ["object", "The metadata of those workers, by ID"],
      expires_at: ["number or null", "When the room expires if empty, in Unix seconds"],
      max_workers: ["optional number", "The room's limit. Servers that omit it allow ten."],
      ping_interval_ms: ["number", "The keepalive interval"],
      registry: ["optional boolean", "False if the room or this peer does not use the mesh"],
      has_standalone: ["optional boolean", "A worker is outside the mesh."],
      room_name: ["optional text", "The room's name, if it has one"],
      pass: [
        "optional object",
        "The invite's [pass](dev/protocol.md#handshake). The owner has none.",
      ],
      room_key: ["optional text", "The room's public key, which has signed `pass`"],
      removals: ["optional list", "The room's signed [removals](dev/protocol.md#handshake)"],
      link_help: ["optional object", "[Settings](#link_help) for links across networks"],
      version: ["optional text", "The server's version of sleap-rtc"],
    } satisfies Fields<FromServer, "registered_auth">,
  },
  "Peer": {
    about: "`registered_auth` and `peer_joined` describe a peer with these keys.",
    keys: {
      peer_id: ["text", "Its ID"],
      role: ["text", "`worker` or `client`"],
      incarnation: ["number", "The incarnation that it has registered with"],
      metadata: ["object", "Its `tags` and `properties`"],
      is_admin: ["boolean", "It is the room's admin."],
      connected_at: ["optional number", "When it registered, in Unix seconds"],
    } satisfies KeysOf<RegisteredPeer>,
  },
  "`link_help`": {
    about: "These settings help peers to [connect](server_deployment.md#relays) across networks.",
    keys: {
      stun_port: ["optional number", "The UDP port of the server's own STUN service"],
      ice_servers: [
        "optional list",
        "STUN and TURN servers, each with a `url`, and optionally a `username` and `credential`",
      ],
      relay_bytes_per_second: [
        "optional number",
        "The relay's total rate. Without it, the relay is only for peers that have no direct path.",
      ],
    } satisfies KeysOf<LinkHelp>,
  },
  "`mesh_report`": {
    about: "A worker reports these counts since its last report, for the [metrics](#metrics).",
    keys: {
      dials_failed: ["optional number", "Failed attempts to connect to another worker"],
      conflicts: ["optional number", "Merge conflicts in the room state"],
      conflict_ms: ["optional number", "The total time until those were resolved everywhere"],
      unknown_messages: ["optional number", "Messages of other versions that it has ignored"],
      discovery_ms: ["optional list", "Its time for each query that a client sent it directly"],
    } satisfies Fields<z.input<typeof toServerSchema>, "mesh_report">,
  },
};
