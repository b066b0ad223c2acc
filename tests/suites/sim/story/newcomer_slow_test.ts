/** Tests how quickly new and restarted workers become part of a room. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { SERVER } from "../network/signal_server.ts";
import { pending } from "../referee/convergence.ts";
import { World } from "../world/world.ts";
import { between, Lab } from "./story_lab.ts";

await automergeReady();

Deno.test("a newcomer is given the list of the others within a second", () => {
  for (const workers of [2, 5]) {
    using lab = new Lab(workers, { later: 1 });
    const name = `w${workers}`;
    lab.start(name);
    lab.until(() => lab.listed.has(name), 3_000);
    const tookMs = (lab.listed.get(name) ?? Infinity) - (lab.letIn.get(name) ?? Infinity);
    assert.ok(tookMs < 1_000, `${tookMs} ms`);
    lab.until(() => pending(lab.world) === undefined, 5_000);
  }
});

Deno.test("a worker that comes back with its clock set back is let in again", () => {
  using lab = new Lab(3);
  lab.worker("w2").kill();
  const machine = lab.world.machines.find(({ peerId }) => peerId === "w2");
  assert.ok(machine);
  lab.world.start(machine, true);
  lab.until(() => pending(lab.world) === undefined, 30_000);
});

Deno.test("workers that restart during a long partition lead their own room until it heals", () => {
  using lab = new Lab(5);
  lab.world.trouble(between(["w0", "w1", "w2"], ["w3", "w4", SERVER]), 80_000);
  for (const name of ["w3", "w4"]) lab.worker(name).kill();
  for (const name of ["w3", "w4"]) lab.start(name);
  lab.until(() => lab.admins("w0", "w3", "w4") === "w0 w3 w3", 15_000);
  lab.until(() => pending(lab.world) === undefined, 100_000);
  assert.equal(lab.admins("w0", "w3", "w4"), "w0 w0 w0");
});

Deno.test("workers that restart after the majority has died elect an admin", () => {
  using lab = new Lab(5);
  // The same cut as above: the server and the restarted workers cannot tell the two cases apart.
  lab.world.trouble(between(["w0", "w1", "w2"], ["w3", "w4", SERVER]), 80_000);
  for (const name of ["w0", "w1", "w2", "w3", "w4"]) lab.worker(name).kill();
  for (const name of ["w3", "w4"]) lab.start(name);
  lab.until(() => lab.admins("w3", "w4") === "w3 w3", 15_000);
});

Deno.test("ten workers form a mesh of 45 links within three seconds", () => {
  using world = disposable(
    new World({ seed: 10, gpuMemoryMb: Array.from({ length: 10 }, () => 24_000), latencyMs: 1 }),
  );
  world.value.startAll();
  world.value.timeline.run(3_000);
  assert.equal(pending(world.value), undefined);
});

Deno.test("every worker has all entries within 100 ms of the mesh being complete", () => {
  for (let seed = 1; seed <= 8; seed++) {
    using lab = disposable(
      new World({ seed, gpuMemoryMb: Array.from({ length: 10 }, () => 24_000), latencyMs: 5 }),
    );
    lab.value.startAll();
    const { timeline, lives } = lab.value;
    const pass = (until: () => boolean, limitMs: number) => {
      const deadline = timeline.now + limitMs;
      while (!until()) {
        assert.ok(timeline.now < deadline, `Seed ${seed}: not within ${limitMs} ms`);
        timeline.run(timeline.now + 5);
      }
    };
    pass(() => lives.every(({ view }) => view.links.length === 9), 5_000);
    pass(() => lives.every(({ view }) => view.entries.size === 10), 100);
  }
});

function disposable(value: World) {
  return { value, [Symbol.dispose]: () => value.dispose() };
}
