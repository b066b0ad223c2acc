/**
 * Executes jobs: starts or adopts each run, waits for it to end and release its resources, and
 * reports its events to the state machine.
 */

import { basename, join } from "node:path";
import type { JobId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { type Clock, SECOND_MS } from "../../base/time.ts";
import type { RecoveredJob } from "../../files/core/job_record.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { ownEntries } from "../../files/jobs/own_entries.ts";
import type { RunFolder, RunMark } from "../../files/jobs/run_folder.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import { diskErrorMessage, outlastHiccup } from "../../os/disk/hiccup.ts";
import { acceptsWrites } from "../../os/disk_space.ts";
import { readMemory } from "../../os/memory.ts";
import { pause } from "../../os/pause.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { stayAwake } from "../../os/wake_lock.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { type EndRequest, jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { ownerName } from "../../protocol/member/person.ts";
import { ownerRefusal } from "../../protocol/worker/own_jobs.ts";
import { borrowResultReader } from "../../sleap/labels/result_reader.ts";
import { frameCacheBytes } from "../../sleap/runner/frame_cache.ts";
import { loaderBytes } from "../../sleap/runner/loader_processes.ts";
import { isExportOnly } from "../../sleap/runner/prediction_export.ts";
import { uncountedObstacle } from "../../sleap/runner/kept_frames.ts";
import { runnerCalled, runnerJobOf } from "../../sleap/runner/registry.ts";
import type { Executables } from "../../sleap/runner/runner_command.ts";
import { isShortcutOff, type Shortcut } from "../../sleap/runner/shortcut.ts";
import {
  boundVersion,
  trainerRemark,
  trainersOf,
  withTrainer,
} from "../../sleap/runner/trainer_choice.ts";
import type { JobEffect } from "../core/jobs/job_effect.ts";
import type { JobInput } from "../core/jobs/job_input.ts";
import { failed, WORKER_STOPPED } from "../core/jobs/verdict.ts";
import type { Verdict } from "../core/slot/slot_input.ts";
import type { Gpu } from "../gpu/gpu.ts";
import { endsRun, type GpuOutage } from "../gpu/gpu_outage.ts";
import { peekOutcomes } from "../trainer/outcome_file.ts";
import { PythonPackage } from "../trainer/python_package.ts";
import type { Sandbox } from "../trainer/sandbox.ts";
import { SupervisorPool } from "../trainer/supervisor_process.ts";
import { type WarmJob, WarmSlot } from "../trainer/warm_slot.ts";
import { BatchSizes, type PlacedTask } from "./batch_sizes.ts";
import { recordInputVersions } from "./changed_inputs.ts";
import { keepFrames } from "./failed_prediction.ts";
import { awaitHandover } from "./gpu_handover.ts";
import { awaitVacancy } from "./gpu_vacancy.ts";
import { type JobGpu, uuidsIn } from "./job_gpu.ts";
import type { JobPreparation } from "./job_preparation.ts";
import { JobRun, type JobRunOptions, type RunOrigin } from "./job_run.ts";
import { KeptModels } from "./kept_models.ts";
import type { LeftoverWatch } from "./leftover_watch.ts";
import { MemoryAdmission } from "./memory_admission.ts";
import { withPaddedPaths, writeNames } from "./result_paths.ts";
import { watchStandbys } from "./standby_watch.ts";

/** How long a task's label reader is kept for the batch's next task. Higher: more idle memory. */
const READER_KEPT_MS = 10 * SECOND_MS;

/** The folder of the warm processes, within the worker's. */
const WARM_NAME = "warm";
/** Stands for the GPU in the names of warm slots, if the worker has none. */
const NO_GPU = "cpu";
/** Stands for the GPU in the names of the warm slots of exports, which leave the others alone. */
const EXPORTS = "exports";
/** The files that an export must have to start a warm process, which also imports PyTorch. */
const WARM_EXPORTS_MIN = 8;

/** Whether a stopping worker ends its trainers, or leaves them running for its next start. */
export type ShutdownMode = "end_job" | "leave_job";

export interface JobExecutorOptions {
  /** The worker's folder. */
  readonly folder: string;
  readonly executables: Executables;
  /** If absent, jobs run without a sandbox. */
  readonly sandbox?: Sandbox | undefined;
  readonly onlyJobsOf?: () => PeerId | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Resolves the videos of a job's labels. */
  readonly preparation: JobPreparation;
  /** The GPU of each slot. Empty if no driver is queried. */
  readonly gpus: readonly JobGpu[];
  readonly leftovers: LeftoverWatch;
  readonly trainer: ExecutedTrainer;
  /** Returns the verdict to report for a run. The run keeps its slots until then. */
  readonly review: (run: EndedRun) => Promise<Verdict>;
}

export interface ExecutedTrainer {
  readonly changes?: JobRunOptions["trainerChanges"];
  /** Returns the shortcuts that a job on these slots must not use. */
  shortcutsOff(slots: readonly number[], version: string | undefined): readonly Shortcut[];
}

/** A run whose trainer has ended. */
export interface EndedRun extends Pick<ExecutedJob, "spec" | "slots"> {
  /** Reads the list of its input files. */
  readonly inputs: () => Promise<Manifest | undefined>;
  readonly gpuUuids: readonly string[];
  /** Whether it had given up those GPUs. */
  readonly isOnCpu?: boolean;
  /** Whether it has exceeded a disk quota, of which waiting tasks had taken a part. */
  readonly isCrowdedOut?: boolean;
  /** Tests whether it could write to its own folder. Only a run in a sandbox has this. */
  readonly couldWriteInSandbox?: () => Promise<boolean>;
  readonly verdict: Verdict;
  /** Adds a line to the job's log. */
  readonly remark: (text: string) => void;
}

/** A job to run. `reported` is set if it was recovered after a restart. */
export type ExecutedJob = Omit<Extract<JobEffect, { type: "run" }>, "type">;

export class JobExecutor {
  readonly keptModels: KeptModels;
  readonly #options: JobExecutorOptions;
  readonly #tasks: BackgroundTasks;
  readonly #dispatch: (input: JobInput) => void;
  readonly #pythonPackage: PythonPackage;
  readonly #runs = new Map<JobId, JobRun>();
  /** Callbacks that end a run's review early with a given verdict. */
  readonly #reviews = new Map<JobId, (verdict: Verdict) => void>();
  /** Keyed by folder name. */
  readonly #warm = new Map<string, WarmSlot>();
  /** The warm slots of the runs from before a restart, until those are adopted. */
  readonly #recoveredWarm = new Map<JobId, WarmSlot>();
  readonly #supervisors = new SupervisorPool();
  readonly #batchSizes = new BatchSizes();
  readonly #onCpu = new Set<JobId>();
  /** The jobs whose trainers were running when the worker started, until they are adopted. */
  readonly #stillRunning = new Set<JobId>();
  readonly #memory = new MemoryAdmission(() => ({
    availableBytes: readMemory().availableBytes,
    runs: this.#runs.size,
  }));
  readonly #stopped = new AbortController();
  /** The trainer version of the last prediction, which the next one probably needs too. */
  #lastVersion: string | undefined;

  constructor(
    options: JobExecutorOptions,
    tasks: BackgroundTasks,
    dispatch: (input: JobInput) => void,
  ) {
    this.#options = options;
    this.#tasks = tasks;
    this.#dispatch = dispatch;
    this.#pythonPackage = new PythonPackage(options);
    this.keptModels = new KeptModels(options.gpus, options.leftovers);
  }

  /** The PIDs of the trainers and warm processes. */
  get pids(): readonly number[] {
    const trainers = [...this.#runs.values()].map(({ trainer }) => trainer);
    return [...trainers, ...this.#warm.values()].flatMap((each) => each?.pid ?? []);
  }

  /** Finds the warm processes from before a restart, and which of the jobs `left` runs in each. */
  async takeUp(left: readonly RecoveredJob[]): Promise<void> {
    for (const { jobId, isSupervised } of left) if (isSupervised) this.#stillRunning.add(jobId);
    const names = (await ownEntries(this.#options.folder, WARM_NAME)).map((path) => basename(path));
    for (const slot of names.map((name) => this.#warmSlot(name))) {
      for (const { jobId } of await slot.takeUp(left)) {
        slot.hold(jobId);
        this.#recoveredWarm.set(jobId, slot);
      }
    }
    await this.#updatePythonPackage();
  }

  /** Keeps a standby in each idle slot while `isWanted` holds, until the worker stops. */
  keepStandbys(isWanted: () => boolean): void {
    const { executables, gpus } = this.#options;
    if (!PLATFORM.forksTrainers || trainersOf(executables).every(({ python }) => !python)) return;
    const uuids = gpus.map(({ card }) => card.uuid);
    const slots = (uuids.length === 0 ? [NO_GPU] : uuids)
      .map((gpu) => this.#warmSlot(warmSlotName(gpu, 1)));
    const executablesOn = (slot: number) => this.#executablesOn([slot], this.#lastVersion);
    const start = async (slot: number) => await slots[slot]?.startStandby(executablesOn(slot));
    const mayFork = (slot: number) => !isShortcutOff(executablesOn(slot), "warm_fork");
    const options = { slots, start, mayFork, isWanted, runs: () => this.#runs.size };
    this.#tasks.begin(
      "Cannot keep a standby Python",
      undefined,
      () => watchStandbys(options, this.#stopped.signal),
    );
  }

  /** Starts a job, or reattaches to one from before a restart. */
  begin(job: ExecutedJob, folder: JobFolder): void {
    const { owner, spec, reported } = job;
    if (reported !== undefined) {
      const hasSurvived = this.#stillRunning.has(job.jobId);
      this.#launch(job, folder, { type: "adopted", reported, hasSurvived });
      this.#endIfUnconfined(job, folder);
      return this.#checkFormerGpus(folder);
    }
    const { preparation, executables, gpus } = this.#options;
    const remark = (text: string) => this.#dispatch({ type: "remarked", jobId: job.jobId, text });
    const checkGpus = (ended: AbortSignal) => {
      // A kept model's memory could not be told from that of other programs.
      const unused = job.slots.filter((slot) => !this.keptModels.isOn(slot));
      return awaitVacancy(unused.flatMap((slot) => gpus[slot] ?? []), spec, { remark, ended });
    };
    const takeGpus = this.keptModels.claim(job.jobId, job.slots);
    const prepare = async (ended: AbortSignal) => {
      await preparation.requireWeightsOnly(spec, folder, ended);
      const labels = await preparation.prepareLabels(owner.client_id, spec, folder, ended);
      const notes = [trainerRemark(spec, executables) ?? [], labels.notes].flat();
      for (const text of notes) remark(text);
      await writeNames(folder, labels);
      const isCustom = runnerCalled(spec.runner)?.program === undefined;
      await outlastHiccup(() => recordInputVersions(folder, labels.mountedFiles, isCustom));
      return folder.pathsWith(await withPaddedPaths(labels.copies, folder, spec));
    };
    this.#launch(job, folder, { type: "new", prepare, checkGpus, takeGpus });
  }

  /** Stops or cancels a job. */
  end(jobId: JobId, how: EndRequest): void {
    this.#runs.get(jobId)?.end(how);
    if (how === "cancel") this.#reviews.get(jobId)?.({ type: "cancelled" });
  }

  /** Ends the runs on a GPU whose fault has lasted for too long. */
  onGpuOutage({ index, model, uuid }: Gpu, outage: GpuOutage): void {
    const now = this.#options.clock.now();
    for (const run of this.#runs.values()) {
      if (!endsRun(outage, run.heardAt, now)) continue;
      run.loseGpu(uuid, `GPU ${index} (${model}) has failed: ${outage.reason}`);
    }
  }

  /** Records that a run has moved to a CPU slot. */
  leftGpu({ jobId, run }: JobFolder): void {
    this.#onCpu.add(jobId);
    this.keptModels.keep(jobId);
    this.#mark(jobId, run, "on_cpu");
  }

  /** Ends the jobs, or leaves them running for the worker's next start. */
  async stop(how: ShutdownMode): Promise<void> {
    this.#stopped.abort();
    for (const end of this.#reviews.values()) end(WORKER_STOPPED);
    const runs = [...this.#runs.values()];
    for (const run of runs) {
      if (how === "end_job") run.end("quit");
      else run.leave();
    }
    await Promise.all([...this.#warm.values()].map((slot) => slot.stop()));
    await Promise.all(runs.map(({ verdict }) => verdict));
    await this.#supervisors.close();
  }

  /**
   * Ends a run from before a restart that has no sandbox, if the worker would now refuse its owner. It
   * counts as lost, so its keepers resume it where it may run.
   */
  #endIfUnconfined({ jobId, owner }: ExecutedJob, { run }: JobFolder): void {
    const text = ownerRefusal(owner.client_id, this.#options.onlyJobsOf?.());
    if (!this.#stillRunning.delete(jobId) || text === undefined) return;
    this.#tasks.begin("Cannot check a job's sandbox", jobId, async () => {
      if ((await outlastHiccup(() => run.plan()))?.sandbox !== undefined) return;
      this.#dispatch({ type: "remarked", jobId, text });
      this.#runs.get(jobId)?.end("quit");
    });
  }

  /** A restarted worker neither offers nor polls a GPU that has failed, but may adopt a run on it. */
  #checkFormerGpus({ jobId, run }: JobFolder): void {
    const { gpus } = this.#options;
    this.#tasks.begin("Cannot check a job's GPUs", jobId, async () => {
      const plan = gpus.length === 0 ? undefined : await run.plan();
      for (const uuid of plan === undefined ? [] : uuidsIn(plan)) {
        if (gpus.some(({ card }) => card.uuid === uuid)) continue;
        const reason = await gpus[0]?.deathOf(uuid);
        if (reason) this.#runs.get(jobId)?.loseGpu(uuid, `${uuid} has failed: ${reason}`);
      }
    });
  }

  /** Unpacking early keeps uploads from taking the package's space. Each run tries again. */
  async #updatePythonPackage(): Promise<void> {
    const hasPython = trainersOf(this.#options.executables).some(({ python }) => python);
    try {
      await this.#pythonPackage.removeUnused();
      if (hasPython) this.#pythonPackage.unpack();
    } catch (error) {
      this.#tasks.warn("Cannot update the worker's Python programs", error, undefined);
    }
  }

  #warmSlot(name: string): WarmSlot {
    const { folder } = this.#options;
    const options = {
      ...this.#options,
      pythonPackage: this.#pythonPackage,
      jobs: join(folder, "jobs"),
    };
    const slot = this.#warm.get(name) ?? new WarmSlot(join(folder, WARM_NAME, name), options);
    this.#warm.set(name, slot);
    return slot;
  }

  /**
   * Chooses a warm slot on a GPU, preferably one whose process `job` can use. A run in a CPU slot keeps
   * its process, which no other job may share, so a GPU may have several.
   */
  #warmSlotOn(gpu: string, job: WarmJob | undefined): WarmSlot {
    let idle: WarmSlot | undefined;
    for (let number = 1;; number++) {
      const name = warmSlotName(gpu, number);
      if (idle !== undefined && !this.#warm.has(name)) return idle;
      const slot = this.#warmSlot(name);
      if (job !== undefined && slot.hasProcessFor(job.id)) return slot;
      if (!slot.isBusy) idle ??= slot;
    }
  }

  #warmSlotsFor(jobId: JobId, job: WarmJob | undefined, gpus: readonly string[]): WarmSlot[] {
    const recovered = this.#recoveredWarm.get(jobId);
    if (recovered !== undefined && this.#recoveredWarm.delete(jobId)) return [recovered];
    return gpus.map((gpu) => this.#warmSlotOn(gpu, job));
  }

  /** Without a mark, the run keeps its GPUs after a restart, and the next one waits for it. */
  #mark(jobId: JobId, run: RunFolder, mark: RunMark): void {
    try {
      run.writeMark(mark);
    } catch (error) {
      this.#tasks.warn("Cannot record that a job needs no GPU", error, jobId);
    }
  }

  /** Asks for a CPU slot once the run's GPUs are free, unless it has `ended` by then. */
  #handOver(task: PlacedTask, folder: JobFolder, pid: number, ended: AbortSignal): void {
    const { jobId, run } = folder;
    this.#mark(jobId, run, "gpu_unneeded");
    this.#tasks.begin("Cannot release a job's GPU", jobId, async () => {
      // The job's next task may start long before this one has a verdict.
      this.#batchSizes.learn(task, await outlastHiccup(() => peekOutcomes(folder.output)));
      const isReady = await awaitHandover({
        isGpuFree: async () =>
          this.keptModels.isKeptFor(jobId) ||
          !await this.#options.leftovers.gpuHolderOf(folder, pid, 0),
        availableBytes: () => this.#memory.unclaimedBytes,
      }, ended);
      if (isReady && !ended.aborted) this.#dispatch({ type: "gpu_use", jobId, isNeeded: false });
    });
  }

  /** A job can take a standby only if both have the same. */
  #executablesOn(slots: readonly number[], version: string | undefined): Executables {
    const { executables, gpus, trainer } = this.#options;
    const chosen = withTrainer(executables, version);
    return {
      ...chosen,
      gpuUuids: slots.flatMap((slot) => gpus[slot]?.card.uuid ?? []),
      shortcutsOff: trainer.shortcutsOff(slots, trainersOf(chosen)[0]?.version),
    };
  }

  #launch({ jobId, owner, slots, spec }: ExecutedJob, folder: JobFolder, from: RunOrigin): void {
    const { clock, log, sandbox } = this.#options;
    const taskId = jobOfRunId(jobId);
    const job = `${owner.client_id} ${parentJobId(taskId)}`;
    const hasSiblings = parentJobId(taskId) !== taskId;
    const reader = borrowResultReader(job);
    const executables = this.#executablesOn(slots, boundVersion(spec));
    const { gpuUuids = [] } = executables;
    const task: PlacedTask = { job, spec, gpuUuids };
    const mayFork = PLATFORM.forksTrainers && kindTraits(spec.kind).predicts &&
      !isShortcutOff(executables, "warm_fork");
    const warmJob = mayFork ? { id: job, hasSiblings } : undefined;
    const isExport = isExportOnly(spec);
    const devices = isExport && (spec.run?.terms?.count ?? 1) >= WARM_EXPORTS_MIN
      ? [EXPORTS]
      : slots.map((_, at) => gpuUuids[at] ?? NO_GPU);
    const warm = this.#warmSlotsFor(jobId, warmJob, devices);
    const ended = new AbortController();
    if (slots.length === 0) this.#onCpu.add(jobId);
    if (mayFork) this.#lastVersion = boundVersion(spec);
    for (const slot of warm) {
      if (from.type === "adopted") slot.hold(jobId);
      else slot.claim(jobId, warmJob);
    }
    const share = { slots: this.#options.gpus.length, gpus: slots.length };
    const cacheBytes = kindTraits(spec.kind).trains && frameCacheBytes(readMemory(), share);
    const memory = cacheBytes !== false &&
      { frameCacheBytes: cacheBytes, loaderBytes: loaderBytes(cacheBytes) };
    const remark = (text: string) => this.#dispatch({ type: "remarked", jobId, text });
    const frames = runnerJobOf(spec).keptFrames?.(executables);
    const run = new JobRun(folder, spec, {
      executables: { ...executables, ...memory, ...isExport && { hidesGpus: true } },
      pythonPackage: this.#pythonPackage,
      sandbox,
      clock,
      from,
      labels: reader.labels,
      warm: warm[0],
      batchSize: this.#batchSizes.sizeFor(task),
      trainerChanges: this.#options.trainer.changes,
      // On Windows, the last processes of a run end only with its supervisor.
      supervisors: hasSiblings && PLATFORM.processTrees === "group" ? this.#supervisors : undefined,
      handlers: {
        started: (pid) =>
          log.write("info", `${kindTraits(spec.kind).activity} started for ${ownerName(owner)}`, {
            job_id: jobId,
            pid,
            runner: spec.runner,
          }),
        printed: ({ stream, text }, reported) =>
          this.#dispatch({ type: "printed", jobId, stream, text, reported }),
        remarked: remark,
        progressed: (progress) => {
          this.#dispatch({ type: "progressed", jobId, progress });
          const obstacle = frames && uncountedObstacle(progress);
          if (obstacle) this.#dispatch({ type: "unstoppable", jobId, obstacle });
        },
        gpuUnneeded: (pid) => {
          if (isExport) this.#mark(jobId, folder.run, "on_cpu");
          else if (!this.#onCpu.has(jobId)) this.#handOver(task, folder, pid, ended.signal);
        },
        askedForMemory: (request) =>
          this.#memory.ask({ jobId, folder: folder.run, remark }, request),
        epoch: (epoch, reported) => this.#dispatch({ type: "epoch_ended", jobId, epoch, reported }),
        warned: (warning) => log.write("warning", warning, { job_id: jobId }),
      },
    });
    this.#runs.set(jobId, run);
    if (frames?.kept === "never") {
      this.#dispatch({ type: "unstoppable", jobId, obstacle: frames.obstacle });
    }
    this.#tasks.begin("Cannot close a label reader", jobId, async () => {
      await using _reader = reader;
      await run.verdict;
      if (hasSiblings) await pause(READER_KEPT_MS, this.#stopped.signal);
    });
    this.#tasks.begin("Cannot report a job's final status", jobId, async () => {
      using _awake = stayAwake();
      const verdict = await run.verdict;
      // A review may test the run's GPUs, so it must not lose them now.
      ended.abort();
      this.#dispatch({ type: "gpu_use", jobId, isNeeded: true });
      const isOnCpu = this.#onCpu.delete(jobId);
      // A stop kills a training, but lets a prediction finish.
      const hasSucceeded = verdict?.type === "done" && (!verdict.isStoppedEarly || !!frames);
      if (hasSucceeded) this.#batchSizes.learn(task, verdict.outcomes ?? []);
      // A run without a trainer has no release of its own to check.
      const keepsModel = (hasSucceeded || run.trainer === undefined) &&
        this.keptModels.isKeptFor(jobId);
      if (keepsModel) this.keptModels.keep(jobId);
      else this.keptModels.forget(jobId);
      for (const slot of warm) {
        if (verdict === undefined) slot.leave();
        else await slot.release(jobId, hasSucceeded);
      }
      const holder = verdict === undefined
        ? undefined
        : await this.#options.leftovers.clear(folder, { keepsModel, isGpuLost: run.isGpuLost });
      this.#runs.delete(jobId);
      await this.#memory.release(jobId);
      if (verdict === undefined) return;
      if (from.type === "adopted") await this.#updatePythonPackage();
      const inputs = () => folder.manifest();
      const reviewed = await this.#review(jobId, {
        spec,
        inputs,
        slots,
        gpuUuids,
        isOnCpu,
        ...sandbox && { couldWriteInSandbox: () => acceptsWrites(folder.path) },
        verdict,
        remark,
      });
      const kept = () => keepFrames(folder, { spec, executables, remark }, reviewed);
      const final = await outlastHiccup(kept)
        .catch((error: unknown) => unkeptVerdict(reviewed, error));
      this.#dispatch({ type: "ended", jobId, verdict: withHolder(final, holder) });
    });
  }

  async #review(jobId: JobId, run: EndedRun): Promise<Verdict> {
    if (this.#stopped.signal.aborted) return run.verdict;
    const interrupted = Promise.withResolvers<Verdict>();
    this.#reviews.set(jobId, interrupted.resolve);
    try {
      return await Promise.race([this.#options.review(run), interrupted.promise]);
    } finally {
      this.#reviews.delete(jobId);
    }
  }
}

/** Slots are named by GPU, since positions may change when the worker restarts. */
function warmSlotName(gpu: string, number: number): string {
  return encodeURIComponent(gpu) + (number === 1 ? "" : `+${number}`);
}

/** A failure keeps its own reason. A merge that cannot tell whether its shards have failed is no success. */
function unkeptVerdict(verdict: Verdict, error: unknown): Verdict {
  const problem = `Cannot keep the job's frames: ${diskErrorMessage(error)}`;
  if (verdict.type === "done") return failed(null, problem);
  return verdict.type === "failed"
    ? failed(verdict.exitCode, `${verdict.reason} (${problem})`)
    : verdict;
}

/** A user who cancels wants the GPU back, so the verdict says what still holds it. */
function withHolder(verdict: Verdict, holder: string | undefined): Verdict {
  if (verdict.type !== "cancelled" || holder === undefined) return verdict;
  return { type: "cancelled", reason: holder };
}
