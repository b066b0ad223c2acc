/**
 * Owns the parts of a worker that run and keep jobs, and passes events between them. They need each
 * other: a failed job starts a self-test, which takes its slot from jobs, and the keeper decides which
 * files the job service may delete. None of them knows the room.
 */

import { clockDoubt } from "../net/room/server_clock.ts";
import { systemClock } from "../os/clock.ts";
import { PLATFORM } from "../os/platform/platform.ts";
import { selfCommand } from "../os/self_command.ts";
import type { SlotWork } from "../protocol/worker/worker.ts";
import type { Executables } from "../sleap/runner/runner_command.ts";
import { FailoverService } from "./failover/failover_service.ts";
import { FolderGuard } from "./folder_guard.ts";
import type { ShutdownMode } from "./jobs/job_executor.ts";
import { isSharedThroughMps } from "./gpu/mps.ts";
import { JobService } from "./jobs/job_service.ts";
import type { TestedSlots } from "./self_test_runner.ts";
import { STEP_MS } from "./shutdown_waits.ts";
import { KILL_AFTER_MS } from "./trainer/stop_timing.ts";
import { SUPERVISOR_PROGRAM } from "./trainer/supervisor_process.ts";
import { TrainerHealth } from "./trainer_health.ts";
import { testWithSpace } from "./trial_space.ts";
import type { WorkerBase } from "./worker_base.ts";
import { refusesOtherComputers, type WorkerDynamicInfo } from "./worker_description.ts";
import type { WorkerOptions } from "./worker_options.ts";
import { coresPerSlot, WorkerSlots } from "./worker_slots.ts";

/** The events of a worker's jobs. */
export interface JobHostListener {
  /** {@linkcode JobHost.info} has changed. */
  changed?(): void;
  workChanged?(work: readonly SlotWork[]): void;
  /** A job has started or ended. */
  active?(): void;
}

export class JobHost implements AsyncDisposable {
  readonly trainer: TrainerHealth;
  readonly slots: WorkerSlots;
  readonly service: JobService;
  readonly failover: FailoverService;
  readonly #folderGuard: FolderGuard | undefined;
  readonly #options: WorkerOptions;
  readonly #ended: AbortSignal;
  readonly #listeners: JobHostListener[] = [];
  #tested = Promise.resolve();

  private constructor(options: WorkerOptions, base: WorkerBase, ended: AbortSignal) {
    const { room, manager, abandon } = options;
    const { peerId: self, log, backend, books } = base;
    const executables = completeExecutables(options);
    const changed = () => this.#changed();
    const pids = () => this.service.pids;
    const folderGuard = abandon && new FolderGuard({ folder: base.folder, abandon, pids });
    this.#options = options;
    this.#ended = ended;
    this.#folderGuard = folderGuard;
    this.trainer = new TrainerHealth(
      { ...options, self, executables, log, folderGuard, changed, ended },
      this.#testedSlots(),
    );
    this.slots = new WorkerSlots(options.slots, {
      clock: systemClock,
      log,
      changed,
      workChanged: (work, wasIdle) => this.#onWork(work, wasIdle),
      cpuJobsChanged: () => this.#onCpuJobs(),
      // A job in the sandbox cannot reach an MPS server.
      canShare: async (processes) =>
        options.sandbox === undefined && await isSharedThroughMps(processes, Deno.env.get),
      tested: (slot) => this.trainer.selfTest.watch?.propertiesOf(slot) ?? {},
    });
    this.service = new JobService({
      ...options,
      executables,
      log,
      roomId: room.roomId,
      findJob: manager?.findJob,
      onlyJobsOf: () => refusesOtherComputers(options) ? self : undefined,
      clock: systemClock,
      checkClock: (nowMs) => clockDoubt(room, nowMs),
    }, { slots: this.slots, trainer: this.trainer, books, failover: () => this.failover });
    this.failover = new FailoverService({
      ...options,
      self,
      backend,
      log,
      cache: this.service.cache,
      findJob: manager?.findJob,
      seatFolders: manager?.seatFolders,
      jobService: this.service,
      changed,
    });
  }

