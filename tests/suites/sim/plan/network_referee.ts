/**
 * Checks the invariants of docs/dev/liveness.md against what the simulated network really did. The
 * numbers continue those of `plan_referee.ts`.
 *
 * 13. While no host or route changes, a task gets at most one run for each group of workers, plus one
 *     for each real loss. It gets one more if a keeper that has evicted its inputs and another keeper
 *     are starting it at the same time. No run is ended for a run or result that is outside its group.
 * 14. A worker that was cut off from all others and from the server starts no run.
 * 15. A command gives a worker up only just after a failed attempt, and not for its own outage. It
 *     announces no restart while the run's worker has been missing for less than the job waits.
 * 16. A link that moves 4 kB a second is not closed. `sim_client_link.ts` checks that.
 */

import { SECOND_MS } from "../../../../lib/base/time.ts";
import type { TaskInfo } from "../../../../lib/protocol/job/task.ts";
import type { SimTime } from "../base/timeline.ts";
import { check } from "./plan_violation.ts";
import type { SimHost, SimRun } from "./sim_host.ts";
import type { SimRoom } from "./sim_room.ts";

/** The time allowed for a link to open, a view to catch up and a query to be answered. */
export const SPREAD_MS = 15 * SECOND_MS;
/** As the manual states them: a worker registers in this time, and a longer outage is noticed. */
export const REGISTERED_MS = 25 * SECOND_MS;
const NOTICED_OUTAGE_MS = 10 * SECOND_MS;
/** The time from a failed attempt to the exit: the longest look that is no outage, and two more. */
const EXIT_MS = 12 * SECOND_MS;

/** Who has asked for a run, and when. */
export interface Start {
  readonly keeper: SimHost;
  readonly askedAt: SimTime;
}

export class NetworkReferee {
  readonly #room: SimRoom;
  readonly #starts = new Map<SimRun, Start & { readonly startedAt: SimTime }>();
  readonly #replaced = new Set<SimRun>();
  /** The keepers that have given up the inputs of each task. */
  readonly #evictors = new Map<string, SimHost[]>();
  /** When each client last failed to dial each worker. */
  readonly #missedAt = new Map<string, SimTime>();
  /** Since when each process has reached nobody. */
  readonly #aloneSince = new Map<SimHost, SimTime>();
  /** The workers that were in a group with others when they last reached anybody. */
  readonly #wasGrouped = new Set<SimHost>();
  /** When each personal computer's last long outage ended. */
  readonly #outageEndedAt = new Map<SimHost, SimTime>();
  /** When each process was last on while the whole room had long been free of faults. */
  readonly #calmAt = new Map<SimHost, SimTime>();

  constructor(room: SimRoom) {
    this.#room = room;
  }

  /** Runs once per second. */
  observe(): void {
    const room = this.#room;
    const { now, hosts, server, network } = room;
    const isFine = !network.isTroubled && server.isUp;
    if (isFine && this.#isSettled && hosts.every(({ state }) => state !== "paused")) {
      for (const host of hosts) if (host.state === "on") this.#calmAt.set(host, now);
    }
    for (const host of hosts) {
      const isAlone = !isFine && host.state === "on" && !server.answers(host) &&
        !hosts.some((one) => one !== host && !one.isClient && one.reaches(host));
      const since = this.#aloneSince.get(host) ?? now;
      if (isAlone) this.#aloneSince.set(host, since);
      else this.#aloneSince.delete(host);
      if (now - since > NOTICED_OUTAGE_MS) this.#outageEndedAt.set(host, now);
      if (isAlone || host.isClient) continue;
      const isLinked = (one: SimHost) => one.state === "on" && room.links.has(host, one);
      if (hosts.some((one) => !one.isClient && isLinked(one))) this.#wasGrouped.add(host);
      else this.#wasGrouped.delete(host);
    }
  }

  dialFailed(client: SimHost, worker: SimHost): void {
    this.#missedAt.set(`${client.name} ${worker.name}`, this.#room.now);
  }

