/** Tests that the server's copy of a worker's status and metadata converges to the worker's own. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { Lab } from "./story_lab.ts";

await automergeReady();

function listed(lab: Lab, name: string, property: string): unknown {
  return lab.world.server.metadataOf(name)?.properties[property];
}

Deno.test("the server learns of a status that changed during the first registration", () => {
  using lab = new Lab(1, { later: 1 });
  lab.start("w1");
  lab.worker("w1").work("maintenance", null);
  lab.pass(1_000);
  assert.equal(listed(lab, "w1", "status"), "maintenance");
});

Deno.test("the server learns of a status that changed and changed back around a reconnection", () => {
  using lab = new Lab(2);
  const { server, timeline } = lab.world;
  const worker = lab.worker("w1");
  server.stop();
  lab.pass(100);
  worker.work("busy", null);
  server.start();
  // Stop after the server has accepted the registration, but before the worker knows that.
  while (server.metadataOf("w1") === undefined) timeline.run(timeline.now + 0.1);
  assert.equal(listed(lab, "w1", "status"), "busy");
  worker.work("available", null);
  lab.pass(1_000);
  assert.equal(listed(lab, "w1", "status"), "available");
});

Deno.test("the server forgets a property that a worker no longer has", () => {
  using lab = new Lab(2);
  const worker = lab.worker("w1");
  const { metadata } = worker;
  const faulty = { ...metadata, properties: { ...metadata.properties, gpu_fault: "Xid 79" } };
  worker.take({ type: "metadata_changed", metadata: faulty });
  lab.pass(1_000);
  assert.equal(listed(lab, "w1", "gpu_fault"), "Xid 79");
  worker.take({ type: "metadata_changed", metadata });
  lab.pass(1_000);
  assert.deepEqual(lab.world.server.metadataOf("w1"), worker.node.serverMetadata);
});
