/**
 * Simulates a client in the race. It asks workers for a slot until one accepts, follows its job to
 * the end, and repeats.
 */

import { isJobId, isPeerId, type JobId, type PeerId } from "../../../../lib/base/id.ts";
import { below, pick } from "../../../../lib/base/random.ts";
import { SimClock } from "../base/sim_clock.ts";
import { questionId, REATTACH_MS } from "../client/job_errand.ts";
import { JobOwner } from "../client/job_owner.ts";
import { ClientReferee } from "../referee/client_referee.ts";
import type { JobWorld } from "./job_world.ts";
import { RaceLine } from "./race_line.ts";

const PAUSE_MS_MAX = 5_000;
const DOWN_MS_MAX = 20_000;
/** The longest delay before a client changes its mind about a job. */
const REGRET_MS_MAX = 8_000;
/** The interval between attempts to reattach. */
const LOOK_EVERY_MS = 2_000;

export class JobClient {
  readonly #number: number;
  readonly #world: JobWorld;
  readonly #referee: ClientReferee;
  readonly #line: RaceLine;
  readonly #terminalLine: RaceLine;
  #jobs = 0;
  #owner: JobOwner | undefined;
  #isDown = false;

  constructor(number: number, world: JobWorld) {
    this.#number = number;
    this.#world = world;
    this.#referee = new ClientReferee(() => world.timeline.now, REATTACH_MS);
    const peerId = this.#peerId("laptop");
    this.#line = new RaceLine(peerId, world, {
      opened: () => this.#owner?.errand?.opened(),
      closed: () => this.#owner?.errand?.closed(),
      heard: (message) => {
        world.referee.overheard(peerId, message);
        this.#owner?.errand?.hear(message);
        const what = world.random.next();
        if (what < 0.02) this.#owner?.end(world.random.next() < 0.5 ? "cancel" : "stop");
        else if (what < 0.07) this.#pry();
      },
    });
    this.#terminalLine = new RaceLine(this.#peerId("terminal"), world, {
      opened: () => this.#owner?.terminal?.opened(),
      closed: () => this.#owner?.terminal?.closed(),
      heard: (message) => this.#owner?.terminal?.hear(message),
    });
  }

  get peerId(): PeerId {
    return this.#line.peerId;
  }

  /** Its current job, if any. */
  get jobId(): JobId | undefined {
    return this.#owner?.jobId;
  }

  /** Its current job, once a worker has accepted it. */
  get follows(): JobId | undefined {
    return this.#owner?.isSettled === true ? this.#owner.jobId : undefined;
  }

  /** Its connections, each with at most one link. */
  get lines(): readonly RaceLine[] {
    return [this.#line, this.#terminalLine];
  }

  /** Submits a job after a random pause. */
  begin(): void {
    const { random, timeline } = this.#world;
    const owner = this.#owner;
    timeline.after(below(PAUSE_MS_MAX, random), () => {
      if (this.#owner === owner && !this.#isDown) this.#goSomewhere();
    });
  }

  /** Kills or hangs the process. Its successor reattaches to the job or submits another. */
  crash(): void {
    if (this.#isDown) return;
    const { random, timeline } = this.#world;
    this.#isDown = true;
    const isRemembered = this.#owner?.kill() === true;
    const hangs = random.next() < 0.2;
    for (const line of this.lines) hangs ? line.freeze() : line.hangUp();
    timeline.after(below(DOWN_MS_MAX, random), () => {
      this.#isDown = false;
      if (isRemembered && random.next() < 0.8) return this.#stay();
      this.#owner = undefined;
      this.begin();
    });
  }

  /** Keeps reattaching to the job, or submits it if no worker has it yet. */
  #stay(): void {
    const owner = this.#owner;
    if (owner?.isSettled !== true) return this.begin();
    owner.comeBack();
    this.#world.timeline.after(LOOK_EVERY_MS, () => {
      if (this.#owner === owner && !this.#isDown) this.#stay();
    });
  }

  #goSomewhere(): void {
    const { isTrouble, random, timeline, workers } = this.#world;
    if (!isTrouble) return;
    const worker = pick(workers.filter(({ seemsFree }) => seemsFree), random);
    // No worker is free, so try again later.
    if (worker === undefined) return this.begin();
    const owner = this.#owner ??= this.#newOwner();
    owner.bringTo(worker.peerId);
    if (random.next() > 0.05) return;
    timeline.after(below(REGRET_MS_MAX, random), () => {
      if (this.#owner === owner && !owner.isSettled && !this.#isDown) owner.giveUp();
    });
  }

  /** Tries to follow, cancel or fetch another client's job. */
  #pry(): void {
    const { random } = this.#world;
    const job_id = pick(this.#line.worker?.jobIds ?? [], random);
    if (job_id === undefined || job_id.startsWith(`job-${letters(this.#number)}`)) return;
    const type = pick(["job_follow", "job_cancel", "job_fetch"] as const, random);
    const request = { request_id: questionId(0), job_id };
    if (type === "job_fetch") this.#line.say({ type, job_id });
    else if (type === "job_cancel") this.#line.say({ type, ...request });
    else this.#line.say({ type: "job_follow", ...request, after_sequence: 0 });
  }

  #newOwner(): JobOwner {
    const { createClientJob, random, referee: watcher, timeline } = this.#world;
    const clock = new SimClock(timeline, `client${this.#number}`);
    return new JobOwner({
      jobId: this.#newJob(),
      needs: { gpus: random.next() < 0.2 ? 2 : 1, min_gpu_memory_mb: below(3, random) * 8_000 },
      line: this.#line,
      terminalLine: this.#terminalLine,
      createClientJob,
      referee: this.#referee,
      watcher,
      now: () => clock.now(),
      after: (delayMs, action) => timeline.after(delayMs, action),
      settled: () => {},
      rejected: () => this.begin(),
      over: () => {
        this.#owner = undefined;
        this.begin();
      },
    });
  }

  #newJob(): JobId {
    const jobId = `job-${letters(this.#number)}${letters(this.#jobs++)}`;
    if (!isJobId(jobId)) throw new Error(`Expected a job id, got ${jobId}`);
    return jobId;
  }

  #peerId(process: string): PeerId {
    const peerId = `${process}${this.#number}-${letters(this.#number).repeat(2)}`;
    if (!isPeerId(peerId)) throw new Error(`Expected a peer id, got ${peerId}`);
    return peerId;
  }
}

/** Encodes a number as ten letters. */
function letters(number: number): string {
  return [...String(number).padStart(10, "0")].map((digit) => "abcdefghij"[Number(digit)]).join("");
}
