/**
 * Simulates fifty clients that race for the slots of ten workers, three of which have several GPUs.
 * Links stall and break, clients and workers crash, workers drain and reboot, trainers are killed and GPUs
 * fail. The invariants are in `job_referee.ts`.
 */

import type { LinkId } from "../../../../lib/base/id.ts";
import { below, pick, SeededRandom } from "../../../../lib/base/random.ts";
import { ClientJob } from "../../../../lib/remote/core/client_job.ts";
import type { JobMessage } from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import { WorkerJobs } from "../../../../lib/worker/core/jobs/worker_jobs.ts";
import { Timeline } from "../base/timeline.ts";
import type { ClientJobFactory } from "../client/job_errand.ts";
import type { JobsFactory } from "../job/job_surroundings.ts";
import { JobReferee, type JobTally } from "../referee/job_referee.ts";
import { Violation } from "../referee/violation.ts";
import { JobClient } from "./job_client.ts";
import { JobWorker } from "./job_worker.ts";
import type { RaceLine } from "./race_line.ts";

const WORKERS = 10;
const CLIENTS = 50;
/** The durations of the fault phase, and of the quiet phase in which everything must finish. */
const TROUBLE_MS = 180_000;
const QUIET_MS = 120_000;

/** The interval between inspections of all workers. */
const INSPECT_MS = 500;

export interface JobRaceOptions {
  readonly seed: number;
  readonly createJobs?: JobsFactory;
  readonly createClientJob?: ClientJobFactory;
}

/** The outcome of a race. */
export interface JobRace extends JobTally {
  readonly violation: string | undefined;
}

/** The shared state of a race. */
export class JobWorld {
  readonly timeline = new Timeline();
  readonly random: SeededRandom;
  readonly referee = new JobReferee(() => this.timeline.now);
  readonly createJobs: JobsFactory;
  readonly createClientJob: ClientJobFactory;
  readonly workers: readonly JobWorker[];
  readonly #clients: readonly JobClient[];
  readonly #lineOf = new Map<LinkId, RaceLine>();

  constructor({ seed, createJobs, createClientJob }: JobRaceOptions) {
    this.random = new SeededRandom(seed);
    this.createJobs = createJobs ?? ((options) => new WorkerJobs(options));
    this.createClientJob = createClientJob ?? ((options) => new ClientJob(options));
    this.workers = Array.from({ length: WORKERS }, (_, n) => new JobWorker(n, this));
    this.#clients = Array.from({ length: CLIENTS }, (_, n) => new JobClient(n, this));
  }

  /** Whether the fault phase is still running. */
  get isTrouble(): boolean {
    return this.timeline.now < TROUBLE_MS;
  }

  /** Registers a new link. */
  open(linkId: LinkId, line: RaceLine): void {
    this.#lineOf.set(linkId, line);
  }

  /** Sends a worker's message to the client at the other end of the link. */
  tell(linkId: LinkId, message: JobMessage | TransferMessage): void {
    this.#lineOf.get(linkId)?.tell(linkId, message);
  }

  /** Breaks all links of a worker whose process has died. */
  cutOff(worker: JobWorker): void {
    for (const { lines } of this.#clients) for (const line of lines) line.lose(worker);
  }

  run(): JobRace {
    let violation: string | undefined;
    try {
      for (const client of this.#clients) client.begin();
      this.#trouble();
      this.#inspectAgain();
      this.timeline.run(TROUBLE_MS + QUIET_MS);
      violation = this.referee.unrest(this.#jobServices) ?? this.#unheard;
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      violation = error.message;
    }
    return { violation, ...this.referee.tally };
  }

  /** Describes a client that follows a job but never received its end, if any. */
  get #unheard(): string | undefined {
    const client = this.#clients.find(({ follows }) => follows !== undefined);
    return client && `${client.peerId} waits for ${client.follows}`;
  }

  get #jobServices() {
    return this.workers.flatMap(({ jobService }) => jobService === undefined ? [] : [jobService]);
  }

  #inspectAgain(): void {
    this.referee.inspect(this.#jobServices);
    this.timeline.after(INSPECT_MS, () => this.#inspectAgain());
  }

  /** Injects a random fault every few seconds. */
  #trouble(): void {
    this.timeline.after(500 + below(2_500, this.random), () => {
      if (!this.isTrouble) return;
      const what = this.random.next();
      const worker = pick(this.workers, this.random);
      if (what < 0.25) worker?.crash(what < 0.1);
      else if (what < 0.35) worker?.drain();
      else if (what < 0.5) worker?.killTrainer();
      else if (what < 0.65) worker?.failGpu();
      else if (what < 0.75) worker?.reboot();
      else pick(this.#clients, this.random)?.crash();
      this.#trouble();
    });
  }
}

/** Runs one race. The same seed gives the same outcome. */
export function race(options: JobRaceOptions): JobRace {
  return new JobWorld(options).run();
}
