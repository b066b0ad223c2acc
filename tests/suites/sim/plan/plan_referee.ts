/**
 * Checks the invariants of the plan simulation against what really happened.
 *
 * A task is *handed over* once its laptop's record names a keeper that is no temporary worker, and
 * *replicated* once it names two on different machines. Runs happen at least once, so two sides of a
 * partition may both run a task. A task with dependencies counts only the keepers with its inputs. A
 * worker that has merely run it lacks the dependencies' results, and could not repeat it.
 *
 *  1. A task that was handed over finishes while all personal computers are off, unless its or a
 *     dependency's only keeper is lost. Finishing means a stored result, a failure with a real cause,
 *     or the owner's cancellation. The owner's second computer can then download the result.
 *  2. That also holds for a replicated task whichever machine is lost, and in a calm room with two
 *     machines every task that is not closed is replicated.
 *  3. A downloaded result has the digest and origins that its record states, and was made from the
 *     results that the same record shows as downloaded, unless a dependency has failed for a real
 *     reason and no computer has its result. In the end all hosts accept the same result, unless the
 *     workers have forgotten the task by then.
 *  4. No keeper starts a run if a worker in its reach knew that the task is cancelled or downloaded,
 *     knew that it has failed, or had its result, either before the keeper returned or for 15 seconds.
 *     A worker that has forgotten a closed task still counts toward the keepers that it knew of, and
 *     toward a laptop that knew of it. So does a worker that was replaced in an orderly way. No keeper
 *     starts any task of a batch once it has heard that the whole batch was cancelled.
 *  5. No keeper deletes a result that was neither downloaded nor cancelled, however old it is.
 *  6. A free GPU goes to a person who has no more GPUs than any other who waits for it, and in a calm
 *     room the pool's demand covers every task that could start.
 *  7. Workers that are replaced in an orderly way lose no published model, no waiting task and no
 *     result. They report a task that must not move.
 *  8. Once faults end, a command that follows a task exits, and agrees with the task's record.
 *  9. After every step, each open task has somebody responsible for it. A keeper that `nextStep` names
 *     acts, and no keeper has deleted the last copy of the inputs. After the deadline, every task has
 *     finished on its laptop and on every worker.
 * 10. Without `can_resend`, a keeper evicts inputs only if a lasting worker in its reach has them. For 15
 *     seconds after a change in the room, it may still count on a worker that is gone. An eviction
 *     makes a task need its laptop only if it took the last copy, or if the other copy is lost.
 * 11. In a calm room, a personal computer shows a result as available only if a worker has it, or if a
 *     worker that may have it cannot be asked. It never shows a result as missing that a keeper serves.
 * 12. A power cut never makes a worker forget an ending that it has confirmed.
 *
 * `network_referee.ts` and `silence_referee.ts` have the invariants from 13 on.
 *
 * A permanent loss leaves a task to its deadline in three cases. A task waits if its dependency was
 * downloaded, or cancelled too late, and every machine with that result is lost. It waits if its inputs
 * have changed, and either a lost machine may have the last copy or a successful run would have to be
 * repeated. A laptop that has given up a forgotten task waits for a lost keeper in the same way.
 * And a task that must not restart, which is never replicated, loses its result if the run's
 * machine is lost before the keeper has copied it.
 *
 * A wipe counts as the loss of a machine, but leaves nothing to wait for. It may fail a task whose
 * downloaded dependency is then on no disk, or in no worker's journal. A laptop that hears of it a week
 * later repeats nothing.
 * Without `can_resend`, a laptop's inputs change after the handover, so it cannot make up for any loss.
 * It may then fail a task whose known keepers were all wiped, while it cannot reach their backup.
 */

import type { JobId, PeerId, Sha256 } from "../../../../lib/base/id.ts";
import { DAY_MS, SECOND_MS } from "../../../../lib/base/time.ts";
import { SPARE_DAYS } from "../../../../lib/files/core/retention.ts";
import type { TaskScheduler } from "../../../../lib/keeper/core/scheduler.ts";
import {
  acceptedOrigins,
  fetchedRun,
  hasRunEnded,
  isClosedTask,
  keepersOf,
  mergeRecords,
  newestRun,
  runKey,
  type Task,
  taskState,
  validResults,
} from "../../../../lib/keeper/core/task_record.ts";
import {
  parentJobId,
  type Run,
  type TaskInfo,
  type TaskState,
} from "../../../../lib/protocol/job/task.ts";
import type { SimTime } from "../base/timeline.ts";
import { NetworkReferee, SPREAD_MS, type Start } from "./network_referee.ts";
import { check, report } from "./plan_violation.ts";
import { SilenceReferee } from "./silence_referee.ts";
import type { Role, SimHost, SimRequest, SimRun } from "./sim_host.ts";
import type { SimRoom } from "./sim_room.ts";

