/**
 * Simulates jobs under the real `TaskScheduler`, in a room whose machines crash, reboot, pause, fill up, are
 * wiped and lose their routes. After the faults, the room must finish its work without the owners, and
 * then converge with them. The invariants are in `plan_referee.ts`.
 */

import type { JobId } from "../../../../lib/base/id.ts";
import { pick } from "../../../../lib/base/random.ts";
import { DAY_MS, HOUR_MS, SECOND_MS } from "../../../../lib/base/time.ts";
import { SPARE_DAYS } from "../../../../lib/files/core/retention.ts";
import { ENDING_DAYS } from "../../../../lib/keeper/core/task_expiry.ts";
import { isClosedTask, isFinished, taskState } from "../../../../lib/keeper/core/task_record.ts";
import { parentJobId, taskIdIn, type TaskInfo } from "../../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../../lib/protocol/name/name.ts";
import type { SimTime } from "../base/timeline.ts";
import { Violation } from "../referee/violation.ts";
import { NETWORK_FAULTS, NetworkFaults } from "./network_faults.ts";
import { PLAN_CODE, type PlanCode } from "./plan_code.ts";
import { DEADLINE_DAYS, type History, PlanReferee, stateOn } from "./plan_referee.ts";
import { report } from "./plan_violation.ts";
import { type ReplacedWorld, replaceWorkers } from "./rolling_replacement.ts";
import { SimCommands } from "./sim_commands.ts";
import { hostId, type Role, SimHost } from "./sim_host.ts";
import { SimKeeper } from "./sim_keeper.ts";
import { SimRoom } from "./sim_room.ts";

const TROUBLE_S = 240;
/**
 * The time allowed for a calm room to finish. A worker that refused a task is asked again after 10
 * minutes.
 */
const CALM_S_MAX = 2_400;
/** A long absence. Every record of a closed task expires within it, and no result may. */
const LEAVE_DAYS = 200;
/** A run that starts or ends renews its job's deadline, but a room without faults needs few runs. */
const DEADLINES_MAX = 3;
const FAULTS = [
  ...["crash", "crash", "fuse", "fuse", "power", "reboot", "blackout", "pause"],
  ...["network", "network", "network", "network", "disk", "laptop"],
] as const;
/** For each task of a job, the numbers of the tasks that it depends on. */
const GRAPHS = [[[], [1]], [[], [], [1, 2]], [[], [1], [1, 2]], [[], [1], [1], []]];
const POOL_PROPERTIES = {
  pool: "Slurm",
  pool_status: "",
  pool_start_at_ms: null,
  pool_reason: null,
  pool_gpus: 1,
  pool_gpu_memory_mb: null,
};

/** Returns whether the laptops of a seed run the real follower. */
export function followsTasks(seed: number): boolean {
  return seed % 7 === 2 || seed % 7 === 4 || hasOnlyNetworkFaults(seed);
}

/** Returns whether a seed's machines are sound, so that the faults of its network have time to play out. */
export function hasOnlyNetworkFaults(seed: number): boolean {
  return seed % 11 < 3;
}

export interface PlanOptions {
  readonly seed: number;
  readonly code?: PlanCode;
  readonly trace?: ((line: string) => void) | undefined;
}

/** Returns whether a seed replaces all workers after the faults. */
export function replacesWorkers(seed: number): boolean {
  return seed % 7 === 5;
}

/** Returns whether a seed's replacements join late. The first 1,000 are left to the planted faults. */
export function joinsLate(seed: number): boolean {
  return replacesWorkers(seed) && seed > 1_000 && seed % 5 < 2;
}

/** Returns whether a seed's owner cancels whole batches from the second computer. */
export function cancelsBatches(seed: number): boolean {
  return seed > 1_000 && seed % 13 < 3;
}

/** Returns whether a seed's jobs mostly cannot move, and their workers fall silent while they run. */
export function silencesWorkers(seed: number): boolean {
  return seed > 1_000 && seed % 17 > 13;
}

