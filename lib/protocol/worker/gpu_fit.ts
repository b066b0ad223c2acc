/**
 * Decides which of a worker's GPUs suit a job. Clients, the queue and the worker share this rule.
 */

import { freeAtMsOf } from "./free_time.ts";
import { propertyOf } from "./property.ts";
import type { Needs } from "./queue_message.ts";
import { slotsOf, type Slotted } from "./slots.ts";
import { gpuMemoryMb, type Properties, type WorkerEntry } from "./worker.ts";

/** A job's GPU requirements. */
export type GpuNeeds = Pick<
  Needs,
  "gpus" | "min_gpu_memory_mb" | "free_gpu_memory_mb" | "suspects"
>;

/**
 * Returns why a GPU does not suit, as a phrase to follow a worker's name, or `undefined` if it
 * does.
 */
export function gpuUnfitReason(properties: Properties, needs: GpuNeeds): string | undefined {
  const memoryMb = gpuMemoryMb({ properties });
  if (memoryMb < needs.min_gpu_memory_mb) return `has ${memoryMb} MB of GPU memory`;
  const fault = propertyOf({ properties }, "gpu_fault");
  if (fault !== undefined) return `has a GPU that failed: ${fault}`;
  if (isLockedByOthers(properties)) {
    return "has a GPU in exclusive mode that another program is using";
  }
  if (needs.suspects?.includes(String(propertyOf({ properties }, "gpu_uuid")))) {
    return "has already failed to run this job on its GPU";
  }
  // Free memory matters only if other programs use the GPU. An earlier job's memory is released
  // before ours starts.
  const leastMb = Math.max(needs.min_gpu_memory_mb, needs.free_gpu_memory_mb ?? 0);
  const freeMb = propertyOf({ properties }, "gpu_memory_free_mb") ?? Infinity;
  if (isUsedByOthers(properties) && freeMb < leastMb) {
    return `has ${freeMb} MB of GPU memory free; the rest is in use by others`;
  }
  return undefined;
}

/** Whether a program other than our jobs uses the GPU. */
export function isUsedByOthers(properties: Properties): boolean {
  return propertyOf({ properties }, "gpu_in_use_by_others") === true;
}

/** Whether another program holds a GPU in exclusive compute mode, so that no job can start on it. */
export function isLockedByOthers(properties: Properties): boolean {
  return propertyOf({ properties }, "gpu_locked_by_others") === true;
}

/** The model of an Apple GPU, which has no memory of its own and so reports 0 MB by default. */
export function appleGpuModel(properties: Properties): string | undefined {
  const model = propertyOf({ properties }, "gpu_model");
  return model?.endsWith(" (MPS)") ? model : undefined;
}

/**
 * The positions of the GPUs that suit a job, best first. Those that others use come last. A job that states
 * its memory gets the smallest GPU that has it; any other gets the largest, since it may need it.
 */
export function rankGpus(gpus: readonly Properties[], needs: GpuNeeds): number[] {
  const bySize = needs.min_gpu_memory_mb > 0 ? 1 : -1;
  return gpus.map((properties, position) => ({ properties, position }))
    .filter(({ properties }) => gpuUnfitReason(properties, needs) === undefined)
    .toSorted((one, other) =>
      Number(isUsedByOthers(one.properties)) - Number(isUsedByOthers(other.properties)) ||
      bySize * (gpuMemoryMb(one) - gpuMemoryMb(other))
    )
    .map(({ position }) => position);
}

/** The slots of `worker` that suit a job, free or not, best first. */
export function fittingSlotsOf<Worker extends Slotted>(worker: Worker, needs: GpuNeeds): Worker[] {
  const slots = slotsOf(worker);
  return rankGpus(slots.map(({ metadata }) => metadata.properties), needs)
    .flatMap((position) => slots[position] ?? []);
}

/** The slots of `worker` that suit a job and are free, best first. */
export function freeSlotsOf<Worker extends Slotted>(worker: Worker, needs: GpuNeeds): Worker[] {
  return fittingSlotsOf(worker, needs).filter(({ status }) => status === "available");
}

/**
 * Returns the slot that a job must wait for: of the N that will be free first, the last one, where
 * N is its GPU count. If that slot is available, the job need not wait.
 */
export function awaitedSlotOf<Worker extends WorkerEntry>(worker: Worker, needs: GpuNeeds): Worker {
  const freeAtMs = (slot: Worker) => {
    if (slot.status === "available") return 0;
    return freeAtMsOf(slot) ??
      (slot.current_job === null ? Number.MAX_VALUE : Number.MAX_SAFE_INTEGER);
  };
  const slots = fittingSlotsOf(worker, needs).toSorted((one, other) =>
    freeAtMs(one) - freeAtMs(other)
  );
  return slots[(needs.gpus ?? 1) - 1] ?? worker;
}

/**
 * Returns why `worker` has too few suitable GPUs, as a phrase to follow its name, or `undefined` if
 * it has enough.
 */
export function gpuShortage(worker: Slotted, needs: GpuNeeds): string | undefined {
  const { gpus = 1 } = needs;
  const { length } = fittingSlotsOf(worker, needs);
  if (length >= gpus) return undefined;
  if (length > 0 && worker.slots === undefined && propertyOf(worker.metadata, "gpu_count")) {
    return "has GPUs that cannot be listed until the server and all workers are updated";
  }
  if (length > 0) return `has ${length} of the ${gpus} GPUs that the job needs`;
  const largest = slotsOf(worker).reduce((one, other) =>
    gpuMemoryMb(other.metadata) > gpuMemoryMb(one.metadata) ? other : one
  );
  return gpuUnfitReason(largest.metadata.properties, needs);
}

/**
 * Picks the one worker that leaves its free GPUs idle until it has enough for a queued multi-GPU
 * job: the one with the most free. If none did, small jobs would starve that job. If all did, the
 * whole room would idle.
 */
export function reservingWorker<Worker extends WorkerEntry>(
  workers: readonly Worker[],
  needs: GpuNeeds,
): Worker | undefined {
  const { gpus = 1 } = needs;
  if (gpus === 1) return undefined;
  const isServing = ({ status }: Worker) => ["available", "reserved", "busy"].includes(status);
  return workers.filter((worker) => fittingSlotsOf(worker, needs).filter(isServing).length >= gpus)
    .toSorted((one, other) =>
      freeSlotsOf(other, needs).length - freeSlotsOf(one, needs).length ||
      (one.peer_id < other.peer_id ? -1 : 1)
    )[0];
}
