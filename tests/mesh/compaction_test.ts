/**
 * Tests when a replica retires and drops other workers' documents, and when it compacts its own.
 */

import assert from "node:assert/strict";
import { instant } from "../../lib/base/time.ts";
import { Replica } from "../../lib/remote/room/replica.ts";
import {
  Compaction,
  DEPARTED_KEPT_MAX,
  RETIRED_MAX,
  RETIRED_MS,
} from "../../lib/mesh/compaction.ts";
import { Membership } from "../../lib/mesh/membership/membership.ts";
import { HISTORY_MAX } from "../../lib/mesh/replica/room_state.ts";
import { HISTORY_LIMITS } from "../../lib/mesh/replica/state_limits.ts";
import { MESH_TIMING } from "../../lib/mesh/step/timing.ts";
import type { QueueRow } from "../../lib/protocol/worker/queue_message.ts";
import { automergeReady } from "../suites/sim/base/automerge.ts";
import { peer } from "./peers.ts";
import { jobOf, row } from "./queued.ts";
import { replica } from "./replica/replicas.ts";

await automergeReady();

/**
 * Builds a room with two more departed workers than are kept. The oldest (`d0`, `d1`, …) each wrote
 * a queue row for the same job.
 */
function scene(standings: readonly QueueRow["standing"][] = []) {
  const self = replica("self");
  const { state } = self;
  const membership = new Membership(MESH_TIMING);
  const names = Array.from({ length: DEPARTED_KEPT_MAX + 2 }, (_, index) => `d${index}`);
  names.forEach((name, index) => {
    using departed = replica(name, index + 1);
    departed.write("left");
    const standing = standings[index];
    if (standing !== undefined) {
      departed.state.writeRows(new Map([[jobOf("a"), { ...row(), standing }]]));
    }
    state.merge(departed.state.serialise());
  });
  const own = { entry: self.entry("busy") };
  return {
    ...self,
    membership,
    compaction: new Compaction({ self: peer("self"), own, membership, state, sync: state }),
    withheld: () =>
      names.filter((name) => state.lackedBy([]).every(({ author }) => author !== name)),
    /** Connects a worker. */
    meet(name: string) {
      membership.announce({
        peer_id: peer(name),
        incarnation: 99,
        metadata: { tags: [], properties: {} },
      }, instant(0));
      membership.recordDirect(peer(name), instant(0));
    },
  };
}

for (
  const [name, standings, withheld] of [
    ["the oldest are retired first", [], ["d0", "d1"]],
    ["one that holds a client's queue position is kept", ["away"], ["d1", "d2"]],
    ["the row that ends a request outlasts its other rows", ["over", "waits"], ["d1", "d2"]],
    ["a request that has ended in all rows keeps no worker", ["over", "over"], ["d0", "d1"]],
  ] as const
) {
  Deno.test(`departed workers: ${name}`, () => {
    using room = scene(standings);
    room.compaction.reconcile(instant(0));
    assert.deepEqual(room.withheld(), withheld);
  });
}

Deno.test("a retired document is not fetched again, and is dropped unless its worker is back", () => {
  using room = scene();
  const { compaction, state } = room;
  const { heads } = state;
  compaction.reconcile(instant(0));
  assert.equal(state.lacks(heads), false);
  room.meet("d1");
  compaction.onLinkOpened(peer("d1"), instant(1));
  assert.deepEqual(room.withheld(), ["d0"]);
  compaction.reconcile(instant(RETIRED_MS));
  assert.deepEqual(["d0", "d1"].map((name) => state.entries.has(peer(name))), [false, true]);
});

Deno.test("a client forgets what the worker that it watches has retired", () => {
  using room = scene();
  const client = new Replica({ ...room.author, peerId: peer("laptop") }, instant(0));
  client.merge(room.state.serialise());
  room.compaction.reconcile(instant(0));
  const heads = room.state.advertisedHeads;
  const status = { admin_peer_id: null, term: 0, stale: false, stale_ms: 0, lives: [] };
  client.onReport({ type: "watch_report", ...status, heads }, instant(0));
  assert.deepEqual(client.heads, heads);
});

Deno.test("a snapshot waits for a step that has neither written nor received a change", () => {
  using room = scene();
  using other = replica("other");
  for (let index = 0; index <= HISTORY_MAX; index++) {
    room.write(index % 2 === 0 ? "busy" : "available");
  }
  room.compaction.reconcile(instant(0));
  assert.ok(room.state.isCompactable);
  room.state.merge([other.write("busy")]);
  room.compaction.reconcile(instant(0));
  assert.ok(room.state.isCompactable);
  room.compaction.reconcile(instant(0));
  assert.ok(!room.state.isCompactable);
});

Deno.test("no member can delay compaction until the others would refuse this worker's changes", () => {
  using room = scene();
  room.meet("earlier");
  for (let index = 0; index <= HISTORY_LIMITS.changes / 2; index++) {
    room.write(index % 2 === 0 ? "busy" : "available");
  }
  room.compaction.reconcile(instant(0));
  assert.ok(!room.state.isCompactable);
});

Deno.test("invented authors beyond the limit are dropped at once, and members are not", () => {
  using room = scene();
  room.meet("d0");
  for (let index = 0; index < RETIRED_MAX + 10; index++) {
    using invented = replica(`invented${index}`, 1_000);
    room.state.merge([invented.write("busy")]);
  }
  room.compaction.reconcile(instant(0));
  assert.equal(room.state.authors.size, 1 + DEPARTED_KEPT_MAX + RETIRED_MAX);
  assert.ok(room.state.entries.has(peer("d0")));
});
