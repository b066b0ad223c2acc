/** Polls a worker's GPU and reports changes. */

import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import { type Clock, SECOND_MS } from "../../base/time.ts";
import { type ForeignUse, foreignUseOf } from "./foreign_use.ts";
import type { Gpu, GpuProcess, GpuReading, GpuSource } from "./gpu.ts";
import { extendOutage, type GpuOutage } from "./gpu_outage.ts";
import { type ProcessLookup, processOwnerOf } from "./ownership.ts";
import { failedStatus, type GpuStatus, workingStatus } from "./gpu_properties.ts";
import { ProgramNames } from "./program_name.ts";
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
  /** Whether the worker may have a process on the GPU. */
  readonly isBusy: () => boolean;
  /** Whether a job can use a GPU in exclusive mode beside these processes. By default, it cannot. */
  readonly canShare?: ((processes: readonly GpuProcess[]) => Promise<boolean>) | undefined;
  /** While this holds, the GPU is not polled. */
  readonly isPaused?: () => boolean;
  /** Called with each status to publish to the room. */
  readonly onChange: (status: GpuStatus) => void;
  /** Called when the GPU has become unusable or usable, even if that is not published yet. */
  readonly onFaultChange?: () => void;
  /** Called after each poll that finds the GPU unusable. */
  readonly onOutage: (outage: GpuOutage) => void;
  readonly lookMs?: number;
  readonly lookUp?: ProcessLookup;
}

/** Polls one GPU until it is disposed of. */
export class GpuWatch {
  readonly #slot: GpuSlot;
  readonly #options: GpuWatchOptions;
  readonly #interpreter: ReadingInterpreter;
  readonly #throttle: GpuStatusThrottle;
  readonly #pollMs: number;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #polling: Promise<void> = Promise.resolve();
  #stopped = false;
  #status: GpuStatus;
  #outage: GpuOutage | undefined;

  private constructor(
    slot: GpuSlot,
    interpreter: ReadingInterpreter,
    first: GpuStatus,
    options: GpuWatchOptions,
  ) {
    this.#slot = slot;
    this.#interpreter = interpreter;
    this.#status = first;
    this.#options = options;
    this.#throttle = new GpuStatusThrottle(slot.gpu.memoryTotalMb, first, options.clock.now());
    this.#pollMs = options.lookMs ?? POLL_MS;
    this.#wait();
  }

  /** Starts polling, with the slot's reading as the initial status. */
  static async begin(slot: GpuSlot, options: GpuWatchOptions): Promise<GpuWatch> {
    const interpreter = new ReadingInterpreter(options);
    return new GpuWatch(
      slot,
      interpreter,
      await interpreter.statusOf(slot.gpu, options.isBusy()),
      options,
    );
  }

  /** The status at the last poll, which the room may not have yet. */
  get status(): GpuStatus {
    return this.#status;
  }

  /**
   * Polls at once, for a job that is about to start. The worker has no process on the GPU then, so
   * even unidentified memory is other programs'.
   */
  pollBeforeJob(): Promise<void> {
    return this.#pollInTurn(() => false);
  }

  /** Stops polling. Resolves when the current poll has finished. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    await this.#polling;
  }

  #wait(): void {
    if (this.#stopped) return;
    const { isBusy, isPaused } = this.#options;
    this.#timer = setTimeout(() => {
      if (isPaused?.()) return this.#wait();
      this.#pollInTurn(isBusy).finally(() => this.#wait());
    }, this.#pollMs);
  }

  /** Otherwise an older reading could replace a newer one. */
  #pollInTurn(isBusy: () => boolean): Promise<void> {
    this.#polling = this.#polling.then(() => this.#poll(isBusy));
    return this.#polling;
  }

  async #poll(isBusy: () => boolean): Promise<void> {
    const { clock, log, onChange, onOutage } = this.#options;
    if (this.#stopped) return;
    const [reading, status] = await this.#read(isBusy);
    if (this.#stopped) return;
    const { fault } = status;
    const hasFaultChanged = fault !== this.#status.fault;
    this.#status = status;
    if (hasFaultChanged) {
      const gpu_uuid = this.#slot.gpu.uuid;
      if (fault === null) log.write("info", "The GPU can be read again", { gpu_uuid });
      else log.write("error", `The GPU cannot be read: ${fault}`, { gpu_uuid });
      this.#options.onFaultChange?.();
    }
    if (this.#throttle.consider(status, clock.now())) onChange(status);
    this.#outage = reading.state === "failed"
      ? extendOutage(this.#outage, reading, clock.now())
      : undefined;
    if (this.#outage !== undefined) onOutage(this.#outage);
  }

  /** An unresponsive driver counts as a failed GPU, because a training would hang too. */
  async #read(isBusy: () => boolean): Promise<[GpuReading, GpuStatus]> {
    const { index, uuid } = this.#slot.gpu;
    // A job that ends while the driver answers is still in the reading.
    const wasBusy = isBusy();
    try {
      const reading = await this.#slot.source.read({ index, uuid });
      return [reading, await this.#interpreter.statusOf(reading, wasBusy || isBusy())];
    } catch (error) {
      const reading = { state: "failed", index, uuid, reason: errorMessage(error) } as const;
      return [reading, failedStatus(reading)];
    }
  }
}

/** Turns the successive readings of one GPU into statuses, by looking up its processes. */
class ReadingInterpreter {
  readonly #options: Pick<GpuWatchOptions, "own" | "lookUp" | "canShare">;
  readonly #names = new ProgramNames();
  #use: ForeignUse | undefined;

  constructor(options: Pick<GpuWatchOptions, "own" | "lookUp" | "canShare">) {
    this.#options = options;
  }

  async statusOf(reading: GpuReading, isBusy: boolean): Promise<GpuStatus> {
    if (reading.state === "failed") return failedStatus(reading);
    const own = new Set(this.#options.own());
    const processes = [];
    for (const process of reading.processes ?? []) {
      processes.push({
        ...process,
        owner: await processOwnerOf(process.pid, own, this.#options.lookUp),
      });
    }
    this.#use = foreignUseOf(reading, processes, { isBusy, previous: this.#use });
    const isExclusive = reading.isExclusive === true && !await this.#options.canShare?.(processes);
    const name = await this.#names.describe(this.#use);
    return workingStatus({ ...reading, isExclusive }, this.#use, name);
  }
}
