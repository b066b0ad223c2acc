/** Tests the traffic between the workers of an idle room of ten. */

import assert from "node:assert/strict";
import { MESH_TIMING } from "../../../../lib/mesh/step/timing.ts";
import { automergeReady } from "../base/automerge.ts";
import { pending } from "../referee/convergence.ts";
import { World } from "../world/world.ts";

await automergeReady();

const WORKERS = 10;
const SECONDS = 60;

interface Sent {
  /** The sender and the link. */
  readonly way: string;
  readonly at: number;
  readonly bytes: number;
}

/** Returns every message sent in a converged room. */
function idleRoom(): readonly Sent[] {
  const sent: Sent[] = [];
  const world = new World({
    seed: 1,
    gpuMemoryMb: Array.from({ length: WORKERS }, (_, index) => 80_000 - 1_000 * index),
    watcher: {
      stepped: (life, _input, effects) => {
        for (const effect of effects) {
          if (effect.type !== "send") continue;
          const bytes = JSON.stringify(effect.message).length;
          sent.push({ way: `${life.name} on ${effect.linkId}`, at: world.timeline.now, bytes });
        }
      },
    },
  });
  world.startAll();
  world.timeline.run(20_000);
  assert.equal(pending(world), undefined);
  sent.length = 0;
  world.timeline.run(20_000 + SECONDS * 1_000);
  world.dispose();
  return sent;
}

Deno.test("a worker in an idle room of ten sends at most 150 bytes three times a second, using every link", () => {
  const sent = idleRoom();
  assert.ok(Math.max(...sent.map(({ bytes }) => bytes)) <= 150);
  assert.ok(sent.length <= WORKERS * 3 * (SECONDS + 1), `${sent.length} messages`);
  const ways = Map.groupBy(sent, ({ way }) => way);
  assert.equal(ways.size, WORKERS * (WORKERS - 1));
  for (const [way, beats] of ways) {
    const pauses = beats.slice(1).map(({ at }, index) => at - (beats[index]?.at ?? 0));
    assert.ok(Math.max(...pauses) <= MESH_TIMING.turnMs + 100, way);
  }
});
