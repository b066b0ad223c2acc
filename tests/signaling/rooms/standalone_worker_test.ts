/**
 * Tests that a worker that opts out of the mesh is hidden from other workers, but not from clients.
 */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import type { Filters, WorkerList } from "../../../lib/protocol/worker/query.ts";
import { Rooms } from "../../../signaling/rooms/rooms.ts";
import { liveRoomSnapshotSchema } from "../../../signaling/rooms/snapshot.ts";
import { only, ROOM, RoomsWorld, sentTo } from "./rooms_world.ts";

Deno.test("rooms: a standalone worker and the mesh do not hear of each other", () => {
  const world = new RoomsWorld();
  const admin = world.join("w1");
  const client = world.join("ann", { role: "client" });
  world.say(admin.socket, { type: "claim_admin", term: 1 });

  const solo = world.join("solo", { registry: false });
  const welcome = only("registered_auth", solo.socket, solo.effects);
  assert.deepEqual([welcome.registry, welcome.admin_peer_id, welcome.peer_list], [false, null, []]);
  assert.deepEqual(sentTo(admin.socket, solo.effects), []);
  assert.equal(only("peer_joined", client.socket, solo.effects).peer.peer_id, "solo");

  const next = world.join("w2");
  assert.deepEqual(only("registered_auth", next.socket, next.effects).peer_list, ["w1"]);
  assert.deepEqual(sentTo(solo.socket, next.effects), []);
  assert.deepEqual(sentTo(solo.socket, world.close(admin.socket)), []);

  const claimed = world.say(solo.socket, { type: "claim_admin", term: 9 });
  assert.equal(only("error", solo.socket, claimed).code, "REGISTRY_OFF");
  world.close(next.socket);
  assert.equal(
    world.rooms.workerList(ROOM, {}, instant(5_000)).stale,
    false,
    "no election is pending",
  );
});

Deno.test("rooms: the server adds matching standalone workers to the admin's list", () => {
  const world = new RoomsWorld();
  const admin = world.join("w1", { gpuMb: 16_000 });
  world.say(admin.socket, { type: "claim_admin", term: 1 });
  world.join("big", { gpuMb: 24_000 });
  // The admin still remembers "big", which has restarted outside the mesh.
  const known = world.rooms.workerList(ROOM, {}, instant(0));
  const list = {
    ...known,
    workers: known.workers.map((worker) => ({ ...worker, alive: worker.is_admin })),
  };
  world.join("big", { gpuMb: 24_000, registry: false, incarnation: 2 });
  world.join("small", { gpuMb: 8_000, registry: false });
  const { socket } = world.join("ann", { role: "client" });
  const query = (filters: Filters): WorkerList => {
    world.say(socket, { type: "query_workers", request_id: "q", filters });
    const answer = { type: "worker_list", request_id: "q", to_peer_id: "ann", list };
    return only("worker_list", socket, world.say(admin.socket, answer)).list;
  };
  const living = ({ workers }: WorkerList) => workers.map((one) => one.alive && one.peer_id);
  assert.deepEqual(living(query({})), ["big", "w1", "small"]);
  const large = query({ min_gpu_memory_mb: 10_000 });
  assert.deepEqual([living(large), large.total_count], [["big", "w1"], 3]);
});

Deno.test("rooms: a worker stays standalone when another server takes its room over", () => {
  const world = new RoomsWorld();
  world.join("solo", { registry: false });
  const sent = JSON.parse(JSON.stringify(world.rooms.snapshot(ROOM, instant(0))));
  const next = new Rooms({ pingIntervalMs: 15_000, silenceMs: 45_000 });
  next.restore(ROOM, liveRoomSnapshotSchema.parse(sent), instant(0));
  assert.equal(next.snapshot(ROOM, instant(0))?.members[0]?.usesRegistry, false);
});
