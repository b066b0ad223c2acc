/** Tests that the queue referee holds a worker to exactly what that worker can know. */

import assert from "node:assert/strict";
import { SKIP_MS } from "../../../../lib/mesh/queue/slot_hold.ts";
import type { Effect } from "../../../../lib/mesh/step/effect.ts";
import { automergeReady } from "../base/automerge.ts";
import { World } from "../world/world.ts";
import { QueueReferee } from "./queue_referee.ts";

await automergeReady();

Deno.test("a skipped request is first again after 30 s on the worker's own clock", () => {
  const world = new World({ seed: 1, gpuMemoryMb: [80_000, 80_000], queuers: 4 });
  const pass = (durationMs: number) => world.timeline.run(world.timeline.now + durationMs);
  try {
    world.startAll();
    // No worker accepts jobs, so every request waits.
    for (const worker of world.lives) {
      worker.jobService?.stop();
      worker.work("maintenance", null);
    }
    pass(20_000);
    const life = world.worker("w0");
    const [first, second] = life.view.waiting.filter(({ is_present, needs }) =>
      is_present && (needs.worker === null || needs.worker === life.peerId)
    );
    assert.ok(first !== undefined && second !== undefined, "Expected two requests that wait");
    const referee = new QueueReferee(() => world);
    const takesSecond = () => referee.jobTaken(life, second, [0]);
    assert.throws(takesSecond, /takes job-\S+ before/);

    const fields = { event: "passed_over", job_id: first.job_id };
    const passedOver: Effect = { type: "log", level: "info", message: "Passed over", fields };
    referee.stepped(life, [passedOver]);
    takesSecond();
    life.process.pause();
    pass(2 * SKIP_MS);
    life.process.wake(2 * SKIP_MS);
    // Give the clients that watched through this worker time to reconnect elsewhere.
    pass(SKIP_MS / 2);
    takesSecond();
    pass(SKIP_MS);
    assert.throws(takesSecond, /takes job-\S+ before/);
  } finally {
    world.dispose();
  }
});