/** Runs one seed. `virtualMs` excludes the days on which every machine is off. */
export function simulatePlans(
  options: PlanOptions,
): { violation: string | undefined; virtualMs: number; evictions: number } {
  const world = new PlanWorld(options);
  try {
    world.run();
    return { violation: undefined, virtualMs: world.virtualMs, evictions: world.referee.evictions };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    const violation = `Plans, at ${Math.floor(world.room.now / SECOND_MS)} s: ${error.message}`;
    return { violation, virtualMs: world.virtualMs, evictions: world.referee.evictions };
  }
}

class PlanWorld implements ReplacedWorld {
  readonly room: SimRoom;
  readonly code: PlanCode;
  readonly referee: PlanReferee;
  readonly keepers = new Map<SimHost, SimKeeper>();
  readonly viewLag: number;
  readonly joinsLate: boolean;
  virtualMs = 0;
  readonly #slurmWaitMs: number;
  /** When each pending seat starts. */
  readonly #pending = new Map<SimHost, SimTime>();
  readonly #busyAt = new Map<SimHost, SimTime>();
  /** The tasks whose results the owner never downloads. */
  readonly #neglected = new Set<JobId>();
  readonly #hasInputFaults: boolean;
  readonly #isReplaced: boolean;
  readonly #cancelsBatches: boolean;
  readonly #silencesWorkers: boolean;
  readonly #network: NetworkFaults;
  readonly #hasOnlyNetworkFaults: boolean;
  #isTroubled = true;
  /** Present if the laptops follow their tasks from the start, instead of only downloading them. */
  readonly #commands: SimCommands | undefined;
  #wantsResults: boolean;
  #jobs = 0;

  constructor({ seed, code = PLAN_CODE, trace }: PlanOptions) {
    const room = this.room = new SimRoom(seed, trace);
    this.code = code;
    this.#hasInputFaults = seed % 4 === 3;
    this.#isReplaced = replacesWorkers(seed);
    this.#cancelsBatches = cancelsBatches(seed);
    this.#silencesWorkers = silencesWorkers(seed);
    this.joinsLate = joinsLate(seed);
    this.referee = new PlanReferee(room);
    this.#network = new NetworkFaults(room, (action) => this.#later(action));
    this.#hasOnlyNetworkFaults = hasOnlyNetworkFaults(seed);
    room.hasLongRuns = this.#hasOnlyNetworkFaults || this.#silencesWorkers;
    room.needsServer = room.oneIn(3);
    this.#commands = followsTasks(seed) ? new SimCommands(this) : undefined;
    this.viewLag = room.between(1, 8);
    this.#slurmWaitMs = room.between(5, room.oneIn(3) ? 300 : 30) * SECOND_MS;
    this.#wantsResults = room.oneIn(2);
    const add = (name: string, role: Role, traits: Partial<SimHost["traits"]> = {}) =>
      room.hosts.push(new SimHost(name, role, { machine: name, ...traits }, room));
    const hasPool = room.oneIn(3);
    const workers = hasPool ? room.between(0, 2) : room.between(1, 4);
    for (let at = 1; at <= workers; at++) {
      add(`w${at}`, "worker", at === 2 && room.oneIn(4) ? { machine: "w1" } : {});
    }
    if (hasPool) {
      add("slurm", "pool", { properties: POOL_PROPERTIES });
      const properties = { started_by: hostId("slurm") };
      for (const seat of [1, 2]) add(`slurm-${seat}`, "seat", { properties });
    }
    add("ann", "laptop", { person: "ann" });
    add("desk", "desktop", { person: "ann" });
    if (room.oneIn(2)) add("bob", "laptop", { person: "bob" });
    for (const host of room.hosts) host.forgetsEarly = seed % 3 === 0 && !this.#isReplaced;
  }

