/** Tests queue requests that a modified client could make. */

import { deepEqual, ok } from "node:assert/strict";
import { type Needs, needsSchema } from "../../../lib/protocol/worker/queue_message.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { LoneNode } from "../lone_node.ts";
import { link, peer } from "../peers.ts";
import { ANY, jobOf } from "../queued.ts";

await automergeReady();

/** Queues a job at `node` as `peerId`, and returns whether it was refused. */
function isRefused(node: LoneNode, needs: Needs, peerId = peer("laptop")): boolean {
  const visit = { linkId: link("visit"), peerId };
  node.take({ type: "watched", ...visit, heads: [] });
  return node.take({ type: "queue_joined", ...visit, jobId: jobOf("a"), needs, wallMs: 0 })
    .some((effect) => effect.type === "tell_subscriber" && effect.message.type === "queue_refused");
}

Deno.test("a request that is too long for the room state is refused", () => {
  using node = new LoneNode();
  const worker = "w".repeat(64);
  const needs = needsSchema.parse({
    runner: "\0".repeat(32),
    min_gpu_memory_mb: 2e9,
    free_gpu_memory_mb: 2e9,
    duration_ms: 2e9,
    priority: "normal",
    worker,
    workers: Array(8).fill(worker),
  });
  ok(isRefused(node, needs));
  deepEqual(node.view.waiting, []);
  ok(!isRefused(node, ANY));
});

Deno.test("only a worker queues a job in somebody else's name", () => {
  const owner = { client_id: peer("anna") };
  for (const [sender, expected] of [["laptop", undefined], ["w2", owner]] as const) {
    using node = new LoneNode();
    node.meets("w2");
    ok(!isRefused(node, { ...ANY, owner }, peer(sender)));
    deepEqual(node.view.waiting.map(({ needs }) => needs.owner), [expected]);
  }
});
