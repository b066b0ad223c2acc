/** Tests which changes of a worker become one update of the room state. */

import { deepEqual } from "node:assert/strict";
import type { WorkerStatus } from "../../lib/protocol/worker/worker.ts";
import { EntryPublisher } from "../../lib/worker/entry_publisher.ts";

function freeWorker() {
  const published: WorkerStatus[] = [];
  let [current, onPublished] = ["available" as WorkerStatus, () => {}];
  const publisher = new EntryPublisher(() => {
    published.push(current);
    onPublished();
  });
  const become = (status: WorkerStatus) => {
    current = status;
    publisher.workChanged([{ status, current_job: null }]);
  };
  become("available");
  published.length = 0;
  const next = () => new Promise<void>((resolve) => onPublished = resolve);
  return { publisher, published, become, next };
}

Deno.test("a task that starts promptly costs one update, and its end another at once", async () => {
  const { publisher, published, become } = freeWorker();
  become("reserved");
  await Promise.resolve();
  become("busy");
  publisher.changed();
  await Promise.resolve();
  publisher.changed();
  become("available");
  deepEqual(published, ["busy", "available"]);
  await Promise.resolve();
  publisher.close();
  deepEqual(published, ["busy", "available"]);
});

Deno.test("a reservation that lasts is published", async () => {
  const { published, become, next } = freeWorker();
  become("reserved");
  await next();
  deepEqual(published, ["reserved"]);
});

Deno.test("closing publishes the last change, and no later one", async () => {
  const { publisher, published, become } = freeWorker();
  become("draining");
  publisher.close();
  become("available");
  await Promise.resolve();
  deepEqual(published, ["draining"]);
});
