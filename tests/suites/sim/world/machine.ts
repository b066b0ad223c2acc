/** Defines the machines of a simulated lab. */

import { isPeerId, type PeerId } from "../../../../lib/base/id.ts";
import { below, type Random } from "../../../../lib/base/random.ts";
import { capabilityProperties } from "../../../../lib/protocol/worker/capability.ts";
import type { Metadata, Properties } from "../../../../lib/protocol/worker/worker.ts";
import type { WorkerLife } from "./worker_life.ts";

/** A machine that runs at most one worker at a time. */
export interface Machine {
  readonly peerId: PeerId;
  readonly metadata: Metadata;
  readonly gpus: readonly Properties[];
  /** The lowest and highest incarnation numbers that its worker has had. */
  lowest: number;
  highest: number;
  /** Its worker's current or last incarnation. */
  life: WorkerLife | undefined;
  /** Whether it was permanently removed, so that its worker never restarts. */
  isGone: boolean;
}

/** A worker's first incarnation number. Production derives it from a clock, so it is not 1. */
const FIRST_LIFE = 1_000;

/** Builds a machine whose worker has not started yet. If it has a third GPU, that one is small. */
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

/** Draws the GPU memory of `count` machines. Ties are common, as in a real lab. */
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
