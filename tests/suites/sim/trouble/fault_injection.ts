/**
 * Runs the fault phase of one room: draws the faults from its seed, and keeps workers and clients
 * busy meanwhile.
 */

import { isJobId } from "../../../../lib/base/id.ts";
import { below, pick, type Random, SeededRandom, shuffle } from "../../../../lib/base/random.ts";
import type { CurrentJob } from "../../../../lib/protocol/worker/worker.ts";
import type { SimTime } from "../base/timeline.ts";
import type { World } from "../world/world.ts";
import { cutInTwo, drawFaults } from "./faults.ts";
import { SILENT_FAULTS } from "./silent_faults.ts";
import { TwoTongues } from "./two_tongues.ts";

/**
 * Some rooms are partitioned for longer than a worker remembers dead peers, on top of the other
 * faults.
 */
const LONG_CUT = { share: 0.05, durationMs: 100_000 };
/**
 * In some rooms the server is periodically unreachable but keeps its state. An outage may be
 * shorter or longer than its 60 s timeout for silent sockets.
 */
const OUTAGE = { share: 0.2, durationMs: 70_000, everyMs: 60_000 };
/**
 * In some rooms one worker, usually the first, is unreachable for all others until the fault phase
 * ends.
 */
const UNREACHABLE_SHARE = 0.1;
/** In some rooms a key repeatedly sends conflicting changes to the two halves of the room. */
const TWO_TONGUES = { share: 0.25, everyMs: 8_000 };
/** In some rooms most machines, but never all, are permanently removed in quick succession. */
const REPLACED = { share: 0.15, withinMs: 2_000 };

/** In some rooms the network has faults that it reports to nobody. */
const SILENT = { share: 0.4, everyMs: 30_000 };

export interface FaultInjectionOptions {
  readonly seed: number;
  readonly random: Random;
  readonly world: World;
  /** Receives a description of each fault as it starts. */
  readonly note: (what: string) => void;
}

export class FaultInjection {
  readonly #seed: number;
  readonly #random: Random;
  readonly #world: World;
  readonly #note: (what: string) => void;
  #isOver = false;
  #jobs = 0;

  constructor({ seed, random, world, note }: FaultInjectionOptions) {
    this.#seed = seed;
    this.#random = random;
    this.#world = world;
    this.#note = note;
  }

