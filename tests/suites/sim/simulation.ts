/**
 * Simulates a room for one seed, in the manner of TigerBeetle's VOPR. The invariants must hold
 * during a fault phase, and the room must converge in time during the quiet phase that follows.
 */

import { below, type Random, SeededRandom } from "../../../lib/base/random.ts";
import type { Effect } from "../../../lib/mesh/step/effect.ts";
import type { Input } from "../../../lib/mesh/step/input.ts";
import type { Reconnection } from "../../../lib/net/core/reconnection.ts";
import type { WorkerList } from "../../../lib/protocol/worker/query.ts";
import type { JobEffect } from "../../../lib/worker/core/jobs/job_effect.ts";
import type { JobInput } from "../../../lib/worker/core/jobs/job_input.ts";
import { Digest } from "./base/digest.ts";
import type { Question } from "./client/asking_client.ts";
import type { LinkQuestion } from "./client/caller.ts";
import type { ClientJobFactory } from "./client/job_errand.ts";
import type { JobsFactory } from "./job/job_surroundings.ts";
import { watchedBy, type WatchedJobService } from "./job/job_watcher.ts";
import type { ServerOptions } from "./network/signal_server.ts";
import { AdminReferee } from "./referee/admin_referee.ts";
import { pending, unnoticedDeathIn } from "./referee/convergence.ts";
import { JobReferee, type JobTally } from "./referee/job_referee.ts";
import { LivenessReferee } from "./referee/liveness_referee.ts";
import { QueueReferee } from "./referee/queue_referee.ts";
import { Referee } from "./referee/referee.ts";
import { unrestIn } from "./referee/unrest.ts";
import { Violation } from "./referee/violation.ts";
import { Trace } from "./trace.ts";
import { FaultInjection } from "./trouble/fault_injection.ts";
import { recover } from "./trouble/recovery.ts";
import { drawGpuMemory } from "./world/machine.ts";
import type { NodeFactory } from "./world/surroundings.ts";
import type { WorkerLife } from "./world/worker_life.ts";
import { World } from "./world/world.ts";

/**
 * The time allowed for all workers to detect a death, absent other faults. Detection takes 5.5 s,
 * and delayed messages can make the dead worker look alive once more.
 */
const DEATH_KNOWN_MS = 13_500;
/** How long a converged room is observed, after `SETTLE_MS` to finish what it was doing. */
const REST_MS = 8_000;
const SETTLE_MS = 4_000;
/** The interval between inspections of all nodes. */
const INSPECT_MS = 500;

export interface SimulationOptions {
  readonly seed: number;
  /** The number of machines. By default, the seed chooses 2 to 10. */
  readonly workers?: number | undefined;
  /** Receives each line of the trace. */
  readonly trace?: (line: string) => void;
  readonly createNode?: NodeFactory;
  readonly Reconnection?: typeof Reconnection;
  readonly createRooms?: ServerOptions["createRooms"];
  /** The number of clients that submit jobs. By default, the seed chooses 0, 4 or 8. */
  readonly queuers?: number;
  readonly createJobs?: JobsFactory;
  readonly createClientJob?: ClientJobFactory;
}

/** The outcome of one seed. */
export interface Outcome {
  readonly seed: number;
  /** A description of the violation, if any. */
  readonly violation: string | undefined;
  readonly virtualMs: number;
  readonly messages: number;
  readonly bytes: number;
  /** Identical for the same seed and code. */
  readonly digest: string;
  /** The virtual time from the end of the faults to convergence. */
  readonly convergedMs: number | undefined;
  readonly jobs: JobTally;
}

/** Runs one seed. Automerge must be ready. */
export function simulate(options: SimulationOptions): Outcome {
  const simulation = new Simulation(options);
  return simulation.run();
}

class Simulation {
  readonly #seed: number;
  readonly #random: Random;
  readonly #world: World;
  readonly #referee: Referee;
  readonly #adminReferee: AdminReferee;
  readonly #livenessReferee = new LivenessReferee(() => this.#world);
  readonly #queueReferee: QueueReferee;
  readonly #jobReferee: JobReferee;
  readonly #digest = new Digest();
  readonly #trace: Trace;
  #phase: "trouble" | "quiet" | "rest" = "trouble";
  #convergedMs: number | undefined;