  run(): void {
    const { room, referee } = this;
    this.#startAll(({ role }) => role !== "desktop" || this.#cancelsBatches || room.oneIn(3));
    this.#trouble();

    this.#phase("calm, without the owners");
    for (const host of this.#hosts(({ isClient }) => isClient)) this.crash(host);
    this.#network.repair();
    for (const host of room.hosts) this.#repair(host);
    if (room.oneIn(3)) this.#loseFinishedWork();
    if (this.#isReplaced) replaceWorkers(this);
    this.#await(() => referee.unfinished());
    if (room.oneIn(4)) this.#skipDays(room.between(1, ENDING_DAYS / 2 - 1));

    this.#phase("the second computer downloads");
    this.#wantsResults = true;
    this.#startAll(({ role }) => role === "desktop");
    this.#await(() => this.#undelivered("desktop"));
    if (room.oneIn(2)) this.#skipDays(room.between(SPARE_DAYS + 1, ENDING_DAYS / 2 - 1));

    this.#phase("the laptops return");
    const isFound = !room.oneIn(3);
    const lost = this.#hosts((host) => host.state === "lost" && room.host(host.id) === host);
    for (const host of isFound ? lost : []) host.state = "off";
    this.#startAll(() => true);
    this.#commands?.calm();
    this.#await(() =>
      this.#misreported() ?? this.#commands?.running() ?? this.#undelivered("laptop") ??
        referee.disagreement() ??
        this.#unrest()
    );

    this.#phase("the deadline passes");
    if (room.oneIn(20)) {
      room.takesRuns = false;
      this.#submit();
      for (let second = 0; second < 60; second++) this.tick();
    }
    for (let round = 1; this.#unfinished() !== undefined; round++) {
      this.#passDeadline();
      const { info, reason } = this.#unfinished() ?? {};
      if (info === undefined || reason === undefined) break;
      const isRenewed = room.wallMs < referee.deadlineMs(info);
      if (!isRenewed || round === DEADLINES_MAX) throw new Violation(reason);
    }

    this.#phase("the records expire");
    this.#skipDays(LEAVE_DAYS);
    if (this.#remembered() === undefined) return;
    // A worker that has found an old run in its folder records its end first, and forgets it afterwards.
    for (let second = 0; second < 60; second++) this.tick();
    this.#skipDays(1);
    const remembered = this.#remembered();
    if (remembered !== undefined) throw new Violation(remembered);
  }

  /** Describes the first task that a worker still has, although no download needs it. */
  #remembered(): string | undefined {
    for (const host of this.#hosts(({ state, isClient }) => state === "on" && !isClient)) {
      const tasks = [...host.journal.values()];
      const open = tasks.filter((task) => !isClosedTask(task) && task.record.runs.length > 0);
      const needed = new Set(open.flatMap(({ info }) => [info.id, ...info.after]));
      const task = tasks.find(({ info }) => info.model === undefined && !needed.has(info.id));
      if (task !== undefined) return `${host.name} never forgets ${task.info.id}`;
    }
    return undefined;
  }

  /** Ends a host's process. Its trainer may survive. */
  crash(host: SimHost, { isKilled = false } = {}): void {
    const { room } = this;
    const { work } = host;
    if (work && "host" in work && (isKilled || host.role === "seat")) room.endRun(work, "lost");
    if (isKilled) this.keepers.get(host)?.loseUnflushed();
    if (!this.keepers.delete(host)) return;
    room.note(`### ${host.name} goes down`);
    room.members.delete(host);
    host.state = "off";
    host.isDark = isKilled;
    host.unlinkedAt = room.now;
    for (const request of room.requests) if (request.from === host) room.withdraw(request);
    room.links.notice();
    if (host.role === "seat" && room.oneIn(2)) {
      for (const store of [host.journal, host.inputs, host.evicted, host.copies]) store.clear();
    }
    if (this.#isTroubled) this.#later(() => this.start(host));
  }

  start(host: SimHost): void {
    if (host.state !== "off" || (host.role === "seat" && !this.#pending.delete(host))) return;
    this.room.note(`### ${host.name} starts`);
    host.boot();
    const keeper = new SimKeeper(host, this);
    this.keepers.set(host, keeper);
    this.room.members.set(host, keeper);
    this.#busyAt.set(host, this.room.now);
    keeper.restore();
  }

  #startAll(isChosen: (host: SimHost) => boolean): void {
    for (const host of this.#hosts(isChosen)) if (host.role !== "seat") this.start(host);
  }

  #hosts(isChosen: (host: SimHost) => boolean): SimHost[] {
    return this.room.hosts.filter(isChosen);
  }

  #phase(name: string): void {
    this.room.note(`##### ${name}`);
  }

  /** Schedules the end of a fault, unless the fault phase is over by then. */
  #later(action: () => void): void {
    const { room } = this;
    const isLong = !room.oneIn(this.#hasOnlyNetworkFaults ? 6 : 2);
    room.timeline.after(room.between(500, isLong ? 120_000 : 20_000), () => {
      if (this.#isTroubled) action();
    });
  }

  #trouble(): void {
    const { room } = this;
    const submissions = Array.from(
      { length: room.between(1, 3) },
      () => room.between(0, room.oneIn(2) ? 20_000 : 200_000),
    );
    for (const at of submissions) room.timeline.at(at, () => this.#submit());
    // Most faults come soon after a submission, when the most can go wrong.
    const plan = (times: number, action: () => void) => {
      for (let left = times; left > 0; left--) {
        const at = (pick(submissions, room.random) ?? 0) +
          room.between(0, 2 ** room.between(this.#hasOnlyNetworkFaults ? 15 : 11, 18));
        if (at < TROUBLE_S * SECOND_MS) room.timeline.at(at, () => this.#isTroubled && action());
      }
    };
    plan(
      this.#hasOnlyNetworkFaults ? room.between(2, 6) : room.between(0, 16),
      () => this.#fault(),
    );
    if (!this.#cancelsBatches) {
      plan(room.between(this.#hasOnlyNetworkFaults ? -3 : -1, 3), () => this.#cancel());
    }
    plan(this.#hasOnlyNetworkFaults || room.oneIn(3) ? 0 : 1, () => this.#lose());
    plan(room.oneIn(4) ? 0 : room.between(2, 12), () => this.#exceedQuota());
    if (this.#hasInputFaults) plan(room.between(1, 4), () => this.#inputFault());
    if (this.#silencesWorkers) plan(room.between(3, 8), () => this.#silence());
    // A replacement begins while tasks are still waiting.
    const seconds = this.#isReplaced ? Math.max(...submissions) / SECOND_MS + 15 : TROUBLE_S;
    for (let second = 0; second < seconds; second++) this.tick();
    this.#isTroubled = false;
  }

  #submit(): void {
    const { room } = this;
    const laptop = pick(this.#hosts(({ role }) => role === "laptop"), room.random);
    const keeper = laptop?.state === "on" ? this.keepers.get(laptop) : undefined;
    if (laptop === undefined || keeper === undefined) return;
    const shape = pick(["single", "direct", "batch", "graph"] as const, room.random);
    const batch = Array.from({ length: shape === "batch" ? room.between(2, 5) : 1 }, () => []);
    const graph = shape === "graph" ? pick(GRAPHS, room.random) ?? [] : batch;
    const job = jobIdSchema.parse(`job-${String(++this.#jobs).repeat(12)}`);
    const pass = { name: laptop.traits.person ?? "", key: "", made_at: 0 };
    const mayMove = shape === "graph" || (this.#silencesWorkers ? room.oneIn(4) : !room.oneIn(6));
    const terms = {
      name: "",
      count: graph.length,
      submitted_at_ms: room.wallMs,
      runs_max: mayMove ? 30 : 1,
      needs: { runner: "demo", min_gpu_memory_mb: 0, worker: null },
      owner: { client_id: laptop.id, pass },
      kind: shape === "batch" ? "track" : "train",
      run_name: "",
      ...(!room.oneIn(4) && { can_resend: true } as const),
      grace_ms: (pick([2, 20, 60], room.random) ?? 0) * SECOND_MS,
    };
    room.note(`### ${laptop.name} submits ${job}: ${shape}, ${JSON.stringify(terms)}`);
    const isCancelled = this.#cancelsBatches && this.#isTroubled && shape === "batch";
    if (isCancelled) room.timeline.after(room.between(0, 15_000), () => this.#cancelBatch(job));
    for (const [at, after] of graph.entries()) {
      const id = graph.length === 1 ? job : taskIdIn(job, at + 1);
      const info: TaskInfo = { ...terms, id, after: after.map((number) => taskIdIn(job, number)) };
      if (room.oneIn(12)) room.doomed.add(id);
      if (shape !== "graph" && room.oneIn(8)) this.#neglected.add(id);
      if (shape === "direct") keeper.submitDirectly(info);
      else keeper.submit(info);
    }
  }

  #cancel(): void {
    const { room } = this;
    const client = pick(
      this.#hosts(({ isClient, state }) => isClient && state === "on"),
      room.random,
    );
    const keeper = client && this.keepers.get(client);
    const task = pick([...keeper?.scheduler.tasks ?? []], room.random);
    if (task === undefined || isClosedTask(task)) return;
    const request = room.oneIn(4) ? "stop" : "cancel";
    this.referee.of(task.info).isCancelled ||= request === "cancel";
    keeper?.step({ type: "record_update", id: task.info.id, record: { request } });
  }

  /** A worker freezes or is cut off while its trainer continues. Its user may then try to stop the run. */
  #silence(): void {
    const { room } = this;
    const busy = this.#hosts(({ state }) => state === "on")
      .flatMap(({ work }) => work !== undefined && "host" in work ? work : []);
    const run = pick(busy, room.random);
    if (run === undefined) return;
    room.note(`### ${run.host.name} falls silent`);
    if (room.oneIn(2)) this.#pause(run.host);
    else this.#network.strike(room.oneIn(4) ? "flap" : "cut", run.host);
    if (room.oneIn(2)) this.#later(() => this.#stop(run.info));
  }

  /** As `stop` does, a personal computer records the request unless it is too late for that. */
  #stop(info: TaskInfo): void {
    const { room } = this;
    const client = pick(
      this.#hosts(({ isClient, state, journal }) =>
        isClient && state === "on" && journal.has(info.id)
      ),
      room.random,
    );
    const keeper = client && this.keepers.get(client);
    const task = keeper?.scheduler.get(info.id);
    if (client === undefined || keeper === undefined || task === undefined) return;
    room.note(`### ${client.name} is asked to stop ${info.id}`);
    const isAccepted = this.code.mayContinue(task);
    if (isAccepted) {
      keeper.step({ type: "record_update", id: info.id, record: { request: "stop" } });
    }
    if (this.keepers.has(client)) this.referee.stopping(client, info, isAccepted);
  }

  #pause(host: SimHost): void {
    const { room } = this;
    const pausedAt = room.now;
    host.state = "paused";
    host.unlinkedAt = room.now;
    this.#later(() => {
      if (host.state !== "paused") return;
      if (room.now - pausedAt > 20 * SECOND_MS) host.returnedAt = room.now;
      room.note(`### ${host.name} resumes`);
      host.resume();
    });
  }

  /** The second computer lists the jobs, and cancels a batch of which it may know only a part. */
  #cancelBatch(job: JobId): void {
    const { room, referee } = this;
    const [desk] = this.#hosts(({ role, state }) => role === "desktop" && state === "on");
    const keeper = desk && this.keepers.get(desk);
    keeper?.list();
    desk?.after(room.between(500, 3_000), () => {
      const known = [...keeper?.scheduler.tasks ?? []]
        .filter(({ info }) => parentJobId(info.id) === job);
      const open = known.filter((task) => !isFinished(taskState(task))).map(({ info }) => info.id);
      if (!this.#isTroubled || open.length === 0) return;
      room.note(`### ${desk.name} cancels ${job}, and knows ${known.length} of its tasks`);
      referee.cancellingBatch(job, open);
      const record = { request: "cancel", job_request: "cancel" } as const;
      const inputs = open.map((id) => ({ type: "record_update", id, record } as const));
      keeper?.step({ type: "batch", inputs });
    });
  }

  #fault(): void {
    const { room } = this;
    const running = this.#hosts(({ state }) => state === "on");
    const busy = running.filter(({ work, inputs }) => work !== undefined || inputs.size > 0);
    const host = pick([...running, ...busy], room.random);
    const keeper = host && this.keepers.get(host);
    const fault = this.#hasOnlyNetworkFaults ? "network" : pick(FAULTS, room.random);
    if (host === undefined || keeper === undefined || fault === undefined) return;
    room.note(`### fault: ${fault}, ${host.name}`);
    switch (fault) {
      case "crash":
        return this.crash(host);
      case "fuse":
        keeper.fuse = room.between(1, 12);
        return;
      case "power":
        for (const one of this.#hosts(({ traits }) => traits.machine === host.traits.machine)) {
          this.crash(one, { isKilled: true });
        }
        return;
      case "reboot":
        return this.#hosts(({ traits }) => traits.machine === host.traits.machine)
          .forEach((one) => this.#shutDown(one));
      case "blackout":
        return room.hosts.forEach((one) => this.crash(one, { isKilled: true }));
      case "laptop":
        return this.#hosts(({ isClient }) => isClient).forEach((one) => this.crash(one));
      case "pause":
        return this.#pause(host);
      case "network": {
        const kind = pick(NETWORK_FAULTS, room.random) ?? "cut";
        room.note(`### network: ${kind}`);
        return this.#network.strike(kind, host);
      }
      case "disk":
        host.isFull = true;
        return room.oneIn(2) ? this.#later(() => host.isFull = false) : undefined;
      default:
        fault satisfies never;
    }
  }

  /** Ends a host's trainer and its process, in either order. Unlike a power cut, that loses no write. */
  #shutDown(host: SimHost): void {
    const { room } = this;
    const endTrainer = () => host.work && "host" in host.work && room.endRun(host.work, "lost");
    const endAll = () => {
      this.crash(host);
      endTrainer();
    };
    if (room.oneIn(2)) return endAll();
    endTrainer();
    host.after(room.between(0, 3_000), () => this.#isTroubled && endAll());
  }

  /** One keeper reaches its quota, or all do at once, as in a shared home folder. */
  #exceedQuota(): void {
    const { room } = this;
    const hosts = this.#hosts(({ isClient, state, inputs }) =>
      !isClient && state === "on" && inputs.size > 0
    );
    const chosen = pick(hosts, room.random);
    const isShared = room.oneIn(2);
    for (const host of hosts.filter((one) => isShared || one === chosen)) {
      room.note(`### ${host.name} reaches its quota`);
      this.keepers.get(host)?.evictInputs();
      if (!room.oneIn(3)) continue;
      host.isFull = true;
      this.#later(() => host.isFull = false);
    }
  }

  /** Unmounts a share or changes one task's inputs, on one host or on all. */
  #inputFault(): void {
    const { room } = this;
    const host = pick(this.#hosts(({ inputs }) => inputs.size > 0), room.random);
    const task = pick([...host?.journal.values() ?? []], room.random);
    if (host === undefined || task === undefined) return;
    const hosts = room.oneIn(2) ? [host] : room.hosts;
    const isOutage = room.oneIn(2);
    room.note(
      `### ${isOutage ? "outage" : `${task.info.id} changes`}: ${hosts.map(({ name }) => name)}`,
    );
    if (isOutage) {
      for (const one of hosts) one.isShareAway = true;
      return this.#later(() => hosts.forEach((one) => one.isShareAway = false));
    }
    this.referee.of(task.info).isSpoiled = true;
    for (const one of hosts) one.spoiled.add(task.info.id);
  }

  /** Wipes a worker, or loses a machine for good if another remains. A pool's seats are lost with it. */
  #lose(): void {
    const lasting = this.#hosts(({ role }) => role === "worker" || role === "pool");
    const chosen = pick(lasting, this.room.random);
    if (chosen?.role === "worker" && this.room.oneIn(2)) {
      const host = this.#wipe(chosen);
      return this.#later(() => this.start(host));
    }
    const lost = this.#hosts(({ traits, role }) =>
      traits.machine === chosen?.traits.machine || (role === "seat" && chosen?.role === "pool")
    );
    if (lasting.every((host) => lost.includes(host))) return;
    for (const host of lost) {
      this.crash(host, { isKilled: true });
      this.room.note(`### ${host.name} is lost`);
      host.state = "lost";
    }
  }

  /** Returns the host that takes the worker's place. */
  #wipe(worker: SimHost): SimHost {
    this.crash(worker, { isKilled: true });
    this.room.note(`### ${worker.name} is wiped`);
    worker.state = "lost";
    const host = worker.reinstalled();
    this.room.hosts.push(host);
    return host;
  }

  /** Once the room has done its work, one worker is reinstalled, or restarts without its runs' folders. */
  #loseFinishedWork(): void {
    const { room, referee } = this;
    this.#await(() => referee.unfinished());
    const workers = this.#hosts(({ role, state }) => role === "worker" && state === "on");
    const worker = pick(workers, room.random);
    if (worker === undefined) return;
    if (room.oneIn(3)) {
      this.crash(worker, { isKilled: true });
      room.note(`### the runs of ${worker.name} are wiped`);
      worker.runs.length = 0;
      worker.copies.clear();
      this.start(worker);
    } else this.start(this.#wipe(worker));
    referee.recount();
  }

  #repair(host: SimHost): void {
    const keeper = this.keepers.get(host);
    if (keeper !== undefined) keeper.fuse = Infinity;
    host.isFull = false;
    host.isShareAway = false;
    if (host.state === "paused") host.resume();
    if (!host.isClient && host.role !== "seat") this.start(host);
  }

  /** Turns all machines off for some days. They sweep their disks when they restart. */
  #skipDays(days: number): void {
    const { room } = this;
    const running = this.#hosts(({ state }) => state === "on");
    for (const host of running) this.crash(host, { isKilled: true });
    this.#pending.clear();
    room.timeline.run(room.now + days * DAY_MS);
    this.#startAll((host) => running.includes(host));
    this.tick();
  }

