/**
 * One job under the real `RunGuard` and `Standby`, on machines that die, reboot, are preempted and cut off, with a
 * laptop that opens and closes. Claims reach the others late. What must hold:
 *
 *  1. A run that is in reach and well is not replaced, and no run is replaced by one that does not exist.
 *  2. A restart has a higher number than the run it replaces, and a finished run is repeated only on request.
 *  3. The laptop leaves a restart to a keeper in reach. In a calm room at most one run trains or offers results.
 *  4. In a calm room a run that trains has a copy elsewhere, and a job that has a copy trains or is finished.
 *  5. No keeper drops the only copy of a job that is not over.
 *  6. In the end the laptop has the results, no trainer runs, and no copy is left.
 */

import { below, pick, SeededRandom } from "../../../lib/base/random.ts";
import { RunGuard } from "../../../lib/job/failover/run_guard.ts";
import { Standby, type StandbyAction } from "../../../lib/job/failover/standby.ts";
import type { RunRef } from "../../../lib/protocol/job/run_claim.ts";
import { MANDATE, type SimCopy, SimMachine, type SimRun } from "./sim_machine.ts";

const TICK_MS = 5_000;
const TROUBLE_TICKS = 90;
const TICKS_MAX = 400;
/** Until everybody has heard of a change, and acted on it. */
const SETTLE_TICKS = 5;
/** Until a job has moved, or a keeper was passed over and the next has its copy. */
const REPAIR_TICKS = 24;

/** The code under test. */
export interface FailoverCode {
  readonly RunGuard: typeof RunGuard;
  readonly Standby: typeof Standby;
}

/** Runs one seed. Gives what went wrong, if anything. */
export function simulateFailover(
  seed: number,
  code: FailoverCode = { RunGuard, Standby },
): string | undefined {
  return new FailoverWorld(seed, code).run();
}

class FailoverWorld {
  readonly #code: FailoverCode;
  readonly #random: SeededRandom;
  readonly #machines: SimMachine[];
  readonly #epochsMax: number;
  /** When each run was last reachable, and training or finished. */
  readonly #wellAt = new Map<SimRun, number>();
  readonly #laptop: SimCopy;
  #isOpen = false;
  #wasAsked = false;
  #fetchedAt: number | undefined;
  #tick = 0;
  #troubleAt = 0;
  #restartAt = 0;
  #violation: string | undefined;

  constructor(seed: number, code: FailoverCode) {
    const random = this.#random = new SeededRandom(seed);
    const first = new SimMachine(0);
    const odd = new SimMachine(1);
    const others = Array.from({ length: below(4, random) }, (_, n) => new SimMachine(n + 2));
    odd.isFull = below(4, random) === 0;
    odd.isForger = below(4, random) === 0;
    this.#code = code;
    this.#machines = [first, odd, ...others];
    this.#epochsMax = 20 + below(80, random);
    this.#laptop = this.#copyOf(undefined, this.#start(first, 1, 0));
  }

