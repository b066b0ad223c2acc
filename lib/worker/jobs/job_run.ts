/** Runs one job, from its specification to its verdict. */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { isMetadataFile } from "../../base/system_file.ts";
import { type Clock, type Instant, SECOND_MS } from "../../base/time.ts";
import type { ReportedOutput } from "../../files/core/job_record.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import type { PrintedLine, RunEnd, RunMark, StopRequest } from "../../files/jobs/run_folder.ts";
import { describeFolder } from "../../files/transfer/file_digest.ts";
import { syncTree } from "../../keeper/file_linking.ts";
import { diskErrorMessage, outlastHiccup } from "../../os/disk/hiccup.ts";
import { outlastHiccupIn } from "../../os/disk_space.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { namesInSync } from "../../os/folder_content.ts";
import { readMemory } from "../../os/memory.ts";
import type { ProcessIdentity } from "../../os/process_identity.ts";
import { CHECKPOINTS_VARIABLE, RESUME_VARIABLE } from "../../protocol/job/checkpoint.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { LIVE_VARIABLE } from "../../protocol/job/live_folder.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { PhaseProgress } from "../../protocol/job/progress.ts";
import type { EndRequest } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { Epoch } from "../../protocol/link/job_message.ts";
import { type ForeignLabels, ReaderCrashed } from "../../sleap/labels/foreign_labels.ts";
import { LabelsDamaged } from "../../sleap/labels/slp/refusal.ts";
import { CPU_FALLBACK } from "../../sleap/runner/job_device.ts";
import {
  GRANTS_VARIABLE,
  LIMIT_VARIABLE,
  type MemoryRequest,
  memoryRequestIn,
} from "../../sleap/runner/memory_request.ts";
import { EXPORT_REVISION, hasExports } from "../../sleap/runner/prediction_export.ts";
import { KEEPS_FRAMES_VARIABLE } from "../../sleap/runner/python_entry.ts";
import { runnerJobOf } from "../../sleap/runner/registry.ts";
import { isFramesCheckpoint } from "../../sleap/runner/result_files.ts";
import { GPU_UNNEEDED, type KeptFrames, type RunnerJob } from "../../sleap/runner/runner.ts";
import { type Executables, gpuCount, type RunnerPaths } from "../../sleap/runner/runner_command.ts";
import {
  recoveryCommand,
  stagesCommand,
  stagesOf,
  takeoverCommand,
} from "../../sleap/runner/stage_command.ts";
import { weightDigests } from "../../sleap/runner/warm_command.ts";
import {
  failed,
  TERMINATED,
  verdictByEnd,
  verdictByResults,
  WORKER_STOPPED,
} from "../core/jobs/verdict.ts";
import type { Verdict } from "../core/slot/slot_input.ts";
import { JobProcess, type JobProcessOptions, runPlanOf } from "../trainer/job_process.ts";
import { locksOfPrograms } from "../trainer/managed_trainers.ts";
import { takeOutcomes } from "../trainer/outcome_file.ts";
import type { PythonPackage } from "../trainer/python_package.ts";
import type { Sandbox } from "../trainer/sandbox.ts";
import { KILL_AFTER_MS } from "../trainer/stop_timing.ts";
import type { SupervisorPool } from "../trainer/supervisor_process.ts";
import type { TrainerChanges } from "../trainer/trainer_changes.ts";
import type { ModelHolder, WarmSlot } from "../trainer/warm_slot.ts";
import { markSmallestBatch, reduceBatches } from "./batch_sizes.ts";
import { type ChangedInputs, changedInputsFault } from "./changed_inputs.ts";
import { uuidsIn } from "./job_gpu.ts";
import type { GpuTakeover } from "./kept_models.ts";
import { isMerge } from "./failed_prediction.ts";
import { stoppedModels } from "./model_stop.ts";
import { hasRecords, namePartialResults, takePartialMark } from "./partial_results.ts";
import { addWarning, hasLostNames, rewriteResultPaths } from "./result_paths.ts";

