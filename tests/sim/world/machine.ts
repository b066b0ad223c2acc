/** The machines of a simulated lab, one worker at a time on each. Knows what they are, not what befalls them. */

import { isPeerId, type PeerId } from "../../../lib/base/id.ts";
import { below, type Random } from "../../../lib/base/random.ts";
import { capabilityProperties } from "../../../lib/protocol/worker/capability.ts";
import type { Metadata, Properties } from "../../../lib/protocol/worker/worker.ts";
import type { WorkerLife } from "./worker_life.ts";

/** A machine that runs at most one worker at a time. */
export interface Machine {
  readonly peerId: PeerId;
  readonly metadata: Metadata;
  readonly gpus: readonly Properties[];
  /** The lowest and highest number that a life of its worker had. */
  lowest: number;
  highest: number;
  /** The present or last life of its worker. */
  life: WorkerLife | undefined;
  /** Whether it was taken away for good: its worker never begins again. */
  isGone: boolean;
}

/** The number of a worker's first life: production counts from a clock, so not from 1. */
const FIRST_LIFE = 1_000;

/** The machine with that place in the lab, on which no worker has lived. A third GPU is a small one. */
export function newMachine(index: number, gpuMemoryMb: number, hasSeveralGpus = false): Machine {
  return {
    peerId: workerId(index),
    metadata: {
      tags: ["gpu"],
      properties: { gpu_memory_mb: gpuMemoryMb, ...capabilityProperties() },
    },
    gpus: [gpuMemoryMb, gpuMemoryMb, Math.min(gpuMemoryMb, 8_000)]
      .slice(0, hasSeveralGpus ? 3 - index % 3 : 1).map((gpu_memory_mb) => ({ gpu_memory_mb })),
    lowest: FIRST_LIFE,
    highest: FIRST_LIFE - 1,
    life: undefined,
    isGone: false,
  };
}

/** Draws how much GPU memory each of `count` machines has: equal ones are common in a lab. */
export function drawGpuMemory(count: number, random: Random): number[] {
  return Array.from(
    { length: count },
    () => [0, 8_000, 24_000, 24_000, 80_000][below(5, random)] ?? 0,
  );
}

function workerId(index: number): PeerId {
  const id = `w${index}`;
  if (!isPeerId(id)) throw new Error(`Expected a peer id, got ${id}`);
  return id;
}
