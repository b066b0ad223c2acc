/** Tests which peer messages the server relays, answers or refuses. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import type { FromServer } from "../../../lib/protocol/signal/signal_message.ts";
import { only, ROOM, RoomsWorld, sentTo } from "./rooms_world.ts";

const OFFER = { type: "offer", sdp: "v=0" };

Deno.test("rooms, defect c: a relayed message's sender comes from the socket, not the frame", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1");
  const w2 = world.join("w2");
  const claimed = { from_peer_id: "w9", peer_id: "w9", sender: "w9" };
  const to = { target_peer_id: "w2", link_id: "l1" };
  const candidate = { candidate: "host", sdpMid: "0", sdpMLineIndex: 0 };
  const relayed: [Record<string, unknown>, FromServer["type"]][] = [
    [{ type: "mesh_connect", ...to, offer: OFFER }, "mesh_offer"],
    [{ type: "mesh_answer", ...to, answer: { type: "answer", sdp: "v=0" } }, "mesh_answer"],
    [{ type: "ice_candidate", ...to, candidate }, "ice_candidate"],
    [{ type: "peer_message", to_peer_id: "w2", payload: { a: [1] } }, "peer_message"],
  ];
  for (const [message, type] of relayed) {
    const effects = world.say(w1.socket, { ...message, ...claimed });
    const [arrived, ...more] = sentTo(w2.socket, effects);
    assert.equal(arrived?.type, type);
    assert(arrived !== undefined && "from_peer_id" in arrived);
    assert.equal(arrived.from_peer_id, "w1");
    assert.deepEqual(more, []);
  }
  world.say(w1.socket, { type: "update_metadata", ...claimed, metadata: { tags: ["mine"] } });
  const mine = world.rooms.workerList(ROOM, { tags: ["mine"] }, instant(0)).workers;
  assert.deepEqual(mine.map(({ peer_id }) => peer_id), ["w1"]);
});

Deno.test("rooms, defect g: an undeliverable message is reported to its sender", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1");
  const to = { target_peer_id: "w9", link_id: "l1" };
  const candidate = { candidate: "host", sdpMid: "0" };
  const table: [Record<string, unknown>, Record<string, unknown>][] = [
    [{ type: "mesh_connect", ...to, offer: OFFER }, to],
    [{ type: "mesh_answer", ...to, answer: { type: "answer", sdp: "v=0" } }, to],
    [{ type: "ice_candidate", ...to, candidate }, to],
    [{ type: "peer_message", to_peer_id: "w9", payload: {} }, { target_peer_id: "w9" }],
  ];
  for (const [message, about] of table) {
    const error = only("error", w1.socket, world.say(w1.socket, message));
    assert.equal(error.code, "PEER_NOT_FOUND");
    const { target_peer_id, link_id } = error;
    assert.deepEqual({ target_peer_id, ...(link_id ? { link_id } : {}) }, about);
  }
});

Deno.test("rooms, defect d: an update keeps the metadata that it does not name", () => {
  const world = new RoomsWorld();
  const { socket } = world.join("w1", { gpuMb: 8_000, tags: ["sleap-rtc"] });
  const status = world.say(socket, {
    type: "update_metadata",
    request_id: "r1",
    metadata: { properties: { status: "busy" } },
  });
  assert.deepEqual(only("metadata_updated", socket, status), {
    type: "metadata_updated",
    request_id: "r1",
    peer_id: "w1",
    metadata: { tags: ["sleap-rtc"], properties: { gpu_memory_mb: 8_000, status: "busy" } },
  });
  const tags = world.say(socket, { type: "update_metadata", metadata: { tags: ["other"] } });
  assert.deepEqual(only("metadata_updated", socket, tags).metadata, {
    tags: ["other"],
    properties: { gpu_memory_mb: 8_000, status: "busy" },
  });
  const [view] = world.rooms.workerList(ROOM, { status: "busy" }, instant(0)).workers;
  assert.equal(view?.status, "busy");
});

Deno.test("rooms: metadata that grow beyond the limit are refused and change nothing", () => {
  const world = new RoomsWorld();
  const { socket } = world.join("w1", { tags: ["kept"] });
  const client = world.join("c1", { role: "client" });
  const grow = (at: number, to: number) => {
    const notes = { [`note_${at}`]: Array.from({ length: 9 }, () => "x".repeat(500)) };
    return world.say(to, { type: "update_metadata", metadata: { properties: notes } });
  };
  only("metadata_updated", socket, grow(1, socket));
  assert.equal(only("error", socket, grow(2, socket)).code, "INVALID_MESSAGE");
  assert.equal(only("error", client.socket, grow(1, client.socket)).code, "INVALID_MESSAGE");
  const [view] = world.rooms.workerList(ROOM, {}, instant(0)).workers;
  assert.deepEqual(Object.keys(view?.metadata.properties ?? {}), ["note_1"]);
});

Deno.test("rooms: a query goes to the admin and its answer to the asker", () => {
  const world = new RoomsWorld();
  const admin = world.join("w1");
  const other = world.join("w2");
  const client = world.join("c1", { role: "client" });
  const ask = { type: "query_workers", request_id: "r1", filters: { min_gpu_memory_mb: 1 } };
  const nobody = only("error", client.socket, world.say(client.socket, ask));
  assert.deepEqual([nobody.code, nobody.request_id], ["NO_ADMIN", "r1"]);

  world.say(admin.socket, { type: "claim_admin", term: 1 });
  const asked = only("query_workers", admin.socket, world.say(client.socket, ask));
  assert.deepEqual([asked.from_peer_id, asked.request_id], ["c1", "r1"]);
  const list = {
    workers: [],
    total_count: 0,
    admin_peer_id: "w1",
    term: 1,
    stale: false,
    stale_ms: 0,
  };
  const answer = { type: "worker_list", request_id: "r1", to_peer_id: "c1", list };
  const arrived = only("worker_list", client.socket, world.say(admin.socket, answer));
  assert.deepEqual([arrived.from_peer_id, arrived.list], ["w1", list]);

  const forged = world.say(other.socket, answer);
  assert.deepEqual(sentTo(client.socket, forged), []);
  assert.equal(only("error", other.socket, forged).code, "NOT_THE_ADMIN");
  const late = world.say(admin.socket, { ...answer, to_peer_id: "c9" });
  assert.equal(only("error", admin.socket, late).request_id, "r1");
});

Deno.test("rooms: discover_peers answers from the server's own copy", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1", { gpuMb: 8_000 });
  world.join("w2", { gpuMb: 24_000, properties: { status: "busy" } });
  const client = world.join("c1", { role: "client" });
  const found = (socket: number, filters: Record<string, unknown>) => {
    const asked = { type: "discover_peers", request_id: "r1", filters };
    const list = only("peer_list", socket, world.say(socket, asked));
    assert.deepEqual([list.request_id, list.count], ["r1", list.peers.length]);
    return list.peers.map((peer) => peer.peer_id);
  };
  assert.deepEqual(found(client.socket, {}), ["w1", "w2"]);
  assert.deepEqual(found(client.socket, { status: "available" }), ["w1"]);
  assert.deepEqual(found(client.socket, { role: "client" }), []);
  assert.deepEqual(found(w1.socket, { role: "peer" }), ["w2", "c1"]);
  assert.deepEqual(found(w1.socket, { min_gpu_memory_mb: 9_000 }), ["w2"]);
});

Deno.test("rooms: the original's offers, answers and candidates are relayed with the true sender", () => {
  const world = new RoomsWorld();
  const one = world.join("w1");
  const other = world.join("c1", { role: "client" });
  const candidate = { candidate: "host", sdpMid: "0", sdpMLineIndex: 0 };
  for (
    const said of [
      { type: "offer", sdp: "v=0", role: "client" },
      { type: "answer", sdp: "v=0" },
      { type: "candidate", candidate },
    ]
  ) {
    const effects = world.say(other.socket, { ...said, sender: "w9", target: "w1" });
    const [relayed] = effects.filter(({ kind }) => kind === "send_legacy");
    const message = { ...said, sender: "c1", target: "w1" };
    assert.deepEqual(relayed, { kind: "send_legacy", socket: one.socket, message });
    // The original drops an undeliverable message silently. We return an error (defect g).
    const lost = world.say(other.socket, { ...said, request_id: "r7", target: "w9" });
    const refused = only("error", other.socket, lost);
    assert.deepEqual([refused.code, refused.request_id, refused.target_peer_id], [
      "PEER_NOT_FOUND",
      "r7",
      "w9",
    ]);
  }
});

Deno.test("rooms: every refusal of a request repeats its id", () => {
  const world = new RoomsWorld();
  const { socket } = world.join("c1", { role: "client" });
  const to = { target_peer_id: "w9", link_id: "l1" };
  const list = { workers: [], total_count: 0, admin_peer_id: null, term: 0, stale: false };
  const refused: Record<string, unknown>[] = [
    { type: "peer_message", to_peer_id: "w9", payload: {} },
    { type: "mesh_connect", ...to, offer: OFFER },
    { type: "mesh_answer", ...to, answer: { type: "answer", sdp: "v=0" } },
    { type: "ice_candidate", ...to, candidate: { candidate: "c", sdpMid: "0" } },
    { type: "offer", target: "w9", sdp: "v=0" },
    { type: "claim_admin", term: 1 },
    { type: "mesh_report", dials_failed: 1 },
    { type: "query_workers" },
    { type: "worker_list", to_peer_id: "w9", list: { ...list, stale_ms: 0 } },
    {
      type: "update_metadata",
      metadata: { properties: { big: Array.from({ length: 9 }, () => "x".repeat(500)) } },
    },
  ];
  for (const [index, message] of refused.entries()) {
    const request_id = `r${index}`;
    const error = only("error", socket, world.say(socket, { ...message, request_id }));
    assert.equal(error.request_id, request_id, String(message["type"]));
  }
});

Deno.test("rooms: with the mesh off, admin claims are refused and relaying still works", () => {
  const world = new RoomsWorld();
  world.keepsRegistry = false;
  const worker = world.join("w1");
  assert.equal(only("registered_auth", worker.socket, worker.effects).registry, false);
  const claim = world.say(worker.socket, { type: "claim_admin", term: 1 });
  assert.equal(only("error", worker.socket, claim).code, "REGISTRY_OFF");
  const client = world.join("c1", { role: "client" });
  const asked = world.say(client.socket, { type: "query_workers", request_id: "r1" });
  // This code makes clients fall back to the server's own list.
  assert.equal(only("error", client.socket, asked).code, "NO_ADMIN");
  assert.deepEqual(world.workerNames(), ["w1"]);
  const offered = world.say(client.socket, {
    type: "mesh_connect",
    target_peer_id: "w1",
    link_id: "l1",
    offer: OFFER,
  });
  only("mesh_offer", worker.socket, offered);
});

Deno.test("rooms: a query's answer is counted with the time it took, once", () => {
  const world = new RoomsWorld();
  const admin = world.join("w1");
  const client = world.join("c1", { role: "client" });
  world.say(admin.socket, { type: "claim_admin", term: 1 });
  world.say(client.socket, { type: "query_workers", request_id: "r1" });
  world.now = 7;
  const list = { workers: [], total_count: 0, admin_peer_id: "w1", term: 1, stale: false };
  const answer = { type: "worker_list", request_id: "r1", to_peer_id: "c1" };
  const counted = () =>
    world.say(admin.socket, { ...answer, list: { ...list, stale_ms: 0 } }).flatMap((effect) =>
      effect.kind === "count" && effect.fact.kind === "discovered" ? [effect.fact.tookMs] : []
    );
  assert.deepEqual([counted(), counted()], [[7], []]);
});
