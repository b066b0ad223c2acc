/** Tests that a room bans a worker that equivocates, and continues without it. */

import assert from "node:assert/strict";
import { MeshNode } from "../../../../lib/mesh/node.ts";
import { RoomState } from "../../../../lib/mesh/replica/room_state.ts";
import type { SignedChange } from "../../../../lib/protocol/link/mesh_message.ts";
import { automergeReady } from "../base/automerge.ts";
import { createStandInSigner } from "../base/stand_in_signer.ts";
import { pending } from "../referee/convergence.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import { World } from "../world/world.ts";

await automergeReady();

/**
 * Builds a change that conflicts with the liar's first one: the same key and sequence number, but
 * other content.
 */
function otherWord({ peerId, incarnation, metadata }: WorkerLife, world: World): SignedChange {
  const signer = createStandInSigner(peerId);
  const twin = RoomState.create({ roomId: world.roomId, peerId, incarnation, signer });
  const entry = { peer_id: peerId, incarnation, status: "maintenance", current_job: null } as const;
  const change = twin.update({ ...entry, metadata });
  twin.dispose();
  assert.ok(change);
  return change;
}

for (const [liarName, gpus] of [["w4", 5], ["w0", 5], ["w1", 2]] as const) {
  Deno.test(`${liarName} of ${gpus} equivocates and ignores the proof: the others ban it and continue`, () => {
    const world = new World({
      seed: 3,
      gpuMemoryMb: [80_000, 72_000, 64_000, 56_000, 8_000].slice(0, gpus),
      createNode: (options) => {
        const node = new MeshNode(options);
        if (options.peerId !== liarName) return node;
        const step = node.step.bind(node);
        // The liar ignores the proofs against it.
        node.step = (input, now) => {
          const isAccused = input.type === "peer_said" && input.message.type === "equivocation";
          return isAccused ? [] : step(input, now);
        };
        return node;
      },
    });
    const pass = (durationMs: number) => world.timeline.run(world.timeline.now + durationMs);
    world.startAll();
    pass(8_000);
    assert.equal(pending(world), undefined);
    const liar = world.worker(liarName);
    const honest = world.lives.filter((life) => life !== liar);
    const [told] = honest;
    const end = world.links.endsOf(liar).find(({ peerId }) => peerId === told?.peerId);
    assert.ok(told && end);
    const changes = [otherWord(liar, world)];
    world.links.send(liar, end.linkId, world.wire.mesh({ type: "state_broadcast", changes }));
    pass(30_000);
    told.work("busy", null);
    pass(1_000);
    for (const { name, view } of honest) {
      assert.equal(view.partitioned, false, name);
      assert.equal(view.admin, honest[0]?.peerId, name);
      assert.equal(view.entries.has(liar.peerId), false, name);
      assert.equal(view.entries.get(told.peerId)?.status, "busy", name);
      assert.equal(view.links.includes(liar.peerId), false, name);
      assert.equal(view.liveness.has(liar.peerId), false, name);
      assert.deepEqual(view.heads, honest[0]?.view.heads, name);
    }
    world.dispose();
  });
}
