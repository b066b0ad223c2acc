/**
 * Decides when a slot's warm process starts and ends. A slot has at most one.
 *
 * 1. A process is a _standby_ until a task is shown to it. From then on it belongs to that job.
 * 2. A task takes a process only if that has exactly the sandbox that the task would start.
 * 3. Several runs have the slot at once only if they belong to one job, and all but one are in CPU slots.
 * 4. A job's process ends when another job takes the slot, and when no further task comes. After a task
 *    that does not succeed, it takes no further one. It never becomes a standby again.
 * 5. Only the run that has the slot by itself may end or replace the process.
 */

import { isDeepStrictEqual } from "node:util";
import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import {
  type Clock,
  FAR_PAST,
  formatDuration,
  MINUTE_MS,
  msBetween,
  SECOND_MS,
} from "../../base/time.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import type { RunPlan } from "../../files/jobs/run_folder.ts";
import { withinOr } from "../../os/deadline.ts";
import type { Stage } from "../../sleap/runner/runner.ts";
import type { Executables, RunnerCommand } from "../../sleap/runner/runner_command.ts";
import { clientStages, serverCommand, standbyCommand } from "../../sleap/runner/warm_command.ts";
import type { StandbyState } from "../core/standby_policy.ts";
import { runPlanOf } from "./job_process.ts";
import type { PythonPackage } from "./python_package.ts";
import { mountedFiles, type Sandbox } from "./sandbox.ts";
import { findWarmProcess, removeWarmProcess, WarmFolder, WarmProcess } from "./warm_process.ts";

/**
 * How long to wait for the job's next task. Higher: 1 GB of RAM and the model's GPU memory stay in
 * use; lower: a task with a slow upload starts cold.
 */
const IDLE_MS = 30 * SECOND_MS;
/** Timeout for Python to open its socket, which it does before the slow imports. */
export const LISTEN_MS = MINUTE_MS;
/** Pause after a standby has ended by itself. Lower: a broken import wastes more CPU. */
const STANDBY_RETRY_MS = 10 * MINUTE_MS;

export interface WarmSlotOptions {
  readonly executables: Pick<Executables, "programs" | "otherTrainers">;
  readonly pythonPackage: PythonPackage;
  readonly sandbox?: Sandbox | undefined;
  /** The worker's folder of jobs. */
  readonly jobs: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly idleMs?: number;
}

/** A job whose tasks may run in a warm process. */
export interface WarmJob {
  /** Identifies the owner and the job. */
  readonly id: string;
  /** Whether it has several tasks. A single one takes a standby, but gains nothing from a new one. */
  readonly hasSiblings: boolean;
}

/** A process that keeps a batch's model between its tasks. */
export type ModelHolder = Pick<WarmProcess, "pid" | "ended" | "reuseForks" | "unload">;

/** A task whose Python programs run in forks of the warm process. */
export interface WarmTask {
  readonly stages: readonly Stage[];
  /** A folder that the task's own sandbox must be able to write to. */
  readonly folder: string;
  readonly pid: number | undefined;
  /** Set if the model may stay on the GPU after the task. */
  readonly modelHolder?: ModelHolder;
}

/** The files of a task. */
type TaskFiles = Pick<JobFolder, "path" | "output" | "visibleFiles"> & { readonly jobId: string };

/** Everything that decides what a process runs and sees. */
interface Setup {
  readonly server: RunnerCommand;
  /** The plan without its sandbox. */
  readonly open: RunPlan;
  readonly plan: RunPlan;
  readonly files: readonly string[];
}

interface Running {
  readonly process: WarmProcess;
  readonly setup: Setup;
  isStandby: boolean;
  /** Set once a failure may have damaged it, or it does not fit its job any more. */
  isRetired?: boolean;
}