  evicted(keeper: SimHost, { id }: TaskInfo): void {
    this.#evictors.set(id, [...this.#evictors.get(id) ?? [], keeper]);
  }

  /** @param runs The task's runs that count, the last of which has just started. */
  started(run: SimRun, start: Start, runs: readonly SimRun[]): void {
    const room = this.#room;
    this.#starts.set(run, { ...start, startedAt: room.now });
    const since = room.changedAt + SPREAD_MS;
    const steady = runs.filter((one) => (this.#starts.get(one)?.startedAt ?? 0) > since);
    if (steady.length < 2) return;
    const losses = steady.filter((one) => one.end?.state === "lost" && !this.#replaced.has(one));
    const workers = room.hosts.filter(({ isClient, state }) => !isClient && state === "on");
    const groups = new Set(workers.map((one) => workers.find((first) => this.#isWith(one, first))));
    const what = `gets ${steady.length} runs in ${groups.size} groups, while nothing changes`;
    const races = Number(this.#hasRace(run.info, steady));
    check(steady.length <= groups.size + losses.length + races, 13, run, what);
  }

  /**
   * Checks that a keeper may end a run for the sake of another.
   *
   * @param rivals The task's other runs, or `undefined` if it needs no run at all.
   */
  replacing(keeper: SimHost, run: SimRun, rivals: readonly SimRun[] | undefined): void {
    const room = this.#room;
    this.#replaced.add(run);
    if (rivals === undefined || !this.#isSettled) return;
    const group = [...room.links.groupOf(run.host)];
    const isInReach = (rival: SimRun) =>
      group.includes(rival.host) || group.some((worker) => room.serves(worker, rival));
    const what = `loses run ${run.number} to ${keeper.name}, for one that is out of its reach`;
    check(rivals.some(isInReach), 13, run, what);
  }

  /** Checks that a keeper may start a run. */
  committing(keeper: SimHost, info: TaskInfo): void {
    const { now } = this.#room;
    const aloneMs = now - (this.#aloneSince.get(keeper) ?? now);
    const isCutOff = aloneMs > SPREAD_MS && this.#wasGrouped.has(keeper);
    check(!isCutOff, 14, { info }, `is started by ${keeper.name}, which reaches nobody`);
  }

  /** Checks that a command may give up these workers, each of which could serve its task. */
  givingUp(client: SimHost, info: TaskInfo, sources: readonly SimHost[]): void {
    const room = this.#room;
    const missedAt = ({ name }: SimHost) =>
      this.#missedAt.get(`${client.name} ${name}`) ?? -Infinity;
    if (!sources.some((worker) => room.canDial(client, worker))) return;
    const lastAt = Math.max(...sources.map(missedAt));
    const what = "is given up, although its worker is back";
    check(room.now - lastAt <= EXIT_MS, 15, { info }, `${what} and was not tried again`);
    const isOwn = lastAt <= (this.#outageEndedAt.get(client) ?? -Infinity);
    check(!isOwn, 15, { info }, `${what}, for an outage of ${client.name}`);
  }

  /** Checks that a command may announce a restart, although its task's only run has not ended. */
  announcing(run: SimRun): void {
    const missingMs = this.#room.now - (this.#calmAt.get(run.host) ?? -Infinity);
    const isDue = missingMs >= run.info.grace_ms - SECOND_MS;
    check(isDue, 15, run, "is said to restart before that is due");
  }

  /** Returns whether a keeper that has evicted a task's inputs was starting it while another was. */
  #hasRace({ id }: TaskInfo, runs: readonly SimRun[]): boolean {
    const starts = runs.flatMap((run) => this.#starts.get(run) ?? []);
    return starts.some((one) =>
      this.#evictors.get(id)?.includes(one.keeper) &&
      starts.some((other) =>
        other.keeper !== one.keeper && other.askedAt < one.startedAt &&
        one.askedAt < other.startedAt
      )
    );
  }

  get #isSettled(): boolean {
    return this.#room.now - this.#room.changedAt > SPREAD_MS;
  }

  #isWith(one: SimHost, other: SimHost): boolean {
    return this.#room.links.groupOf(one).has(other);
  }
}
