/** Models the runtime around one real `TaskScheduler`: feeds it inputs and performs its effects. */

import type { JobId, PeerId, Sha256 } from "../../../../lib/base/id.ts";
import { pick } from "../../../../lib/base/random.ts";
import { DAY_MS, HOUR_MS, SECOND_MS } from "../../../../lib/base/time.ts";
import { SPARE_DAYS } from "../../../../lib/files/core/retention.ts";
import { DEFERRED_FLUSH_MS, isRecoverable } from "../../../../lib/keeper/core/deferred_flush.ts";
import type { Departure } from "../../../../lib/keeper/core/handover.ts";
import type { TaskOperation } from "../../../../lib/keeper/core/operation_queue.ts";
import { workersWith } from "../../../../lib/keeper/core/run_copies.ts";
import { DELETED_INPUTS } from "../../../../lib/keeper/core/input_state.ts";
import { LAPTOP_ROLE } from "../../../../lib/keeper/core/keeper_role.ts";
import type { TaskScheduler } from "../../../../lib/keeper/core/scheduler.ts";
import type {
  Outcome,
  SchedulerEffect,
  SchedulerInput,
} from "../../../../lib/keeper/core/scheduler_step.ts";
import { SuccessorWait } from "../../../../lib/keeper/core/successor_wait.ts";
import {
  EMPTY_RECORD,
  fetchedRun,
  isClosedTask,
  isFinished,
  lostRun,
  newestRun,
  runChange,
  runKey,
  type Task,
  taskState,
  validResults,
} from "../../../../lib/keeper/core/task_record.ts";
import type { RunState } from "../../../../lib/protocol/job/run_claim.ts";
import {
  compareTaskIds,
  parentJobId,
  type Run,
  type RunOutcome,
  type TaskInfo,
  type TaskRecord,
} from "../../../../lib/protocol/job/task.ts";
import type { Needs } from "../../../../lib/protocol/worker/queue_message.ts";
import type { WorkerView } from "../../../../lib/protocol/worker/worker.ts";
import { SimClock } from "../base/sim_clock.ts";
import type { SimTime } from "../base/timeline.ts";
import type { PlanCode } from "./plan_code.ts";
import type { PlanReferee } from "./plan_referee.ts";
import { SimClientLink, type Waiting } from "./sim_client_link.ts";
import { type SimHost, type SimRequest, type SimRun, simRunId } from "./sim_host.ts";
import { SimLaptopSight } from "./sim_laptop_sight.ts";
import type { Member, SimRoom } from "./sim_room.ts";
import { SimSocket } from "./sim_socket.ts";
import { type Sight, SimWorkerSight } from "./sim_worker_sight.ts";

/** How often the referee checks the tasks that no step has changed. */
const AUDIT_MS = 20 * SECOND_MS;

