/** Tests that a simulated worker's slots and node always agree, as in one real process. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { World } from "./world.ts";

await automergeReady();

Deno.test("a worker's node always knows its slot's status, however slow the machine", () => {
  const world = new World({ seed: 1, gpuMemoryMb: [80_000, 40_000] });
  try {
    world.startAll();
    world.timeline.run(5_000);
    const life = world.worker("w1");
    const known = () => life.view.entries.get(life.peerId)?.status;
    life.process.slow(800);
    life.work("busy", null);
    assert.equal(known(), "busy");
    life.process.pause();
    life.process.later(100, () => life.work("maintenance", null));
    world.timeline.run(world.timeline.now + 1_000);
    assert.equal(known(), "busy", "a process that is stopped does nothing");
    life.process.resume();
    assert.equal(known(), "busy", "a slow one comes to it later");
    world.timeline.run(world.timeline.now + 1_000);
    assert.equal(known(), "maintenance");
    life.kill();
    life.work("busy", null);
    assert.equal(life.status, "maintenance", "the dead do nothing");
  } finally {
    world.dispose();
  }
});

Deno.test("a restarted worker's first entry names the job that it recovered", () => {
  const world = new World({ seed: 1, gpuMemoryMb: [80_000, 40_000], queuers: 2 });
  try {
    world.startAll();
    const atJob = () =>
      world.machines.find(({ life }) => (life?.jobService?.jobs[0]?.sequence ?? 0) > 1);
    world.timeline.run(60_000, () => atJob() === undefined);
    const machine = atJob();
    assert.ok(machine !== undefined, "Expected a job that runs");
    const jobId = machine.life?.jobService?.jobs[0]?.jobId;
    machine.life?.kill();
    world.start(machine);
    const { entry, view } = world.worker(machine.peerId);
    assert.deepEqual([entry?.[0]?.status, entry?.[0]?.current_job?.job_id], ["busy", jobId]);
    assert.equal(view.size.changes, 1, "a change before it would say that the worker is free");
  } finally {
    world.dispose();
  }
});
