/** Tests which changes of a worker become one update of the room state. */

import { deepEqual } from "node:assert/strict";
import type { WorkerStatus } from "../../lib/protocol/worker/worker.ts";
import { UpdateCoalescer } from "../../lib/worker/update_coalescer.ts";

function freeWorker() {
  const published: WorkerStatus[] = [];
  let current: WorkerStatus = "available";
  const publisher = new UpdateCoalescer(() => published.push(current));
  const become = (status: WorkerStatus) => {
    current = status;
    publisher.workChanged([{ status, current_job: null }]);
  };
  become("available");
  published.length = 0;
  return { publisher, published, become };
}

Deno.test("each status of a task costs one update, and its end is published at once", async () => {
  const { publisher, published, become } = freeWorker();
  become("reserved");
  await Promise.resolve();
  become("busy");
  publisher.changed();
  await Promise.resolve();
  publisher.changed();
  become("available");
  deepEqual(published, ["reserved", "busy", "available"]);
  await Promise.resolve();
  publisher.close();
  deepEqual(published, ["reserved", "busy", "available"]);
});

Deno.test("closing publishes the last change, and no later one", async () => {
  const { publisher, published, become } = freeWorker();
  become("draining");
  publisher.close();
  become("available");
  await Promise.resolve();
  deepEqual(published, ["draining"]);
});
