/** Tracks each of a worker's slots for publication: its GPU, its job and when it will be free. */

import { availableParallelism } from "node:os";
import type { JobId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import { type Clock, type Instant, msBetween } from "../base/time.ts";
import {
  freeProperties,
  type PublishedFreeTime,
  shouldPublishFreeTime,
} from "../protocol/worker/free_time.ts";
import { declaredProperties } from "../protocol/worker/property.ts";
import { CPU_SLOTS_MAX } from "../protocol/worker/slots.ts";
import type { CurrentJob, Properties, SlotWork } from "../protocol/worker/worker.ts";
import type { Gpu } from "./gpu/gpu.ts";
import type { GpuOutage } from "./gpu/gpu_outage.ts";
import { type GpuSlot, GpuWatch, type GpuWatchOptions } from "./gpu/gpu_watch.ts";
import { gpuProperties, type GpuStatus } from "./gpu/gpu_properties.ts";
import { JobGpu } from "./jobs/job_gpu.ts";

/** A slot as a worker offers it. */
export interface OfferedSlot {
  /** 0 if there is no GPU. */
  readonly memoryMb: number;
  readonly model: string | undefined;
  /** Absent if there is no GPU that can be queried. This is then the worker's only slot. */
  readonly device?: GpuSlot;
}

export interface WorkerSlotsOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** Called when the properties have changed enough to publish. */
  readonly changed: () => void;
  /** Called with the new status of each slot, and whether no job held a slot before. */
  readonly workChanged?: (work: readonly SlotWork[], wasIdle: boolean) => void;
  readonly cpuJobsChanged?: () => void;
  readonly canShare?: GpuWatchOptions["canShare"];
  /** Returns what the self-test adds to the properties of a slot. */
  readonly tested: (position: number) => Properties;
}

interface Slot extends OfferedSlot {
  watch?: GpuWatch;
  /** The last published status. */
  status?: GpuStatus;
  freeTime: PublishedFreeTime;
}

export class WorkerSlots {
  /** The GPU of each slot. Empty if no driver is queried. */
  readonly gpus: readonly JobGpu[];
  /** The status of each slot; `undefined` until the first change. */
  work: readonly SlotWork[] | undefined;
  /** The runs in CPU slots. */
  cpuJobs: readonly CurrentJob[] = [];
  readonly #slots: readonly Slot[];
  readonly #options: WorkerSlotsOptions;
  #isDrained = false;

