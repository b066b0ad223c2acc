/** Polls a worker's GPU and reports changes. */

import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import { type Clock, SECOND_MS } from "../../base/time.ts";
import type { Gpu, GpuReading, GpuSource } from "./gpu.ts";
import { extendOutage, type GpuOutage } from "./gpu_outage.ts";
import { hasForeignProcess, type ProcessLookup } from "./ownership.ts";
import { type GpuStatus, gpuStatusOf } from "./gpu_properties.ts";
import { GpuStatusThrottle } from "./status_throttle.ts";

/** Polling interval. Higher: other users are noticed later; lower: `nvidia-smi` costs more CPU. */
const POLL_MS = 10 * SECOND_MS;

/** A GPU offered to jobs, with its first reading. The creator of the source closes it. */
export interface GpuSlot {
  readonly source: GpuSource;
  readonly gpu: Gpu;
}

export interface GpuWatchOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** The PIDs of the worker and its jobs. */
  readonly own: () => readonly number[];
  /** Whether one of our jobs is running. */
  readonly isBusy: () => boolean;
  /** Called with each status to publish to the room. */
  readonly onChange: (status: GpuStatus) => void;
  /** Called after each poll that finds the GPU unusable. */
  readonly onOutage: (outage: GpuOutage) => void;
  readonly lookMs?: number;
  readonly lookUp?: ProcessLookup;
}

/** Polls one GPU until it is disposed of. */
export class GpuWatch {
  /** The initial status. */
  readonly first: GpuStatus;
  readonly #slot: GpuSlot;
  readonly #options: GpuWatchOptions;
  readonly #throttle: GpuStatusThrottle;
  readonly #pollMs: number;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #polling: Promise<void> = Promise.resolve();
  #stopped = false;
  #fault: string | null = null;
  #outage: GpuOutage | undefined;

  private constructor(slot: GpuSlot, first: GpuStatus, options: GpuWatchOptions) {
    this.#slot = slot;
    this.first = first;
    this.#options = options;
    this.#throttle = new GpuStatusThrottle(slot.gpu.memoryTotalMb, first, options.clock.now());
    this.#pollMs = options.lookMs ?? POLL_MS;
    this.#wait();
  }

  /** Starts polling, with the slot's reading as the initial status. */
  static async begin(slot: GpuSlot, options: GpuWatchOptions): Promise<GpuWatch> {
    const { own, isBusy, lookUp } = options;
    return new GpuWatch(slot, await statusFrom(slot.gpu, { own, isBusy, lookUp }), options);
  }

  /** Why the GPU was unusable at the last poll; null if it was usable. */
  get fault(): string | null {
    return this.#fault;
  }

  /** Stops polling. Resolves when the current poll has finished. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    await this.#polling;
  }

  #wait(): void {
    if (this.#stopped) return;
    this.#timer = setTimeout(() => {
      this.#polling = this.#poll().finally(() => this.#wait());
    }, this.#pollMs);
  }

  async #poll(): Promise<void> {
    const { clock, log, onChange, onOutage, own, isBusy, lookUp } = this.#options;
    const [reading, status] = await this.#read({ own, isBusy, lookUp });
    if (this.#stopped) return;
    const { fault } = status;
    if (fault !== this.#fault) {
      this.#fault = fault;
      const gpu_uuid = this.#slot.gpu.uuid;
      if (fault === null) log.write("info", "The GPU can be read again", { gpu_uuid });
      else log.write("error", `The GPU cannot be read: ${fault}`, { gpu_uuid });
    }
    if (this.#throttle.consider(status, clock.now())) onChange(status);
    this.#outage = reading.state === "failed"
      ? extendOutage(this.#outage, reading, clock.now())
      : undefined;
    if (this.#outage !== undefined) onOutage(this.#outage);
  }

  /** An unresponsive driver counts as a failed GPU, because a training would hang too. */
  async #read(owners: Owners): Promise<[GpuReading, GpuStatus]> {
    const { index, uuid } = this.#slot.gpu;
    try {
      const reading = await this.#slot.source.read({ index, uuid });
      return [reading, await statusFrom(reading, owners)];
    } catch (error) {
      const reading = { state: "failed", index, uuid, reason: errorMessage(error) } as const;
      return [reading, gpuStatusOf(reading, false)];
    }
  }
}

interface Owners {
  readonly own: () => readonly number[];
  readonly isBusy: () => boolean;
  readonly lookUp: ProcessLookup | undefined;
}

async function statusFrom(
  reading: GpuReading,
  { own, isBusy, lookUp }: Owners,
): Promise<GpuStatus> {
  const processes = reading.state === "well" ? reading.processes ?? [] : [];
  const asked = { own: own(), isBusy: isBusy(), ...(lookUp === undefined ? {} : { lookUp }) };
  return gpuStatusOf(reading, await hasForeignProcess(processes, asked));
}
