/** Models the runtime around one real `TaskScheduler`: feeds it inputs and performs its effects. */

import type { JobId, Sha256 } from "../../../lib/base/id.ts";
import { pick } from "../../../lib/base/random.ts";
import { HOUR_MS, SECOND_MS } from "../../../lib/base/time.ts";
import type { Departure } from "../../../lib/keeper/core/handover.ts";
import type { TaskOperation } from "../../../lib/keeper/core/operation_queue.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import type {
  Outcome,
  SchedulerEffect,
  SchedulerInput,
  TaskScheduler,
} from "../../../lib/keeper/core/scheduler.ts";
import {
  EMPTY_RECORD,
  fetchedRun,
  isClosedTask,
  newestRun,
  runChange,
  runKey,
  type Task,
  taskState,
} from "../../../lib/keeper/core/task_record.ts";
import { jobOfRunId, runNumberOf } from "../../../lib/protocol/job/run.ts";
import type { Run, RunOutcome, TaskInfo, TaskRecord } from "../../../lib/protocol/job/task.ts";
import type { Needs } from "../../../lib/protocol/worker/queue_message.ts";
import { SimClock } from "../base/sim_clock.ts";
import type { SimTime } from "../base/timeline.ts";
import type { PlanCode } from "./plan_code.ts";
import type { PlanReferee } from "./plan_referee.ts";
import { type SimHost, type SimRequest, type SimRun, simRunId } from "./sim_host.ts";
import type { Member, SimRoom } from "./sim_room.ts";

/** The longest time by which a view lags behind the room. */
const VIEW_LAG_MS_MAX = 6 * SECOND_MS;

/** A coroutine that yields the number of milliseconds to wait. */
type Work<Result = Outcome> = Generator<number, Result, void>;
type OperationOf<Type> = Extract<TaskOperation, { type: Type }>;

/** What the keepers of one simulation share. */
export interface Stage {
  readonly room: SimRoom;
  readonly code: PlanCode;
  readonly referee: PlanReferee;
  readonly keepers: ReadonlyMap<SimHost, SimKeeper>;
  /** Each second, a view catches up with a change with a probability of one in this number. */
  readonly viewLag: number;
  crash(host: SimHost): void;
}

/** One incarnation of a host's process. */
export class SimKeeper implements Member {
  readonly scheduler: TaskScheduler;
  /** The process crashes after this many further effects. */
  fuse = Infinity;
  readonly clock: SimClock;
  readonly #stage: Stage;
  readonly #room: SimRoom;
  readonly #host: SimHost;
  readonly #view = new Map<SimHost, SeenWorker>();
  readonly #staleSince = new Map<SimHost, SimTime>();
  readonly #works = new Map<number, Work>();
  readonly #startedAtMs: number;
  #sweptAt: SimTime = -Infinity;
  #isDownloading = false;

  constructor(host: SimHost, stage: Stage) {
    this.#stage = stage;
    this.#room = stage.room;
    this.#host = host;
    this.clock = new SimClock(stage.room.timeline, host.name);
    this.#startedAtMs = stage.room.wallMs;
    this.scheduler = new stage.code.TaskScheduler(host.isClient ? undefined : host.id);
  }