  constructor(offered: readonly OfferedSlot[], options: WorkerSlotsOptions) {
    const freeTime = { freeAtMs: undefined, atMs: -Infinity };
    this.#options = options;
    this.#slots = offered.map((slot) => ({ ...slot, freeTime }));
    this.gpus = this.#slots.flatMap((slot, position) => {
      // A reading applies locally at once, even if its publication is throttled.
      const properties = () => ({
        ...options.tested(position),
        ...propertiesOf(slot, slot.watch?.status),
      });
      const poll = async () => await slot.watch?.pollBeforeJob();
      if (slot.device === undefined) return [];
      return [new JobGpu(slot.device, { ...options, properties, poll })];
    });
  }

  /** The published properties of each slot. */
  get properties(): readonly Properties[] {
    return this.#slots.map((slot, position) => ({
      ...this.#options.tested(position),
      ...propertiesOf(slot, slot.status),
    }));
  }

  /** The jobs that hold slots. */
  get jobIds(): readonly JobId[] {
    const onGpus = this.work?.flatMap(({ current_job: job }) => job ?? []) ?? [];
    return [...new Set([...onGpus, ...this.cpuJobs].map(({ job_id }) => job_id))];
  }

  /** Each GPU needs a core to decode its frames. Tracking and exports use one core each. */
  get cpuSlotCount(): number {
    return Math.min(Math.max(1, availableParallelism() - this.#slots.length), CPU_SLOTS_MAX);
  }

  /** Whether the last poll of any GPU has found it unusable. */
  get hasFailedGpu(): boolean {
    return this.#slots.some(hasFailed);
  }

  setWork(work: readonly SlotWork[]): void {
    const wasIdle = this.jobIds.length === 0;
    this.work = work;
    this.#options.workChanged?.(work, wasIdle);
  }

  setCpuJobs(jobs: readonly CurrentJob[]): void {
    this.cpuJobs = jobs;
    this.#options.cpuJobsChanged?.();
  }

  /** A drained worker lets go of the driver, and polls only the GPUs that still have a job. */
  setDrained(isDrained: boolean): void {
    this.#isDrained = isDrained;
    this.#limitHold();
  }

  positionsOf(jobId: JobId): number[] {
    return this.work?.flatMap(({ current_job: job }, at) => job?.job_id === jobId ? at : []) ?? [];
  }

  isBusy(position: number): boolean {
    return (this.work?.[position]?.current_job ?? null) !== null;
  }

  /**
   * Starts polling the GPUs.
   *
   * @param own Returns the PIDs of the worker and its jobs.
   * @param keepsModel Whether a batch uses a GPU although none of its tasks runs there.
   * @param failed Called after each poll that finds a GPU unusable.
   */
  async watch(
    own: () => readonly number[],
    keepsModel: (position: number) => boolean,
    failed: (gpu: Gpu, outage: GpuOutage) => void,
  ): Promise<void> {
    const { clock, log, changed, canShare } = this.#options;
    for (const [position, slot] of this.#slots.entries()) {
      if (slot.device === undefined) continue;
      // In maintenance, the self-test or the remains of a job may be on the GPU. The first reading
      // is older than both.
      const isMaintained = () =>
        slot.watch !== undefined && this.work?.[position]?.status === "maintenance";
      const isBusy = () => this.isBusy(position) || keepsModel(position) || isMaintained();
      const onChange = (status: GpuStatus) => {
        slot.status = status;
        changed();
      };
      const { gpu } = slot.device;
      const onOutage = (outage: GpuOutage) => failed(gpu, outage);
      slot.watch = await GpuWatch.begin(slot.device, {
        clock,
        log,
        own,
        isBusy,
        canShare,
        isPaused: () => this.#isDrained && !this.isBusy(position),
        onChange,
        onFaultChange: () => this.#limitHold(),
        onOutage,
      });
      slot.status = slot.watch.status;
    }
  }

  /** Updates when each slot is expected to be free, and publishes significant changes. */
  expect(freeAt: readonly (Instant | undefined)[]): void {
    const { clock, changed } = this.#options;
    const now = clock.now();
    const atMs = clock.wallMs();
    let isNew = false;
    for (const [position, slot] of this.#slots.entries()) {
      const at = freeAt[position];
      const freeAtMs = at === undefined ? undefined : atMs + msBetween(now, at);
      if (!shouldPublishFreeTime(slot.freeTime, freeAtMs, atMs)) continue;
      slot.freeTime = { freeAtMs, atMs };
      isNew = true;
    }
    if (isNew) changed();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#slots.map(({ watch }) => watch?.[Symbol.asyncDispose]()));
  }

  /** An administrator must be able to reset a failed GPU, and to replace a drained worker's driver. */
  #limitHold(): void {
    const held = this.#isDrained ? [] : this.#slots.filter((slot) => !hasFailed(slot));
    const uuids = held.flatMap(({ device }) => device?.gpu.uuid ?? []);
    // All slots have the same source.
    this.#slots[0]?.device?.source.limitHold?.(uuids);
  }
}

function hasFailed({ watch }: Slot): boolean {
  return watch !== undefined && watch.status.fault !== null;
}

/** On Linux, `availableParallelism` respects both the CPU affinity and a cgroup's quota. */
export function coresPerSlot(slotCount: number): number {
  return Math.max(1, Math.floor(availableParallelism() / slotCount));
}

function propertiesOf(slot: Slot, status: GpuStatus | undefined): Properties {
  return declaredProperties({
    gpu_memory_mb: slot.memoryMb,
    gpu_model: slot.model ?? "none",
    ...(slot.device && status && gpuProperties(slot.device.gpu, status)),
    ...freeProperties(slot.freeTime.freeAtMs),
  });
}
