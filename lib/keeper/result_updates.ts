/** Keeps the task records in step with the results on this worker: their success, download and damage. */

import type { JobId, PeerId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import type { VerdictEvent } from "../files/core/job_record.ts";
import type { BackgroundTasks } from "../os/background_tasks.ts";
import { systemClock } from "../os/clock.ts";
import type { ResourceLocks } from "../os/resource_locks.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { workersWith } from "./core/run_copies.ts";
import { fetchedRun, lostRun, runChange } from "./core/task_record.ts";
import type { Keeper } from "./keeper.ts";
import type { RunResults } from "./run_results.ts";
import type { TaskAdmission } from "./task_admission.ts";
import { type MandatedSpec, runEndOf } from "./task_order.ts";
import type { TaskStore } from "./task_store.ts";

export interface ResultUpdatesParts {
  readonly self: PeerId;
  readonly log: Log;
  readonly store: TaskStore;
  readonly keeper: Pick<Keeper, "scheduler" | "push">;
  readonly results: RunResults;
  readonly admission: Pick<TaskAdmission, "mayStore">;
  /** The locks on tasks whose files are arriving. */
  readonly arrivals: ResourceLocks;
  readonly background: BackgroundTasks;
  readonly stopped: AbortSignal;
  /** Shows the room to the scheduler, which does not watch it while it is idle. */
  refreshWorkers(): void;
}

/** The changes to the results that one worker holds. */
export class ResultUpdates {
  readonly #parts: ResultUpdatesParts;
  /** Tasks whose download has been noted in the folders of their runs. */
  readonly #marked = new Set<JobId>();
  /** Runs whose results are being read. */
  readonly #verifying = new Set<JobId>();

  constructor(parts: ResultUpdatesParts) {
    this.#parts = parts;
  }

  /** Records the success of a run on this worker, if the task's record has given it up as lost. */
  correctLoss(spec: MandatedSpec, success: VerdictEvent): void {
    const { self, keeper, admission } = this.#parts;
    const { number, mandate: { job_id: id } } = spec.run;
    const task = keeper.scheduler.get(id);
    const run = task && lostRun(task.record, { number, worker: self });
    if (run === undefined || !admission.mayStore(spec)) return;
    const record = runChange(run, { end: runEndOf(success, systemClock.wallMs()) });
    this.#parts.refreshWorkers();
    keeper.push({ type: "record_update", id, record });
  }

  /** Records that the owner has downloaded a run's files from this worker. */
  recordDownload(runId: JobId): void {
    const { self, store, keeper, results, arrivals, background } = this.#parts;
    const id = jobOfRunId(runId);
    const recording = arrivals.released([id]).then(async () => {
      const info = keeper.scheduler.get(id)?.info;
      // Any member can run and download a job of their own under this task's ID.
      if (info === undefined || await results.find(runId, info) === undefined) return;
      const runs = keeper.scheduler.get(id)?.record.runs
        .filter((run) => store.runId(id, run) === runId);
      const run = runs?.find((one) => workersWith(one).includes(self)) ?? runs?.at(-1);
      if (run === undefined) return;
      keeper.push({ type: "record_update", id, record: runChange(run, { is_fetched: true }) });
    });
    background.begin("Cannot record a download", runId, () => recording);
  }

  /** Checks a run's files after a failed download. If they are damaged, this copy counts as lost. */
  verify(runId: JobId): void {
    const { log, keeper, results, background, stopped } = this.#parts;
    const id = jobOfRunId(runId);
    const info = keeper.scheduler.get(id)?.info;
    if (info === undefined || this.#verifying.has(runId)) return;
    this.#verifying.add(runId);
    background.begin("Cannot verify a run's results", runId, async () => {
      const damaged = await results.setAsideDamaged(runId, info, stopped)
        .finally(() => this.#verifying.delete(runId));
      if (damaged.length === 0) return;
      const text = `The result ${damaged[0]} is damaged, so this worker's copy counts as lost`;
      log.write("warning", text, { event: "result_damaged", job_id: runId });
      this.#parts.refreshWorkers();
      keeper.push({ type: "check_copies", ids: [id] });
    });
  }

  /** Once the owner has the results from any worker, this worker's copy counts as spare. */
  markFetched(id: JobId): void {
    const { store, keeper: { scheduler }, results, background } = this.#parts;
    const task = scheduler.get(id);
    if (!task || !fetchedRun(task.record) || this.#marked.has(id)) return;
    if (scheduler.isAwaited(id)) return;
    this.#marked.add(id);
    background.begin("Cannot record a download", id, async () => {
      for (const run of task.record.runs) {
        const folder = (await results.find(store.runId(id, run), task.info))?.folder;
        if (folder && await folder.fetchedMs() === undefined) await folder.markFetched();
      }
    });
  }

  /** Drops what it knows of an expired task. */
  forget(id: JobId): void {
    this.#marked.delete(id);
  }
}