  get #isAlive(): boolean {
    return this.#stage.keepers.get(this.#host) === this;
  }

  /** Reads the journal. */
  restore(): void {
    for (const task of [...this.#host.journal.values()]) {
      this.step({ type: "task", task, hasInputs: this.#host.inputs.has(task.info.id) });
    }
  }

  sees(worker: SimHost): boolean {
    return this.#view.get(worker)?.alive === true;
  }

  step(input: SchedulerInput): void {
    if (!this.#isAlive) return;
    const room = this.#room;
    const effects = this.scheduler.step(input, this.clock.now(), room.wallMs);
    if (room.trace !== undefined && (input.type !== "tick" || effects.length > 0)) {
      room.note(`${this.#host.name} < ${describe(input)}`);
      for (const effect of effects) room.note(`${this.#host.name}     > ${describe(effect)}`);
    }
    for (const effect of effects) {
      this.#perform(effect);
      if (--this.fuse <= 0) return this.#stage.crash(this.#host);
    }
  }

  /** Runs once per second. */
  tick(): void {
    const { scheduler } = this;
    const { now } = this.#room;
    if (now - this.#sweptAt >= HOUR_MS) this.#sweep();
    if (scheduler.isIdle) return void this.#look(false);
    this.step({ type: "tick" });
    this.#look(!scheduler.presence.isWatching);
  }

  /** Submits a task for the room to keep. */
  submit(info: TaskInfo): void {
    this.#take({ info, record: EMPTY_RECORD }, { hasInputs: true, isNew: true });
  }

  /** Takes a published model from its owner. */
  publish(info: TaskInfo): void {
    this.#take({ info, record: EMPTY_RECORD }, { hasInputs: true });
  }

  /** Takes no more runs, and starts to hand over. */
  leave(departure: Departure): void {
    this.#room.note(`### ${this.#host.name} leaves: ${departure}`);
    this.#host.isLeaving = true;
    this.#look(true);
    this.step({ type: "leaving", departure });
  }

  /** Adopts the results that no keeper has fetched from it, and returns the state of the handover. */
  handovers(): TaskScheduler["handovers"] {
    const host = this.#host;
    this.#look(true);
    for (const real of host.runs) {
      const { info, number, end } = real;
      const isFetched = this.#room.hosts.some(({ copies }) => copies.has(real)) ||
        this.#stage.referee.of(info).downloads.has(real);
      if (end?.state !== "succeeded" || end.at_ms < this.#startedAtMs || isFetched) continue;
      if (host.lastResults.has(real)) continue;
      host.lastResults.add(real);
      const runs = [{ number, worker: host.id, at_ms: end.at_ms, copies: [] }];
      this.#take({ info, record: { holders: [], runs } }, { hasInputs: false });
    }
    return this.scheduler.handovers;
  }

  /** Starts a job's first run directly, without a keeper. */
  submitDirectly(info: TaskInfo): void {
    this.#spawn(this.#run(info, 1, () => info.needs, (run) => {
      this.#take({ info, record: { holders: [], runs: [run] } }, { hasInputs: true, isNew: true });
      return [];
    }));
  }

  /** Lists the owner's jobs on every worker. */
  list(): void {
    const host = this.#host;
    for (const worker of this.#room.workersAt(host)) {
      this.#room.send(host, worker, () => {
        const tasks = [...worker.journal.values()].filter(({ info }) => isOwner(host, info));
        this.#room.send(worker, host, () => {
          for (const task of tasks) this.step({ type: "task", task, hasInputs: false });
        });
      });
    }
  }

  /** Downloads one result that `isWanted`, but only after the results that it was made from. */
  download(isWanted: (id: JobId) => boolean): void {
    if (this.#isDownloading) return;
    for (const task of this.scheduler.tasks) {
      if (isClosedTask(task) || !isWanted(task.info.id)) continue;
      const dependencies = this.scheduler.dependenciesOf(task);
      const state = taskState(task);
      const isReady = dependencies.every((one) => one && fetchedRun(one.record));
      const runs = state === "succeeded" && isReady
        ? this.#stage.code.validResults(task, dependencies)
        : task.record.runs.slice(-1).filter(({ end }) =>
          state === "failed" && end?.state === state
        );
      const run = pick(runs.filter((run) => this.#sourceOf(task, run)), this.#room.random);
      if (run !== undefined) return this.#spawn(this.#download(task, run));
    }
  }

  *#download({ info, record }: Task, run: Run): Work {
    const task = { info, record };
    const dependencies = this.scheduler.dependenciesOf(task).map((one) => one && { ...one });
    this.#isDownloading = true;
    yield this.#room.between(10, 3_000);
    this.#isDownloading = false;
    const real = this.#sourceOf(task, run);
    if (real === undefined) return "failed";
    this.#stage.referee.downloaded(run, real, dependencies);
    this.#record(info.id, runChange(run, { is_fetched: true }));
    return "done";
  }

  /** Returns the real run, if a host that the record names can serve its results. */
  #sourceOf({ info }: Task, run: Run): SimRun | undefined {
    const real = this.#stage.referee.runOf(info.id, run);
    const isServed = [run.worker, ...run.copies, this.scheduler.presence.poolOf(run.worker)]
      .map((id) => id && this.#room.host(id))
      .some((host) => real && host && this.#host.reaches(host) && this.#room.serves(host, real));
    return isServed ? real : undefined;
  }

  #sweep(): void {
    const host = this.#host;
    this.#sweptAt = this.#room.now;
    for (const task of [...this.scheduler.tasks]) {
      if (this.#room.wallMs < this.#stage.code.taskExpiryMs(task) || !this.#isAlive) continue;
      const { id } = task.info;
      this.#stage.referee.forgetting(host, task);
      host.journal.delete(id);
      host.inputs.delete(id);
      for (const run of host.copies) if (run.info.id === id) host.copies.delete(run);
      this.step({ type: "forget", id });
    }
  }

  /** Brings the view closer to the room. A client polls, so it sees all workers at one time. */
  #look(isNeeded: boolean): void {
    const host = this.#host;
    const room = this.#room;
    if (host.side < 0 || (host.isClient && host.side !== 0)) {
      this.#view.clear();
      if (this.scheduler.presence.isWatching) this.step({ type: "room", workers: undefined });
      return;
    }
    if (host.isClient && !isNeeded && !room.oneIn(3)) return;
    const changed: SeenWorker[] = [];
    for (const worker of room.hosts) {
      if (worker.isClient) continue;
      const seen = this.#view.get(worker);
      const isReached = host.reaches(worker);
      if (isReached ? seen === worker.entry : seen?.alive !== true) {
        this.#staleSince.delete(worker);
        continue;
      }
      const since = this.#staleSince.get(worker) ?? room.now;
      this.#staleSince.set(worker, since);
      const isDue = host.isClient || worker === host || room.now - since >= VIEW_LAG_MS_MAX;
      if (!isDue && !room.oneIn(this.#stage.viewLag)) continue;
      const entry = isReached ? worker.entry : { ...worker.entry, ...seen, alive: false };
      this.#view.set(worker, entry);
      this.#staleSince.delete(worker);
      changed.push(entry);
    }
    if (changed.length === 0 && !isNeeded) return;
    const workers = [...this.#view.values()];
    this.step({ type: "room", workers });
    for (const { alive, status, current_job: job, peer_id: worker } of workers) {
      if (!alive || status !== "busy" || job === null) continue;
      const [id, number] = [jobOfRunId(job.job_id), runNumberOf(job.job_id)];
      const runs = this.scheduler.get(id)?.record.runs;
      if (runs === undefined || runs.some((run) => runKey(run) === runKey({ number, worker }))) {
        continue;
      }
      this.#record(id, runChange({ number, worker, at_ms: room.wallMs }));
    }
  }

  #record(id: JobId, record: Partial<TaskRecord>): void {
    this.step({ type: "record_update", id, record });
  }

  #take(task: Task, info: { hasInputs: boolean; isNew?: boolean }): void {
    if (info.hasInputs) {
      this.#host.inputs.add(task.info.id);
      if (!this.scheduler.get(task.info.id)?.hasInputs) this.#host.spoiled.delete(task.info.id);
    }
    this.step({ type: "task", task, ...info });
  }

  #tell(to: SimHost | undefined, { info: { id }, record }: Task): void {
    if (to !== undefined) {
      this.#send(to, { type: "record_update", id, record, from: this.#host.id });
    }
  }

  #send(to: SimHost, input: SchedulerInput): void {
    if (!this.#isAlive) return;
    this.#room.send(this.#host, to, () => this.#stage.keepers.get(to)?.step(input));
  }

  #perform(effect: SchedulerEffect): void {
    const host = this.#host;
    const room = this.#room;
    switch (effect.type) {
      case "save":
        host.journal.set(effect.task.info.id, effect.task);
        if (effect.task.info.model !== undefined) return;
        this.#stage.referee.saved(host, effect.task);
        for (const client of host.isClient ? [] : room.hosts) {
          if (isOwner(client, effect.task.info)) this.#tell(client, effect.task);
        }
        return;
      case "tell":
        return this.#tell(room.host(effect.worker), effect.task);
      case "query": {
        const to = room.host(effect.worker);
        if (to === undefined) return;
        return room.send(host, to, () => {
          const keeper = this.#stage.keepers.get(to);
          if (keeper !== undefined) keeper.#answer(host, effect);
        });
      }
      case "release":
        return void host.inputs.delete(effect.id);
      case "begin":
        return this.#spawn(this.#operate(effect.id, effect.operation), effect.id);
      case "abort": {
        const work = this.#works.get(effect.id);
        this.#works.delete(effect.id);
        return host.after(room.between(0, 50), () => {
          work?.return("failed");
          this.step({ type: "finished", id: effect.id, outcome: "failed" });
        });
      }
      default:
        effect satisfies never;
    }
  }

  #answer(to: SimHost, { query, ids }: Extract<SchedulerEffect, { type: "query" }>): void {
    if (!to.isClient) this.step({ type: "queried", worker: to.id });
    const unknown = ids.filter((id) => this.scheduler.get(id) === undefined);
    for (const task of ids.flatMap((id) => this.scheduler.get(id) ?? [])) this.#tell(to, task);
    const { isLeaving } = this.scheduler;
    this.#send(to, { type: "synced", worker: this.#host.id, query, unknown, isLeaving });
  }

  /**
   * Runs a coroutine in this process. `id` identifies the scheduler's operation, if there is one.
   */
  #spawn(work: Work, id?: number): void {
    if (id !== undefined) this.#works.set(id, work);
    const proceed = () => {
      if (id !== undefined && !this.#works.has(id)) return;
      const next = work.next();
      if (!this.#isAlive) return;
      if (!next.done) return this.#host.after(next.value, proceed);
      if (id !== undefined && this.#works.delete(id)) {
        this.step({ type: "finished", id, outcome: next.value });
      }
    };
    this.#host.after(0, proceed);
  }

  *#operate(id: number, operation: TaskOperation): Work {
    const task = this.scheduler.get(operation.task);
    if (task === undefined) return "failed";
    if (task.hasInputs && (operation.type === "start" || operation.type === "replicate")) {
      if (this.#host.isShareAway) return "postponed";
      if (this.#host.spoiled.has(operation.task)) {
        this.step({ type: "inputs_lost", id: operation.task, reason: "An input has changed" });
        return "failed";
      }
    }
    switch (operation.type) {
      case "start":
        return yield* this.#start(id, task, operation);
      case "collect":
        return yield* this.#collect(task, operation);
      case "end":
        return yield* this.#end(task, operation);
      case "replicate":
        return yield* this.#replicate(task, operation);
      case "mirror":
        for (;;) yield HOUR_MS;
      default:
        return operation satisfies never;
    }
  }

  #start(id: number, task: Task, { number }: OperationOf<"start">): Work {
    const { scheduler } = this;
    const { code, referee } = this.#stage;
    const host = this.#host;
    return this.#run(task.info, number, () => scheduler.needsOf(task), (run) => {
      const dependencies = scheduler.dependenciesOf(task);
      const sources = code.originRuns(dependencies, host.isClient ? undefined : host.id);
      if (sources === undefined) return undefined;
      const origins = sources.flatMap(({ end }) => end?.digest ?? []);
      const record = task.record;
      this.step({ type: "starting", id, run: { ...run, ...(origins.length > 0 && { origins }) } });
      if (!this.#isAlive || !scheduler.isCommitted(id)) return undefined;
      return referee.committed(host, { info: task.info, record }, { run, sources, dependencies });
    });
  }

  /** Queues, uploads and starts a run. `commit` returns the results that the run reads, if it may start. */
  *#run(
    info: TaskInfo,
    number: number,
    needsOf: () => Needs,
    commit: (run: Run) => readonly Sha256[] | undefined,
  ): Work {
    const room = this.#room;
    const from = this.#host;
    const runId = simRunId(info, number);
    const request: SimRequest = {
      info,
      number,
      runId,
      from,
      needs: needsOf(),
      grantedBy: undefined,
    };
    room.requests.add(request);
    try {
      while (request.grantedBy === undefined) {
        yield SECOND_MS;
        request.needs = needsOf();
      }
      const worker = request.grantedBy;
      yield room.between(10, room.oneIn(4) ? 20_000 : 500);
      if (worker.work !== request || !room.link(from, worker)) return "failed";
      const run = { number, worker: worker.id, at_ms: room.wallMs, copies: [] };
      const origins = commit(run);
      if (origins === undefined) return "failed";
      yield room.latencyMs;
      if (worker.work !== request) return "failed";
      room.startRun(request, worker, origins);
      this.#stage.referee.started(worker.runOf(info.id, run));
      const adopter = from.isClient ? this.#stage.keepers.get(worker) : undefined;
      if (adopter) {
        adopter.#take({ info, record: { holders: [], runs: [run] } }, { hasInputs: true });
      }
      yield room.latencyMs;
      return "done";
    } finally {
      room.withdraw(request);
    }
  }

  *#collect(task: Task, { run, sources }: OperationOf<"collect">): Work {
    const room = this.#room;
    const host = this.#host;
    for (const source of sources.flatMap((id) => room.host(id) ?? [])) {
      yield room.latencyMs;
      if (source.id === run.worker) yield* this.#awaitEnd(task, run, source);
      if (!host.reaches(source) || !room.link(host, source)) continue;
      const real = this.#stage.referee.runOf(task.info.id, run);
      if (real === undefined && source.id === run.worker) return this.#ended(task, run, undefined);
      if (real === undefined || !room.serves(source, real)) continue;
      this.#ended(task, run, real.end);
      if (host.isClient || real.end?.state === "lost") return "done";
      yield room.between(10, 4_000);
      if (host.isFull) return "failed";
      if (!host.reaches(source) || !room.serves(source, real)) continue;
      host.copies.add(real);
      this.#record(task.info.id, runChange(run, { copies: [host.id] }));
      return "done";
    }
    return "failed";
  }

  /** Waits while the run, or its reservation, holds the worker's GPU. */
  *#awaitEnd({ info }: Task, { number }: Run, worker: SimHost): Work<void> {
    const holds = () => worker.work?.info.id === info.id && worker.work.number === number;
    while (this.#host.reaches(worker) && holds()) yield SECOND_MS;
  }

  *#end(task: Task, { run, how }: OperationOf<"end">): Work {
    const room = this.#room;
    const worker = room.host(run.worker);
    yield room.latencyMs;
    if (worker === undefined || !this.#host.reaches(worker)) return "failed";
    const real = worker.runOf(task.info.id, run);
    const states = { stop: "succeeded", cancel: "cancelled", replace: "lost" } as const;
    if (real !== undefined) room.endRun(real, states[how]);
    else if (worker.work?.info.id === task.info.id && worker.work.number === run.number) {
      worker.work = undefined;
    }
    yield room.latencyMs;
    return this.#host.reaches(worker) ? this.#ended(task, run, real?.end) : "failed";
  }

  /** Records the end of a run. `known` is `undefined` if its worker does not know the run. */
  #ended(task: Task, run: Run, known: RunOutcome | undefined): Outcome {
    const end = known ?? { state: "lost", at_ms: this.#room.wallMs };
    const isCancelled = end.state === "cancelled" &&
      runKey(newestRun(task.record) ?? run) === runKey(run);
    this.#record(task.info.id, {
      ...runChange(run, { end }),
      ...(isCancelled && { request: "cancel" }),
    });
    return "done";
  }

  *#replicate(task: Task, { to, isRecordOnly }: OperationOf<"replicate">): Work {
    const room = this.#room;
    const host = this.#host;
    const { id } = task.info;
    const target = room.host(to);
    const sent = { info: task.info, record: task.record };
    const hasInputs = this.scheduler.get(id)?.hasInputs === true && !isRecordOnly;
    if (target === undefined || !host.reaches(target) || !room.link(host, target)) return "failed";
    const keeper = this.#stage.keepers.get(target);
    yield room.between(10, room.oneIn(4) ? 10_000 : 500);
    if (keeper === undefined || !keeper.#isAlive || !host.reaches(target)) return "failed";
    if (target.isFull) return "refused";
    keeper.#take(sent, { hasInputs });
    const record = target.journal.get(id)?.record;
    yield room.latencyMs;
    if (record === undefined || !host.reaches(target) || room.oneIn(20)) return "failed";
    this.step({ type: "record_update", id, record, from: to });
    return "done";
  }
}

function isOwner(host: SimHost, { owner }: TaskInfo): boolean {
  return host.isClient && host.traits.person === owner.pass?.name;
}

/** Shortens an input or effect for the trace. */
function describe(value: SchedulerInput | SchedulerEffect): string {
  return JSON.stringify(
    value,
    (key, part) => key === "info" ? part.id : ["metadata", "pass"].includes(key) ? undefined : part,
  ).replaceAll(/-a{20}|0{50,}|"/g, "");
}
