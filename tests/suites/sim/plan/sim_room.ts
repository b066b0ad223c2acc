/** Simulates the environment of the keepers: links, the queue and the trainers. */

import type { JobId, PeerId, Sha256 } from "../../../../lib/base/id.ts";
import { below, SeededRandom, shuffle } from "../../../../lib/base/random.ts";
import { SECOND_MS } from "../../../../lib/base/time.ts";
import type { SchedulerInput } from "../../../../lib/keeper/core/scheduler_step.ts";
import { fairOrder } from "../../../../lib/mesh/queue/fair_order.ts";
import type { RunOutcome } from "../../../../lib/protocol/job/task.ts";
import { sha256Schema } from "../../../../lib/protocol/name/name.ts";
import type { Waiting } from "../../../../lib/protocol/worker/queue_message.ts";
import { dateAt } from "../base/sim_clock.ts";
import { type SimTime, Timeline } from "../base/timeline.ts";
import { Violation } from "../referee/violation.ts";
import type { SimHost, SimRequest, SimRun } from "./sim_host.ts";

/** The process of a host, as the room sees it. */
export interface Member {
  step(input: SchedulerInput): void;
  /** Takes note of a result of its own GPU. */
  holdResult(run: SimRun): void;
  /** Returns whether it would ask `worker` for its GPU. */
  sees(worker: SimHost): boolean;
}

/** A request with its row in the queue. */
export interface Row extends Waiting {
  readonly request: SimRequest;
}

const EVENTS_MAX = 20_000;
const NEWCOMER = { used_ms: 0, last_start_ms: 0, has_high_hours: true };

export class SimRoom {
  readonly timeline = new Timeline();
  readonly random: SeededRandom;
  readonly hosts: SimHost[] = [];
  readonly members = new Map<SimHost, Member>();
  readonly requests = new Set<SimRequest>();
  /** The tasks whose trainer fails. */
  readonly doomed = new Set<JobId>();
  /** Unset once no worker takes a run any more, so that only its deadline can end a job. */
  takesRuns = true;
  /** For each open link, when its last message arrives. */
  readonly #links = new Map<string, { ends: readonly [SimHost, SimHost]; busyUntil: SimTime }>();
  readonly #latencyMsMax: number;
  #results = 0;

  constructor(seed: number, readonly trace?: (line: string) => void) {
    this.random = new SeededRandom(seed);
    this.#latencyMsMax = this.oneIn(3) ? 1_500 : 100;
  }

  get now(): SimTime {
    return this.timeline.now;
  }

  /** The date, on which all hosts agree. */
  get wallMs(): number {
    return dateAt(this.now);
  }

  /** When a host last started, resumed, changed sides or lost a link. */
  get changedAt(): SimTime {
    return this.hosts.reduce((last, host) => Math.max(last, host.steadySince, host.unlinkedAt), 0);
  }

  get pool(): SimHost | undefined {
    return this.hosts.find(({ role }) => role === "pool");
  }

