/**
 * Decides when the CPU stages of a worker's runs get the memory that they ask for.
 *
 * 1. A run has at most one reservation. Its next request replaces it, so no run waits while it holds one.
 * 2. Requests are granted in order, so that small ones cannot starve a large one.
 * 3. A request must fit beside the other reservations. These count in full, although a part of them
 *    may be in use already. The only request need not fit, since its estimate may be too high.
 * 4. A stage that was killed runs alone: beside no other reservation, and, unless it fits, no other run.
 */

import type { JobId } from "../../base/id.ts";
import type { MemoryRequest } from "../../sleap/runner/memory_request.ts";

/** Left for the stages that are too small to ask. Higher: fewer large ones run at once. */
export const SPARE_MEMORY_BYTES = 1024 ** 3;

/** The state of the machine. */
export interface MemoryInfo {
  readonly availableBytes: number;
  /** The number of the worker's runs, including those that wait here. */
  readonly runs: number;
}

export class MemoryLedger {
  readonly #waiting = new Map<JobId, MemoryRequest>();
  readonly #granted = new Map<JobId, MemoryRequest>();

  /** The memory that a new job cannot count on. It is infinite if a stage is to run alone. */
  get claimedBytes(): number {
    return totalBytes([...this.#waiting.values(), ...this.#granted.values()]);
  }

  /** Queues a request. Returns false if it repeats the run's last one. */
  ask(jobId: JobId, request: MemoryRequest): boolean {
    const last = this.#waiting.get(jobId) ?? this.#granted.get(jobId);
    if (last?.grant === request.grant) return false;
    this.release(jobId);
    this.#waiting.set(jobId, request);
    return true;
  }

  /** Forgets a run's request or reservation. */
  release(jobId: JobId): void {
    this.#waiting.delete(jobId);
    this.#granted.delete(jobId);
  }

  isWaiting(jobId: JobId): boolean {
    return this.#waiting.has(jobId);
  }

  /** Grants the requests whose turn has come, and returns their runs. */
  admit({ availableBytes, runs }: MemoryInfo): JobId[] {
    const admitted: JobId[] = [];
    for (const [jobId, request] of this.#waiting) {
      const fits = totalBytes([...this.#granted.values()]) + request.bytes + SPARE_MEMORY_BYTES <=
        availableBytes;
      const isFirst = this.#granted.size === 0;
      const isDue = request.isAlone
        ? isFirst && (fits || runs <= this.#waiting.size)
        : isFirst || fits;
      if (!isDue) break;
      this.#waiting.delete(jobId);
      this.#granted.set(jobId, request);
      admitted.push(jobId);
    }
    return admitted;
  }
}

function totalBytes(requests: readonly MemoryRequest[]): number {
  return requests.reduce((sum, { bytes, isAlone }) => sum + (isAlone ? Infinity : bytes), 0);
}