/** The time allowed for a grace period to pass and a failed start to be retried. */
const DEMAND_MS = 150 * SECOND_MS;

/** The time allowed for a keeper to hear from the others, and to wait out the grace period of a leader. */
const ACTION_MS = 100 * SECOND_MS;

/** As the manual states it. */
export const DEADLINE_DAYS = 60;

/** What really happened to a task. */
export interface History {
  readonly info: TaskInfo;
  readonly runs: SimRun[];
  /** The keepers that its laptop has reported. */
  readonly keepers: Set<SimHost>;
  /** The hosts that have ever had its inputs, and those that have ever had its record. */
  readonly recipients: Set<SimHost>;
  readonly holders: Set<SimHost>;
  /** The hosts that have deleted its inputs because it had an outcome. */
  readonly releasers: Set<SimHost>;
  /** When each run was first recorded, and when its worker first denied it. */
  readonly eventsMs: Map<string, number>;
  readonly downloads: Set<SimRun>;
  /** The workers that know its outcome, with their last record. */
  readonly witnesses: Map<SimHost, { since: SimTime; task: Task }>;
  /**
   * The workers that have forgotten the closed task, each with the keepers that must not run it
   * again.
   */
  readonly forgotten: Map<SimHost, readonly SimHost[]>;
  /** Whether a worker has known that it is closed, and was then replaced in an orderly way. */
  isEndingHandedOver: boolean;
  /** For each keeper that is responsible for its next run, since when it has not acted. */
  readonly idleSince: Map<SimHost, SimTime>;
  /** Whether a downloaded result that it needs has expired on workers that had not heard of this task. */
  hasExpiredDependency: boolean;
  /** Whether a worker that had it has denied that to a personal computer, a week or more later. */
  maySeemForgotten: boolean;
  /** Whether its laptop has failed it while the only usable inputs were on an unknown, unreachable backup. */
  wasBackupHidden: boolean;
  isReplicated: boolean;
  isCancelled: boolean;
  /** For each eviction of its inputs, the other lasting workers that had them. */
  readonly evictions: (readonly SimHost[])[];
  /** Whether its inputs have changed on some host. */
  isSpoiled: boolean;
}

/** The referee of one simulation. Its checks throw a `Violation`. */
export class PlanReferee {
  readonly network: NetworkReferee;
  readonly #silence: SilenceReferee;
  readonly #room: SimRoom;
  readonly #histories = new Map<JobId, History>();
  /** For each batch that was cancelled as a whole, the open tasks that its canceller knew. */
  readonly #cancelledBatches = new Map<JobId, readonly JobId[]>();
  #demandMetAt: SimTime | undefined;

  constructor(room: SimRoom) {
    this.#room = room;
    this.network = new NetworkReferee(room);
    this.#silence = new SilenceReferee(room);
  }

  get histories(): History[] {
    return [...this.#histories.values()];
  }

  get evictions(): number {
    return this.histories.reduce((sum, { evictions }) => sum + evictions.length, 0);
  }

  /** Returns the history of a task. */
  of(info: TaskInfo): History {
    const history = this.#histories.get(info.id) ?? {
      info,
      runs: [],
      keepers: new Set(),
      recipients: new Set(),
      holders: new Set(),
      releasers: new Set(),
      eventsMs: new Map(),
      downloads: new Set(),
      witnesses: new Map(),
      forgotten: new Map(),
      isEndingHandedOver: false,
      idleSince: new Map(),
      hasExpiredDependency: false,
      maySeemForgotten: false,
      wasBackupHidden: false,
      isReplicated: false,
      isCancelled: false,
      evictions: [],
      isSpoiled: false,
    };
    this.#histories.set(info.id, history);
    return history;
  }