  /** Runs the fault phase. No new fault starts after this returns. */
  run(): void {
    const world = this.#world;
    const { timeline } = world;
    const random = this.#random;
    // A separate generator leaves the seeds of other rooms unchanged.
    const chance = new SeededRandom(this.#seed ^ 0x10c6);
    const isLongCut = chance.next() < LONG_CUT.share;
    const until = 20_000 + 60_000 * random.next() + (isLongCut ? LONG_CUT.durationMs : 0);
    if (isLongCut) timeline.after(20_000 * chance.next(), () => cutInTwo(world, chance, until));
    if (chance.next() < OUTAGE.share) {
      const again = () => {
        if (this.#isOver) return;
        this.#note("strikes: server unreachable");
        world.serverUnreachable(OUTAGE.durationMs * chance.next());
        timeline.after(OUTAGE.everyMs * chance.next(), again);
      };
      timeline.after(OUTAGE.everyMs * chance.next(), again);
    }
    for (const machine of world.machines) {
      timeline.after(
        random.next() < 0.2 ? until * random.next() : 2_000 * random.next(),
        () => world.start(machine),
      );
    }
    this.#loseForGood(until);
    using tongues = new TwoTongues(world);
    this.#lieAgain(tongues, new SeededRandom(this.#seed ^ 0x2709));
    this.#failSilently(new SeededRandom(this.#seed ^ 0x511e));
    world.client.start();
    this.#workAgain(until);
    this.#botherAgain();
    for (const fault of drawFaults(random)) {
      this.#note(`fault: ${fault.name}, ${fault.wild > 1 ? "wild" : "mild"}`);
      const again = () => {
        if (this.#isOver) return;
        this.#note(`strikes: ${fault.name}`);
        fault.strike(world, random);
        timeline.after(2 * fault.everyMs * random.next(), again);
      };
      timeline.after(2 * fault.everyMs * random.next(), again);
    }
    timeline.run(until);
    this.#isOver = true;
  }

  /** Injects the faults that are permanent or last for the whole phase. */
  #loseForGood(until: SimTime): void {
    const { machines, timeline } = this.#world;
    // A separate generator leaves the seeds of other rooms unchanged.
    const chance = new SeededRandom(this.#seed ^ 0x60e5);
    if (chance.next() < UNREACHABLE_SHARE) {
      const machine = chance.next() < 0.7 ? machines[0] : pick(machines, chance);
      if (machine !== undefined) {
        this.#note(`${machine.peerId} is reached by no other worker`);
        this.#world.unreachable(machine, until);
      }
    }
    if (chance.next() >= REPLACED.share) return;
    const most = Math.min(machines.length - 1, Math.floor(machines.length / 2) + 1);
    const lost = shuffle(machines, chance).slice(0, most + below(machines.length - most, chance));
    const atMs = (until - REPLACED.withinMs) * chance.next();
    for (const machine of lost) {
      timeline.after(atMs + REPLACED.withinMs * chance.next(), () => {
        this.#note(`${machine.peerId} is gone for good`);
        this.#world.takeAway(machine);
      });
    }
  }

  #failSilently(chance: Random): void {
    if (chance.next() >= SILENT.share) return;
    for (const [name, strike] of Object.entries(SILENT_FAULTS)) {
      const wild = pick([0, 1, 4], chance) ?? 0;
      const again = () =>
        this.#world.timeline.after(2 * SILENT.everyMs * chance.next(), () => {
          if (this.#isOver) return;
          this.#note(`strikes: ${name}`);
          strike(this.#world, chance, wild);
          again();
        });
      if (wild > 0) again();
    }
  }

  #lieAgain(tongues: TwoTongues, chance: Random): void {
    if (chance.next() >= TWO_TONGUES.share) return;
    const again = () => {
      if (this.#isOver) return;
      this.#note("strikes: two tongues");
      tongues.speak(chance);
      this.#world.timeline.after(2 * TWO_TONGUES.everyMs * chance.next(), again);
    };
    this.#world.timeline.after(2 * TWO_TONGUES.everyMs * chance.next(), again);
  }

  #workAgain(until: SimTime): void {
    const { timeline, lives, workshop } = this.#world;
    // In a room with jobs, only the jobs set a status.
    if (timeline.now >= until || workshop !== undefined) return;
    const life = pick(
      lives.filter((one) => one.state === "running" && one.status !== "left"),
      this.#random,
    );
    if (life !== undefined) {
      if (life.status === "available") life.work("busy", this.#newJob());
      else life.work("available", null);
    }
    timeline.after(6_000 * this.#random.next(), () => this.#workAgain(until));
  }

  /**
   * Periodically kills, revives or idles a client, withdraws its job, or kills a trainer or a busy
   * worker.
   */
  #botherAgain(): void {
    const { queuers, timeline, workshop } = this.#world;
    const random = this.#random;
    // Drawing a number here would change the seeds of rooms without a queue.
    if (queuers.length === 0 || this.#isOver) return;
    const queuer = pick(queuers, random);
    if (queuer === undefined) return;
    const strike = [
      () => queuer.kill(),
      () => queuer.revive(),
      () => queuer.withdraw(),
      () => queuer.idle(30_000),
      () => workshop?.killTrainer(),
      () => this.#killAtJob(),
    ][below(6, random)];
    strike?.();
    timeline.after(5_000 * random.next(), () => this.#botherAgain());
  }

  #killAtJob(): void {
    const { machines } = this.#world;
    const random = this.#random;
    const atJob = machines.filter(({ life }) => life?.jobService?.jobs[0] !== undefined);
    const machine = pick(atJob, random);
    if (machine === undefined) return;
    machine.life?.kill(random.next() < 0.3);
    this.#world.startLater(machine, 100 + 5_000 * random.next());
  }

  #newJob(): CurrentJob {
    const job_id = `job-${String(++this.#jobs).padStart(8, "0")}`;
    const client_id = this.#world.machines[0]?.peerId;
    if (!isJobId(job_id) || client_id === undefined) {
      throw new Error(`Expected a job, got ${job_id}`);
    }
    return { job_id, client_id };
  }
}
