/**
 * Checks the specification's mesh, election and room state examples on real nodes in simulated
 * time. Differences are listed in docs/dev/deviations.md.
 */

import assert from "node:assert/strict";
import { electAdmin } from "../../../lib/mesh/election/candidate.ts";
import { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import type { MeshMessage } from "../../../lib/protocol/link/mesh_message.ts";
import { currentJobSchema } from "../../../lib/protocol/worker/worker.ts";
import { peer } from "../../mesh/peers.ts";
import { replica } from "../../mesh/replica/replicas.ts";
import { automergeReady } from "../sim/base/automerge.ts";
import { SERVER } from "../sim/network/signal_server.ts";
import { pending } from "../sim/referee/convergence.ts";
import { between, Lab } from "../sim/story/story_lab.ts";
import { World } from "../sim/world/world.ts";

await automergeReady();

interface Delivery {
  readonly from: string;
  readonly to: string;
  readonly message: MeshMessage;
}

/** Starts workers one after another, and records the messages between them and their dials. */
function recordedRoom(gpuMemoryMb: readonly number[]) {
  const deliveries: Delivery[] = [];
  const dials: string[] = [];
  const world = new World({
    seed: 1,
    gpuMemoryMb,
    watcher: {
      stepped: ({ name: to }, input, effects) => {
        if (input.type === "peer_said") {
          deliveries.push({ from: input.peerId, to, message: input.message });
        }
        for (const effect of effects) if (effect.type === "dial") dials.push(effect.peerId);
      },
    },
  });
  const pass = (durationMs: number) => world.timeline.run(world.timeline.now + durationMs);
  for (const machine of world.machines) {
    world.start(machine);
    pass(1_000);
  }
  const ofType = (type: string) => deliveries.filter(({ message }) => message.type === type);
  return { world, deliveries, dials, pass, ofType, [Symbol.dispose]: () => world.dispose() };
}

function statusSeenBy(lab: Lab, observer: string, worker: string): string | undefined {
  return lab.worker(observer).view.entries.get(peer(worker))?.status;
}

Deno.test("conformance: the room state survives serialization", () => {
  using worker = replica("worker-1");
  worker.write("available");
  worker.write("busy");
  using other = replica("worker-2");
  const copy = RoomState.deserialise(other.author, worker.state.serialise());
  assert.equal(copy.entries.get(peer("worker-1"))?.status, "busy");
  copy.dispose();
});

Deno.test("conformance: concurrent updates from two workers are both preserved", () => {
  using first = replica("worker-1");
  using second = replica("worker-2");
  const changes = [first.write("busy"), second.write("reserved")];
  for (const { state } of [first, second]) {
    state.merge(changes);
    assert.equal(state.entries.get(peer("worker-1"))?.status, "busy");
    assert.equal(state.entries.get(peer("worker-2"))?.status, "reserved");
  }
});

Deno.test("conformance: the admin has the most GPU memory, then the smallest ID", () => {
  const elect = (memory: Record<string, number>) =>
    electAdmin(Object.entries(memory).map(([id, mb]) => ({ peerId: peer(id), gpuMemoryMb: mb })));
  assert.equal(elect({ "worker-1": 16000, "worker-2": 24000, "worker-3": 16000 }), "worker-2");
  assert.equal(elect({ "worker-3": 16000, "worker-1": 16000 }), "worker-1");
});

for (const [workers, connections] of [[2, 1], [3, 3], [5, 10], [10, 45]] as const) {
  Deno.test(`conformance: ${workers} workers form a full mesh and agree on its state`, () => {
    // The lab's constructor checks that all have the same admin and state after five seconds.
    using lab = new Lab(workers);
    assert.equal(lab.world.lives.flatMap(({ view }) => view.links).length, 2 * connections);
  });
}

Deno.test("conformance: the admin sends mesh_peer_list, and relays offers and answers", () => {
  using room = recordedRoom([24_000, 16_000, 8_000]);
  assert.equal(pending(room.world), undefined);
  assert.partialDeepStrictEqual(room.ofType("mesh_peer_list").at(-1), {
    from: "w0",
    to: "w2",
    message: { peer_ids: ["w1"], peer_metadata: { w1: { properties: { gpu_memory_mb: 16_000 } } } },
  });
  const offer = { from_peer_id: "w1", to_peer_id: "w2", offer: { type: "offer" } };
  assert.partialDeepStrictEqual(room.ofType("mesh_offer"), [
    { from: "w1", to: "w0", message: offer },
    { from: "w0", to: "w2", message: offer },
  ]);
  assert.partialDeepStrictEqual(room.ofType("mesh_answer"), [
    { from: "w2", to: "w0" },
    { from: "w0", to: "w1" },
  ]);
});

Deno.test("conformance: when the admin leaves, the others verify a successor without reconnecting", () => {
  using room = recordedRoom([24_000, 16_000, 8_000]);
  const { world } = room;
  room.deliveries.length = room.dials.length = 0;
  world.worker("w0").stop();
  room.pass(5_000);
  assert.deepEqual(world.lives.map(({ view }) => view.admin), ["w1", "w1"]);
  assert.equal(world.server.admin.peerId, "w1");
  assert.partialDeepStrictEqual(room.ofType("admin_verify"), [{ from: "w2", to: "w1" }]);
  assert.partialDeepStrictEqual(room.ofType("admin_verify_ack"), [{ from: "w1", to: "w2" }]);
  assert.deepEqual(room.dials, []);

  world.startAll();
  room.pass(5_000);
  assert.equal(pending(world), undefined, "a newcomer joins the new admin's mesh");
});

Deno.test("conformance: an election winner that does not respond is skipped", () => {
  using lab = new Lab(5);
  lab.worker("w1").kill(true);
  lab.worker("w0").stop();
  lab.until(() => lab.admins("w2", "w3", "w4") === "w2 w2 w2", 5_000);
});

Deno.test("conformance: a status change reaches every worker in a state_broadcast within 100 ms", () => {
  using room = recordedRoom([24_000, 16_000, 8_000]);
  const job = currentJobSchema.parse({ job_id: "job-00000001", client_id: "client-123" });
  room.deliveries.length = 0;
  room.world.worker("w2").work("busy", job);
  room.pass(100);
  assert.deepEqual(room.ofType("state_broadcast").map(({ to }) => to).sort(), ["w0", "w1"]);
  for (const { view } of room.world.lives) {
    assert.partialDeepStrictEqual(view.entries.get(peer("w2")), {
      status: "busy",
      current_job: job,
    });
  }
});

Deno.test("conformance: 100 concurrent updates from 10 workers converge within a second", () => {
  using lab = new Lab(10);
  for (let update = 1; update <= 10; update++) {
    for (const life of lab.world.lives) life.work(update % 2 === 0 ? "busy" : "reserved", null);
  }
  lab.until(() => pending(lab.world) === undefined, 1_000);
  assert.equal(statusSeenBy(lab, "w0", "w9"), "busy");
});

Deno.test("conformance: every pair exchanges heartbeats within 5 s, and silence is noticed within 15 s", () => {
  using room = recordedRoom([24_000, 16_000, 8_000]);
  room.deliveries.length = 0;
  room.pass(5_000);
  assert.equal(new Set(room.ofType("heartbeat").map(({ from, to }) => from + to)).size, 6);
  room.world.worker("w2").kill(true);
  room.pass(15_000);
  for (const { view } of room.world.lives) assert.equal(view.liveness.get(peer("w2")), "dead");
});

Deno.test("conformance: three workers cut off from the admin keep stale state, then catch up", () => {
  using lab = new Lab(7);
  const cutOff = ["w4", "w5", "w6"];
  lab.world.trouble(between(cutOff, ["w0", "w1", "w2", "w3", SERVER]), 20_000);
  lab.until(() => lab.events("partitioned").length === 3, 15_000);
  assert.equal(lab.admins(...cutOff), "(w0) (w0) (w0)");
  lab.worker("w0").work("busy", null);
  lab.pass(1_000);
  assert.equal(statusSeenBy(lab, "w4", "w0"), "available");
  lab.until(() => pending(lab.world) === undefined, 60_000);
  assert.equal(statusSeenBy(lab, "w4", "w0"), "busy");
});

Deno.test("conformance: workers keep their mesh while the server restarts", () => {
  using lab = new Lab(3);
  lab.world.serverDown(10_000);
  lab.pass(1_000);
  lab.worker("w2").work("busy", null);
  lab.until(() => statusSeenBy(lab, "w1", "w2") === "busy", 100);
  lab.until(() => pending(lab.world) === undefined, 30_000);
  assert.deepEqual(lab.events("link_closed"), []);
});
