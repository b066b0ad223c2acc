/** Decides when a worker stops serving: on a signal, at its manager's request, or after a failure. */

import type { Log } from "../base/log.ts";
import { onAbort } from "../os/deadline.ts";
import type { JobHost } from "./job_host.ts";
import { shutdownMessage, shutdownNotice, type ShutdownPolicy } from "./jobs/shutdown_policy.ts";
import type { WorkerBase } from "./worker_base.ts";
import { WorkerDeparture } from "./worker_departure.ts";
import type { WorkerOptions } from "./worker_options.ts";

/** The notice for a job's followers when the server refuses its worker. */
const REFUSED_NOTICE =
  "The worker has lost access to the room and will stop after this job finishes";

export class WorkerShutdown {
  readonly departure: WorkerDeparture;
  /** Settling it ends {@linkcode WorkerShutdown.wait}. */
  readonly over: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #options: WorkerOptions;
  readonly #jobs: JobHost;
  readonly #log: Log;
  readonly #ended: AbortSignal;

  /** @param ended Ends a handover that is still running. */
  constructor(
    options: WorkerOptions,
    { base: { log }, jobs }: { readonly base: WorkerBase; readonly jobs: JobHost },
    ended: AbortSignal,
  ) {
    const { folder, waits, signal } = options;
    const { failover, service: jobService, slots } = jobs;
    const jobIds = () => slots.jobIds;
    this.#options = options;
    this.#jobs = jobs;
    this.#log = log;
    this.#ended = ended;
    this.departure = new WorkerDeparture({
      failover,
      jobService,
      folder,
      log,
      waits,
      signal,
      jobIds,
    });
  }

  /** Whether the trainers keep running, for the worker's next start. */
  get leavesJobs(): boolean {
    return this.#options.leaving.job === "stays" && !this.#options.secondInterrupt.aborted;
  }

  /**
   * Resolves once the worker has drained and handed over, or was interrupted a second time.
   *
   * @throws {Failure} If it has lost access to the room, or its manager has failed.
   */
  async wait(): Promise<void> {
    const { signal, secondInterrupt, leaving } = this.#options;
    using _first = onAbort(signal, () => {
      this.#log.write("info", shutdownMessage(leaving, this.#jobs.slots.jobIds));
      this.begin(shutdownNotice(leaving), leaving);
    });
    // This one stays, so that an interrupt during the last steps is logged too.
    onAbort(secondInterrupt, () => {
      const message = "The worker was asked again, and is exiting now";
      this.#log.write("info", message, { event: "stop_forced" });
      this.over.resolve();
    });
    await this.over.promise;
  }

  /** @param notice Tells the followers of running jobs what will happen to them. */
  begin(notice: string, policy: ShutdownPolicy): void {
    this.departure.shutDown(notice, policy, this.#ended).then(this.over.resolve, this.over.reject);
  }

  /** A running job and its client need no server, so they finish first. */
  async failAfterJobs(failure: Error): Promise<void> {
    await this.departure.drain(REFUSED_NOTICE);
    this.over.reject(failure);
  }

  /** Logs what only this worker has, once `watching` can no longer report a drain. */
  async reportLastCopies(watching: Promise<void>): Promise<void> {
    const reported = watching.then(() => this.departure.end());
    await this.#options.waits.step("the list of what only this worker has", reported);
  }
}