  constructor(options: SimulationOptions) {
    const { seed, workers, trace, createNode, createRooms, createJobs, createClientJob } = options;
    this.#seed = seed;
    this.#random = new SeededRandom(seed);
    this.#referee = new Referee(() => this.#world);
    this.#adminReferee = new AdminReferee(() => this.#world);
    this.#queueReferee = new QueueReferee(() => this.#world);
    this.#jobReferee = new JobReferee(() => this.#world.timeline.now);
    const count = this.#random.next() < 0.1
      ? 7 + below(4, this.#random)
      : 2 + below(5, this.#random);
    this.#world = new World({
      seed: seed ^ 0x5eed,
      gpuMemoryMb: drawGpuMemory(workers ?? count, this.#random),
      hasSeveralGpus: seed % 3 === 1,
      hasPorts: seed % 4 === 2,
      Reconnection: options.Reconnection,
      latencyMs: [0.3, 1, 5, 40][below(4, this.#random)] ?? 1,
      watcher: this,
      clientWatcher: this,
      // A separate generator leaves the seeds of rooms without a queue unchanged.
      queuers: options.queuers ?? [0, 0, 4, 8][below(4, new SeededRandom(seed ^ 0x9e0e))] ?? 0,
      jobWatcher: watchedBy(this.#jobReferee, (service, input, effects) => {
        this.#jobStepped(service, input, effects);
      }),
      serverSent: (message) => this.#adminReferee.serverSent(message),
      createRooms,
      createJobs,
      createClientJob,
      ...(createNode === undefined ? {} : { createNode }),
    });
    this.#trace = new Trace(this.#world.timeline, trace);
  }

  run(): Outcome {
    let violation: string | undefined;
    try {
      this.#inTrouble();
      this.#inQuiet();
      this.#atRest();
    } catch (error) {
      if (error instanceof Violation) violation = error.message;
      else violation = `Threw ${error instanceof Error ? error.stack : String(error)}`;
    }
    const { timeline, wire } = this.#world;
    this.#world.dispose();
    return {
      seed: this.#seed,
      violation: violation === undefined
        ? undefined
        : `${violation} (${this.#phase}, ${(timeline.now / 1000).toFixed(1)} s)`,
      virtualMs: timeline.now,
      ...wire.totals,
      // The digest covers every message as well as every step.
      digest: this.#digest.add(wire.digest).hex,
      convergedMs: this.#convergedMs,
      jobs: this.#jobReferee.tally,
    };
  }

  stepped(life: WorkerLife, input: Input, effects: readonly Effect[]): void {
    const at = this.#world.timeline.now;
    this.#digest.add(`${at} ${life.name} ${input.type} ${effects.length}`);
    for (const effect of effects) {
      this.#digest.add(effect.type);
      if (effect.type === "send") {
        this.#digest.add(effect.message.type);
      }
      const unrest = this.#phase === "rest" ? unrestIn(effect) : undefined;
      if (unrest !== undefined) {
        const cause = input.type === "server_said" ? input.message.type : input.type;
        throw new Violation(`${life.name} ${unrest} in a room at rest, after ${cause}`);
      }
    }
    this.#trace.stepped(life.name, input, effects);
    this.#referee.stepped(life, input, effects);
    this.#adminReferee.stepped(life, input);
    this.#queueReferee.stepped(life, effects);
  }

  #jobStepped(service: WatchedJobService, input: JobInput, effects: readonly JobEffect[]): void {
    const at = this.#world.timeline.now;
    this.#digest.add(`${at} ${service.name} ${input.type} ${effects.length}`);
    this.#trace.jobStepped(service.name, input, effects);
    for (const effect of effects) {
      if (effect.type !== "prepare") continue;
      const job = { job_id: effect.jobId, ...effect.owner };
      this.#queueReferee.jobTaken(this.#world.worker(service.name), job, effect.slots);
    }
  }

  #inTrouble(): void {
    this.#inspectAgain();
    const note = (what: string) => this.#trace.note(what);
    new FaultInjection({ seed: this.#seed, random: this.#random, world: this.#world, note }).run();
  }

  #inQuiet(): void {
    this.#phase = "quiet";
    this.#trace.note("quiet");
    this.#convergedMs = recover(this.#world, this.#random);
  }

  #atRest(): void {
    this.#trace.note("rest");
    // Allow time for workers that died during the faults to be forgotten, and for their links to
    // expire.
    const { timeline } = this.#world;
    timeline.run(timeline.now + SETTLE_MS);
    this.#phase = "rest";
    timeline.run(timeline.now + REST_MS);
    this.#referee.inspect();
    this.#adminReferee.inspect();
    const { linked } = this.#world.client;
    const reason = pending(this.#world) ?? this.#jobReferee.unrest(this.#jobServices) ??
      (linked ? undefined : "The client has no link");
    if (reason !== undefined) throw new Violation(`No rest after all: ${reason}`);
  }

  linkAnswerDue(question: LinkQuestion): void {
    const atRest = this.#phase === "rest";
    this.#referee.judgeLink(question, atRest);
    if (atRest && question.answer !== undefined) this.#checkList(question.answer, question.worker);
  }

  answerDue(question: Question): void {
    this.#referee.judge(question);
    if (this.#phase !== "rest") return;
    if (question.answer === undefined) {
      throw new Violation(`A client was not answered at rest (${question.refusal ?? "silence"})`);
    }
    this.#checkList(question.answer, "The admin");
  }

  /** Checks that an answer in a converged room lists every live worker. */
  #checkList({ workers }: WorkerList, asked: string): void {
    const living = workers.filter((worker) => worker.alive).map((worker) => worker.peer_id);
    const missing = this.#world.lives.find((life) => !living.includes(life.peerId));
    if (missing !== undefined) throw new Violation(`${asked} does not list ${missing.name}`);
  }

  /** The job services of all live workers. */
  get #jobServices(): WatchedJobService[] {
    return this.#world.lives.flatMap(({ jobService }) => jobService ?? []);
  }

  #inspectAgain(): void {
    this.#referee.inspect();
    this.#adminReferee.inspect();
    this.#livenessReferee.inspect();
    this.#queueReferee.inspect();
    this.#jobReferee.inspect(this.#jobServices);
    this.#checkDeaths();
    this.#world.timeline.after(INSPECT_MS, () => this.#inspectAgain());
  }

  /**
   * Checks that deaths are detected in time. This also applies in the fault phase, once no other
   * fault has been active for a while.
   */
  #checkDeaths(): void {
    const { timeline, wellSince } = this.#world;
    const before = timeline.now - DEATH_KNOWN_MS;
    const unnoticed = wellSince < before ? unnoticedDeathIn(this.#world, before) : undefined;
    if (unnoticed !== undefined) {
      throw new Violation(`Not within ${DEATH_KNOWN_MS} ms: ${unnoticed}`);
    }
  }
}