/** The warm process of one GPU, or of a worker without GPUs. */
export class WarmSlot {
  readonly #folder: WarmFolder;
  readonly #options: WarmSlotOptions;
  #running: Running | undefined;
  /** The ID of a process from before a restart. It may be running a task, but gets no new one. */
  #adopted: number | undefined;
  /** The job of the last run, if that may use a process. */
  #job: WarmJob | undefined;
  /** Why this job's tasks cannot share a process. */
  #fault: string | undefined;
  #standbyFailedAt = FAR_PAST;
  /** The runs that have the slot. */
  readonly #runs = new Set<string>();
  #isStopped = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Serialises changes to the folder. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(path: string, options: WarmSlotOptions) {
    this.#folder = new WarmFolder(path);
    this.#options = options;
  }

  /** The process's id while there is one. */
  get pid(): number | undefined {
    return this.#running?.process.pid ?? this.#adopted;
  }

  /** Whether a run has the slot. */
  get isBusy(): boolean {
    return this.#runs.size > 0;
  }

  get standby(): StandbyState {
    if (this.#running?.isStandby) return this.#running.process.hasImported ? "ready" : "importing";
    const isPaused = msBetween(this.#standbyFailedAt, this.#options.clock.now()) < STANDBY_RETRY_MS;
    return this.#running !== undefined || isPaused ? "blocked" : "absent";
  }

  /** Whether it has a standby, or the process of the job with that {@linkcode WarmJob.id}. */
  hasProcessFor(job: string): boolean {
    if (this.#running === undefined || this.#running.isRetired) return false;
    return this.#job?.id === job || (this.#running.isStandby && !this.isBusy);
  }

  /** Starts a standby for predictions with these programs and GPUs, unless the slot is in use. */
  startStandby(executables: Executables): Promise<void> {
    return this.#tidy(async () => {
      const server = standbyCommand(executables, this.#folder.shared);
      if (server === undefined || this.isBusy || this.#isStopped || this.#running) return;
      try {
        await this.#start(server, []);
      } catch (error) {
        this.#standbyFailed(errorMessage(error));
        await this.#end();
      }
    });
  }

  /** Ends the process, unless a job has taken it. */
  endStandby(): Promise<void> {
    return this.#endIf(() => this.#running?.isStandby === true);
  }

  /**
   * Finds the process from before a restart, and returns those of the runs that were given it. Even if it
   * has ended, they need its folder: for their results, their memory grants and the sandbox of a retry.
   */
  async takeUp<Run extends { readonly warmPid?: number | undefined }>(
    runs: readonly Run[],
  ): Promise<Run[]> {
    let own: Run[] = [];
    await this.#tidy(async () => {
      const leader = await this.#folder.run.trainer();
      own = runs.filter(({ warmPid }) => leader !== undefined && warmPid === leader.pid);
      this.#adopted = await findWarmProcess(this.#folder);
      if (this.#adopted === undefined && own.length === 0) await this.#end();
    });
    return own;
  }

  /** Marks the slot as busy with a run from before a restart. */
  hold(runId: string): void {
    this.#runs.add(runId);
  }

  /**
   * Marks the slot as busy with a new run, and ends the process of any other job.
   *
   * @param job Absent if the run cannot use a process. It then leaves a standby for a later job, but
   *   does not compete with its imports.
   */
  claim(runId: string, job: WarmJob | undefined): void {
    clearTimeout(this.#timer);
    this.#runs.add(runId);
    if (job !== undefined && job.id === this.#job?.id) return;
    [this.#job, this.#fault] = [job, undefined];
    this.#endIf(() => this.standby !== "ready" && (this.standby !== "importing" || !job));
  }

  /**
   * Gets a process ready for the run that has claimed the slot. Returns `undefined` if the run has to
   * start its own.
   */
  attach(
    stages: readonly Stage[],
    task: TaskFiles,
    remark: (text: string) => void,
  ): Promise<WarmTask | undefined> {
    if (this.#job === undefined) return Promise.resolve(undefined);
    return this.#enqueue(async () => {
      try {
        if (this.#fault === undefined) return await this.#attach(stages, task, remark);
      } catch (error) {
        this.#fault = errorMessage(error);
        if (this.#runs.size === 1) await this.#end().catch((error: unknown) => this.#warn(error));
      }
      remark(`This job's tasks cannot share a Python process, and start slower: ${this.#fault}`);
      return undefined;
    });
  }

  /** Saves the records that a failed run has left in transit. Call it before `release`, which removes those. */
  rescueRecords({ jobId, output }: TaskFiles): Promise<void> {
    return this.#enqueue(() => this.#folder.rescueRecords(jobId, output));
  }

  /** The run has ended. Only a success keeps its process: a failure may have damaged it. */
  release(runId: string, hasSucceeded: boolean): Promise<void> {
    this.#runs.delete(runId);
    const running = this.#running;
    if (running?.isStandby && !this.#isStopped) return Promise.resolve();
    if (running !== undefined) running.isRetired ||= !hasSucceeded;
    const unloaded = running?.isRetired && running.process.unload();
    const hide = () => this.#tidy(() => this.#folder.hide(runId));
    if (this.isBusy) return Promise.resolve(unloaded).then(hide);
    const endIdle = () => this.#endIf(() => !this.isBusy && this.#running === running);
    if (this.#isStopped || running === undefined || running.isRetired) return endIdle();
    // Even without a next task, the results do not wait for the process to end.
    const { idleMs = IDLE_MS } = this.#options;
    this.#timer = setTimeout(endIdle, this.#job?.hasSiblings ? idleMs : 0);
    return hide();
  }

  /** The run continues without this worker, and so does its process. */
  leave(): void {
    if (this.#running?.isStandby) return void this.endStandby();
    const { process } = this.#running ?? {};
    this.#running = undefined;
    process?.leave();
  }

  /** Ends the process now if no run uses it, and otherwise with its run. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#endIf(() => !this.isBusy || this.#running?.isStandby === true);
    // The exit of the process queues one more cleanup.
    await this.#queue;
  }

  async #attach(
    stages: readonly Stage[],
    task: TaskFiles,
    remark: (text: string) => void,
  ): Promise<WarmTask | undefined> {
    const { executables, sandbox, log } = this.#options;
    const { shared } = this.#folder;
    const { inputs } = task.visibleFiles;
    const server = serverCommand(stages, executables, shared);
    if (server === undefined) return undefined;
    const fits = async (inputs: readonly string[]) =>
      this.#running !== undefined && !this.#running.isRetired &&
      isDeepStrictEqual(await this.#setupOf(server, inputs), this.#running?.setup);
    if (!await fits(inputs)) {
      if (this.#runs.size > 1) {
        // The next task then gets another slot. On a busy machine, none would have this one alone.
        if (this.#running !== undefined) this.#running.isRetired = true;
        log.write(
          "info",
          "The task starts its own Python, because its job's has ended or shows other files",
          { event: "warm_process_missed", job_id: task.jobId },
        );
        return undefined;
      }
      if (this.#running?.isStandby) {
        const text = "The job starts a new Python, because it needs another trainer version, " +
          "other GPUs or other folders than the standby has";
        log.write("info", text, { event: "standby_missed", job_id: task.jobId });
      }
      if (!this.#job?.hasSiblings) {
        // Unless only this task's mounted inputs differ, the next job would miss it too.
        if (!await fits([])) await this.#end();
        return undefined;
      }
      await this.#start(server, inputs);
    }
    const running = this.#running;
    if (running === undefined) throw new Error(this.#fault ?? "Python ended during its start");
    running.isStandby = false;
    const fault = running.process.ended.then((fault) => fault ?? "Python ended during its start");
    const started = Promise.race([running.process.listening, fault]);
    const failure = await withinOr(started, LISTEN_MS, null);
    if (failure === null) {
      // The machine may only be busy, so the process stays for the next task.
      remark("This task starts its own Python, because the job's shared one has not started yet");
      return undefined;
    }
    if (failure !== undefined) throw new Error(failure);
    if (sandbox !== undefined) await this.#folder.show(task, inputs);
    const output = sandbox && task.output;
    return {
      stages: clientStages(stages, server, { folder: shared, output }),
      folder: shared,
      pid: running.process.pid,
      ...this.#job?.hasSiblings && { modelHolder: running.process },
    };
  }

  /** @param inputs A task's files. Their links to mounted folders become part of the sandbox. */
  async #setupOf(server: RunnerCommand, inputs: readonly string[]): Promise<Setup> {
    const { pythonPackage, sandbox, jobs } = this.#options;
    const { shared, view } = this.#folder;
    // Each run checks the package's files itself.
    const known = this.#running?.setup;
    const open = known !== undefined && isDeepStrictEqual(known.server, server)
      ? known.open
      : await pythonPackage.addTo(await runPlanOf(server, shared, 0), server.executable);
    const plan = await sandbox?.confine(open, {
      programs: [],
      inputs: [],
      outputs: [shared],
      view: { source: view, path: jobs, inputs },
    }, this.isBusy && this.#job?.hasSiblings ? this.#job.id : undefined) ?? open;
    return { server, open, plan, files: await mountedFiles(plan, jobs) };
  }

  /** Replaces the process. The new one counts as a standby unless a run has the slot. */
  async #start(server: RunnerCommand, inputs: readonly string[]): Promise<void> {
    const isStandby = !this.isBusy;
    await this.#end();
    await this.#folder.create();
    const setup = await this.#setupOf(server, inputs);
    const process = await WarmProcess.start(setup.plan, this.#folder, () => {
      if (!this.#running?.isStandby) return;
      this.#options.log.write("info", "A standby Python is ready", { event: "standby_ready" });
    });
    const running = { process, setup, isStandby };
    this.#running = running;
    process.ended.then((fault) => {
      if (this.#running !== running) return;
      this.#running = undefined;
      if (running.isStandby) this.#standbyFailed(fault ?? "it was killed, or its packages changed");
      else this.#fault ??= fault;
      this.#endIf(() => !this.isBusy && this.#running === undefined);
    });
  }

  #standbyFailed(reason: string): void {
    const { clock, log } = this.#options;
    this.#standbyFailedAt = clock.now();
    const text = `The standby Python has ended: ${reason}. Predictions start their own, and the ` +
      `worker tries again in ${formatDuration(STANDBY_RETRY_MS)}.`;
    log.write("warning", text, { event: "standby_failed" });
  }

  async #end(): Promise<void> {
    const { process } = this.#running ?? {};
    this.#running = undefined;
    await process?.end();
    await removeWarmProcess(this.#folder);
    this.#adopted = undefined;
  }

  /** Asks `isDue` when the earlier changes are done. */
  #endIf(isDue: () => boolean): Promise<void> {
    return this.#tidy(async () => isDue() ? await this.#end() : undefined);
  }

  #tidy(work: () => Promise<void>): Promise<void> {
    return this.#enqueue(work).catch((error: unknown) => this.#warn(error));
  }

  #warn(error: unknown): void {
    const text = `Cannot end a job's shared Python process: ${errorMessage(error)}`;
    this.#options.log.write("warning", text);
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = Promise.allSettled([result]);
    return result;
  }
}