/** Limits on the notice about files omitted from the results: their count and name length. */
const LEFT_OUT_MAX = 10;
const LEFT_OUT_NAME_MAX = 200;

/** How long a trainer on a failed GPU may take to die. One that is stuck in the driver never does. */
export const ABANDON_AFTER_MS = KILL_AFTER_MS + 5 * SECOND_MS;
/** Maximum length of the reason for a GPU's failure. */
const GPU_FAULT_LENGTH_MAX = 400;

/** How much longer than its keepers a prediction waits for its dead worker. They notice the death later. */
const UNFOLLOWED_MARGIN_MS = 15 * SECOND_MS;

/** Maximum types of device in a verdict. Shards may differ in theirs. */
const DEVICES_MAX = 3;

/**
 * Lightning logs this at SIGTERM, and then exits with code 0. The entry programs correct that code, but
 * a plain trainer has none.
 */
const SIGTERM_NOTICE = /\bReceived SIGTERM: \d+$/;

const POWER_CUT = "A power cut has damaged the run's files";

/** Callbacks for a run's events. */
export interface JobRunHandlers {
  started(pid: number): void;
  printed(line: PrintedLine, reported: ReportedOutput): void;
  /** A notice from the worker for the job's log. */
  remarked(text: string): void;
  epoch(epoch: Epoch, reported: ReportedOutput): void;
  progressed(progress: PhaseProgress): void;
  /** The rest of the run's work needs no GPU. `pid` is its trainer's. Called at most once. */
  gpuUnneeded(pid: number): void;
  /** A CPU stage waits for memory. It repeats the request until then. */
  askedForMemory(request: MemoryRequest): void;
  /** A problem that does not end the run. */
  warned(warning: string): void;
}

export interface JobRunOptions {
  readonly executables: Executables;
  readonly pythonPackage: PythonPackage;
  /** If absent, the run has no sandbox. */
  readonly sandbox?: Sandbox | undefined;
  readonly clock: Clock;
  readonly handlers: JobRunHandlers;
  readonly from: RunOrigin;
  /** Reads and edits the label files among the results. */
  readonly labels: ForeignLabels;
  /** Provides a process that the run may share with the other tasks of its job. */
  readonly warm?: WarmSlot | undefined;
  /** Set if an earlier task of its job has needed this smaller batch. */
  readonly batchSize?: number | undefined;
  /** Set if its supervisor may go on to another run. */
  readonly supervisors?: SupervisorPool | undefined;
  /** If absent, the trainer is assumed to stay as it is. */
  readonly trainerChanges?: Pick<TrainerChanges, "check"> | undefined;
}

/** How a run starts. */
export type RunOrigin =
  /** A new run. `prepare` processes the inputs and returns the paths to pass to the trainer. */
  | {
    readonly type: "new";
    readonly prepare: (ended: AbortSignal) => Promise<RunnerPaths>;
    /** Returns why the run must leave its GPUs to other programs, if it must. */
    readonly checkGpus: (ended: AbortSignal) => Promise<string | undefined>;
    /** Waits until the run's GPUs hold no model, except that of the process in which it runs. */
    readonly takeGpus: (holder: ModelHolder | undefined) => Promise<GpuTakeover>;
  }
  /** A run from before a restart, whose output has been reported up to `reported`. */
  | {
    readonly type: "adopted";
    readonly reported: ReportedOutput;
    /** Set if its trainer was still running when the worker started. */
    readonly hasSurvived?: boolean;
  };

/** Ends a run before its trainer starts, through no fault of the job. */
class WorkerUnfit extends Error {}

