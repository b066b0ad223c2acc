/** Tests the server's own list of a room's workers. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { ROOM, RoomsWorld } from "./rooms_world.ts";

Deno.test("rooms: the server's worker list is ranked, and has each worker's last-heard age", () => {
  const world = new RoomsWorld();
  world.join("w2", { gpuMb: 8_000 });
  world.join("w1", { gpuMb: 8_000 });
  const big = world.join("w3", { gpuMb: 24_000 });
  world.join("w4", { gpuMb: 80_000, properties: { status: "left" } });
  world.say(big.socket, { type: "claim_admin", term: 2 });
  world.now = 3_000;
  const list = world.rooms.workerList(ROOM, {}, instant(world.now));
  assert.deepEqual(list.workers.map(({ peer_id }) => peer_id), ["w3", "w1", "w2"]);
  assert.deepEqual([list.total_count, list.admin_peer_id, list.term], [3, "w3", 2]);
  assert.deepEqual(list.workers.map(({ last_heard_ms }) => last_heard_ms), [3_000, 3_000, 3_000]);
});

Deno.test("rooms: the server's list is stale while the room has no admin, and reports how long", () => {
  const world = new RoomsWorld();
  const staleness = () => {
    const { stale, stale_ms } = world.rooms.workerList(ROOM, {}, instant(world.now));
    return [stale, stale_ms];
  };
  assert.deepEqual(staleness(), [false, 0], "nobody is there whom it could not know");
  const admin = world.join("w1");
  world.join("w2");
  world.now = 500;
  assert.deepEqual(staleness(), [true, 500]);
  world.say(admin.socket, { type: "claim_admin", term: 1 });
  assert.deepEqual(staleness(), [false, 0]);
  world.close(admin.socket);
  world.now = 2_500;
  assert.deepEqual(staleness(), [true, 2_000], "the admin is gone, or cut off");

  const plain = new RoomsWorld();
  plain.keepsRegistry = false;
  plain.join("w1");
  const { stale } = plain.rooms.workerList(ROOM, {}, instant(9_000));
  assert.equal(stale, false, "a room without a mesh has no admin that could know better");
});