  get #runs(): SimRun[] {
    return this.#machines.flatMap(({ runs }) => runs);
  }

  run(): string | undefined {
    while (this.#violation === undefined && ++this.#tick < TICKS_MAX) {
      if (this.#tick < TROUBLE_TICKS && below(10, this.#random) === 0) this.#trouble();
      if (this.#tick === TROUBLE_TICKS) {
        for (const machine of this.#machines) this.#mend(machine);
      }
      if (this.#tick >= TROUBLE_TICKS + 2 * REPAIR_TICKS) this.#isOpen = true;
      this.#gossip();
      for (const run of this.#runs) this.#train(run);
      for (const machine of this.#machines) if (machine.isUp) this.#step(machine);
      if (this.#isOpen && this.#fetchedAt === undefined) this.#stepLaptop();
      this.#judge();
      const restAt = Math.max(this.#fetchedAt ?? Infinity, TROUBLE_TICKS) + SETTLE_TICKS;
      if (this.#tick > restAt) break;
    }
    this.#require(this.#fetchedAt !== undefined, "the results never came home");
    this.#require(this.#runs.every(({ trainer }) => trainer !== "training"), "a trainer is left");
    this.#require(this.#machines.every(({ copy }) => copy === undefined), "a copy is left");
    return this.#violation;
  }

  #trouble(): void {
    const training = this.#runs.filter(({ trainer }) => trainer === "training").map(({ machine }) =>
      machine
    );
    const machine = pick([...training, ...training, ...this.#machines], this.#random);
    if (machine === undefined) return;
    this.#troubleAt = this.#tick;
    const fault = pick(["power", "preempt", "crash", "cut", "laptop"], this.#random);
    if (fault === "laptop") this.#isOpen = !this.#isOpen;
    else if (!machine.isReachable) this.#mend(machine);
    else if (fault === "cut") machine.side = 1;
    else {
      // After a crash of the worker alone its trainer goes on.
      for (const run of machine.runs) {
        if (fault !== "crash" && run.trainer === "training") run.trainer = "killed";
      }
      machine.isUp = fault === "preempt";
    }
  }

  /** A worker that is started again knows what it wrote down, and nothing else. */
  #mend(machine: SimMachine): void {
    this.#troubleAt = this.#tick;
    machine.side = 0;
    if (machine.isUp) return;
    machine.isUp = true;
    machine.seen.clear();
    const options = { self: machine.id, mandate: MANDATE, wantsKeeper: true };
    for (const run of machine.runs) {
      run.guard = new this.#code.RunGuard({ ...options, memory: run.guard.memory });
    }
    const { copy } = machine;
    if (copy) copy.standby = new this.#code.Standby({ ...options, memory: copy.standby.memory });
  }

  #gossip(): void {
    for (const from of this.#machines) {
      const { entry } = from;
      for (const { id, side, seen } of this.#machines) {
        if (id !== from.id && this.#tick % 2 === 1 && below(2, this.#random) === 0) continue;
        const last = seen.get(from.id);
        if (from.isUp && from.side === side) seen.set(from.id, entry);
        else if (last !== undefined) seen.set(from.id, { ...last, alive: false });
      }
    }
  }

  #train(run: SimRun): void {
    if (run.trainer === "training" && ++run.epochs >= this.#epochsMax) run.trainer = "finished";
    if (!run.machine.isUp) return;
    const stamp = { job_id: MANDATE.job_id, attempt: run.ref.number, sequence: 1, duration_ms: 0 };
    if (run.trainer === "killed") run.guard.hear({ type: "job_lost", ...stamp, reason: "" });
    if (run.trainer === "finished") {
      run.guard.hear({ type: "job_done", ...stamp, results: { files: [] }, stopped_early: false });
    }
    // In every second tick all claims arrive.
    if (this.#tick % 2 === 0 && run.machine.isReachable && counts(run)) {
      this.#wellAt.set(run, this.#tick);
    }
  }

  #step(machine: SimMachine): void {
    const workers = [...machine.seen.values()];
    for (const run of machine.runs) {
      if (run.guard.step(workers, false, this.#tick * TICK_MS)) run.trainer = "killed";
      this.#require(this.#find(run.guard.memory.run) !== undefined, "replaced by a forged run");
    }
    const asking = this.#runs.find(({ guard: { memory }, machine: { isReachable } }) =>
      isReachable && memory.state === "running" && memory.keeper === machine.id
    );
    if (asking && machine.isReachable && !machine.isFull) {
      machine.copy ??= this.#copyOf(machine, asking);
    }
    const { copy } = machine;
    if (copy === undefined) return;
    const action = copy.standby.step(
      machine.isReachable ? workers : undefined,
      this.#tick * TICK_MS,
    );
    this.#perform(copy, action);
    if (action.type !== "drop") return;
    machine.copy = undefined;
    const isSafe = this.#fetchedAt !== undefined || this.#machines.some(({ copy }) => copy);
    this.#require(isSafe, "the only copy is dropped");
  }

  #stepLaptop(): void {
    const { standby } = this.#laptop;
    const reached = this.#machines.filter(({ isReachable }) => isReachable);
    this.#wasAsked = true;
    standby.want();
    const listed = this.#machines.map(({ entry, isReachable: alive }) => ({ ...entry, alive }));
    const action = standby.step(listed, this.#tick * TICK_MS);
    this.#perform(this.#laptop, action);
    if (action.type === "defer") {
      const keeper = reached.find(({ id }) => id === action.to);
      this.#require(keeper !== undefined, "nobody restarts the job: its keeper is away");
      keeper?.copy?.standby.want();
    }
    const run = this.#find(standby.memory.run);
    if (action.type !== "copy" || run?.guard.memory.state !== "done") return;
    run.guard.delivered();
    this.#fetchedAt = this.#tick;
  }

  #perform(copy: SimCopy, action: StandbyAction): void {
    const run = this.#find(copy.standby.memory.run);
    if (run === undefined) return this.#require(false, "a keeper believes in a forged run");
    if (action.type === "copy" && run.machine.isReachable) copy.epochs = run.epochs;
    if (action.type !== "restart") return;
    const { number } = action;
    const awayTicks = this.#tick - (this.#wellAt.get(run) ?? 0);
    const isGone = awayTicks * TICK_MS >= MANDATE.grace_ms - 2 * TICK_MS;
    this.#require(!counts(run) || isGone, "a run that is well is replaced");
    this.#require(number > run.ref.number, "a number is used again");
    this.#require(this.#wasAsked || !copy.standby.memory.is_done, "a finished run is repeated");
    const hasKeeper = this.#machines.some(({ isReachable, copy }) => isReachable && copy);
    this.#require(copy !== this.#laptop || !hasKeeper, "two keepers restart the job");
    const free = this.#machines.filter(({ isReachable, runs }) =>
      isReachable &&
      runs.every(({ trainer, ref }) => trainer !== "training" && ref.number !== number)
    );
    const machine = pick(free, this.#random);
    if (machine !== undefined) copy.standby.learn(this.#start(machine, number, copy.epochs).ref);
  }

  #judge(): void {
    const calmTicks = this.#tick - Math.max(this.#troubleAt, this.#restartAt);
    const reached = this.#machines.filter(({ isReachable }) => isReachable);
    const [run, ...others] = reached.flatMap(({ runs }) => runs.filter(counts));
    if (calmTicks > SETTLE_TICKS) this.#require(others.length === 0, "two runs count");
    if (calmTicks <= REPAIR_TICKS || this.#fetchedAt !== undefined) return;
    const able = reached.filter((machine) => machine !== run?.machine && !machine.isFull);
    const copies = able.flatMap(({ copy }) => copy ?? []);
    if (run?.trainer === "training") {
      this.#require(able.length === 0 || copies.length > 0, "a run has no keeper");
    } else if (run === undefined && copies.length > 0) {
      this.#require(
        copies.some(({ standby }) => standby.memory.is_done),
        "nobody restarts the job",
      );
    }
  }

  #start(machine: SimMachine, number: number, epochs: number): SimRun {
    const ref = { number, tag: machine.tag };
    const memory = { state: "running", run: ref, keeper: null } as const;
    const guard = new this.#code.RunGuard({
      self: machine.id,
      mandate: MANDATE,
      wantsKeeper: true,
      memory,
    });
    const run: SimRun = { ref, machine, guard, epochs, trainer: "training" };
    machine.runs.push(run);
    this.#wellAt.set(run, this.#restartAt = this.#tick);
    return run;
  }

  #copyOf(keeper: SimMachine | undefined, { ref: run, epochs }: SimRun): SimCopy {
    const memory = { run, is_done: false };
    return {
      epochs,
      standby: new this.#code.Standby({ self: keeper?.id, mandate: MANDATE, memory }),
    };
  }

  #find({ number, tag }: RunRef): SimRun | undefined {
    return this.#runs.find(({ ref }) => ref.number === number && ref.tag === tag);
  }

  #require(holds: boolean, otherwise: string): void {
    if (!holds) {
      this.#violation ??= `Failover, after ${this.#tick * TICK_MS / 1000} s: ${otherwise}`;
    }
  }
}

/** Whether a run trains, or offers results, as far as its worker knows. */
function counts({ guard: { memory: { state } } }: SimRun): boolean {
  return state === "running" || state === "done";
}
