/** Lists and counts a room's GPUs, for every front end. */

import { MINUTE_MS } from "../../base/time.ts";
import { personOf } from "../../protocol/member/person.ts";
import { isTryingTrainer } from "../../protocol/worker/fitness.ts";
import { freeAtMsOf } from "../../protocol/worker/free_time.ts";
import { appleGpuModel, occupiedReason, otherProgramsOn } from "../../protocol/worker/gpu_fit.ts";
import { holdOn } from "../../protocol/worker/hold.ts";
import { isPool } from "../../protocol/worker/pool.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { slotOwner } from "../../protocol/worker/queue_message.ts";
import { cpuJobsOf, slotsOf } from "../../protocol/worker/slots.ts";
import {
  type CurrentJob,
  gpuMemoryMb,
  type WorkerStatus,
  type WorkerView,
} from "../../protocol/worker/worker.ts";

/** A row's status, as shown. Only a `free` one could start anybody's training now. */
export type GpuRowStatus =
  | Exclude<WorkerStatus, "available">
  | "free"
  | "occupied"
  | "held"
  | "self-test"
  | "GPU failed"
  | "trainer failed"
  | "offline"
  | "pool";

/** A GPU, a job that runs on a CPU, an idle worker without a GPU, or a pool. */
export interface GpuRow {
  readonly worker: WorkerView;
  /** The GPU's number on its worker, or else what the row stands for. */
  readonly device: number | "CPU" | "pool";
  readonly model: string | undefined;
  /** 0 if it has no memory of its own. */
  readonly totalMb: number;
  readonly usedMb: number | undefined;
  readonly status: GpuRowStatus;
  readonly job: CurrentJob | undefined;
  /** The person whose job that is. */
  readonly person: string | undefined;
  /** The person who holds its worker. */
  readonly holder: string | undefined;
  /** The other programs that use it. */
  readonly others: string | undefined;
  /** Why it is out of service. */
  readonly fault: string | undefined;
  /** The time until its job or hold should end, rounded up to minutes. 0 if that is overdue. */
  readonly leftMs: number | undefined;
}

/** What a worker's own entry says about a row. */
type SlotRow = Omit<GpuRow, "person">;

/** The table of a room's GPUs. */
export interface RoomGpus {
  readonly rows: readonly GpuRow[];
  /** The number of GPUs of the online workers. */
  readonly total: number;
  /** The free ones among them. */
  readonly free: readonly GpuRow[];
}

/** Returns the workers that respond and have not left. */
export function onlineWorkers({ workers }: WorkerList): WorkerView[] {
  return workers.filter(isOnline);
}

/** Returns the rows of `workers` in their order, and the counts. `nowMs` is the time since 1970. */
export function roomGpus(
  { workers, waiting }: Pick<WorkerList, "workers" | "waiting">,
  nowMs: number,
): RoomGpus {
  const rows = workers.flatMap((worker) => rowsOf(worker, nowMs))
    .map((row) => ({ ...row, person: row.job && personOf(slotOwner(row.job, waiting)) }));
  const gpus = rows.filter((row) => isGpu(row) && isOnline(row.worker));
  return { rows, total: gpus.length, free: gpus.filter(({ status }) => status === "free") };
}

/** Whether a row stands for a GPU. */
export function isGpu({ device }: Pick<GpuRow, "device">): boolean {
  return typeof device === "number";
}

function isOnline({ alive, status }: WorkerView): boolean {
  return alive && status !== "left";
}

function rowsOf(worker: WorkerView, nowMs: number): SlotRow[] {
  const slots = slotsOf(worker).map((slot, position) => slotRow(worker, slot, position, nowMs));
  const cpuJobs = (worker.alive ? cpuJobsOf(worker) : []).map((job): SlotRow => ({
    worker,
    device: "CPU",
    model: undefined,
    totalMb: 0,
    usedMb: undefined,
    status: "busy",
    job,
    holder: undefined,
    others: undefined,
    fault: undefined,
    leftMs: undefined,
  }));
  // The processor on which those jobs run is not free.
  const isReplaced = (row: SlotRow) => cpuJobs.length > 0 && !isGpu(row) && row.status === "free";
  return [...slots.filter((row) => !isReplaced(row)), ...cpuJobs];
}

function slotRow(worker: WorkerView, slot: WorkerView, position: number, nowMs: number): SlotRow {
  const { metadata, alive } = slot;
  const device = deviceOf(slot, position);
  const model = propertyOf(metadata, "gpu_model");
  const hasGpu = typeof device === "number";
  // An offline worker's readings and estimates are out of date.
  const hold = alive ? holdOn(slot) : undefined;
  const endMs = slot.current_job === null ? hold?.untilMs : alive ? freeAtMsOf(slot) : undefined;
  return {
    worker,
    device,
    model: hasGpu && model && model !== "none" ? model : undefined,
    totalMb: hasGpu ? gpuMemoryMb(metadata) : 0,
    usedMb: alive ? propertyOf(metadata, "gpu_memory_used_mb") : undefined,
    status: statusOf(slot),
    job: slot.current_job ?? undefined,
    holder: hold?.person,
    others: alive ? otherProgramsOn(metadata.properties) : undefined,
    fault: propertyOf(metadata, "gpu_fault") ?? propertyOf(metadata, "trainer_fault"),
    leftMs: endMs === undefined
      ? undefined
      : Math.max(0, Math.ceil((endMs - nowMs) / MINUTE_MS)) * MINUTE_MS,
  };
}

function deviceOf(slot: WorkerView, position: number): GpuRow["device"] {
  if (isPool(slot)) return "pool";
  const { metadata } = slot;
  const hasGpu = gpuMemoryMb(metadata) > 0 || appleGpuModel(metadata.properties) !== undefined;
  return hasGpu ? propertyOf(metadata, "gpu_index") ?? position : "CPU";
}

function statusOf(slot: WorkerView): GpuRowStatus {
  const { status, metadata } = slot;
  if (status === "left") return status;
  if (!slot.alive) return "offline";
  if (isPool(slot)) return "pool";
  if (propertyOf(metadata, "gpu_fault") !== undefined) return "GPU failed";
  if (slot.current_job === null) {
    if (isTryingTrainer(slot) && status === "maintenance") return "self-test";
    if (propertyOf(metadata, "trainer_fault") !== undefined) return "trainer failed";
  }
  if (status !== "available") return status;
  const isOccupied = occupiedReason(metadata.properties, { min_gpu_memory_mb: 0 }) !== undefined;
  if (isOccupied) return "occupied";
  return holdOn(slot) === undefined ? "free" : "held";
}
