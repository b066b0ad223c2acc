/** Turns the driver's readings of a GPU into the properties that its worker publishes. */

import { declaredProperties } from "../../protocol/worker/property.ts";
import type { Properties } from "../../protocol/worker/worker.ts";
import type { Gpu, GpuReading } from "./gpu.ts";

/** The GPU state that changes while a worker runs. */
export interface GpuStatus {
  readonly memoryUsedMb: number;
  readonly memoryFreeMb: number;
  readonly isUsedByOthers: boolean;
  /** Whether another program holds it in exclusive mode, so that no job can start. */
  readonly isLockedByOthers?: boolean;
  /** Why it is unusable; null if it is usable. */
  readonly fault: string | null;
}

/** Converts a reading to a status. A failed GPU reports no free memory. */
export function gpuStatusOf(reading: GpuReading, isUsedByOthers: boolean): GpuStatus {
  if (reading.state === "failed") {
    return {
      memoryUsedMb: 0,
      memoryFreeMb: 0,
      isUsedByOthers: false,
      fault: reading.reason.slice(0, 200),
    };
  }
  const { memoryUsedMb, memoryFreeMb } = reading;
  if (isUsedByOthers && reading.isExclusive === true) {
    // No memory is free for a job.
    return { memoryUsedMb, memoryFreeMb: 0, isUsedByOthers, isLockedByOthers: true, fault: null };
  }
  return { memoryUsedMb, memoryFreeMb, isUsedByOthers, fault: null };
}

/** Returns the GPU properties of a worker's entry, other than its total memory and model. */
export function gpuProperties(gpu: Gpu, status: GpuStatus): Properties {
  return declaredProperties({
    gpu_index: gpu.index,
    gpu_uuid: gpu.uuid,
    driver_version: gpu.driverVersion,
    ...(gpu.cudaVersion === undefined ? {} : { cuda_version: gpu.cudaVersion }),
    gpu_memory_used_mb: status.memoryUsedMb,
    gpu_memory_free_mb: status.memoryFreeMb,
    gpu_in_use_by_others: status.isUsedByOthers,
    ...(status.isLockedByOthers === true && { gpu_locked_by_others: true }),
    ...(status.fault === null ? {} : { gpu_fault: status.fault }),
  });
}
