/** Tests where a task may run after failures that point to a faulty machine. */

import { deepEqual } from "node:assert/strict";
import { avoidSuspects, suspectsOf } from "../../../lib/keeper/core/fault_avoidance.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import { EMPTY_RECORD, mergeRecords, runChange } from "../../../lib/keeper/core/task_record.ts";
import type { TaskRecord } from "../../../lib/protocol/job/task.ts";
import { peerIdSchema } from "../../../lib/protocol/name/name.ts";

const NEEDS = { runner: "sleap-nn", min_gpu_memory_mb: 0, worker: null };

function worker(name: string, gpus: string[], info: Partial<SeenWorker> = {}): SeenWorker {
  const idle = { status: "available", current_job: null } as const;
  return {
    peer_id: peerIdSchema.parse(name),
    incarnation: 1,
    alive: true,
    ...idle,
    metadata: { tags: [], properties: {} },
    slots: gpus.map((gpu_uuid) => ({ ...idle, properties: { gpu_uuid } })),
    ...info,
  };
}

const A = worker("a", ["a0", "a1"]);
const B = worker("b", ["b0"]);
const rooms: [what: string, workers: SeenWorker[], suspects: string[], avoided?: string[]][] = [
  ["another worker", [A, B], ["a"], ["a"]],
  ["another GPU", [A], ["a0"], ["a0"]],
  ["a busy worker", [A, { ...B, status: "busy" }], ["a"], ["a"]],
  ["only the older suspect", [A, B], ["b0", "a"], ["b0"]],
  ["no other worker", [A], ["a"]],
  ["no other GPU", [B], ["b0"]],
  ["only a worker in maintenance", [A, { ...B, status: "maintenance" }], ["a"]],
  ["only a dead worker", [A, { ...B, alive: false }], ["a"]],
  ["only a worker that is leaving", [A, { ...B, status: "draining" }], ["a"]],
];
for (const [what, workers, suspects, avoided] of rooms) {
  Deno.test(`suspects to avoid if the room has ${what}`, () => {
    deepEqual(avoidSuspects(NEEDS, suspects, workers).suspects, avoided);
  });
}

Deno.test("a run's suspect survives a merge with an earlier end that lacks it", () => {
  const run = { number: 1, worker: A.peer_id, at_ms: 1 };
  const changes = [
    runChange(run, { end: { state: "lost", at_ms: 2, reason: "its worker stopped" } }),
    runChange(run, { end: { state: "lost", at_ms: 3, reason: "ECC", suspect: "a0" } }),
  ];
  for (const order of [changes, changes.toReversed()]) {
    deepEqual(suspectsOf(order.reduce<TaskRecord>(mergeRecords, EMPTY_RECORD)), ["a0"]);
  }
});
