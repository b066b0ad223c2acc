/**
 * Models a command that follows one task with the real `TaskFollower`, and checks invariant 8 of
 * `plan_referee.ts` when it exits.
 */

import { Failure, LostRun, TrainerFailure, UnknownRun } from "../../../../lib/base/failure.ts";
import { pick } from "../../../../lib/base/random.ts";
import { SECOND_MS } from "../../../../lib/base/time.ts";
import type {
  FollowedRun,
  FollowerInput,
  FollowOutcome,
  TaskFollower,
} from "../../../../lib/client/follow/core/task_follower.ts";
import type { LaptopView } from "../../../../lib/keeper/core/laptop_view.ts";
import { workersWith } from "../../../../lib/keeper/core/run_copies.ts";
import type { RunSource } from "../../../../lib/keeper/core/run_sources.ts";
import {
  fetchedRun,
  runKey,
  type Task,
  taskState,
  validResults,
} from "../../../../lib/keeper/core/task_record.ts";
import type { TaskInfo } from "../../../../lib/protocol/job/task.ts";
import type { SimTime } from "../base/timeline.ts";
import { Violation } from "../referee/violation.ts";
import { report } from "./plan_violation.ts";
import { SimClientLink, type Waiting } from "./sim_client_link.ts";
import type { SimHost, SimRun } from "./sim_host.ts";
import type { SimKeeper, Stage } from "./sim_keeper.ts";
import { SimLaptopSight } from "./sim_laptop_sight.ts";

interface Result {
  readonly folder: string;
  readonly run: SimRun;
}

/** An attempt returns its last input. */
type Attempt = Waiting<FollowerInput<Result>>;

export class SimCommand {
  readonly keeper: SimKeeper;
  endedAt: SimTime = Infinity;
  readonly #info: TaskInfo;
  readonly #host: SimHost;
  readonly #stage: Stage;
  readonly #follower: TaskFollower<Result>;
  readonly #view: LaptopView;
  readonly #reattachMs: number;
  #left: Failure | undefined;
  #last: FollowedRun | undefined;

  constructor(info: TaskInfo, host: SimHost, keeper: SimKeeper, stage: Stage) {
    const { room } = stage;
    if (!(keeper.sight instanceof SimLaptopSight)) throw new Error(`${host.name} is a worker`);
    this.keeper = keeper;
    this.#view = keeper.sight.view;
    this.#info = info;
    this.#host = host;
    this.#stage = stage;
    this.#reattachMs = (pick([0, 10, 10, 120], room.random) ?? 0) * SECOND_MS;
    this.#follower = new stage.code.TaskFollower(info.id, {
      scheduler: keeper.scheduler,
      view: this.#view,
      mayRestart: ({ info }) => info.runs_max > 1,
      canRun: (_task, except) =>
        keeper.scheduler.presence.workers.some(({ peer_id }) => peer_id !== except),
    }, { isFetchOnly: false, reattachMs: this.#reattachMs, waitsForWorkers: room.oneIn(2) });
  }

  get outcome(): FollowOutcome<Result> | undefined {
    const { state } = this.#follower;
    return state.name === "ended" ? state.outcome : undefined;
  }

  /** Runs once per second. */
  tick(): void {
    this.#step({ type: this.#follower.state.name === "waiting" ? "due" : "tick" });
  }