  /**
   * Recovers the tasks and jobs from before a restart, and starts the self-test on the idle slots.
   *
   * @param ended Ends the watches over the trainer and the folder.
   * @throws {Error} If the worker's folder cannot be read.
   */
  static async recover(
    options: WorkerOptions,
    base: WorkerBase,
    ended: AbortSignal,
  ): Promise<JobHost> {
    await using untilRecovered = new AsyncDisposableStack();
    const host = untilRecovered.use(new JobHost(options, base, ended));
    const { service, slots } = host;
    const { watch } = host.trainer.selfTest;
    await host.failover.recover();
    base.books.recall(await service.recover());
    service.maintain(options.manager?.refusal, "pool");
    await slots.watch(
      () => [Deno.pid, ...service.pids],
      (slot) => service.keptModels.isOn(slot),
      (gpu, outage) => service.onGpuOutage(gpu, outage),
    );
    // A recovered job needs its GPU to itself, so only idle slots are tested.
    if (options.isTrainerTried && watch !== undefined) host.#tested = watch.testIdle();
    untilRecovered.move();
    return host;
  }

  /** Resolves when the worker knows whether its trainer works. */
  get tested(): Promise<void> {
    return this.#tested;
  }

  /** Its part of the worker's entry. */
  get info(): WorkerDynamicInfo {
    const { selfTest, changes } = this.trainer;
    return {
      needsRestart: changes.versions.length > 0,
      tasks: this.failover.properties,
      cpuJobs: this.slots.cpuJobs,
      gpus: this.slots.properties,
      trainer: selfTest.watch?.properties ?? {},
      brokenTrainers: [...selfTest.brokenVersions, ...changes.versions],
    };
  }

  addListener(listener: JobHostListener): void {
    this.#listeners.push(listener);
  }

  /** Watches for a replaced trainer or folder. Nothing waits for their end, because a share may hang. */
  watchDisks(): void {
    this.trainer.changes.watch();
    this.#folderGuard?.watch(this.#ended);
  }

  /** Ends the running jobs or leaves them for the next start, and saves the keeper's tasks. */
  async stop(how: ShutdownMode): Promise<void> {
    const { waits } = this.#options;
    const limitMs = STEP_MS + (this.slots.jobIds.length > 0 ? KILL_AFTER_MS : 0);
    await waits.step("its trainers and transfers to end", this.service.stop(how), limitMs);
    await waits.step("its stored jobs to be saved", this.failover.stop());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _slots = this.slots;
    await this.trainer.selfTest[Symbol.asyncDispose]();
  }

  #testedSlots(): TestedSlots {
    return {
      isBusy: (slot) => this.slots.isBusy(slot),
      isUnused: (slot) =>
        this.slots.work?.[slot]?.status === "available" && !this.service.keptModels.isOn(slot),
      runOn: async (slot, test) => {
        const holder = await this.service.keptModels.unload(slot);
        if (holder !== undefined) return { state: "fails", reason: holder };
        return await testWithSpace(this.service.cleaner, test);
      },
      changed: (slot, refusal) => {
        this.#changed();
        this.service.maintain(refusal, "trial", [slot]);
      },
    };
  }

  #onWork(work: readonly SlotWork[], wasIdle: boolean): void {
    // Repeated tests must not keep an idle worker from exiting.
    const isOnlyTest = wasIdle && this.trainer.selfTest.watch?.isCatchingUp;
    for (const listener of this.#listeners) listener.workChanged?.(work);
    if (!isOnlyTest) this.#noteActivity();
  }

  #onCpuJobs(): void {
    this.#changed();
    this.#noteActivity();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener.changed?.();
  }

  #noteActivity(): void {
    for (const listener of this.#listeners) listener.active?.();
  }
}

function completeExecutables({ executables, slots }: WorkerOptions): Executables {
  return {
    ...executables,
    hasUnlistedGpu: slots.some(({ device, memoryMb = 0 }) => !device && memoryMb > 0),
    lacksNccl: !PLATFORM.hasNccl,
    cores: coresPerSlot(slots.length),
    self: selfCommand(),
    stageRunner: selfCommand(SUPERVISOR_PROGRAM),
  };
}