  /** Lets the deadline pass, and then the day for which a worker still waits. */
  #passDeadline(): void {
    const { room } = this;
    this.#skipDays(DEADLINE_DAYS + 1);
    for (let hour = 0; hour < 30 && this.#unfinished() !== undefined; hour++) {
      // A keeper takes a long gap between two steps for a suspension, and looks at the room again.
      for (let second = 0; second < 120; second++) this.tick();
      room.timeline.run(room.now + HOUR_MS);
      for (const [host, keeper] of this.keepers) {
        host.steadySince = room.now;
        keeper.lookAgain();
      }
    }
  }

  /** Describes the first task that has not finished on its laptop or on a worker, if any. */
  #unfinished(): { info: TaskInfo; reason: string } | undefined {
    for (const host of this.#hosts(({ state, role }) => state === "on" && role !== "desktop")) {
      const open = host.journal.values().find(({ info }) =>
        !isFinished(stateOn(host, info) ?? "queued")
      );
      if (open === undefined) continue;
      return { info: open.info, reason: report(9, open, `never finishes on ${host.name}`) };
    }
    return undefined;
  }

  #await(pending: () => string | undefined): void {
    for (let second = 0;; second += 5) {
      const reason = pending();
      if (reason === undefined) return;
      if (second >= CALM_S_MAX) throw new Violation(reason);
      for (let ticks = 0; ticks < 5; ticks++) this.tick();
    }
  }

  tick(): void {
    const { room, referee } = this;
    room.tick();
    this.virtualMs += SECOND_MS;
    referee.observe();
    for (const [host, keeper] of this.keepers) {
      if (host.state !== "on") continue;
      keeper.tick();
      if (!host.isClient || host.state !== "on") continue;
      if (room.oneIn(host.role === "desktop" ? 30 : 120)) keeper.list();
      const isWanted = (id: JobId) => !this.#neglected.has(id);
      if (this.#commands && host.role === "laptop") this.#commands.tick(host, keeper, isWanted);
      else if (this.#wantsResults) keeper.download(isWanted);
    }
    room.grant((...info) => referee.granted(...info));
    if (this.virtualMs % (5 * SECOND_MS) === 0) this.#runPool();
  }

  /** Starts as many seats as the pool needs, and stops idle ones. */
  #runPool(): void {
    const { room } = this;
    const { pool, now } = room;
    if (pool === undefined) return;
    const seats = this.#hosts(({ role }) => role === "seat");
    for (const seat of seats) {
      if (seat.work !== undefined) this.#busyAt.set(seat, now);
      if (now - (this.#busyAt.get(seat) ?? now) > 20 * SECOND_MS) this.crash(seat);
    }
    if (pool.state !== "on") return this.referee.demanded(undefined);
    const workers = room.workersAt(pool).map(({ entry }) => entry);
    const snapshot = { workers, waiting: room.queueAt(pool), workersMax: 10 };
    const needed = this.code.workersNeeded(snapshot, pool.entry);
    this.referee.demanded(this.#isTroubled || !room.takesRuns ? undefined : needed);
    for (const [at, seat] of seats.filter(({ state }) => state === "off").entries()) {
      const startAt = this.#pending.get(seat) ?? now + this.#slurmWaitMs;
      if (at >= needed) this.#pending.delete(seat);
      else if (now >= startAt) this.start(seat);
      else this.#pending.set(seat, startAt);
    }
  }

  /** Describes the first task that a computer of this role still waits for, if any. */
  #undelivered(role: "laptop" | "desktop"): string | undefined {
    const { referee } = this;
    const isDue = (host: SimHost, history: History) =>
      role === "laptop"
        ? host.journal.has(history.info.id) && !referee.isStranded(history)
        : history.info.owner.pass?.name === host.traits.person && referee.isPromised(history);
    for (const host of this.#hosts((host) => host.role === role)) {
      for (const history of referee.histories) {
        if (!isDue(host, history) || (role === "desktop" && history.downloads.size > 0)) continue;
        const keeper = this.keepers.get(host);
        const task = keeper?.scheduler.get(history.info.id);
        const state = task && (keeper?.showsMissing(task) ? "failed" : taskState(task));

        const isExpired = history.forgotten.size > 0 && task?.record.failure !== undefined;
        const isOver = (task !== undefined && isClosedTask(task)) || isExpired ||
          state === "cancelled" ||
          (state === "failed" && (referee.mayFail(history) || history.downloads.size > 0)) ||
          (state === "succeeded" && (this.#isLeft(history) || referee.isSpent(history)));
        if (!isOver) return report(1, history, `is ${state ?? "unknown"} on ${host.name}`);
      }
    }
    return undefined;
  }

  /** Describes the first result about which a personal computer misleads its user, if any. */
  #misreported(): string | undefined {
    for (const [host, keeper] of this.keepers) {
      for (const task of host.isClient ? keeper.scheduler.tasks : []) {
        if (taskState(task) !== "succeeded" || isClosedTask(task)) continue;
        const reason = this.referee.misreported(host, task.info, keeper.showsMissing(task));
        if (reason !== undefined) return reason;
      }
    }
    return undefined;
  }

  /** Whether the owner does not download a task's result, or one that it was made from. */
  #isLeft({ info, isCancelled }: History): boolean {
    return this.#neglected.has(info.id) || isCancelled ||
      this.referee.histories.some((one) => info.after.includes(one.info.id) && one.isCancelled);
  }

  /** Describes the first activity that is still in progress, if any. */
  #unrest(): string | undefined {
    for (const [host, { scheduler }] of this.keepers) {
      if (host.work !== undefined) return `${host.name} still runs ${host.work.info.id}`;
      for (const task of scheduler.tasks) {
        const { id } = task.info;
        if (!task.info.model && this.referee.isStranded(this.referee.of(task.info))) continue;
        // A run that is only presumed lost may still turn up at its pool.
        const operation = scheduler.operationsOf(id).find((one) =>
          one.type !== "collect" || one.run.end?.is_presumed !== true
        );
        if (operation) return `${host.name} still wants to ${operation.type} ${id}`;
        if (isClosedTask(task) && host.inputs.has(id)) return `${host.name} keeps inputs of ${id}`;
        if (["queued", "running"].includes(taskState(task))) return `${host.name} awaits ${id}`;
      }
    }
    return undefined;
  }
}
