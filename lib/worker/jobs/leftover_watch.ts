/**
 * Blocks a slot until a job's leftovers are gone: a trainer that cannot be followed, processes that
 * survive SIGKILL, or GPU memory. It kills nothing of a run that was followed to its end.
 */

import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import type { RunFolder } from "../../files/jobs/run_folder.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import { pause } from "../../os/pause.ts";
import { groupMembers, isGroupGone } from "../../os/platform/process_group.ts";
import { isPidReused } from "../../os/process_identity.ts";
import type { JobInput } from "../core/jobs/job_input.ts";
import { settled } from "../trainer/job_process.ts";
import { type EndedJob, type JobGpu, slotsIn } from "./job_gpu.ts";
import type { UnreadableJob } from "./job_recovery.ts";

/** Polling interval. Higher: a freed GPU is noticed later; lower: more driver queries. */
const POLL_MS = 10 * SECOND_MS;

export interface LeftoverWatchOptions {
  readonly log: Log;
  /** The GPU of each slot. Absent if no driver is queried. */
  readonly gpus?: readonly JobGpu[] | undefined;
  /** Overrides the polling interval. */
  readonly leftoverLookMs?: number | undefined;
}

/** Returns a description of what is still left, or `undefined` if it is gone. */
type LeftoverCheck = () => Promise<string | undefined>;

export class LeftoverWatch {
  readonly #options: LeftoverWatchOptions;
  readonly #tasks: BackgroundTasks;
  readonly #dispatch: (input: JobInput) => void;
  readonly #stopped = new AbortController();

  constructor(
    options: LeftoverWatchOptions,
    tasks: BackgroundTasks,
    dispatch: (input: JobInput) => void,
  ) {
    this.#options = options;
    this.#tasks = tasks;
    this.#dispatch = dispatch;
  }

  /**
   * Waits for a finished job to release its resources. If something remains after the timeout,
   * returns its description and blocks the job's slots, also across restarts.
   *
   * @param keepsModel Leaves its GPU to {@linkcode clearModel}.
   * @param isGpuLost Skips the wait, because a failed GPU releases nothing.
   */
  async clear(
    { jobId, run }: JobFolder,
    { keepsModel = false, isGpuLost = false } = {},
  ): Promise<string | undefined> {
    const options = { keepsModel, ...(isGpuLost && { waitMs: 0 }) };
    const holder = await this.#guarded(jobId, () => this.#holderOf(jobId, run, options));
    if (holder === undefined) return undefined;
    await this.#obstruct(jobId, run, holder, () => this.#recheck(jobId, run));
    await this.#guarded(jobId, () => run.writeLeftover(holder));
    return holder;
  }

