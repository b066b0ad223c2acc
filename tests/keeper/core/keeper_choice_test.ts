/** Tests choosing the next worker to keep a copy of a task. */

import assert from "node:assert/strict";
import fc from "fast-check";
import { chooseKeeper } from "../../../lib/keeper/core/keeper_choice.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import { taskIdIn, type TaskInfo } from "../../../lib/protocol/job/task.ts";
import { idOf, poolEntry } from "../../pool/core/members.ts";
import { INFO, keeper } from "./tasks.ts";

interface Case {
  readonly workers: SeenWorker[];
  /** The first keeper makes the choice. If there is none, the laptop does. */
  readonly keepers?: string[];
  readonly info?: Partial<TaskInfo>;
  readonly excluded?: string;
}

function choose({ workers, keepers = [], info, excluded = "nobody" }: Case): string | undefined {
  const ids = keepers.map((name) => idOf(name));
  return chooseKeeper(workers, {
    info: { ...INFO, ...info },
    role: ids[0] ? { name: "worker", self: ids[0] } : { name: "laptop" },
    keepers: ids,
    isExcluded: (worker) => worker === idOf(excluded),
  });
}

const a = keeper("a");
const b = keeper("b");
const c = keeper("c");
const twin = keeper("twin", { machine: "a" });
const pool = keeper("slurm", poolEntry().metadata.properties);
const seat = keeper("slurm-1", { started_by: pool.peer_id });
const large = { needs: { ...INFO.needs, min_gpu_memory_mb: 40_000 } };
const once = { runs_max: 1 };

const CASES: [string, string | undefined, Case][] = [
  ["an empty room", undefined, { workers: [] }],
  ["one worker", "a", { workers: [a] }],
  ["a worker that has refused", "b", { workers: [a, b], excluded: "a" }],
  ["a draining worker", undefined, { workers: [keeper("a", {}, { status: "draining" })] }],
  ["a worker with a time limit", undefined, { workers: [keeper("a", { time_left_ms: 1 })] }],
  ["a worker that cannot run the task", undefined, { workers: [a], info: large }],
  ["a pool and a worker", "slurm", { workers: [a, pool, seat] }],
  ["a temporary keeper", "slurm", { workers: [pool, seat], keepers: ["slurm-1"], info: once }],
  ["one keeper", "b", { workers: [a, twin, b], keepers: ["a"] }],
  ["one keeper and one machine", "twin", { workers: [a, twin], keepers: ["a"] }],
  ["two keepers on one machine", "b", { workers: [a, twin, b], keepers: ["a", "twin"] }],
  ["two keepers", undefined, { workers: [a, b, c], keepers: ["a", "b"] }],
  ["a task that must not be copied", undefined, { workers: [a, b], keepers: ["a"], info: once }],
  ["a worker with another invite", undefined, {
    workers: [a, { ...b, invite: "eve" }],
    keepers: ["a"],
  }],
  ["a worker without proof", undefined, {
    workers: [a, { ...b, invite: undefined }],
    keepers: ["a"],
  }],
  ["workers with one invite", "b", {
    workers: [a, b].map((one) => ({ ...one, invite: "gpus" })),
    keepers: ["a"],
  }],
];

for (const [name, chosen, info] of CASES) {
  Deno.test(`the next keeper with ${name}: ${chosen ?? "none"}`, () => {
    assert.equal(choose(info), chosen && idOf(chosen));
  });
}

Deno.test("all tasks of a job get one keeper, in whatever order the workers are listed", async () => {
  const orders = fc.shuffledSubarray([a, b, c], { minLength: 3 });
  await fc.assert(fc.property(orders, fc.integer({ min: 1, max: 1_000 }), (workers, number) => {
    const info = { id: taskIdIn(INFO.id, number) };
    assert.equal(choose({ workers, info }), choose({ workers: [a, b, c] }));
  }));
});
