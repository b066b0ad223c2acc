/** Tests that every field and value of a worker's entry reaches another replica. */

import { deepEqual, ok } from "node:assert/strict";
import {
  type Properties,
  type WorkerEntry,
  workerEntrySchema,
} from "../../../lib/protocol/worker/worker.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { replica } from "./replicas.ts";

await automergeReady();

const IDLE = workerEntrySchema.parse({
  peer_id: "w1",
  incarnation: 1,
  status: "available",
  current_job: null,
  metadata: {},
});

function assertReplicated(...entries: WorkerEntry[]): void {
  using writer = replica("w1");
  using reader = replica("w2");
  for (const entry of entries) {
    const change = writer.state.update(entry);
    ok(change);
    deepEqual(reader.state.merge([change]).refused, []);
    deepEqual(reader.state.entries.get(entry.peer_id), entry);
  }
}

function withProperties(properties: Properties): WorkerEntry {
  return { ...IDLE, metadata: { tags: [], properties } };
}

Deno.test("every field of the schema is written, removed and added again", () => {
  const pass = { name: "ann", key: "A".repeat(43), made_at: 1 };
  const work = { status: "busy", current_job: { job_id: "job-12345678", client_id: "c1", pass } };
  const full = workerEntrySchema.parse({
    ...IDLE,
    ...work,
    metadata: { tags: ["fast"], properties: { mounts: ["lab"], pool_reason: null } },
    slots: [0, 1].map((gpu_index) => ({ ...work, properties: { gpu_index } })),
  });
  deepEqual(Object.keys(full), Object.keys(workerEntrySchema.shape), "Add the new field above");
  assertReplicated(full, IDLE, full);
});

Deno.test("numbers at the limits of integers stay numbers", () => {
  const limit = Number.MAX_SAFE_INTEGER;
  const numbers = [limit - 1, limit, limit + 1, 2 ** 64, 0.5].flatMap((one) => [one, -one]);
  assertReplicated(...numbers.map((time_left_ms) => withProperties({ time_left_ms })));
});

Deno.test("a property may have any name that objects inherit", () => {
  for (const name of ["constructor", "toString", "hasOwnProperty"]) {
    const entry = withProperties({ [name]: "x" });
    assertReplicated(entry, IDLE, entry);
  }
});