  /** Does the same for a model that was kept on a slot's GPU after `jobId`, and is now unloaded. */
  async clearModel(
    jobId: JobId,
    slot: number,
    ended: Omit<EndedJob, "waitMs">,
  ): Promise<string | undefined> {
    const gpu = this.#options.gpus?.[slot];
    if (gpu === undefined || this.#stopped.signal.aborted) return undefined;
    const check = (waitMs?: number) =>
      this.#guarded(jobId, () => gpu.holderOf(jobId, { ...ended, waitMs }));
    const holder = await check();
    if (holder !== undefined) this.#block(jobId, [slot], holder, () => check(0));
    return holder;
  }

  /** Checks a leftover that was recorded before a restart. */
  async takeUp({ jobId, run }: JobFolder): Promise<void> {
    const holder = await this.#guarded(jobId, async () => {
      return await run.leftover() === undefined ? undefined : await this.#recheck(jobId, run);
    });
    if (holder !== undefined) {
      await this.#obstruct(jobId, run, holder, () => this.#recheck(jobId, run));
    }
  }

  /** Blocks the slots of an unreadable job, which cannot be followed, while its trainer runs. */
  async watchUnreadable({ folder: { jobId, run }, why }: UnreadableJob): Promise<void> {
    const check = async () => {
      if (await run.isSupervised()) {
        return `Process ${await pidOf(run)} is still running ${jobId}, which this worker cannot ` +
          `read (${why}); wait for it, or stop it on the worker with kill -TERM`;
      }
      return await this.#guarded(jobId, async () => {
        // A killed supervisor may have orphaned its trainer.
        if (await run.supervisor() !== undefined) await settled(run);
        return await this.#recheck(jobId, run);
      });
    };
    const holder = await check();
    if (holder !== undefined) await this.#obstruct(jobId, run, holder, check);
  }

  /** Describes what the run whose trainer is `pid` still uses of its GPUs after `waitMs`, if anything. */
  async gpuHolderOf(
    { jobId, run }: Pick<JobFolder, "jobId" | "run">,
    pid: number,
    waitMs: number | undefined,
  ): Promise<string | undefined> {
    const { gpus = [] } = this.#options;
    const plan = gpus.length === 0 ? undefined : await run.plan();
    if (plan === undefined) return undefined;
    const trainerPid = plan.warm_pid ?? pid;
    const ended = { trainerPid, usedBeforeMb: plan.gpu_memory_used_mb, waitMs };
    const holders = slotsIn(plan, gpus).map((slot) => gpus[slot]?.holderOf(jobId, ended));
    return (await Promise.all(holders)).find((holder) => holder !== undefined);
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** Blocks the slots that the job ran in, or all slots if those are unknown. */
  async #obstruct(
    jobId: JobId,
    run: RunFolder,
    reason: string,
    check: LeftoverCheck,
  ): Promise<void> {
    const plan = await this.#guarded(jobId, () => run.plan());
    const slots = plan === undefined ? [] : slotsIn(plan, this.#options.gpus);
    this.#block(jobId, slots, reason, check);
  }

  #block(jobId: JobId, slots: readonly number[], reason: string, check: LeftoverCheck): void {
    const { log, leftoverLookMs = POLL_MS } = this.#options;
    log.write("error", reason, { job_id: jobId });
    this.#dispatch({ type: "obstructed", by: jobId, reason, ...(slots.length > 0 && { slots }) });
    this.#tasks.begin("Cannot monitor a job's remaining processes", jobId, async () => {
      do {
        await pause(leftoverLookMs, this.#stopped.signal);
        if (this.#stopped.signal.aborted) return;
      } while (await check() !== undefined);
      log.write("info", "The job's remaining processes have exited", { job_id: jobId });
      this.#dispatch({ type: "cleared", by: jobId });
    });
  }

  /** A failed check is logged and does not block the slot. */
  async #guarded<T>(jobId: JobId, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      this.#tasks.warn("Cannot check a job's remaining processes", error, jobId);
      return undefined;
    }
  }

  /** Checks once without waiting. If the leftover is gone, its record is removed. */
  async #recheck(jobId: JobId, run: RunFolder): Promise<string | undefined> {
    const holder = await this.#holderOf(jobId, run, { waitMs: 0 });
    if (holder === undefined) await run.forgetLeftover();
    return holder;
  }

  /** @param waitMs Overrides the release timeout of `gpu_release.ts`. */
  async #holderOf(
    jobId: JobId,
    run: RunFolder,
    { waitMs, keepsModel }: { readonly waitMs?: number; readonly keepsModel?: boolean },
  ): Promise<string | undefined> {
    const trainer = await run.trainer();
    // After a reboot, the PID may belong to an unrelated process.
    if (trainer === undefined || await isPidReused(trainer)) return undefined;
    const { pid } = trainer;
    // Checking again may mean reading the state of every process on the machine.
    const end = waitMs === undefined ? await run.end() : undefined;
    const isKnownGone = end?.type === "exited" && end.is_group_gone;
    if (!isKnownGone && !await isGroupGone(pid)) {
      const pids = await groupMembers(pid);
      const who = pids.length === 0 ? `Processes of group ${pid}` : `Process ${pids.join(", ")}`;
      return `${who} of ${jobId} survived SIGKILL and may still be using the GPU; check ps -g ` +
        `${pid} on the worker`;
    }
    if (keepsModel) return undefined;
    // The memory that is now in use there belongs to the next job.
    return run.hasMark("on_cpu") ? undefined : await this.gpuHolderOf({ jobId, run }, pid, waitMs);
  }
}

/** Returns the trainer's PID for a message. */
async function pidOf(run: RunFolder): Promise<number | string> {
  try {
    return (await run.trainer())?.pid ?? "(unknown)";
  } catch {
    // This file may be the unreadable one.
    return "(unknown)";
  }
}
