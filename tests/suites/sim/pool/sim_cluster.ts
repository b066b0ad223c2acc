/** Simulates a batch cluster and the room of its workers, one second at a time. */

import { below, type Random } from "../../../../lib/base/random.ts";
import { type Allocation, hasEnded } from "../../../../lib/pool/core/allocation.ts";
import type { RoomWorker } from "../../../../lib/pool/core/demand.ts";
import { checkRetirement } from "../../../../lib/pool/core/lifetime.ts";
import type { Waiting } from "../../../../lib/protocol/worker/queue_message.ts";
import { request, worker } from "../../../pool/core/members.ts";

const LIFETIME = { timeLimitMs: 600_000, idleTimeoutMs: 40_000 };
/** How long a killed worker still looks alive. */
const DETECTION_S = 5;
/** How long an ended job stays listed, like Slurm's `MinJobAge`. */
const LISTED_S = 300;

/** A training, which resumes where it was interrupted. */
interface Training {
  readonly request: Waiting;
  leftS: number;
}

export interface BatchJob extends Allocation {
  state: Allocation["state"];
  /** When it entered its current state, in seconds. */
  since: number;
  /** Absent until its worker has joined. */
  worker?: { activeAt: number; silentUntil: number; training?: Training | undefined } | undefined;
}

export class SimCluster {
  nowS = 0;
  /** Whether trainings arrive and faults occur. */
  isTroubled = true;
  /** Whether workers die before they join. */
  isBroken = false;
  /** Starts that failed since a worker last joined. */
  failedStarts = 0;
  readonly queue: Training[] = [];
  /** Seats whose workers died without a goodbye, and when. */
  readonly dead = new Map<number, { atS: number; incarnation: number }>();
  #jobs: BatchJob[] = [];
  #lastId = 0;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Jobs that have not ended. */
  get active(): readonly BatchJob[] {
    return this.#jobs.filter((job) => !hasEnded(job));
  }

  /** The workers, as the room sees them. */
  get workers(): readonly RoomWorker[] {
    const living = this.active.flatMap(({ seat, since, worker: state }) => {
      if (state === undefined) return [];
      const current_job = state.training?.request ?? null;
      const status = current_job === null ? "available" : "busy";
      const alive = this.nowS >= state.silentUntil;
      return [worker(`slurm-${seat}`, {}, { status, current_job, alive, incarnation: since })];
    });
    const dead = [...this.dead].map(([seat, { atS, incarnation }]) =>
      worker(`slurm-${seat}`, {}, {
        status: "busy",
        incarnation,
        alive: this.nowS - atS < DETECTION_S,
      })
    );
    return [...living, ...dead];
  }

  /** Returns true about once in `times` calls, and never after the fault phase. */
  strikes(times: number): boolean {
    return this.isTroubled && below(times, this.#random) === 0;
  }

  list(): readonly Allocation[] {
    return this.#jobs.map(({ id, seat, state }) => ({ id, seat, state }));
  }

  submit(seat: number): string {
    const id = String(++this.#lastId);
    this.#jobs.push({ id, seat, state: "pending", since: this.nowS });
    return id;
  }

  cancel(id: string): void {
    const job = this.#jobs.find((job) => job.id === id);
    if (job?.state === "pending" || job?.state === "stuck") this.#move(job, "ended");
  }

  /** Advances by one second. */
  advance(): void {
    this.nowS++;
    this.#jobs = this.#jobs.filter((job) => !hasEnded(job) || this.nowS - job.since < LISTED_S);
    if (this.strikes(this.isBroken ? 600 : 1_500)) this.isBroken = !this.isBroken;
    if (this.strikes(300)) this.queue.pop();
    for (let count = this.strikes(200) ? 1 + below(6, this.#random) : 0; count > 0; count--) {
      this.queue.push({ request: request(++this.#lastId), leftS: 5 + below(150, this.#random) });
    }
    for (const job of this.active) {
      if (job.state === "running") this.#run(job);
      if (job.state !== "pending" || this.nowS - job.since < DETECTION_S) continue;
      if (this.strikes(800)) this.#move(job, "stuck");
      else if (below(40, this.#random) === 0) this.#move(job, "running");
    }
  }

  #run(job: BatchJob): void {
    const { nowS } = this;
    if (this.strikes(400)) {
      if (job.worker !== undefined && this.strikes(2)) {
        this.dead.set(job.seat, { atS: nowS, incarnation: job.since });
      }
      return this.#move(job, this.strikes(2) ? "pending" : "preempted");
    }
    if (job.worker === undefined) return this.#boot(job);
    const { worker } = job;
    if (this.strikes(500)) worker.silentUntil = nowS + 45;
    if (worker.training !== undefined) {
      worker.activeAt = nowS;
      if (--worker.training.leftS === 0) worker.training = undefined;
    }
    const ages = { ageMs: 1_000 * (nowS - job.since), idleMs: 1_000 * (nowS - worker.activeAt) };
    const end = checkRetirement(LIFETIME, ages);
    if (end === undefined) worker.training ??= this.queue.shift();
    else if (worker.training === undefined || end.drainMs === 0) this.#move(job, "ended");
  }

  #boot(job: BatchJob): void {
    if (below(8, this.#random) > 0) return;
    this.failedStarts = this.isBroken ? this.failedStarts + 1 : 0;
    if (this.isBroken) return this.#move(job, "ended");
    this.dead.delete(job.seat);
    job.worker = { activeAt: this.nowS, silentUntil: 0 };
  }

  #move(job: BatchJob, state: Allocation["state"]): void {
    if (job.worker?.training !== undefined) this.queue.unshift(job.worker.training);
    job.worker = undefined;
    job.state = state;
    job.since = this.nowS;
  }
}
