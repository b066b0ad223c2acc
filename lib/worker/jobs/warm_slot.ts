/** Decides when a slot's warm process starts and ends. A slot has at most one, which serves one job. */

import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { errorMessage } from "../../base/error_message.ts";
import { MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import type { RunPlan } from "../../files/jobs/run_folder.ts";
import { within } from "../../os/deadline.ts";
import { removeTree } from "../../os/folder_content.ts";
import type { Stage } from "../../sleap/runner/runner.ts";
import type { Executables } from "../../sleap/runner/runner_command.ts";
import { clientStages, serverCommand } from "../../sleap/runner/warm_command.ts";
import { runPlanOf, settled } from "../trainer/job_process.ts";
import type { Sandbox } from "../trainer/sandbox.ts";
import { WarmFolder, WarmProcess } from "../trainer/warm_process.ts";

/**
 * How long to wait for the job's next task. Higher: 1 GB of RAM stays in use; lower: a task with a
 * slow upload starts cold.
 */
const IDLE_MS = 30 * SECOND_MS;
/** Timeout for Python to open its socket, which it does before the slow imports. */
const LISTEN_MS = MINUTE_MS;

export interface WarmSlotOptions {
  readonly executables: Pick<Executables, "programs" | "otherTrainers">;
  readonly sandbox?: Sandbox | undefined;
  readonly warn: (error: unknown) => void;
  readonly idleMs?: number;
}

/** A task whose Python programs run in forks of the warm process. */
export interface WarmTask {
  readonly stages: readonly Stage[];
  /** A folder that the task's own sandbox must be able to write to. */
  readonly folder: string;
  readonly pid: number | undefined;
}

/** The warm process of one GPU, or of a worker without GPUs. */
export class WarmSlot {
  readonly #folder: WarmFolder;
  readonly #options: WarmSlotOptions;
  /** `plan` is absent if the process is from before a restart. */
  #running: { readonly process: WarmProcess; readonly plan?: RunPlan } | undefined;
  /** The owner and job of the last task, if it may share a process. */
  #job: string | undefined;
  /** Why this job's tasks cannot share a process. */
  #fault: string | undefined;
  #isBusy = false;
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
    return this.#running?.process.pid;
  }

  /** Follows a process from before a restart. It may be running a task, but gets no new one. */
  takeUp(): Promise<void> {
    return this.#tidy(async () => {
      const { run } = this.#folder;
      if (await run.isSupervised()) return this.#follow(WarmProcess.adopt(this.#folder));
      if (await run.supervisor() !== undefined) await settled(run);
      await this.#end();
    });
  }

  /** Marks the slot as busy with a run from before a restart. */
  hold(): void {
    this.#isBusy = true;
  }

  /**
   * Marks the slot as busy with a new run, and ends the process of any other job.
   *
   * @param job Identifies the owner and the job, if the run may share a process.
   */
  claim(job: string | undefined): void {
    clearTimeout(this.#timer);
    this.#isBusy = true;
    if (job !== undefined && job === this.#job) return;
    [this.#job, this.#fault] = [job, undefined];
    this.#tidy(() => this.#end());
  }

  /**
   * Gets a process ready for the run that has claimed the slot. Returns `undefined` if the run has to
   * start its own.
   */
  attach(
    stages: readonly Stage[],
    task: JobFolder,
    remark: (text: string) => void,
  ): Promise<WarmTask | undefined> {
    if (this.#job === undefined) return Promise.resolve(undefined);
    return this.#enqueue(async () => {
      try {
        if (this.#fault === undefined) return await this.#attach(stages, task);
      } catch (error) {
        this.#fault = errorMessage(error);
        await this.#end().catch(this.#options.warn);
      }
      remark(`This job's tasks cannot share a Python process, and start slower: ${this.#fault}`);
      return undefined;
    });
  }

  /** The run has ended. Only a success keeps the process: a failure may have damaged it. */
  release(hasSucceeded: boolean): Promise<void> {
    this.#isBusy = false;
    const isKept = hasSucceeded && !this.#isStopped && this.#running?.plan !== undefined;
    if (!isKept) return this.#tidy(() => this.#end());
    const { idleMs = IDLE_MS } = this.#options;
    this.#timer = setTimeout(() => this.#tidy(() => this.#end()), idleMs);
    return this.#tidy(() => this.#folder.hide());
  }

  /** The run continues without this worker, and so does its process. */
  leave(): void {
    const { process } = this.#running ?? {};
    this.#running = undefined;
    process?.leave();
  }

  /** Ends the process now if it is idle, and otherwise with its run. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    if (this.#isBusy) return;
    await this.#tidy(() => this.#end());
    // The exit of the process queues one more cleanup.
    await this.#queue;
  }

  async #attach(stages: readonly Stage[], task: JobFolder): Promise<WarmTask | undefined> {
    const { executables, sandbox } = this.#options;
    const { shared, view } = this.#folder;
    const server = serverCommand(stages, executables, shared);
    if (server === undefined) return undefined;
    await this.#folder.create();
    const open = runPlanOf(server, shared, 0);
    const plan = await sandbox?.confine(open, {
      programs: [],
      inputs: [],
      outputs: [shared],
      view: { source: view, path: dirname(task.path), inputs: task.visibleFiles.inputs },
    }) ?? open;
    // A task whose videos are in another mounted folder needs another sandbox.
    if (!isDeepStrictEqual(this.#running?.plan, plan)) await this.#start(plan);
    if (sandbox !== undefined) await this.#folder.show(task, task.visibleFiles.inputs);
    const output = sandbox && task.output;
    return {
      stages: clientStages(stages, server, { folder: shared, output }),
      folder: shared,
      pid: this.pid,
    };
  }

  async #start(plan: RunPlan): Promise<void> {
    await this.#end();
    await this.#folder.create();
    const { process, listening } = await WarmProcess.start(plan, this.#folder);
    this.#follow(process, plan);
    const failed = process.ended.then((fault) => {
      throw new Error(fault ?? "Python ended during its start");
    });
    await within(Promise.race([listening, failed]), LISTEN_MS, "Python did not start in time");
  }

  #follow(process: WarmProcess, plan?: RunPlan): void {
    const running = { process, ...(plan !== undefined && { plan }) };
    const job = this.#job;
    this.#running = running;
    process.ended.then((fault) => {
      if (this.#running !== running) return;
      this.#running = undefined;
      if (this.#job === job) this.#fault ??= fault;
      if (!this.#isBusy) this.#tidy(() => this.#end());
    });
  }

  async #end(): Promise<void> {
    await this.#running?.process.end();
    this.#running = undefined;
    await removeTree(this.#folder.path);
  }

  #tidy(work: () => Promise<void>): Promise<void> {
    return this.#enqueue(work).catch(this.#options.warn);
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = Promise.allSettled([result]);
    return result;
  }
}