  /** Whether it has exited with an outcome that the record and the real runs bear out. */
  get hasAgreed(): boolean {
    const { result, error } = this.outcome ?? {};
    const task = this.keeper.scheduler.get(this.#info.id);
    if (task === undefined || this.outcome === undefined) return false;
    if (result !== undefined) return isDownloaded(task, result.run);
    if (!(error instanceof Failure)) return false;
    // It must say that the results are gone, and not just repeat a worker's refusal.
    const isGone = error.kind === "job_refused" && !(error instanceof UnknownRun);
    if (isGone) {
      return this.#stage.referee.of(this.#info).forgotten.size > 0 ||
        this.keeper.showsMissing(task);
    }
    if (error.kind === "job_cancelled") return taskState(task) === "cancelled";
    if (taskState(task) !== "succeeded") return taskState(task) === "failed";
    // A cancelled task does not run again, so its result can be out of reach for good.
    return error.kind === "worker_lost" && task.record.request === "cancel" &&
      validResults(task).flatMap((run) => workersWith(run))
        .every((worker) => this.#stage.room.host(worker)?.state !== "on");
  }

  #step(input: FollowerInput<Result>): void {
    const { room, keepers } = this.#stage;
    const { id } = this.#info;
    const isAlive = keepers.get(this.#host) === this.keeper && this.keeper.scheduler.get(id);
    if (!isAlive || this.outcome !== undefined) return;
    const now = { at: this.keeper.clock.now(), wallMs: room.wallMs };
    for (const effect of this.#follower.step(input, now)) {
      room.note(`${this.#host.name} follows ${id}: ${input.type} > ${JSON.stringify(effect)}`);
      if (effect.type === "attach") this.#run(this.#attempt(effect.source));
      if (effect.type === "lost" || effect.type === "moving") this.#checkAnnouncement();
      if (effect.type === "missed") this.#view.miss(effect.worker, effect.startedAt, now.at);
      if (effect.type === "leave") this.#left ??= effect.reason;
      if (effect.type === "record") {
        this.keeper.step({ type: "record_update", id, record: effect.change });
      }
    }
    this.#checkExit();
  }

  #checkAnnouncement(): void {
    const { referee } = this.#stage;
    const [run, ...others] = referee.of(this.#info).runs;
    const recorded = this.keeper.scheduler.get(this.#info.id)?.record.runs ?? [];
    const isOnly = others.length === 0 && recorded.length === 1 && recorded[0]?.end === undefined;
    if (run !== undefined && run.end === undefined && isOnly) referee.network.announcing(run);
  }

  /** These exits are wrong at any time, even during faults. */
  #checkExit(): void {
    const { result, error } = this.outcome ?? {};
    const history = this.#stage.referee.of(this.#info);
    const task = this.keeper.scheduler.get(this.#info.id);
    const isAlive = this.#stage.keepers.get(this.#host) === this.keeper;
    if (this.outcome === undefined || task === undefined || !isAlive) return;
    this.endedAt = this.#stage.room.now;
    this.#stage.room.note(`### ${this.#host.name} exits for ${task.info.id}: ${error ?? "done"}`);
    if (result !== undefined && fetchedRun(task.record) === undefined) {
      throw new Violation(report(8, task, "is downloaded, but its record does not say so"));
    }
    if (error instanceof Failure && error.kind === "job_cancelled" && !history.isCancelled) {
      throw new Violation(report(8, task, "is reported as cancelled, but not by its owner"));
    }
    if (error instanceof Failure && error.kind === "worker_lost" && this.#reattachMs > 0) {
      this.#stage.referee.network.givingUp(this.#host, task.info, this.#realSources(task));
    }
  }

  /** Returns the workers that the record names for the task's run or result, and that really have it. */
  #realSources(task: Task): SimHost[] {
    const { room, referee } = this.#stage;
    const runs = taskState(task) === "succeeded" ? validResults(task) : task.record.runs.slice(-1);
    return runs.filter(({ end }) => end?.state !== "lost").flatMap((run) => {
      const real = referee.runOf(task.info.id, run);
      return workersWith(run).flatMap((id) => room.host(id) ?? [])
        .filter((host) => real !== undefined && (host.work === real || room.serves(host, real)));
    });
  }

  #run(attempt: Attempt): void {
    const proceed = () => {
      const next = this.#left === undefined
        ? attempt.next()
        : attempt.return(this.#failed(this.#left));
      if (next.done) this.#step(next.value);
      else this.#host.after(next.value, proceed);
    };
    this.#left = undefined;
    this.#host.after(this.#stage.room.latencyMs, proceed);
  }

  *#attempt({ run, worker }: RunSource): Attempt {
    const { room, referee } = this.#stage;
    const { id } = this.#info;
    const source = room.host(worker);
    const lost = new Failure("worker_lost", `The connection to ${worker} is closed`);
    const key = runKey(run);
    if (this.#last?.key !== key) this.#last = { key, status: "running" };
    const isReserved = () => source?.work?.info.id === id && "from" in source.work;
    let link = yield* SimClientLink.dial(this.#host, source, this.#stage);
    if (source === undefined || link === undefined) return this.#failed(lost, true);
    this.#step({ type: "link_up" });
    if (!(yield* link.until(() => !isReserved()))) {
      referee.network.dialFailed(this.#host, source);
      return this.#failed(lost, true);
    }
    const real = referee.runOf(id, run);
    const isDeleted = real?.host === source
      ? !source.runs.includes(real) && !source.copies.has(real) ||
        real.end !== undefined && referee.of(this.#info).forgotten.has(source)
      : real !== undefined && !room.serves(source, real);
    if (real === undefined || isDeleted) {
      return this.#failed(new UnknownRun(`${worker} does not know ${id}`), true);
    }
    this.#step({ type: "run_started" });
    for (; link !== undefined; link = yield* this.#reattach(source)) {
      if (!(yield* link.until(() => real.end !== undefined)) || real.end === undefined) continue;
      const { state } = real.end;
      this.#last = { key, status: state === "succeeded" ? "done" : state };
      if (state !== "succeeded") return this.#failed(failureOf(state));
      this.#host.staged.add(id);
      if (yield* link.download(room.between(10, 3_000))) break;
    }
    if (link === undefined) return this.#failed(lost);
    const task = this.keeper.scheduler.get(id);
    const digest = real.end?.digest;
    if (task === undefined || digest === undefined) return this.#failed(lost);
    const dependencies = this.keeper.scheduler.dependenciesOf(task);
    const known = task.record.runs.find((one) => runKey(one) === key) ?? run;
    referee.downloaded({ ...known, ...(real.end && { end: real.end }) }, real, dependencies);
    this.#host.saved.add(id);
    this.#step({ type: "saved", success: { digest, isStoppedEarly: false } });
    this.#host.staged.delete(id);
    if (source === real.host) real.fetchedAtMs = room.wallMs;
    return { type: "finished", result: { folder: id, run: real }, hasModel: false };
  }

  /** Dials again for as long as `--reattach` allows, as a `ClientJob` does. */
  *#reattach(source: SimHost): Waiting<SimClientLink | undefined> {
    const { room } = this.#stage;
    for (const lostAt = room.now; room.now - lostAt < this.#reattachMs;) {
      this.#step({ type: "link_down" });
      yield SECOND_MS;
      const link = yield* SimClientLink.dial(this.#host, room.host(source.id), this.#stage);
      if (link === undefined || link.connection.ends[1] !== source) continue;
      this.#step({ type: "link_up" });
      return link;
    }
    return undefined;
  }

  #failed(error: Failure, isRefused = false): FollowerInput<Result> {
    return { type: "failed", error, isRefused, last: this.#last, hasModel: false };
  }
}

function isDownloaded({ record }: Task, { number, host }: SimRun): boolean {
  return record.runs.some((run) =>
    run.is_fetched && runKey(run) === runKey({ number, worker: host.id })
  );
}

function failureOf(state: "failed" | "cancelled" | "lost"): Failure {
  if (state === "lost") return new LostRun("The run was lost");
  if (state === "failed") return new TrainerFailure("The trainer failed", 1);
  return new Failure("job_cancelled", "The job was cancelled");
}
