/** The runs on this worker that have a mandate: all active ones, and the latest of those that have ended. */

import { join } from "node:path";
import type { JobId, PeerId } from "../../base/id.ts";
import type { Clock } from "../../base/time.ts";
import { isVerdict } from "../../files/core/job_record.ts";
import { JobArchive } from "../../files/jobs/job_archive.ts";
import type { RoomKeeper } from "../../keeper/room_keeper.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import { mayExistSync } from "../../os/disk/existence.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { orderLimits } from "../../protocol/job/run.ts";
import { claimLine, ENDED_CLAIMS } from "../../protocol/job/run_claim.ts";
import type { JobEffect } from "../core/jobs/job_effect.ts";
import { GuardedRun } from "./guarded_run.ts";

export class GuardedRuns {
  readonly #self: PeerId;
  readonly #clock: Clock;
  readonly #archive: JobArchive;
  /** Ordered by when each last started, ended or was downloaded. */
  readonly #runs = new Map<JobId, GuardedRun>();
  readonly #failing = new WeakSet<GuardedRun>();

  constructor({ self, folder, clock }: { self: PeerId; folder: string; clock: Clock }) {
    this.#self = self;
    this.#clock = clock;
    this.#archive = new JobArchive(join(folder, "jobs"), join(folder, "parts"));
  }

  /** The claims that advertise the runs to the room. */
  get claims(): string[] {
    return this.#listed().map(({ claim, spec }) => claimLine(this.#self, claim, spec.run.mandate));
  }

  /** The runs that have results. After a start, and until the first `sync`, these are all on the disk. */
  get succeeded(): GuardedRun[] {
    return [...this.#runs.values()].filter((run) => run.success !== undefined);
  }

  get(runId: JobId): GuardedRun | undefined {
    return this.#runs.get(runId);
  }

  /** Reads the runs of earlier processes. One that cannot be read is logged and left out. */
  async load(tasks: BackgroundTasks): Promise<void> {
    const runs: GuardedRun[] = [];
    for (const folder of await this.#archive.all()) {
      try {
        const run = await outlastHiccup(() => GuardedRun.load(this.#self, folder));
        if (run !== undefined) runs.push(run);
      } catch (error) {
        tasks.warn("The state of a run cannot be read", error, folder.jobId);
      }
    }
    runs.sort((one, other) => one.startedAtMs - other.startedAtMs);
    for (const run of runs) this.#putLast(run);
  }

  /** Saves the runs and offers their checkpoints. A failure is logged once and retried at the next call. */
  async sync(
    tasks: BackgroundTasks,
    keeper: Pick<RoomKeeper, "isBackedUp" | "mayMove">,
  ): Promise<void> {
    const listed = new Set(this.#listed());
    for (const run of [...this.#runs.values()]) {
      const { jobId, path } = run.folder;
      try {
        const isRunning = run.state === "running";
        await run.sync(isRunning && keeper.isBackedUp(run.spec));
        if (isRunning && keeper.mayMove(run.spec)) run.markMovable();
        this.#failing.delete(run);
        if (!listed.has(run) && run.isSettled) this.#runs.delete(jobId);
      } catch (error) {
        // The retention rule has removed it.
        if (run.state !== "running" && !mayExistSync(path)) this.#runs.delete(jobId);
        else if (!this.#failing.has(run)) {
          this.#failing.add(run);
          tasks.warn("Cannot save the state or checkpoint of a run", error, jobId);
        }
      }
    }
  }

  /** The owner has downloaded a run's files. Returns whether that changes the claims. */
  delivered(runId: JobId): boolean {
    const run = this.#runs.get(runId);
    if (run?.state !== "done") return false;
    run.delivered();
    this.#putLast(run);
    return true;
  }

  /** Tracks runs from the job effects. Returns whether a run has started or ended. */
  observe(effect: JobEffect): boolean {
    if (effect.type === "dismiss") return this.#runs.delete(effect.jobId);
    if (effect.type === "note") {
      const run = this.#runs.get(effect.event.job_id);
      run?.onEvent(effect.event);
      if (run === undefined || !isVerdict(effect.event)) return false;
      this.#putLast(run);
      return true;
    }
    if (effect.type !== "run" || effect.spec.run === undefined) return false;
    if (effect.reported !== undefined && this.#runs.has(effect.jobId)) return true;
    const { jobId, spec, spec: { run } } = effect;
    const folder = this.#archive.folderOf(jobId);
    this.#putLast(GuardedRun.begin(this.#self, folder, { ...spec, run }, this.#clock.wallMs()));
    return true;
  }

  /** The finished runs of a batch are left out, because they would displace all others. */
  #listed(): GuardedRun[] {
    const all = [...this.#runs.values()].reverse().filter(({ state, spec }) =>
      state === "running" || state === "lost" || orderLimits(spec.run).count === 1
    );
    return [{ states: ["running"], max: Infinity }, ...ENDED_CLAIMS].flatMap(({ states, max }) =>
      all.filter(({ state }) => states.includes(state)).slice(0, max)
    );
  }

  #putLast(run: GuardedRun): void {
    this.#runs.delete(run.folder.jobId);
    this.#runs.set(run.folder.jobId, run);
  }
}
