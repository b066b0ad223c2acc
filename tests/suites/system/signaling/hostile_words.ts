/** Generates hostile frames and HTTP requests for the signaling server from a seed. */

import { pick, type Random } from "../../../../lib/base/random.ts";
import { hostileText, type TextExample } from "../security/decoders/hostile_input.ts";

/** One example frame of each type, to mutate. */
const HONEST = [
  { type: "ping" },
  { type: "pong" },
  { type: "discover_peers", request_id: "r1", filters: { tags: ["a"], min_gpu_memory_mb: 1 } },
  { type: "update_metadata", metadata: { tags: ["a"], properties: { status: "busy" } } },
  { type: "peer_message", to_peer_id: "w1", payload: { a: [1, { b: null }] } },
  { type: "mesh_connect", target_peer_id: "w1", link_id: "l1", offer: { type: "offer", sdp: "v" } },
  { type: "mesh_answer", target_peer_id: "w1", link_id: "l", answer: { type: "answer", sdp: "v" } },
  { type: "ice_candidate", target_peer_id: "w1", link_id: "l", candidate: { candidate: "c" } },
  { type: "query_workers", request_id: "r1", filters: { properties: { a: { $in: [1, "b"] } } } },
  { type: "worker_list", request_id: "r1", to_peer_id: "w1", list: { workers: [] } },
  { type: "claim_admin", epoch: 1 },
  { type: "resign_admin", epoch: 1 },
  { type: "mesh_report", dials_failed: 1 },
  { type: "offer", target: "w1", sdp: "v=0" },
  { type: "answer", target: "w1", sdp: "v=0" },
  { type: "candidate", target: "w1", candidate: { candidate: "c", sdpMid: "0" } },
  { type: "register", room_id: "aaaaaaaa", token: "t", peer_id: "w1", role: "worker" },
].map(honest);

const PATHS = [
  "/anonymous-signin",
  "/create-room",
  "/extend-room",
  "/delete-peer",
  "/delete-peers-and-room",
  "/discover-workers",
  "/health",
  "/ready",
  "/metrics",
  "/openapi.json",
  "/docs",
  "/",
  "/ws",
  "/%00",
  "//",
  "/discover-workers?room_id=__proto__&tags=,,,&min_gpu_memory_mb=NaN",
  `/${"a".repeat(4_000)}`,
];
const BODIES = [
  { room_id: "aaaaaaaa", token: "t" },
  { name: "lab", ttl_seconds: 60 },
  { room_id: "aaaaaaaa", peer_id: "w1", token: "t" },
  { room_id: "aaaaaaaa", token: "t", filters: { status: "busy" } },
].map(honest);

export interface HostileRequest {
  readonly method: string;
  readonly path: string;
  readonly bearer: string | undefined;
  readonly body: string | undefined;
}

/** Returns a frame: usually a mutated example, sometimes random data. */
export function hostileFrame(random: Random): string {
  return hostileText(HONEST, random);
}

/** Returns a request, whose body is usually a mutated example and sometimes random data. */
export function hostileRequest(random: Random): HostileRequest {
  const method = pick(["GET", "POST", "POST", "PUT", "DELETE", "HEAD"], random) ?? "GET";
  const canHaveBody = method !== "GET" && method !== "HEAD";
  return {
    method,
    path: pick(PATHS, random) ?? "/",
    bearer: pick([undefined, "x", "a.b.c", "eyJhbGciOiJub25lIn0.e30.", "y".repeat(3_000)], random),
    body: canHaveBody ? hostileText(BODIES, random) : undefined,
  };
}

function honest(value: Readonly<Record<string, unknown>>): TextExample {
  return { text: JSON.stringify(value), value };
}
