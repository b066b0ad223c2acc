/** Counts a room's GPUs, for every front end. */

import { isLockedByOthers } from "../../protocol/worker/gpu_fit.ts";
import { holdOn } from "../../protocol/worker/hold.ts";
import { isPool } from "../../protocol/worker/pool.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";
import { slotsOf } from "../../protocol/worker/slots.ts";
import { gpuMemoryMb, type WorkerView } from "../../protocol/worker/worker.ts";

/** Returns the workers that respond and have not left. */
export function onlineWorkers({ workers }: WorkerList): WorkerView[] {
  return workers.filter(({ alive, status }) => alive && status !== "left");
}

/** Returns whether a slot has a GPU. */
export function hasGpu(slot: WorkerView): boolean {
  return !isPool(slot) && gpuMemoryMb(slot.metadata) > 0;
}

/** Returns the GPUs of the online workers. */
export function onlineGpus(list: WorkerList): WorkerView[] {
  return onlineWorkers(list).flatMap(slotsOf).filter(hasGpu);
}

/**
 * Whether a worker could start a training now. An idle worker cannot if it is held or locked, or if
 * its GPU or trainer has failed.
 */
export function isAvailable({ status, alive, metadata }: WorkerView): boolean {
  const fault = propertyOf(metadata, "gpu_fault") ?? propertyOf(metadata, "trainer_fault");
  return alive && status === "available" && fault === undefined &&
    holdOn({ metadata }) === undefined &&
    !isLockedByOthers(metadata.properties);
}