type Work<Result = Outcome> = Waiting<Result>;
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
  readonly socket: SimSocket;
  readonly sight: Sight;
  readonly #stage: Stage;
  readonly #room: SimRoom;
  readonly #host: SimHost;
  /** The last view that the scheduler was given. */
  #view: readonly WorkerView[] | undefined;
  /** What each worker claimed about its runs when it was last seen. */
  readonly #claims = new Map<PeerId, ReturnType<typeof claimsOf>>();
  /** What a client wants to send to each worker that it is dialling. */
  readonly #dials = new Map<SimHost, (() => void)[]>();
  /** The last flushed record of each task whose newer one waits for a flush, and since when. */
  readonly #unflushed = new Map<JobId, { readonly flushed: Task; readonly since: number }>();
  readonly #works = new Map<number, Work>();
  #sweptAt: SimTime = -Infinity;
  #auditedAt: SimTime = -Infinity;
  #isDownloading = false;
  #isRestored = false;
  #successors: SuccessorWait | undefined;

  constructor(host: SimHost, stage: Stage) {
    this.#stage = stage;
    this.#room = stage.room;
    this.#host = host;
    this.clock = new SimClock(stage.room.timeline, host.name);
    this.socket = new SimSocket(host, stage, this.clock);
    this.sight = host.isClient
      ? new SimLaptopSight(host, stage, this)
      : new SimWorkerSight(host, stage, this.socket);
    const role = host.isClient ? LAPTOP_ROLE : { name: "worker", self: host.id } as const;
    this.scheduler = new stage.code.TaskScheduler(role, {
      copyState: (id, run) => {
        const real = stage.referee.runOf(id, run);
        return real !== undefined && stage.room.serves(host, real) ? "stored" : "lost";
      },
    });
  }

  get #isAlive(): boolean {
    return this.#stage.keepers.get(this.#host) === this;
  }

  /**
   * Reads the journal.
   *
   * @param drives Unset for a command that only looks at the tasks, and does not take their inputs.
   */
  restore({ drives = true } = {}): void {
    const { journal, inputs, role } = this.#host;
    for (const task of [...journal.values()]) {
      const { id } = task.info;
      // A second computer only borrows records. Its disk has no more than what it has downloaded.
      if (role === "desktop" && !isClosedTask(task) && journal.delete(id)) continue;
      this.step({ type: "task", task, hasInputs: drives && inputs.has(id) });
      if (this.#host.evicted.has(id)) this.step({ type: "inputs_evicted", id });
      const isLost = drives && role === "laptop" && !inputs.has(id) && !isFinished(taskState(task));
      if (isLost) this.step({ type: "inputs_lost", id, reason: DELETED_INPUTS });
    }
    for (const run of this.#host.runs) this.holdResult(run);
    this.#isRestored = true;
  }

  holdResult({ info, number, end, isKept, fetchedAtMs }: SimRun): void {
    const host = this.#host;
    if (end?.state !== "succeeded") return;
    const known = this.scheduler.get(info.id);
    const lost = known && lostRun(known.record, { number, worker: host.id });
    if (lost) this.#record(info.id, runChange(lost, { end }));
    if (!isKept || host.role === "seat") return;
    const isRecent = this.#room.wallMs < end.at_ms + SPARE_DAYS * DAY_MS;
    if (!known && (fetchedAtMs !== undefined || !isRecent)) return;
    const runs = [{ number, worker: host.id, at_ms: end.at_ms, copies: [] }];
    this.#take({ info, record: { holders: [], runs } }, { hasInputs: false });
  }

  sees(worker: SimHost): boolean {
    // A worker's own queue needs no network, so only its scheduler can keep it from a lonely start.
    return worker === this.#host ||
      this.#view?.some(({ peer_id, alive }) => alive && peer_id === worker.id) === true;
  }

  step(input: SchedulerInput): void {
    if (!this.#isAlive) return;
    const room = this.#room;
    if (this.#host.isClient && (input.type === "synced" || input.type === "run_unknown")) {
      const ids = input.type === "synced" ? input.unknown : [input.id];
      for (const task of ids.flatMap((id) => this.scheduler.get(id) ?? [])) {
        this.#stage.referee.denied(input.worker, task);
      }
    }
    if (input.type === "run_unknown") this.#stage.referee.missed(input.id, input.run, input.worker);
    const effects = this.scheduler.step(input, this.clock.now(), room.wallMs);
    if (room.trace !== undefined && (input.type !== "tick" || effects.length > 0)) {
      room.note(`${this.#host.name} < ${describe(input)}`);
      for (const effect of effects) room.note(`${this.#host.name}     > ${describe(effect)}`);
    }
    for (const effect of effects) {
      this.#perform(effect);
      if (--this.fuse <= 0) return this.#stage.crash(this.#host);
    }
    if (this.scheduler.isIdle) this.#unflushed.clear();
    const isAudit = room.now - this.#auditedAt >= AUDIT_MS;
    if (isAudit) this.#auditedAt = room.now;
    const changed = effects.flatMap((effect) => effect.type === "save" ? effect.task : []);
    this.#stage.referee.stepped(
      this.#host,
      this.scheduler,
      isAudit ? this.scheduler.tasks : changed,
    );
  }

  /** A power cut takes the records whose flush was deferred. */
  loseUnflushed(): void {
    for (const [id, { flushed, since }] of this.#unflushed) {
      if (this.#room.now - since > DEFERRED_FLUSH_MS) continue;
      this.#room.note(`### ${this.#host.name} loses the last records of ${id}`);
      this.#stage.referee.reverting(this.#host, flushed);
      this.#host.journal.set(id, flushed);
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

  /** Renews its view, as a worker does before each tick. */
  lookAgain(): void {
    this.#look(true);
  }

  /** Submits a task for the room to keep. */
  submit(info: TaskInfo): void {
    this.#take({ info, record: EMPTY_RECORD }, { hasInputs: true, isNew: true });
  }

  /** Takes a published model from its owner. */
  publish(info: TaskInfo): void {
    this.#take({ info, record: EMPTY_RECORD }, { hasInputs: true });
  }

  /** Gives up all the inputs that it may, as a worker does whose run has exceeded its quota. */
  evictInputs(): void {
    const host = this.#host;
    const held = [...this.scheduler.tasks].filter(({ hasInputs }) => hasInputs);
    const ids = this.#stage.code.evictableTasks(held, host.id, this.scheduler);
    for (const { info } of held.filter(({ info }) => ids.includes(info.id))) {
      if (host.work?.info.id === info.id || !this.#isAlive) continue;
      this.#stage.referee.evicting(host, info);
      host.inputs.delete(info.id);
      host.evicted.add(info.id);
      this.step({ type: "inputs_evicted", id: info.id });
    }
  }

  /** Returns whether its user is told that a task's results can no longer be downloaded. */
  showsMissing(task: Task): boolean {
    return this.#stage.code.areResultsMissing(task, this.scheduler.nextStep(task));
  }

  /** Takes no more runs, and starts to hand over. */
  leave(departure: Departure): void {
    this.#room.note(`### ${this.#host.name} leaves: ${departure}`);
    this.#host.isLeaving = true;
    this.#successors = new SuccessorWait(this.clock.now());
    this.#look(true);
    this.step({ type: "leaving", departure });
  }

  /** Returns the state of the handover, while the server announces `newcomers`. */
  handovers(newcomers: readonly SimHost[]): TaskScheduler["handovers"] {
    this.#look(true);
    const members = newcomers.map(({ id }) => [id, "unknown"] as const);
    return this.#successors?.handovers(this.scheduler, members, this.clock.now()) ?? [];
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
      this.#ask(worker, () => {
        const tasks = [...worker.journal.values()].filter(({ info }) => isOwner(host, info));
        this.#room.links.send(worker, host, () => {
          // As in `LocalKeeper`, a worker that turns out to know less is told the rest.
          for (const task of tasks) {
            const { info: { id }, record } = task;
            this.step(
              this.scheduler.get(id) === undefined
                ? { type: "task", task, hasInputs: false }
                : { type: "record_update", id, record, from: worker.id },
            );
          }
        });
      });
    }
  }

  /** As in `JobFollower`, a task's dependencies come first, until they are downloaded or have failed. */
  mayDownload(task: Task): boolean {
    return this.scheduler.dependenciesOf(task).every((one) =>
      one !== undefined && (fetchedRun(one.record) !== undefined || taskState(one) === "failed")
    );
  }

  /** Downloads one result that `isWanted`. */
  download(isWanted: (id: JobId) => boolean): void {
    if (this.#isDownloading) return;
    for (const task of this.scheduler.tasks) {
      if (isClosedTask(task) || !isWanted(task.info.id)) continue;
      const state = taskState(task);
      const runs = state === "succeeded" && this.mayDownload(task)
        ? validResults(task)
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
    if (this.#host.reaches(real.host)) real.fetchedAtMs = this.#room.wallMs;
    this.#record(info.id, runChange(run, { is_fetched: true }));
    return "done";
  }

  /** Returns the real run, if a host that the record names can serve its results. */
  #sourceOf({ info }: Task, run: Run): SimRun | undefined {
    const real = this.#stage.referee.runOf(info.id, run);
    const isServed = workersWith(run, (worker) => this.scheduler.presence.poolOf(worker))
      .map((id) => this.#room.host(id))
      .some((host) => real && host && this.#host.reaches(host) && this.#room.serves(host, real));
    return isServed ? real : undefined;
  }

  #sweep(): void {
    const host = this.#host;
    this.#sweptAt = this.#room.now;
    const { wallMs } = this.#room;
    for (const run of [...host.runs]) {
      const { end, fetchedAtMs = end?.state === "cancelled" ? end.at_ms : Infinity } = run;
      const isSpare = wallMs >= fetchedAtMs + SPARE_DAYS * DAY_MS;
      if (isSpare && !this.scheduler.isAwaited(run.info.id)) {
        host.runs.splice(host.runs.indexOf(run), 1);
        this.#stage.referee.expired(host, run.info);
      }
    }
    // A task is kept for as long as a later one awaits it.
    const tasks = [...this.scheduler.tasks].sort((one, other) =>
      compareTaskIds(other.info.id, one.info.id)
    );
    for (const task of tasks) {
      const record = {
        ...task.record,
        ...(host.forgetsEarly && { is_acknowledged: true } as const),
      };
      if (wallMs < this.#stage.code.taskExpiryMs({ ...task, record }) || !this.#isAlive) continue;
      if (this.scheduler.isAwaited(task.info.id)) continue;
      const { id } = task.info;
      this.#stage.referee.forgetting(host, task);
      host.journal.delete(id);
      host.inputs.delete(id);
      for (const run of host.copies) if (run.info.id === id) host.copies.delete(run);
      this.step({ type: "forget", id });
    }
  }

  /** Gives the scheduler the current view, if that has changed or `isNeeded`. */
  #look(isNeeded: boolean): void {
    const room = this.#room;
    this.sight.renew();
    const { workers } = this.sight;
    if (workers === this.#view && (!isNeeded || workers === undefined)) return;
    this.#view = workers;
    this.step({ type: "room", workers });
    if (workers === undefined) return this.#claims.clear();
    for (const { peer_id: worker, alive } of workers) {
      const host = room.host(worker);
      if (alive && host && this.sight.isCurrent(host)) this.#claims.set(worker, claimsOf(host));
      for (const { id, ...claim } of this.#claims.get(worker) ?? []) {
        const task = this.scheduler.get(id);
        const own = { ...claim, worker, isOnline: alive };
        const change = task && this.#stage.code.claimedChange(task, own, room.wallMs);
        if (change !== undefined) this.#record(id, change);
      }
    }
  }

  /** Sends a request to a worker. A client first dials it, if it has no link. */
  #ask(worker: SimHost, deliver: () => void): void {
    const host = this.#host;
    const { links } = this.#room;
    if (!host.isClient || links.has(host, worker)) return links.send(host, worker, deliver);
    const waiting = this.#dials.get(worker);
    if (waiting !== undefined) return void waiting.push(deliver);
    this.#dials.set(worker, [deliver]);
    this.#spawn(this.#connect(worker));
  }

  *#connect(worker: SimHost): Work {
    const { links } = this.#room;
    const link = yield* this.#dial(worker);
    const requests = this.#dials.get(worker) ?? [];
    this.#dials.delete(worker);
    if (link === undefined) return "failed";
    links.add(link);
    for (const deliver of requests) links.send(this.#host, worker, deliver);
    return "done";
  }

  #dial(worker: SimHost | undefined): Work<SimClientLink | undefined> {
    return SimClientLink.dial(this.#host, worker, this.#stage);
  }

  #record(id: JobId, record: Partial<TaskRecord>): void {
    this.step({ type: "record_update", id, record });
  }

  #take(task: Task, info: { hasInputs: boolean; isNew?: boolean }): void {
    // As in `RoomKeeper`, a worker that has joined the room looks at it, and so at its own entry.
    const hasJoined = !this.#host.isClient && this.#isRestored;
    if (hasJoined && !this.scheduler.presence.isWatching) this.#look(true);
    if (!this.#isAlive) return;
    if (info.hasInputs) {
      this.#host.inputs.add(task.info.id);
      this.#host.evicted.delete(task.info.id);
      if (task.info.model === undefined) {
        this.#stage.referee.of(task.info).recipients.add(this.#host);
      }
      if (!this.scheduler.get(task.info.id)?.hasInputs) this.#host.spoiled.delete(task.info.id);
    }
    this.step({ type: "task", task, ...info, isReceived: !this.#host.isClient });
  }

  #tell(to: SimHost | undefined, { info: { id }, record }: Task): void {
    if (to !== undefined) {
      this.#send(to, { type: "record_update", id, record, from: this.#host.id });
    }
  }

  #send(to: SimHost, input: SchedulerInput): void {
    if (!this.#isAlive) return;
    this.#room.links.send(this.#host, to, () => this.#stage.keepers.get(to)?.step(input));
  }

  #perform(effect: SchedulerEffect): void {
    const host = this.#host;
    const room = this.#room;
    switch (effect.type) {
      case "save":
        this.#noteFlush(effect.task);
        host.journal.set(effect.task.info.id, {
          info: effect.task.info,
          record: effect.task.record,
        });
        if (effect.task.info.model !== undefined) return;
        this.#stage.referee.saved(host, effect.task);
        if (host.role === "laptop") this.#changeOriginals(effect.task);
        for (const client of host.isClient ? [] : room.hosts) {
          if (isOwner(client, effect.task.info)) this.#tell(client, effect.task);
        }
        return;
      case "tell":
        return this.#tell(room.host(effect.worker), effect.task);
      case "query": {
        const to = room.host(effect.worker);
        if (to === undefined) return;
        return this.#ask(to, () => {
          const keeper = this.#stage.keepers.get(to);
          if (keeper !== undefined) keeper.#answer(host, effect);
        });
      }
      case "release":
        for (const task of [this.scheduler.get(effect.id) ?? []].flat()) {
          this.#stage.referee.releasing(host, task);
        }
        host.evicted.delete(effect.id);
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

  /** Call it before the journal gets the record. One flush covers all tasks of a job. */
  #noteFlush(task: Task): void {
    const host = this.#host;
    const { id } = task.info;
    const now = this.#room.now;
    const flushed = host.journal.get(id);
    const isDeferred = flushed && isRecoverable(task, host.id, this.scheduler.isAwaited(id));
    for (const [other, { since }] of this.#unflushed) {
      const isShared = !isDeferred && parentJobId(other) === parentJobId(id);
      if (isShared || now - since > DEFERRED_FLUSH_MS) this.#unflushed.delete(other);
    }
    if (isDeferred && !this.#unflushed.has(id)) this.#unflushed.set(id, { flushed, since: now });
  }

  /** Without `can_resend`, the owner changes the inputs as soon as a worker has confirmed its copy. */
  #changeOriginals({ info, record }: Task): void {
    if (info.can_resend || !record.holders.some(({ has }) => has === "inputs")) return;
    this.#host.spoiled.add(info.id);
  }

  #answer(to: SimHost, { query, ids }: Extract<SchedulerEffect, { type: "query" }>): void {
    if (!to.isClient) this.step({ type: "queried", worker: to.id });
    this.step({ type: "check_copies", ids });
    const unknown = ids.filter((id) => this.scheduler.get(id) === undefined);
    for (const task of ids.flatMap((id) => this.scheduler.get(id) ?? [])) this.#tell(to, task);
    if (query > 0) this.#unflushed.clear();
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
      const sources = code.originRuns(dependencies, host.id);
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
    const start = { keeper: from, askedAt: room.now };
    room.requests.add(request);
    try {
      while (request.grantedBy === undefined) {
        yield SECOND_MS;
        request.needs = needsOf();
      }
      const worker = request.grantedBy;
      const link = yield* this.#dial(worker);
      const isSent = link && (yield* link.upload(room.between(10, room.oneIn(4) ? 20_000 : 500)));
      if (!isSent || worker.work !== request) return "failed";
      const run = { number, worker: worker.id, at_ms: room.wallMs, copies: [] };
      const origins = commit(run);
      if (origins === undefined) return "failed";
      yield room.latencyMs;
      if (!(yield* link.until()) || worker.work !== request) return "failed";
      room.startRun(request, worker, origins);
      this.#stage.referee.started(worker.runOf(info.id, run), start);
      const adopter = from.isClient ? this.#stage.keepers.get(worker) : undefined;
      if (adopter) {
        adopter.#take({ info, record: { holders: [], runs: [run] } }, { hasInputs: true });
      }
      yield room.latencyMs;
      return (yield* link.until()) ? "done" : "failed";
    } finally {
      room.withdraw(request);
    }
  }

  *#collect(task: Task, { run, sources }: OperationOf<"collect">): Work {
    const room = this.#room;
    const host = this.#host;
    for (const source of sources.flatMap((id) => room.host(id) ?? [])) {
      yield room.latencyMs;
      const link = yield* this.#dial(source);
      // The answer waits while the run, or its reservation, holds the worker's GPU.
      const hasEnded = () => source.id !== run.worker || !holds(source, task, run);
      if (link === undefined || !(yield* link.until(hasEnded))) continue;
      const real = this.#stage.referee.runOf(task.info.id, run);
      if (real === undefined || !room.serves(source, real)) {
        this.step({ type: "run_unknown", id: task.info.id, run, worker: source.id });
        continue;
      }
      this.#ended(task, run, real.end);
      if (host.isClient || real.end?.state === "lost" || real.end?.state === "cancelled") {
        return "done";
      }
      const isReceived = yield* link.download(room.between(10, 4_000));
      if (host.isFull) return "failed";
      if (!isReceived || !room.serves(source, real)) continue;
      host.copies.add(real);
      this.#record(task.info.id, runChange(run, { copies: [host.id] }));
      return "done";
    }
    return "failed";
  }

  *#end(task: Task, { run, how }: OperationOf<"end">): Work {
    const room = this.#room;
    const worker = room.host(run.worker);
    const link = yield* this.#dial(worker);
    yield room.latencyMs;
    if (worker === undefined || link === undefined || !(yield* link.until())) return "failed";
    const real = worker.runOf(task.info.id, run);
    const states = { stop: "succeeded", cancel: "cancelled", replace: "lost" } as const;
    if (real !== undefined && real.end === undefined && how === "replace") {
      this.#stage.referee.replacing(this.#host, real, task);
    }
    if (real !== undefined) room.endRun(real, states[how]);
    else if (holds(worker, task, run)) worker.work = undefined;
    yield room.latencyMs;
    if (!(yield* link.until())) return "failed";
    if (real !== undefined) return this.#ended(task, run, real.end);
    this.step({ type: "run_unknown", id: task.info.id, run, worker: worker.id });
    return "failed";
  }

  /** Records the end of a run. */
  #ended(task: Task, run: Run, end: RunOutcome | undefined): Outcome {
    if (end === undefined) return "failed";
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
    const { id } = task.info;
    const target = room.host(to);
    const sent = { info: task.info, record: task.record };
    const hasInputs = this.scheduler.get(id)?.hasInputs === true && !isRecordOnly;
    const link = yield* this.#dial(target);
    if (target === undefined || link === undefined) return "failed";
    const isSent = yield* link.upload(room.between(10, room.oneIn(4) ? 10_000 : 500));
    const keeper = this.#stage.keepers.get(target);
    if (!isSent || keeper === undefined) return "failed";
    if (target.isFull) return "refused";
    keeper.#take(sent, { hasInputs });
    const record = target.journal.get(id)?.record;
    yield room.latencyMs;
    if (record === undefined || !(yield* link.until()) || room.oneIn(20)) return "failed";
    this.step({ type: "record_update", id, record, from: to });
    return "done";
  }
}

/** Like a real worker, it lists a finished run only if that is a job's only task, or was lost. */
function claimsOf({ runs }: SimHost): { id: JobId; number: number; state: RunState }[] {
  return runs.flatMap(({ info, number, end, fetchedAtMs }) => {
    const states = {
      succeeded: "done",
      failed: "ended",
      cancelled: "closed",
      lost: "lost",
    } as const;
    const state = fetchedAtMs !== undefined && end?.state === "succeeded"
      ? "closed"
      : end === undefined
      ? "running"
      : states[end.state];
    const isListed = info.count === 1 || state === "running" || state === "lost";
    return isListed ? { id: info.id, number, state } : [];
  });
}

/** Returns whether a run, or its reservation, holds a worker's GPU. */
function holds({ work }: SimHost, { info }: Task, { number }: Run): boolean {
  return work?.info.id === info.id && work.number === number;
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
