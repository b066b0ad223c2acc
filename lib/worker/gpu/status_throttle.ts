/**
 * Limits how often a GPU's status is published, because the room state keeps every update forever
 * (docs/design/mesh.md#room-state).
 */

import { type Instant, MINUTE_MS, msBetween } from "../../base/time.ts";
import type { Property } from "../../protocol/worker/worker.ts";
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

/** The change in used memory that triggers an update, as a fraction of the total. */
const NOTABLE_SHARE = 0.05;
/**
 * A token bucket: the burst size, and the time to refill one update (at most 84 a day). A higher
 * rate makes an intermittently shared GPU write a longer history into every replica. A lower rate
 * reports the start and end of a short job late.
 */
const UPDATES_MAX = 12;
const REFILL_MS = 20 * MINUTE_MS;

/**
 * Throttles status updates. A suppressed change is not lost: each reading is compared with the last
 * published one.
 */
export class GpuStatusThrottle {
  readonly #memoryTotalMb: number;
  #published: GpuStatus;
  #tokens = UPDATES_MAX;
  #countedAt: Instant;

  /** @param published The initial status, which the room already has. */
  constructor(memoryTotalMb: number, published: GpuStatus, now: Instant) {
    this.#memoryTotalMb = memoryTotalMb;
    this.#published = published;
    this.#countedAt = now;
  }

  /** Returns whether to publish `status`, and if so records it as published. */
  consider(status: GpuStatus, now: Instant): boolean {
    this.#tokens = Math.min(
      UPDATES_MAX,
      this.#tokens + msBetween(this.#countedAt, now) / REFILL_MS,
    );
    this.#countedAt = now;
    // A new lock is never throttled, because jobs would fail. Unlocking is, which bounds the rate.
    const isNewlyLocked = status.isLockedByOthers === true &&
      this.#published.isLockedByOthers !== true;
    if (!isNewlyLocked && (this.#tokens < 1 || !this.#isNotable(status))) return false;
    this.#tokens--;
    this.#published = status;
    return true;
  }

  #isNotable(status: GpuStatus): boolean {
    const published = this.#published;
    return status.isUsedByOthers !== published.isUsedByOthers || status.fault !== published.fault ||
      status.isLockedByOthers !== published.isLockedByOthers ||
      Math.abs(status.memoryUsedMb - published.memoryUsedMb) > NOTABLE_SHARE * this.#memoryTotalMb;
  }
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
    // No memory is free for a job. That also keeps away older peers, which do not read the lock.
    return { memoryUsedMb, memoryFreeMb: 0, isUsedByOthers, isLockedByOthers: true, fault: null };
  }
  return { memoryUsedMb, memoryFreeMb, isUsedByOthers, fault: null };
}

/** Returns the GPU properties of a worker's entry, other than its total memory and model. */
export function gpuProperties(gpu: Gpu, status: GpuStatus): Record<string, Property> {
  return {
    gpu_index: gpu.index,
    gpu_uuid: gpu.uuid,
    driver_version: gpu.driverVersion,
    ...(gpu.cudaVersion === undefined ? {} : { cuda_version: gpu.cudaVersion }),
    gpu_memory_used_mb: status.memoryUsedMb,
    gpu_memory_free_mb: status.memoryFreeMb,
    gpu_in_use_by_others: status.isUsedByOthers,
    ...(status.isLockedByOthers === true && { gpu_locked_by_others: true }),
    ...(status.fault === null ? {} : { gpu_fault: status.fault }),
  };
}