  /** Returns the real run that a record's run stands for, if it was ever started. */
  runOf(task: JobId, { number, worker, end }: Run): SimRun | undefined {
    return this.#histories.get(task)?.runs.findLast((run) =>
      run.number === number && run.host.id === worker &&
      // A wiped worker may repeat a run that it has forgotten.
      (end?.digest === undefined || end.digest === run.end?.digest)
    );
  }

  /** Runs once per second. */
  observe(): void {
    this.network.observe();
    this.#silence.observe(
      this.histories.flatMap((history) => this.#soundRun(history) ?? []),
      (host, { info }) => stateOn(host, info) === "failed",
    );
  }

  /** A user asks a personal computer to stop a task, which may answer that it has already ended. */
  stopping(client: SimHost, info: TaskInfo, isAccepted: boolean): void {
    const run = this.#soundRun(this.of(info));
    if (run !== undefined) this.#silence.stopping(client, run, isAccepted);
  }

  cancellingBatch(job: JobId, known: readonly JobId[]): void {
    this.#cancelledBatches.set(job, known);
    for (const history of this.histories) {
      history.isCancelled ||= parentJobId(history.info.id) === job;
    }
  }

  started(run: SimRun | undefined, start: Start): void {
    const runs = run && this.of(run.info).runs;
    if (run === undefined || runs?.includes(run) !== false) return;
    runs.push(run);
    this.network.started(run, start, runs.filter((one) => !this.isOutdated(one)));
  }

  /** Checks that a keeper may end a run that is going on, given the task as it knows it. */
  replacing(keeper: SimHost, run: SimRun, task: Task): void {
    const { runs, downloads, isCancelled } = this.of(run.info);
    const hasFailed = taskState(task) === "failed" && this.mayFail(this.of(run.info));
    const isNeedless = downloads.size > 0 || isCancelled || hasFailed || this.isOutdated(run);
    const rivals = isNeedless ? undefined : runs.filter((one) => one !== run);
    this.network.replacing(keeper, run, rivals);
  }

  saved(host: SimHost, task: Task): void {
    const history = this.of(task.info);
    const isCancelled = task.record.request === "cancel" || taskState(task) === "cancelled";
    check(history.isCancelled || !isCancelled, 1, task, "is cancelled, but not by its owner");
    history.holders.add(host);
    if (!host.isClient) {
      const since = history.witnesses.get(host)?.since ?? this.#room.now;
      if (hasOutcome(host, task, [])) history.witnesses.set(host, { since, task });
      else history.witnesses.delete(host);
      return;
    }
    if (host.role !== "laptop") return;
    const keepers = this.#lastingKeepers(task);
    for (const keeper of keepers) history.keepers.add(keeper);
    history.wasBackupHidden ||= taskState(task) === "failed" && this.#isBackupHidden(host, history);
    // A task that must not move is lost with its last keeper, even if that one has replaced another.
    history.isReplicated ||= machinesOf(keepers) > 1 && task.info.runs_max > 1;
  }

  /**
   * Checks a new run that a keeper has recorded. Returns the digests of the results that it passes
   * on.
   */
  committed(
    keeper: SimHost,
    task: Task,
    details: { run: Run; sources: Run[]; dependencies: (Task | undefined)[] },
  ): Sha256[] {
    const { info } = task;
    const { witnesses, forgotten } = this.of(info);
    this.network.committing(keeper, info);
    this.#noteEvent(info.id, `start ${runKey(details.run)}`);
    const hasHeardOfCancellation = this.#cancelledBatches.get(parentJobId(info.id))?.some((id) => {
      const { request, job_request, runs = [] } = keeper.journal.get(id)?.record ?? {};
      // A worker that was only asked to end one run has not been told about the batch yet.
      const isRunOnly = !job_request && runs.some(({ end }) => end?.state === "cancelled");
      return request === "cancel" && !isRunOnly;
    });
    check(!hasHeardOfCancellation, 4, task, `is started by ${keeper.name} in a cancelled batch`);
    const isExecuted = this.runOf(info.id, details.run) === undefined;
    for (const [witness, { since, task: known }] of isExecuted ? witnesses : []) {
      // A pool's worker may have come back with an empty folder.
      if (!witness.journal.has(info.id)) continue;
      const merged = { info, record: mergeRecords(known.record, task.record) };
      // Some rooms can open a link only through the server.
      const isInReach = this.#room.canDial(keeper, witness) ||
        keeper.reaches(witness) && this.#room.links.has(keeper, witness);
      if (!isInReach || !hasOutcome(witness, merged, details.dependencies)) continue;
      const readyAt = Math.max(since, witness.steadySince);
      const hasReturned = readyAt < keeper.returnedAt && keeper.steadySince === keeper.returnedAt;
      const hasSpread = this.#room.now - SPREAD_MS >
        Math.max(readyAt, keeper.steadySince, Math.min(keeper.unlinkedAt, witness.unlinkedAt));
      const what = `is run again by ${keeper.name}, although ${witness.name} knows its outcome`;
      check(!hasReturned && !hasSpread, 4, task, what);
    }
    for (const [witness, covered] of isExecuted ? forgotten : []) {
      const what = `is run again by ${keeper.name}: ${witness.name} has forgotten it`;
      check(!covered.includes(keeper), 4, task, what);
    }
    const isKnownEnded = isExecuted && this.of(info).isEndingHandedOver;
    check(!isKnownEnded, 4, task, `is run again by ${keeper.name}: a retired worker knew its end`);
    return info.after.map((id, at) => {
      const source = details.sources[at];
      const real = source && this.runOf(id, source);
      const digest = real && this.#room.serves(keeper, real) ? real.end?.digest : undefined;
      check(digest !== undefined, 3, task, `is started without a result of ${id}`);
      return digest;
    });
  }

  /** Checks that somebody is responsible for each of these tasks of a keeper. */
  stepped(host: SimHost, scheduler: TaskScheduler, tasks: Iterable<Task>): void {
    const { now } = this.#room;
    for (const saved of tasks) {
      const task = scheduler.get(saved.info.id);
      if (task === undefined) continue;
      const { id, model } = task.info;
      if (model !== undefined) continue;
      const { idleSince } = this.of(task.info);
      const step = scheduler.nextStep(task);
      const isNamed = step.actor === "keeper"
        ? step.worker === host.id
        : step.actor === "submitter" && task.hasInputs;
      // A task with dependencies also waits for this keeper's copies of their results.
      const isIdle = isNamed && task.info.after.length === 0 && scheduler.presence.isWatching &&
        scheduler.operationsOf(id).length === 0;
      if (!isIdle) idleSince.delete(host);
      else if (!idleSince.has(host)) idleSince.set(host, now);
      const since = Math.max(idleSince.get(host) ?? now, this.#room.changedAt);
      check(now - since < ACTION_MS, 9, task, `is left to ${host.name}, which does nothing`);
    }
  }

  /** Checks that a keeper may delete the inputs, given what is on the other disks. */
  releasing(host: SimHost, { info }: Task): void {
    if (info.model !== undefined || !host.inputs.has(info.id)) return;
    const history = this.of(info);
    const isElsewhere = this.#room.hosts.some((one) => one !== host && one.inputs.has(info.id));
    const hasResult = history.runs.some(({ end }) => end?.state === "succeeded");
    const isOver = hasResult || history.isCancelled || this.mayFail(history);
    check(isElsewhere || isOver, 9, history, `loses its last inputs on ${host.name}`);
    history.releasers.add(host);
  }

  /** Checks the record to which a power cut sets a worker's journal back. */
  reverting(host: SimHost, flushed: Task): void {
    const reported = host.journal.get(flushed.info.id);
    const isReopened = reported !== undefined && isClosedTask(reported) && !isClosedTask(flushed);
    check(!isReopened, 12, flushed, `is reopened by a power cut on ${host.name}`);
  }

  /** Checks that a keeper may evict the inputs, given what is on the other disks. */
  evicting(host: SimHost, info: TaskInfo): void {
    const room = this.#room;
    const history = this.of(info);
    this.network.evicted(host, info);
    const others = room.hosts.filter((one) =>
      one !== host && isLasting(one.role) && (one.inputs.has(info.id) || history.releasers.has(one))
    );
    const isViewStale = room.now - room.changedAt < SPREAD_MS;
    const isCopied = others.some((one) => isViewStale || room.links.groupOf(host).has(one));
    const what = `is evicted by ${host.name}, although nobody can send its inputs again`;
    check(isCopied || info.can_resend === true, 10, history, what);
    history.evictions.push(others);
  }

  /** Describes what is wrong with showing a task's undownloaded result as missing, or as available. */
  misreported(client: SimHost, info: TaskInfo, isShownMissing: boolean): string | undefined {
    const room = this.#room;
    const history = this.of(info);
    const results = history.runs.filter(({ end }) => end?.state === "succeeded");
    const sources = room.workersAt(client).filter((one) =>
      results.some((run) => room.serves(one, run))
    );
    if (isShownMissing) {
      const keeper = sources.find(({ journal }) => journal.has(info.id));
      return keeper &&
        report(11, history, `is missing on ${client.name}, but ${keeper.name} has it`);
    }
    const mayBeOffline = [...history.holders, ...results.map(({ host }) => host)]
      .flatMap((one) => (one.role === "seat" ? room.pool : room.host(one.id)) ?? [])
      .some(({ isClient, state }) => !isClient && state !== "on");
    if (sources.length > 0 || mayBeOffline) return undefined;
    return report(11, history, `is available on ${client.name}, but no worker has its result`);
  }

  /** A worker tells a personal computer that it does not know a task, which the record says it has had. */
  denied(worker: PeerId, { info, record }: Task): void {
    const hasHadIt = [...record.holders, ...record.runs].some((one) => one.worker === worker);
    const isWeekOld = this.#room.wallMs >= info.submitted_at_ms + SPARE_DAYS * DAY_MS;
    this.of(info).maySeemForgotten ||= hasHadIt && isWeekOld;
  }

  /** A worker denies a run. Only the run's own worker ends it that way: a pool may just not see it. */
  missed(id: JobId, run: Run, worker: PeerId): void {
    if (worker === run.worker && !hasRunEnded(run)) this.#noteEvent(id, `end ${runKey(run)}`);
  }

  /**
   * A calm room has lost files. From now on, it owes only the results that are still on a disk. Each
   * promise covers one loss at a time.
   */
  recount(): void {
    const workers = this.#room.hosts.filter(({ role, state }) => state === "on" && isLasting(role));
    for (const history of this.histories) {
      const wasPromised = history.isReplicated ||
        history.keepers.values().some(({ state }) => state !== "lost");
      history.isReplicated = false;
      history.keepers.clear();
      for (const host of wasPromised ? workers : []) {
        const isKept = (run: SimRun) =>
          run.end?.state === "succeeded" && host.copies.has(run) && !this.isOutdated(run);
        if (history.runs.some(isKept)) history.keepers.add(host);
      }
    }
  }

  /** Returns the deadline that the manual gives a task: 60 days after the last event of its job. */
  deadlineMs(info: TaskInfo): number {
    return Math.max(...this.#eventsMs(info)) + DEADLINE_DAYS * DAY_MS;
  }

  /** Returns whether a job has ever passed its deadline. A later run of one task revives no other. */
  #wasOverdue(info: TaskInfo): boolean {
    const datesMs = [...this.#eventsMs(info), this.#room.wallMs].sort((one, other) => one - other);
    return datesMs.some((ms, at) => ms - (datesMs[at - 1] ?? ms) >= DEADLINE_DAYS * DAY_MS);
  }

  #eventsMs({ id }: TaskInfo): number[] {
    return this.histories.filter(({ info }) => parentJobId(info.id) === parentJobId(id))
      .flatMap(({ info, runs, eventsMs }) => [
        info.submitted_at_ms,
        ...eventsMs.values(),
        ...runs.flatMap(({ end }) => end?.at_ms ?? []),
      ]);
  }

  /** A worker exits for good, after its handover. */
  retired({ journal }: SimHost): void {
    for (const task of journal.values()) {
      if (isClosedTask(task)) this.of(task.info).isEndingHandedOver = true;
    }
  }

  downloaded(run: Run, real: SimRun, dependencies: readonly (Task | undefined)[]): void {
    this.of(real.info).downloads.add(real);
    if (real.end?.state !== "succeeded") return;
    // Two computers that cannot hear of each other may each have downloaded a run of a dependency.
    const isAccepted = dependencies.every((one, at) => {
      if (one === undefined) return false;
      const fetched = one.record.runs.filter(({ is_fetched }) => is_fetched);
      if (fetched.some(({ end }) => end?.digest === real.origins[at])) return true;
      const dependency = this.of(one.info);
      const hasResult = dependency.downloads.values().some(({ end }) => end?.state === "succeeded");
      return !hasResult && this.mayFail(dependency);
    });
    check(run.end?.digest === real.end.digest, 3, real, "has another result than recorded");
    check(String(run.origins ?? []) === String(real.origins), 3, real, "has false origins");
    check(isAccepted, 3, real, "mixes results of different origins");
  }

  /** A host deletes its files of a task. */
  expired(host: SimHost, info: TaskInfo): void {
    const downloads = [...this.of(info).downloads];
    if (downloads.length === 0) return;
    const wasCopied = this.#room.hosts.some((one) =>
      one !== host && downloads.some((run) => this.#room.serves(one, run))
    );
    for (const history of this.histories.filter((one) => one.info.after.includes(info.id))) {
      history.hasExpiredDependency ||= history.keepers.size === 0 ||
        (!wasCopied && !host.isClient && !host.journal.has(history.info.id));
    }
  }

  forgetting(host: SimHost, task: Task): void {
    const history = this.of(task.info);
    const { downloads, isCancelled, witnesses, forgotten, keepers } = history;
    this.expired(host, task.info);
    if (witnesses.delete(host) && isClosedTask(task)) {
      const { hosts } = this.#room;
      // A laptop revives a task through any worker, so all are covered if no other keeper could.
      const isOnlyLaptopOld = keepers.has(host) && hosts.every(({ isClient, journal }) => {
        const own = journal.get(task.info.id);
        return isClient || own === undefined || isClosedTask(own);
      });
      forgotten.set(host, hosts.filter((one) => isOnlyLaptopOld || isHolder(task, one)));
    }
    if (downloads.size > 0 || isCancelled) return;
    const hasResult = host.copies.values()
      .some(({ info, end }) => info.id === task.info.id && end?.state === "succeeded");
    check(!hasResult, 5, task, `is deleted by ${host.name} before its download`);
  }

  granted(request: SimRequest, rivals: readonly SimRequest[], worker: SimHost): void {
    const works = this.#room.workersAt(worker).flatMap(({ work }) => work ?? []);
    const requests = [...this.#room.requests].filter(({ from }) => from.reaches(worker));
    const count = (all: readonly { info: TaskInfo }[], { info: { owner } }: SimRequest) =>
      all.filter(({ info }) => info.owner.pass?.name === owner.pass?.name).length;
    // A request that waits for another worker, or repeats a listed run, shifts its owner's count.
    const isPlain = requests.every((one) =>
      (one === request || rivals.includes(one)) &&
      !works.some(({ info, number }) => info.id === one.info.id && number === one.number)
    );
    const isFair = rivals.every((rival) => count(works, request) <= count(works, rival));
    check(!isPlain || isFair, 6, request, "gets a GPU before a person who has fewer");
  }

  /**
   * Checks the pool's demand. `needed` is how many more workers it wants, or `undefined` if the
   * room is not calm.
   */
  demanded(needed: number | undefined): void {
    const room = this.#room;
    const ready = needed === undefined
      ? []
      : this.histories.filter((history) =>
        !history.isSpoiled && history.runs.length === 0 && history.info.after.length === 0 &&
        !history.isCancelled && !this.#needsResend(history) &&
        history.info.runs_max > 1 && [...history.keepers].some(({ state }) => state === "on")
      );
    const offered = room.hosts.filter(({ hasGpu, state, entry }) =>
      hasGpu && state === "on" && entry.status !== "busy"
    );
    if (ready.length <= (needed ?? 0) + offered.length) this.#demandMetAt = undefined;
    else this.#demandMetAt ??= room.now;
    const [task] = ready;
    if (task === undefined || room.now - (this.#demandMetAt ?? room.now) < DEMAND_MS) return;
    check(false, 6, task, `and ${ready.length - 1} more wait, but the pool sees ${needed}`);
  }

  /** Returns whether the room has promised to finish a task without its laptop. */
  isPromised(history: History): boolean {
    const isKept = (one: History): boolean =>
      !this.#needsResend(one) &&
      (one.isReplicated || one.keepers.values().some(({ state }) => state !== "lost")) &&
      this.#dependenciesOf(one.info).every(isKept);
    return isKept(history) && !history.isCancelled && !this.isStranded(history) &&
      !this.isSpent(history);
  }

  /** Returns whether a run has read another result of a dependency than its owner has downloaded. */
  isOutdated({ info, origins }: SimRun): boolean {
    return this.#dependenciesOf(info).some(({ downloads }, at) =>
      downloads.size > 0 && ![...downloads].some(({ end }) => end?.digest === origins[at])
    );
  }

  /**
   * Returns whether a task's result is on a lost machine, and nobody may make it again: the task has a
   * single run, or only a laptop has its or a dependency's inputs, and its deadline has passed.
   */
  isSpent({ info, runs }: History): boolean {
    const isKept = this.#room.hosts.some(({ isClient, state, inputs }) =>
      !isClient && state === "on" && inputs.has(info.id)
    );
    const isLate = this.#room.wallMs >= this.deadlineMs(info);
    const lacksDependency = this.#dependenciesOf(info).some((one) => this.isSpent(one));
    return (info.runs_max === 1 || (isLate && (!isKept || lacksDependency))) &&
      runs.some((run) => run.end?.state === "succeeded" && !this.#isServed(run));
  }

  /** Returns whether a task waits for files that only a lost machine may have, perhaps through a dependency. */
  isStranded(history: History): boolean {
    const { info, maySeemForgotten, runs, recipients } = history;
    const isSpoiled = history.isSpoiled || this.#hasLostInputs(history);
    // Nobody can know whether a lost keeper still has the inputs, or whether its disk was wiped.
    const isHeldByLost = this.#room.hosts.some((host) => {
      const { state, role } = this.#room.host(host.id) ?? host;
      return (state === "lost" || (state === "off" && role === "seat")) &&
        (host.journal.has(info.id) || recipients.has(host));
    });
    const mayNeedRepeating = runs.some((run) =>
      run.end?.state === "succeeded" && (info.after.length > 0 || !this.#isServed(run))
    );
    return ((isSpoiled || maySeemForgotten) && isHeldByLost) || (isSpoiled && mayNeedRepeating) ||
      this.#dependenciesOf(info).some((dependency) => {
        // Neither a downloaded task nor a cancelled one runs again.
        const results = dependency.isCancelled
          ? dependency.runs.filter(({ end }) => end?.state === "succeeded")
          : [...dependency.downloads];
        return this.isStranded(dependency) || results.some((run) => !this.#isServed(run));
      });
  }

  /** Describes the first promise that the workers have not kept yet, if any. */
  unfinished(): string | undefined {
    const workers = this.#room.hosts.filter(({ role, state }) => state === "on" && isLasting(role));
    for (const history of this.histories) {
      if (!this.isPromised(history) || history.downloads.size > 0) continue;
      const { info, isReplicated } = history;
      const done = workers.filter((host) => {
        if (stateOn(host, info) === "failed") return this.mayFail(history);
        return stateOn(host, info) === "succeeded" &&
          history.runs.some((run) => run.end?.state === "succeeded" && host.copies.has(run));
      });
      const isAfterLoss = isReplicated &&
        [...history.keepers].some(({ state }) => state === "lost");
      if (done.length === 0) return report(isAfterLoss ? 2 : 1, history, "does not finish");
      const isSecured = info.runs_max === 1 || done.some((host) =>
        stateOn(host, info) === "failed"
      ) ||
        machinesOf(done) >= Math.min(machinesOf(workers), 2);
      if (!isSecured) return report(2, history, "has its result on only one machine");
    }
    return undefined;
  }

  /** Returns whether a task has a real reason to fail. */
  mayFail(history: History): boolean {
    const { info, runs } = history;
    if (this.#mayNotStart(history) || runs.some(({ end }) => end?.state === "failed")) return true;
    if (info.runs_max === 1) {
      return runs.length === 0 || runs.some((run) => !this.#isServed(run) || !run.end?.digest);
    }
    return this.#dependenciesOf(info).some((one) =>
      one.isCancelled || one.forgotten.size > 0 || one.downloads.values().some((run) =>
        this.#isWiped(run)
      ) || this.#isWipedFromJournals(one) ||
      this.mayFail(one)
    );
  }

  /** Describes the first task on which running hosts disagree, if any. */
  disagreement(): string | undefined {
    for (const history of this.histories.filter(({ forgotten }) => forgotten.size === 0)) {
      const verdicts = this.#room.hosts.flatMap(({ state, journal }) => {
        const task = state === "on" ? journal.get(history.info.id) : undefined;
        if (task === undefined) return [];
        const accepted = fetchedRun(task.record);
        // The files of a failed run are no result, so it does not matter which run they came from.
        const hasResult = accepted !== undefined && accepted.end?.state !== "failed";
        return hasResult ? runKey(accepted) : String(isClosedTask(task));
      });
      // Personal computers hear of each other only through a worker.
      const hasWorker = this.#room.hosts.some(({ state, isClient, journal }) =>
        state === "on" && !isClient && journal.has(history.info.id)
      );
      if (hasWorker && new Set(verdicts).size > 1) {
        return report(3, history, `has outcomes ${verdicts.join()}`);
      }
    }
    return undefined;
  }

  /** Returns whether a keeper has a real reason to give a task up, whatever becomes of its runs. */
  #mayNotStart(history: History): boolean {
    const { info, isSpoiled, maySeemForgotten, hasExpiredDependency, wasBackupHidden } = history;
    return isSpoiled || maySeemForgotten || hasExpiredDependency || wasBackupHidden ||
      this.#wasOverdue(info) || this.#hasLostInputs(history);
  }

  /** Returns a task's only run if that is going on, and nothing else could have ended the task. */
  #soundRun(history: History): SimRun | undefined {
    const { info, isCancelled, runs: [run, ...others] } = history;
    if (run === undefined || run.end !== undefined || others.length > 0) return undefined;
    return isCancelled || info.after.length > 0 || this.#mayNotStart(history) ? undefined : run;
  }

  #noteEvent(id: JobId, event: string): void {
    const eventsMs = this.#histories.get(id)?.eventsMs;
    if (eventsMs?.has(event) === false) eventsMs.set(event, this.#room.wallMs);
  }

  #dependenciesOf({ after }: TaskInfo): History[] {
    return after.flatMap((id) => this.#histories.get(id) ?? []);
  }

  /** Returns whether an eviction has taken the workers' last copy, or has left only one that is lost. */
  #needsResend({ info, evictions }: History): boolean {
    return evictions.some((others) => others.every(({ state }) => state === "lost")) &&
      !this.#isOnWorker(info);
  }

  /** Returns whether the loss of a disk, and no eviction alone, has taken what a laptop cannot replace. */
  #hasLostInputs({ info, recipients, runs }: History): boolean {
    if (info.can_resend || this.#isOnWorker(info)) return false;
    return recipients.values().some(({ state, role }) => state === "lost" || role === "seat") ||
      runs.some((run) => run.end?.state === "succeeded" && !this.#isServed(run));
  }

  /** Returns whether a laptop's inputs have changed, its known keepers were wiped, and it reaches no other. */
  #isBackupHidden(laptop: SimHost, { info: { id }, keepers }: History): boolean {
    const room = this.#room;
    return laptop.spoiled.has(id) && keepers.size > 0 &&
      keepers.values().every((keeper) => room.host(keeper.id) !== keeper) &&
      !room.workersAt(laptop).some(({ inputs }) => inputs.has(id));
  }

  /** Returns whether a lasting worker has a task's inputs or a valid result of it. */
  #isOnWorker({ id }: TaskInfo): boolean {
    return this.#room.hosts.some(({ role, state, inputs, copies }) =>
      isLasting(role) && state !== "lost" &&
      (inputs.has(id) || copies.values().some((run) => run.info.id === id && !this.isOutdated(run)))
    );
  }

  /** Returns whether a run's files are on no disk at all, not even on that of a lost machine. */
  #isWiped(run: SimRun): boolean {
    const room = this.#room;
    return !room.hosts.some((host) => room.host(host.id) === host && room.serves(host, run));
  }

  /** Returns whether a task was downloaded, and a wipe has taken the last record of it on any worker. */
  #isWipedFromJournals({ downloads, holders }: History): boolean {
    const room = this.#room;
    const workers = [...holders].filter(({ isClient }) => !isClient);
    return downloads.size > 0 && workers.length > 0 &&
      workers.every((host) => room.host(host.id) !== host);
  }

  #isServed(run: SimRun): boolean {
    return this.#room.hosts.some((host) =>
      host.state !== "lost" && host.role !== "seat" && this.#room.serves(host, run)
    );
  }

  #lastingKeepers(task: Task): SimHost[] {
    const isComplete = (id: PeerId) =>
      task.info.after.length === 0 ||
      task.record.holders.some(({ worker, has }) => worker === id && has === "inputs");
    // The record may still speak of a disk that has since been wiped.
    const { holders } = this.of(task.info);
    return keepersOf(task).filter(isComplete)
      .flatMap((id) => [...holders].findLast((host) => host.id === id) ?? [])
      .filter(({ role }) => role !== "seat");
  }
}

function hasOutcome(host: SimHost, known: Task, dependencies: (Task | undefined)[]): boolean {
  const task = { ...known, accepted: acceptedOrigins(dependencies) };
  if (isClosedTask(task) || task.record.request === "cancel") return true;
  if (taskState(task) === "failed") return newestRun(task.record)?.end?.state === "failed";
  return taskState(task) === "succeeded" &&
    validResults(task).some(({ end }) =>
      host.copies.values().some((real) =>
        real.info.id === task.info.id && real.end?.digest === end?.digest
      )
    );
}

export function stateOn({ journal }: SimHost, { id, after }: TaskInfo): TaskState | undefined {
  const task = journal.get(id);
  return task &&
    taskState({ ...task, accepted: acceptedOrigins(after.map((one) => journal.get(one))) });
}

function isHolder({ record }: Task, host: SimHost): boolean {
  return record.holders.some(({ worker, has }) => worker === host.id && has !== "nothing");
}

function isLasting(role: Role): boolean {
  return role === "worker" || role === "pool";
}

function machinesOf(hosts: readonly SimHost[]): number {
  return new Set(hosts.map(({ traits }) => traits.machine)).size;
}
