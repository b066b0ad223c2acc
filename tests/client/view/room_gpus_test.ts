/** Tests the rows and counts that every view of a room's GPUs shows. */

import { deepEqual } from "node:assert/strict";
import { roomGpus } from "../../../lib/client/view/room_gpus.ts";
import { cpuJobProperties } from "../../../lib/protocol/worker/slots.ts";
import type { Properties, WorkerView } from "../../../lib/protocol/worker/worker.ts";
import { peer } from "../../mesh/peers.ts";
import { jobOf, serving } from "../../mesh/queued.ts";
import { view } from "../../remote/run/waiting_room.ts";

const GPU = { gpu_memory_mb: 24_000 };
const CPU = { gpu_memory_mb: 0, gpu_model: "none" };
const EXPORT = cpuJobProperties([{ job_id: jobOf("e"), client_id: peer("laptop") }]);
const POOL = {
  pool: "Slurm",
  pool_status: "is idle",
  pool_start_at_ms: null,
  pool_reason: null,
  pool_gpus: 1,
  pool_gpu_memory_mb: 24_000,
};
const others = (mb: number) => ({ ...GPU, gpu_in_use_by_others: true, gpu_memory_others_mb: mb });

const CASES: [what: string, Properties, Partial<WorkerView>, rows: string, count: string][] = [
  ["an idle GPU", GPU, {}, "0 free", "1/1"],
  ["a GPU with its number in nvidia-smi", { ...GPU, gpu_index: 3 }, {}, "3 free", "1/1"],
  ["a training", GPU, serving("busy", "a"), "0 busy", "0/1"],
  ["a quarter for others", others(6_000), {}, "0 free", "1/1"],
  ["more for others", others(6_001), {}, "0 occupied", "0/1"],
  ["an exclusive GPU", { ...others(400), gpu_locked_by_others: true }, {}, "0 occupied", "0/1"],
  ["a hold", { ...GPU, held_for: "ann", held_until_ms: 1 }, {}, "0 held", "0/1"],
  ["a failed GPU", { ...GPU, gpu_fault: "lost" }, {}, "0 GPU failed", "0/1"],
  ["a failed trainer", { ...GPU, trainer_fault: "no torch" }, {}, "0 trainer failed", "0/1"],
  [
    "a self-test",
    { ...GPU, is_trying_trainer: true },
    { status: "maintenance" },
    "0 self-test",
    "0/1",
  ],
  ["an offline worker", { ...GPU, ...EXPORT }, { alive: false }, "0 offline", "0/0"],
  ["a worker that has left", GPU, { status: "left" }, "0 left", "0/0"],
  ["a Mac", { gpu_memory_mb: 0, gpu_model: "Apple M2 (MPS)" }, {}, "0 free", "1/1"],
  ["a worker without a GPU", CPU, {}, "CPU free", "0/0"],
  ["an export on it", { ...CPU, ...EXPORT }, {}, "CPU busy", "0/0"],
  ["an export beside an idle GPU", { ...GPU, ...EXPORT }, {}, "0 free, CPU busy", "1/1"],
  ["a pool", POOL, { status: "maintenance" }, "pool pool", "0/0"],
];

for (const [what, properties, rest, ...wanted] of CASES) {
  Deno.test(`GPU rows: ${what}`, () => {
    const worker = view("w1", { ...rest, metadata: { tags: [], properties } });
    const { rows, free, total } = roomGpus({ workers: [worker] }, 0);
    const shown = rows.map(({ device, status }) => `${device} ${status}`).join(", ");
    deepEqual([shown, `${free.length}/${total}`], wanted);
  });
}