/** A new or adopted run. */
export class JobRun {
  /**
   * Resolves to `undefined` if the run was left running for the worker's next start. Never rejects:
   * an error becomes the verdict.
   */
  readonly verdict: Promise<Verdict | undefined>;
  readonly #folder: JobFolder;
  readonly #spec: JobSpec;
  readonly #options: JobRunOptions;
  #process: JobProcess | undefined;
  #stopRequest: StopRequest | undefined;
  /** Aborted by `end` and `leave`, so that a trainer that has not started never does. */
  readonly #aborted = new AbortController();
  #isLeft = false;
  #needsGpu = true;
  /** Set from the trainer's start until `gpuUnneeded` is called. */
  #trainerPid: number | undefined;
  /** The GPUs on which its trainer runs or will run. Empty once that has ended. */
  #gpuUuids: readonly string[];
  #heardAt: Instant;
  /** Its verdict, once one of its GPUs has failed. */
  #gpuLoss: Verdict | undefined;
  #abandonTimer: ReturnType<typeof setTimeout> | undefined;

  /** Starts or reattaches to the trainer of `spec`. `folder` has its inputs. */
  constructor(folder: JobFolder, spec: JobSpec, options: JobRunOptions) {
    this.#folder = folder;
    this.#spec = spec;
    this.#options = options;
    this.#gpuUuids = options.executables.gpuUuids ?? [];
    this.#heardAt = options.clock.now();
    // The keeper's own request would come only after the trainer has started to predict.
    const isStopped = spec.run?.is_stopped === true && options.from.type === "new";
    if (isStopped && this.#keptFrames === "always") this.#stopRequest = "stop";
    this.verdict = this.#run(spec);
  }

  /** When its trainer last printed a line or ended an epoch. */
  get heardAt(): Instant {
    return this.#heardAt;
  }

  /** Whether it was ended because one of its GPUs has failed. */
  get isGpuLost(): boolean {
    return this.#gpuLoss !== undefined;
  }

  /** The trainer's process, once it is known. */
  get trainer(): ProcessIdentity | undefined {
    return this.#process?.trainer;
  }

  /**
   * Ends the trainer: `cancel` terminates it, `stop` asks it to finish, and `quit` means that the
   * worker is shutting down. `verdict` resolves afterwards.
   */
  end(how: EndRequest | "quit"): void {
    if (this.#stopRequest !== "cancel") this.#stopRequest = how;
    // A shard, or a run that has checkpoints, must start to give its frames.
    if (how !== "stop" || this.#keptFrames !== "always") this.#aborted.abort();
    this.#forwardStop();
  }

  /**
   * Detaches from the trainer, which keeps running, and resolves `verdict` to `undefined`. A run
   * whose trainer has not started is lost instead.
   */
  leave(): void {
    this.#isLeft = true;
    this.#aborted.abort();
    this.#process?.leave();
  }

  /** Ends the run as lost if it still needs that GPU, even if its trainer cannot be killed. */
  loseGpu(uuid: string, fault: string): void {
    if (!this.#needsGpu || !this.#gpuUuids.includes(uuid) || this.isGpuLost) return;
    const reason = fault.slice(0, GPU_FAULT_LENGTH_MAX);
    this.#gpuLoss = { type: "lost", reason, suspect: uuid };
    this.#options.handlers.remarked(`The worker ends this run, because ${reason}`);
    this.end("quit");
    this.#abandonTimer = setTimeout(() => this.#process?.leave(), ABANDON_AFTER_MS);
  }

  get #keptFrames(): KeptFrames["kept"] {
    return runnerJobOf(this.#spec).keptFrames?.(this.#options.executables).kept ?? "never";
  }

  #forwardStop(): void {
    if (this.#process === undefined || this.#stopRequest === undefined) return;
    this.#process.end(this.#stopRequest).catch((error: unknown) => {
      this.#options.handlers.warned(`Cannot stop the trainer: ${errorMessage(error)}`);
    });
  }

  async #run(spec: JobSpec): Promise<Verdict | undefined> {
    const verdict = await this.#runTrainer(spec);
    this.#gpuUuids = [];
    clearTimeout(this.#abandonTimer);
    if (this.#gpuLoss === undefined || verdict?.type === "done") return verdict;
    return this.#stopRequest === "cancel" ? { type: "cancelled" } : this.#gpuLoss;
  }

  async #runTrainer(spec: JobSpec): Promise<Verdict | undefined> {
    const { from } = this.#options;
    try {
      // An adopted run may have borrowed the slot of another GPU.
      const plan = from.type === "adopted" ? await this.#folder.run.plan() : undefined;
      if (plan !== undefined) {
        this.#gpuUuids = uuidsIn(plan);
        this.#needsGpu = !await this.#hasMark("gpu_unneeded");
      }
      this.#process = from.type === "adopted"
        ? JobProcess.adopt(from.reported, this.#processOptions(spec))
        : await this.#begin(spec, from);
    } catch (error) {
      if (error instanceof WorkerUnfit) return this.#lost(error.message);
      return failedToRead(error);
    }
    // The run was ended before its trainer started.
    if (this.#process === undefined) return this.#unstartedVerdict();
    // A stop request may have arrived during the start.
    this.#forwardStop();
    if (this.#isLeft) this.#process.leave();
    try {
      const end = await this.#process.ended;
      this.#gpuUuids = [];
      return end === undefined ? undefined : await this.#judge(end, spec);
    } catch (error) {
      return failed(null, `Cannot monitor the trainer: ${diskErrorMessage(error)}`);
    }
  }

  /** Starts the trainer. Returns `undefined` if the run was ended first. */
  async #begin(
    spec: JobSpec,
    { prepare, checkGpus, takeGpus }: Extract<RunOrigin, { type: "new" }>,
  ): Promise<JobProcess | undefined> {
    const aborted = this.#aborted.signal;
    let paths: RunnerPaths;
    try {
      paths = await outlastHiccupIn(this.#folder.path, () => prepare(aborted));
    } catch (error) {
      if (aborted.aborted) return undefined;
      throw error;
    }
    const change = await this.#options.trainerChanges?.check(spec);
    if (aborted.aborted) return undefined;
    if (change !== undefined) throw new WorkerUnfit(change);
    const { executables, pythonPackage, sandbox, clock, warm, handlers } = this.#options;
    const folder = this.#folder;
    try {
      const digests = weightDigests(folder.inputs, await folder.manifest());
      const requested = stagesOf(runnerJobOf(spec), { ...paths, digests }, executables);
      const own = await reduceBatches(requested, this.#options.batchSize, folder);
      this.#needsGpu = own.some(({ isCpuOnly }) => !isCpuOnly);
      const occupied = this.#needsGpu ? await checkGpus(aborted) : undefined;
      if (aborted.aborted) return undefined;
      if (occupied !== undefined) throw new WorkerUnfit(occupied);
      const shared = await warm?.attach(own, folder, handlers.remarked);
      const gpus = await takeGpus(shared?.modelHolder);
      if (aborted.aborted) return undefined;
      if (gpus.type === "held") throw new WorkerUnfit(gpus.reason);
      const { usedMb } = gpus;
      const stages = shared?.stages ?? own;
      const hasPlan = stages.length > 1 || stages.some(({ retry }) => retry !== undefined);
      const stagesPath = hasPlan ? folder.writePlan(stages) : "";
      const command = stagesCommand(stages, stagesPath, executables);
      const takeover = takeoverCommand(stages, stagesPath, executables);
      const recovery = recoveryCommand(stages, stagesPath, executables);
      // These two need the stage's variables, and their own.
      const { environment } = takeover ?? recovery ?? command;
      const planned = await runPlanOf({ ...command, environment }, folder.path, clock.wallMs());
      const checkpoints = spec.run && {
        [CHECKPOINTS_VARIABLE]: folder.checkpoints,
        [RESUME_VARIABLE]: folder.resumedCheckpoints,
      };
      const frames = runnerJobOf(spec).keptFrames?.(executables);
      const notice = runnerJobOf(spec).restartNotice?.(executables);
      if (notice !== undefined && mayRestart(spec)) handlers.remarked(notice);
      const unpackaged = {
        ...planned,
        ...frames && spec.run &&
          { unfollowed_limit_ms: spec.run.mandate.grace_ms + UNFOLLOWED_MARGIN_MS },
        results: folder.output,
        locks: locksOfPrograms(own.map(({ command }) => command.executable)),
        environment: {
          ...planned.environment,
          ...checkpoints,
          ...frames && frames.kept !== "never" && { [KEEPS_FRAMES_VARIABLE]: "1" },
          [LIVE_VARIABLE]: folder.live,
          // The sandbox of a warm process does not show the run's own folder.
          [GRANTS_VARIABLE]: shared?.folder ?? folder.run.requestsFolder,
          [LIMIT_VARIABLE]: String(readMemory().limitBytes),
        },
        ...(takeover &&
          { takeover: { executable: takeover.executable, args: [...takeover.args] } }),
        ...(recovery &&
          { recovery: { executable: recovery.executable, args: [...recovery.args] } }),
        ...(usedMb === undefined ? {} : { gpu_memory_used_mb: usedMb }),
        ...(shared?.pid === undefined ? {} : { warm_pid: shared.pid }),
        ...(hasExports(spec) && { export_revision: EXPORT_REVISION }),
      };
      const { python } = executables.programs[spec.runner] ?? {};
      const plan = await pythonPackage.addTo(unpackaged, python, parentJobId(folder.jobId));
      const programs = [...stages.map(({ command }) => command), takeover, recovery]
        .flatMap((command) => command?.executable ?? []);
      const { inputs } = folder.visibleFiles;
      const outputs = [...folder.visibleFiles.outputs, ...shared ? [shared.folder] : []];
      const confined = await sandbox?.confine(
        plan,
        { programs, inputs, outputs },
        parentJobId(folder.jobId),
      );
      const options = this.#processOptions(spec);
      return await JobProcess.start(confined ?? plan, options, this.#stopRequest);
    } catch (cause) {
      if (cause instanceof WorkerUnfit) throw cause;
      throw new Error(`Cannot start the trainer: ${diskErrorMessage(cause)}`, { cause });
    }
  }

  #processOptions(spec: JobSpec): JobProcessOptions {
    const { clock, executables, handlers, labels, supervisors } = this.#options;
    const isRealTrainer = executables.programs[spec.runner]?.python !== undefined;
    const job = runnerJobOf(spec);
    let isLengthKnown = false;
    return {
      folder: this.#folder.run,
      supervisors,
      logs: this.#folder.logsFor(spec),
      handlers: {
        started: (pid) => {
          handlers.started(pid);
          this.#trainerPid = pid;
          if (!this.#needsGpu) this.#giveUpGpu();
          // It loads while the trainer runs, so that neither the GPU nor the results wait for it.
          if (kindTraits(spec.kind).predicts || isRealTrainer) labels.begin();
        },
        printed: (line, reported) => {
          this.#heardAt = clock.now();
          if (line.text === GPU_UNNEEDED) return this.#giveUpGpu();
          const request = memoryRequestIn(line.text);
          if (request !== undefined) return handlers.askedForMemory(request);
          const device = job.deviceIn?.(line.text);
          if (device !== undefined) this.#noteDevice(device);
          if (SIGTERM_NOTICE.test(line.text)) this.#mark("terminated");
          handlers.printed(line, reported);
        },
        epoch: ({ epoch, trainLoss, valLoss, isDiverged, isOver }, reported) => {
          this.#heardAt = clock.now();
          const row = { epoch, train_loss: trainLoss, val_loss: valLoss };
          if (isDiverged) return handlers.epoch({ ...row, is_diverged: true }, reported);
          const over = isOver && trainLoss === null ? { is_over: true } as const : {};
          handlers.epoch({ ...row, ...over }, reported);
        },
        progressed: (progress) => {
          handlers.progressed(progress);
          if (isLengthKnown || progress.phase !== "predicting" || !progress.total) return;
          isLengthKnown = true;
          const frames = progress.parts?.reduce((sum, part) => sum + part, 0) ?? progress.total;
          const notice = job.repetitionNotice?.(frames);
          if (notice !== undefined && mayRestart(spec)) handlers.remarked(notice);
        },
        warned: handlers.warned,
      },
    };
  }

  /**
   * Records the device, and ends a trainer that ignores its GPU. Only a plain trainer
   * gets that far, because the entry programs check the GPU first.
   */
  #noteDevice(device: string): void {
    const isFallback = device === "cpu" && gpuCount(this.#options.executables) > 0 &&
      this.#needsGpu;
    this.#mark(isFallback ? "ignored_gpu" : `device_${device}`);
    if (isFallback) this.end("quit");
  }

  #hasMark(mark: RunMark): Promise<boolean> {
    return outlastHiccup(() => this.#folder.run.hasMark(mark));
  }

  #mark(mark: RunMark): void {
    try {
      this.#folder.run.writeMark(mark);
    } catch (error) {
      this.#options.handlers.warned(`Cannot record the trainer's state: ${errorMessage(error)}`);
    }
  }

  /** The line may be read before the trainer's ID is known, and again after a restart. */
  #giveUpGpu(): void {
    this.#needsGpu = false;
    if (this.#trainerPid === undefined) return;
    this.#options.handlers.gpuUnneeded(this.#trainerPid);
    this.#trainerPid = undefined;
  }

  #unstartedVerdict(): Verdict {
    // A stop does not cancel a prediction with checkpoints. If one has not started, its worker has shut down.
    const isGivenUp = this.#stopRequest === "stop" && this.#keptFrames !== "always";
    return this.#stopRequest === "cancel" || isGivenUp ? { type: "cancelled" } : WORKER_STOPPED;
  }

  async #judge(end: RunEnd, spec: JobSpec): Promise<Verdict | undefined> {
    // Read from disk, since the request may predate a restart of the worker.
    const request = await this.#folder.run.stopRequest();
    const isClean = end.type === "exited" && end.exit_code === 0;
    if (!isClean) await this.#rescueRecords();
    if (request !== "cancel" && await outlastHiccup(() => hasLostNames(this.#folder))) {
      return this.#lost(POWER_CUT);
    }
    if (request !== "cancel" && isClean && await this.#hasMark("unfinished")) {
      return this.#lost("The worker restarted before it could report the run");
    }
    await this.#removeWorkFiles((name) => runnerJobOf(spec).isWorkFile?.(name) ?? false);
    const isPartial = await outlastHiccup(() => takePartialMark(this.#folder));
    const outcomes = await outlastHiccup(() => takeOutcomes(this.#folder.output));
    // A cancelled job has no results.
    const crash = request === "cancel" ? undefined : await this.#rewritePaths();
    const hasNotStarted = end.type === "lost" && request === undefined &&
      this.#options.from.type === "new" && this.trainer === undefined;
    if (hasNotStarted) {
      return failed(null, "Cannot start the trainer: its supervisor process ended");
    }
    if (request !== "cancel" && await this.#hasMark("ignored_gpu")) {
      return failed(null, CPU_FALLBACK);
    }
    const isTerminated = end.type === "exited" && await this.#hasMark("terminated");
    const judged = verdictByEnd(
      isTerminated ? { ...end, exit_code: TERMINATED } : end,
      request,
      this.#keptFrames === "never"
        ? undefined
        : { hasFrames: await outlastHiccup(() => hasRecords(this.#folder)) },
    );
    const change = judged.type === "cancelled"
      ? undefined
      : await this.#options.trainerChanges?.check(spec);
    // The run may have mixed both versions. A training resumes from its checkpoint, unless it was stopped.
    if (change !== undefined && judged.type !== "lost") {
      return request === undefined
        ? this.#lost(change)
        : failed(null, `${change} during the job. Restart the worker, and submit the job again`);
    }
    let fault: ChangedInputs | undefined;
    try {
      const isWaiting = () =>
        !this.#isLeft && this.#stopRequest !== "cancel" && this.#stopRequest !== "quit";
      const waiter = { isWaiting, remarked: this.#options.handlers.remarked };
      if (judged.type !== "cancelled") fault = await changedInputsFault(this.#folder, waiter);
    } catch (error) {
      if (this.#stopRequest === "cancel") return { type: "cancelled" };
      // The worker's next start checks again.
      if (this.#isLeft) return undefined;
      const reason = `Cannot check the job's inputs for changes: ${diskErrorMessage(error)}`;
      if (judged.type === "finished") return this.#lost(reason);
      this.#options.handlers.warned(reason);
    }
    if (fault !== undefined) {
      // The models of a failed training are downloaded too.
      await outlastHiccup(() => this.#discardResults());
      const { from } = this.#options;
      // A power cut damages a file only after the trainer has read it, so the checkpoints are sound.
      return fault.mayBePowerCut && from.type === "adopted" && !from.hasSurvived
        ? this.#lost(POWER_CUT)
        : failed(null, fault.reason);
    }
    if (judged.type !== "finished") return markSmallestBatch(judged, outcomes);
    // A merge is partial because its shards were stopped or have failed.
    if (isPartial && request === undefined && !isMerge(spec)) {
      return this.#lost("The prediction was interrupted by SIGINT");
    }
    // A model is useful with any paths, but SLEAP cannot open predictions without their video.
    if (crash !== undefined && kindTraits(spec.kind).predicts && request === undefined) {
      return failedToRead(crash);
    }
    try {
      const job = runnerJobOf(spec);
      if (judged.exitCode !== 0) await this.#discardUnfinished(job);
      if (isPartial && !job.isShard) await outlastHiccup(() => namePartialResults(this.#folder));
      const keepsRecords = isPartial || job.isShard === true;
      const isResult = (path: string) => keepsRecords || !isFramesCheckpoint(path);
      const { output, path } = this.#folder;
      const results = await outlastHiccupIn(path, () => this.#describeResults(isResult));
      const stopped = await outlastHiccup(() => stoppedModels(this.#folder, job));
      // A stop after a prediction's last frame costs only exports, which have their own warnings.
      const isWhole = job.keptFrames !== undefined && judged.exitCode === 0;
      const isStoppedEarly = isPartial || stopped.length > 0 || (judged.isStoppedEarly && !isWhole);
      const unfinished = job.needsCleanExit && judged.exitCode !== 0
        ? "complete result"
        : undefined;
      // Another model's checkpoint must not hide that a stopped model left none.
      const lacking = job.lacking(results.files) ?? unfinished ??
        stopped.flatMap(({ name, folder }) => {
          const lacks = job.lacking(
            results.files.filter(({ path }) => path.startsWith(`${folder}/`)),
          );
          return lacks === undefined ? [] : `${lacks} for ${name}`;
        })[0];
      const verdict = verdictByResults(
        { ...judged, isStoppedEarly },
        results,
        lacking,
        unfinished !== undefined,
      );
      const devices = await outlastHiccup(() => this.#folder.run.devices());
      const device = devices.slice(0, DEVICES_MAX).join("+");
      if (verdict.type !== "done") return verdict;
      // The verdict vouches for the results, which the worker has edited since the supervisor's flush.
      await syncTree(output);
      // Until now, the records were the only safe copy of the frames.
      await this.#removeWorkFiles((name) => !isResult(name));
      const exportRevision = (await this.#folder.run.plan())?.export_revision;
      return {
        ...verdict,
        ...(device && { device }),
        ...(exportRevision && { exportRevision }),
        ...(outcomes.length > 0 && { outcomes }),
      };
    } catch (error) {
      if (this.#stopRequest === "cancel") return { type: "cancelled" };
      const reason = `The trainer finished, but its results cannot be collected: ${
        diskErrorMessage(error)
      }`;
      return failed(judged.exitCode, reason);
    }
  }

  async #describeResults(isResult: (path: string) => boolean): Promise<Manifest> {
    const leftOut: string[] = [];
    const leaveOut = (path: string, why: string) => {
      leftOut.push(`${JSON.stringify(path.slice(0, LEFT_OUT_NAME_MAX))} (${why})`);
    };
    const beat = () => this.#requireWanted();
    const results = await describeFolder(this.#folder.output, leaveOut, beat, isResult);
    if (leftOut.length > 0) await this.#folder.markOmitted();
    this.#reportOmitted(leftOut);
    return results;
  }

  /** The job is not at fault, so it may run elsewhere, or here after a restart. */
  #lost(reason: string): Verdict {
    this.#options.handlers.remarked(`${reason}, so this run does not count`);
    return { type: "lost", reason };
  }

  async #warnInResults(warning: string): Promise<void> {
    const { remarked, warned } = this.#options.handlers;
    remarked(warning);
    await addWarning(this.#folder, warning).catch((cause: unknown) =>
      warned(`Cannot add a warning to the results: ${errorMessage(cause)}`)
    );
  }

  async #removeWorkFiles(isWorkFile: (name: string) => boolean): Promise<void> {
    const { output } = this.#folder;
    try {
      for (const name of namesInSync(output).filter(isWorkFile)) {
        await removeIfPresent(join(output, name));
      }
    } catch (error) {
      this.#options.handlers.warned(`Cannot remove the job's work files: ${errorMessage(error)}`);
    }
  }

  async #rescueRecords(): Promise<void> {
    const { warm, handlers } = this.#options;
    await warm?.rescueRecords(this.#folder).catch((error: unknown) =>
      handlers.warned(`Cannot keep a failed job's last frames: ${errorMessage(error)}`)
    );
  }

  async #discardResults(): Promise<void> {
    const { output } = this.#folder;
    for (const name of namesInSync(output)) {
      await removeIfPresent(join(output, name), { recursive: true });
    }
  }

  async #discardUnfinished({ mayBeUnfinished }: RunnerJob): Promise<void> {
    for (const entry of await Array.fromAsync(Deno.readDir(this.#folder.output))) {
      if (entry.isDirectory || isMetadataFile(entry.name) || !mayBeUnfinished?.(entry.name)) {
        continue;
      }
      await Deno.remove(join(this.#folder.output, entry.name));
      this.#options.handlers.remarked(
        `${entry.name} is discarded, because the job was stopped before it was complete`,
      );
    }
  }

  /** Lets a cancellation interrupt the hashing of results, which can take hours. */
  #requireWanted(): void {
    if (this.#stopRequest === "cancel") throw new Error("The results are no longer needed");
  }

  /** Rewrites the paths in the results, or adds a warning to them. Returns a crash of the reader. */
  async #rewritePaths(): Promise<ReaderCrashed | undefined> {
    const { remarked } = this.#options.handlers;
    try {
      for (const remark of await rewriteResultPaths(this.#folder, this.#options.labels)) {
        remarked(remark);
      }
      return undefined;
    } catch (error) {
      const warning = "The results still contain the worker's paths, so SLEAP will ask for the " +
        `videos: ${errorMessage(error)}`;
      await this.#warnInResults(warning);
      return error instanceof ReaderCrashed ? error : undefined;
    }
  }

  /** Lists the files omitted from the results. One invalid name must not fail the whole job. */
  #reportOmitted(files: readonly string[]): void {
    if (files.length === 0) return;
    const more = files.length > LEFT_OUT_MAX ? ", …" : "";
    const names = files.slice(0, LEFT_OUT_MAX).join(", ") + more;
    const text =
      `${files.length} of the trainer's files cannot be downloaded and remain on the worker: ` +
      `${names}`;
    this.#options.handlers.remarked(text);
  }
}

function mayRestart({ run }: JobSpec): boolean {
  return (run?.terms?.runs_max ?? 1) > 1;
}

/** Returns the verdict for an error, with its code if it is from reading labels. */
export function failedToRead(error: unknown): Extract<Verdict, { type: "failed" }> {
  return {
    ...failed(null, diskErrorMessage(error)),
    ...error instanceof LabelsDamaged && { isUnreadable: true },
    ...error instanceof ReaderCrashed && { isReaderCrash: true },
  };
}
