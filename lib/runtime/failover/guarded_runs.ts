/** The runs on this worker whose jobs may move, those of its earlier lives among them. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { JobId, PeerId } from "../../base/id.ts";
import { type Clock, MINUTE_MS } from "../../base/time.ts";
import type { JobEffect } from "../../job/worker/job_effect.ts";
import { claimLine, ENDED_CLAIMS } from "../../protocol/job/run_claim.ts";
import { JobArchive } from "../jobs/job_archive.ts";
import type { BackgroundTasks } from "../system/background_tasks.ts";
import { GuardedRun } from "./guarded_run.ts";

/** The runs of one worker. */
export class GuardedRuns {
  readonly #self: PeerId;
  readonly #clock: Clock;
  readonly #archive: JobArchive;
  readonly #runs = new Map<JobId, GuardedRun>();
  readonly #failing = new WeakSet<GuardedRun>();
  #prunedAt = -Infinity;

  constructor({ self, folder, clock }: { self: PeerId; folder: string; clock: Clock }) {
    this.#self = self;
    this.#clock = clock;
    this.#archive = new JobArchive(join(folder, "jobs"), join(folder, "parts"));
  }

  /** All of them, the one that started, ended or was delivered last first. */
  get all(): GuardedRun[] {
    return [...this.#runs.values()].reverse();
  }

  /** What the room is told of them. */
  get claims(): string[] {
    const lines = (states: readonly string[]) =>
      this.all.flatMap(({ guard: { claim }, spec }) =>
        claim && states.includes(claim.state) ? claimLine(this.#self, claim, spec.run.mandate) : []
      );
    return [
      ...lines(["running"]),
      ...ENDED_CLAIMS.flatMap(({ states, max }) => lines(states).slice(0, max)),
    ];
  }

  /** The run of that id. */
  get(runId: JobId): GuardedRun | undefined {
    return this.#runs.get(runId);
  }

  /** Reads those of earlier lives. One that cannot be read is logged and left out. */
  async load(tasks: BackgroundTasks): Promise<void> {
    const runs: GuardedRun[] = [];
    for (const folder of await this.#archive.all()) {
      try {
        const run = await GuardedRun.load(this.#self, folder);
        if (run !== undefined) runs.push(run);
      } catch (error) {
        tasks.warn("The state of a run cannot be read", error, folder.jobId);
      }
    }
    runs.sort((one, other) => one.startedAtMs - other.startedAtMs);
    for (const run of runs) this.#putFirst(run);
  }

  /** Saves all runs and offers their checkpoints. A failure is logged once and retried at the next call. */
  async sync(tasks: BackgroundTasks): Promise<void> {
    for (const run of this.all) {
      try {
        await run.sync();
        this.#failing.delete(run);
      } catch (error) {
        if (this.#failing.has(run) || isRemoved(run)) continue;
        this.#failing.add(run);
        tasks.warn("Cannot save the state or checkpoint of a run", error, run.folder.jobId);
      }
    }
    if (this.#clock.now() - this.#prunedAt < MINUTE_MS) return;
    this.#prunedAt = this.#clock.now();
    for (const { folder } of this.all.filter(isRemoved)) this.#runs.delete(folder.jobId);
  }

  /** The owner has fetched what `run` wrote. */
  delivered(run: GuardedRun): void {
    run.guard.delivered();
    this.#putFirst(run);
  }

  /** Takes in what the worker does about its jobs. Gives whether a run has started or ended by it. */
  observe(effect: JobEffect): boolean {
    if (effect.type === "note") {
      const run = this.#runs.get(effect.event.job_id);
      run?.hear(effect.event);
      if (run === undefined || !("duration_ms" in effect.event)) return false;
      this.#putFirst(run);
      return true;
    }
    if (effect.type !== "run" || effect.spec.run === undefined) return false;
    if (effect.told !== undefined && this.#runs.has(effect.jobId)) return false;
    const { jobId, spec, spec: { run } } = effect;
    const nowMs = this.#clock.wallMs();
    const folder = this.#archive.folderOf(jobId);
    this.#putFirst(GuardedRun.begin(this.#self, folder, { ...spec, run }, nowMs));
    return true;
  }

  /** Its keeper has to hear the news, however many runs have started after it. */
  #putFirst(run: GuardedRun): void {
    this.#runs.delete(run.folder.jobId);
    this.#runs.set(run.folder.jobId, run);
  }
}

/** An ended run is remembered for as long as the retention rule keeps its folder. */
function isRemoved({ guard, folder }: GuardedRun): boolean {
  return guard.memory.state !== "running" && !existsSync(folder.path);
}
