/** Tests a queued job's position, and the reason why each worker cannot take it. */

import assert from "node:assert/strict";
import {
  eligibleWorkers,
  queueStatuses,
  queueStatusOf,
} from "../../../lib/remote/run/queue_status.ts";
import type { Needs } from "../../../lib/protocol/worker/queue_message.ts";
import type { Properties, WorkerView } from "../../../lib/protocol/worker/worker.ts";
import { metadataOf } from "../../mesh/peers.ts";
import { ANY, jobOf, serving } from "../../mesh/queued.ts";
import { list, view, waiting } from "./waiting_room.ts";

const LARGE = { ...ANY, min_gpu_memory_mb: 16_000 };
const LARGE_ONE = { metadata: metadataOf(24_000) };

Deno.test("the position counts only jobs of present clients, and each worker has a reason", () => {
  const room = list([
    view("w1", { ...serving("busy", "z"), ...LARGE_ONE }),
    view("w2"),
    view("w3", { alive: false }),
    view("w4", { status: "draining", ...LARGE_ONE }),
    view("w5", { ...serving("reserved", "y", "ben"), ...LARGE_ONE }),
    view("w6", LARGE_ONE),
  ], [waiting("a"), waiting("gone", false), waiting("b")]);
  const queueStatus = queueStatusOf(room, jobOf("b"), LARGE);
  assert.deepEqual([queueStatus.position, queueStatus.waiting, queueStatus.turnAt], [
    2,
    2,
    undefined,
  ]);
  assert.deepEqual(
    queueStatus.waitReasons.map(({ worker, kind, reason }) => `${worker} ${kind}: ${reason}`),
    [
      "w1 busy: is running job-0000000z from @laptop",
      "w2 unfit: has 8000 MB of GPU memory, but the job needs 16000 MB",
      "w3 away: is not responding",
      "w4 unfit: is not accepting jobs",
      "w5 busy: is reserved for job-0000000y from @ben",
      "w6 free: is free",
    ],
  );
});

Deno.test("a job waits for a GPU that other programs occupy, and is told whose they are", () => {
  const beside = (name: string, properties: Properties) =>
    view(name, {
      metadata: {
        tags: [],
        properties: {
          gpu_memory_mb: 24_000,
          gpu_memory_used_mb: 19_400,
          gpu_memory_free_mb: 4_600,
          gpu_in_use_by_others: true,
          ...properties,
        },
      },
    });
  const bob = { gpu_others: "bob's python", gpu_memory_others_mb: 19_000 };
  const room = list([
    beside("w1", bob),
    beside("w2", {}),
    beside("w3", { ...bob, gpu_locked_by_others: true }),
  ], [waiting("a")]);
  const reasons = (needs: Needs) =>
    queueStatusOf(room, jobOf("a"), needs).waitReasons
      .map(({ kind, reason }) => `${kind}: ${reason}`);
  assert.equal(eligibleWorkers(room, ANY).length, 3);
  assert.deepEqual(reasons(ANY), [
    "busy: has a GPU with 19000 MB in use by bob's python (sharing it needs --min-gpu-memory)",
    "busy: has a GPU with 19400 MB in use by other programs (sharing it needs --min-gpu-memory)",
    "busy: has a GPU in exclusive mode, in use by bob's python",
  ]);
  assert.equal(
    reasons(LARGE)[0],
    "busy: has 4600 MB of GPU memory free beside bob's python, but the job needs 16000 MB",
  );
  assert.equal(reasons({ ...ANY, min_gpu_memory_mb: 4_000 })[0], "free: is free");
  assert.match(reasons({ ...ANY, cpu_only: true })[0] ?? "", /^free/);
});

Deno.test("only a busy worker reports when it expects to be free", () => {
  const soon = {
    metadata: {
      ...metadataOf(24_000),
      properties: { ...metadataOf(24_000).properties, free_at_ms: 7 },
    },
  };
  const room = list([
    view("w1", { ...serving("busy", "z"), ...soon }),
    view("w2", soon),
    view("w3", serving("busy", "y")),
  ], [waiting("a")]);
  const { waitReasons } = queueStatusOf(room, jobOf("a"), ANY);
  assert.deepEqual(waitReasons.map(({ freeAtMs }) => freeAtMs), [7, undefined, undefined]);
});

Deno.test("workers that refused a job are listed as unfit", () => {
  const { peer_id } = view("w1");
  const room = list([view("w1", serving("busy", "z")), view("w2")], [waiting("a")]);
  const { waitReasons } = queueStatusOf(room, jobOf("a"), { ...ANY, workers: [peer_id] });
  assert.deepEqual(waitReasons.map(({ kind, reason }) => `${kind}: ${reason}`), [
    "busy: is running job-0000000z from @laptop",
    "unfit: cannot run this job",
  ]);
});

Deno.test("statuses computed together equal those computed one by one", () => {
  const room = list([
    view("w1", { ...serving("reserved", "y"), ...LARGE_ONE }),
    view("w2"),
  ], [waiting("a"), waiting("b")]);
  const statusOf = queueStatuses(room);
  for (const needs of [ANY, LARGE]) {
    for (const jobId of ["c", "a", "y", "b", "d"].map(jobOf)) {
      assert.deepEqual(statusOf(jobId, needs), queueStatusOf(room, jobId, needs));
    }
  }
  assert.equal(statusOf(jobOf("c"), ANY), statusOf(jobOf("d"), { ...ANY }));
});

const rooms: [string, readonly WorkerView[], boolean][] = [
  ["nobody is there", [], false],
  ["one that fits is busy", [view("w1", { ...serving("busy", "z"), ...LARGE_ONE })], true],
  ["none is large enough", [view("w1", serving("busy", "z"))], false],
  ["one that fits is dead", [view("w1", { alive: false, ...LARGE_ONE })], false],
  [
    "one that fits is under maintenance",
    [view("w1", { status: "maintenance", ...LARGE_ONE })],
    true,
  ],
  ["one that fits drains", [view("w1", { status: "draining", ...LARGE_ONE })], false],
];
for (const [what, workers, expected] of rooms) {
  Deno.test(`a job queues only if some worker could eventually run it: ${what}`, () => {
    assert.equal(eligibleWorkers({ workers }, LARGE).length > 0, expected);
  });
}