  /** The delay of one message. */
  get latencyMs(): number {
    return this.between(1, this.#latencyMsMax);
  }

  between(least: number, most: number): number {
    return least + below(most - least + 1, this.random);
  }

  oneIn(count: number): boolean {
    return below(count, this.random) === 0;
  }

  note(what: string): void {
    this.trace?.(`${(this.now / SECOND_MS).toFixed(3)} ${what}`);
  }

  /** Returns the host with that ID. A wiped disk stays in `hosts` as a lost host, before its successor. */
  host(id: PeerId): SimHost | undefined {
    return this.hosts.findLast((host) => host.id === id);
  }

  /** Returns whether two hosts have an open link. A client opens one if it can. */
  link(from: SimHost, to: SimHost): boolean {
    if (from === to || this.#links.has(pairOf(from, to))) return true;
    if (!from.isClient || !from.reaches(to)) return false;
    this.#links.set(pairOf(from, to), { ends: [from, to], busyUntil: 0 });
    return true;
  }

  /** Calls `deliver` at `to`, after earlier messages and unless the link breaks first. */
  send(from: SimHost, to: SimHost, deliver: () => void): void {
    const pair = pairOf(from, to);
    const link = this.link(from, to) ? this.#links.get(pair) : undefined;
    if (link === undefined) return;
    if (this.timeline.size > EVENTS_MAX) throw new Violation("the keepers never stop talking");
    link.busyUntil = Math.max(link.busyUntil, this.now + this.latencyMs);
    to.after(link.busyUntil - this.now, () => {
      if (this.#links.get(pair) === link) deliver();
    });
  }

  /** Closes the links whose ends no longer reach each other, and all links of `broken`. */
  closeLinks(broken?: SimHost): void {
    for (const [pair, { ends }] of this.#links) {
      if (ends[0].reaches(ends[1]) && !ends.some((end) => end === broken)) continue;
      this.#links.delete(pair);
      for (const end of ends) end.unlinkedAt = this.now;
      this.#relinked(ends);
    }
    for (const host of this.hosts) {
      const { work } = host;
      if (work !== undefined && "from" in work && !work.from.reaches(host)) this.#revoke(work);
    }
  }

  /** Links the workers that reach each other. */
  openLinks(): void {
    const workers = this.hosts.filter((host) => !host.isClient && host.state === "on");
    for (const one of workers) {
      for (const other of workers) {
        if (one.name >= other.name || !one.reaches(other) || this.link(one, other)) continue;
        this.#links.set(pairOf(one, other), { ends: [one, other], busyUntil: 0 });
        this.#relinked([one, other]);
      }
    }
  }

  /** Returns the queue as a host sees it, in the real order. */
  queueAt(host: SimHost): Row[] {
    const rows = [...this.requests].filter(({ from }) => from.reaches(host)).map((request, at) => ({
      request,
      job_id: request.runId,
      client_id: request.from.id,
      pass: request.from.isClient ? request.info.owner.pass : undefined,
      needs: request.needs,
      ticket: at + 1,
      queued_at_ms: this.wallMs,
      is_present: true,
    }));
    if (rows.length < 2) return rows;
    const shares = { at_ms: this.wallMs, people: [], newcomer: NEWCOMER };
    return fairOrder(rows, this.workersAt(host).map(({ entry }) => entry), shares);
  }

  /** Returns the workers and pools that a host reaches. */
  workersAt(host: SimHost): SimHost[] {
    return this.hosts.filter((other) => !other.isClient && other.reaches(host));
  }

  /** Gives each free GPU to the first request that waits for it. */
  grant(onGrant: (request: SimRequest, rivals: SimRequest[], worker: SimHost) => void): void {
    if (this.requests.size === 0 || !this.takesRuns) return;
    const free = this.hosts.filter((host) =>
      host.hasGpu && host.state === "on" && !host.work && !host.isLeaving
    );
    for (const worker of shuffle(free, this.random)) {
      const [first, ...rivals] = this.queueAt(worker).map(({ request }) => request)
        .filter(({ grantedBy, from }) => !grantedBy && this.members.get(from)?.sees(worker));
      if (first === undefined) continue;
      onGrant(first, rivals, worker);
      first.grantedBy = worker;
      worker.work = first;
    }
  }

  /** Removes a request from the queue, and frees the GPU that is reserved for it. */
  withdraw(request: SimRequest): void {
    this.requests.delete(request);
    this.#revoke(request);
  }

  /** Starts the run of a granted request, unless its worker has had that run before. */
  startRun(request: SimRequest, host: SimHost, origins: readonly Sha256[]): void {
    const { info, number } = request;
    this.withdraw(request);
    if (host.runOf(info.id, request) !== undefined) return;
    const run: SimRun = {
      info,
      number,
      host,
      origins,
      isKept: !request.from.isClient,
      end: undefined,
    };
    this.note(`### ${host.name} starts run ${number} of ${info.id}`);
    host.runs.push(run);
    host.work = run;
    const durationMs = this.between(200, this.oneIn(3) ? 90_000 : 10_000);
    const state = this.doomed.has(info.id) ? "failed" : "succeeded";
    this.timeline.after(durationMs, () => this.endRun(run, state));
  }

  /** Ends a run, unless it has ended. No two runs have the same results. */
  endRun(run: SimRun, state: RunOutcome["state"]): void {
    if (run.end !== undefined) return;
    const digest = sha256Schema.parse(String(++this.#results).padStart(64, "0"));
    run.end = { state, at_ms: this.wallMs, ...(state === "succeeded" && { digest }) };
    run.host.work = undefined;
    this.note(`### run ${run.number} of ${run.info.id} on ${run.host.name}: ${state}`);
    run.host.after(0, () => this.members.get(run.host)?.holdResult(run));
  }

  /** Returns whether a host can serve the log and results of a run. A pool serves its workers'. */
  serves(host: SimHost, run: SimRun): boolean {
    if (host.copies.has(run)) return true;
    if (run.end === undefined || !run.host.runs.includes(run)) return false;
    return host === run.host ||
      (host.role === "pool" && run.host.role === "seat" && run.end.state !== "lost");
  }

  #revoke(request: SimRequest): void {
    if (request.grantedBy?.work === request) request.grantedBy.work = undefined;
  }

  #relinked([one, other]: readonly [SimHost, SimHost]): void {
    for (const [host, { id: worker }] of [[one, other], [other, one]] as const) {
      host.after(0, () => this.members.get(host)?.step({ type: "relinked", worker }));
    }
  }
}

function pairOf({ name: one }: SimHost, { name: other }: SimHost): string {
  return one < other ? `${one} ${other}` : `${other} ${one}`;
}
