/** Simulates the environment of the keepers: the network, the queue and the trainers. */

import type { JobId, PeerId, Sha256 } from "../../../../lib/base/id.ts";
import { below, SeededRandom, shuffle } from "../../../../lib/base/random.ts";
import { SECOND_MS } from "../../../../lib/base/time.ts";
import type { SchedulerInput } from "../../../../lib/keeper/core/scheduler_step.ts";
import { fairOrder } from "../../../../lib/mesh/queue/fair_order.ts";
import { LIVENESS_TIMING } from "../../../../lib/net/core/liveness_timing.ts";
import type { RunOutcome } from "../../../../lib/protocol/job/task.ts";
import { sha256Schema } from "../../../../lib/protocol/name/name.ts";
import type { Waiting } from "../../../../lib/protocol/worker/queue_message.ts";
import { dateAt } from "../base/sim_clock.ts";
import { type SimTime, Timeline } from "../base/timeline.ts";
import { Network } from "../network/network.ts";
import type { SimHost, SimRequest, SimRun } from "./sim_host.ts";
import { SimLinks } from "./sim_links.ts";
import { SimServer } from "./sim_server.ts";
import type { SimSocket } from "./sim_socket.ts";

/** The process of a host, as the room sees it. */
export interface Member {
  readonly socket: SimSocket;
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

const NEWCOMER = { used_ms: 0, last_start_ms: 0, has_high_hours: true };

export class SimRoom {
  readonly timeline = new Timeline();
  readonly random: SeededRandom;
  /** The route between two machines stands for all paths between them, including relays. */
  readonly network: Network;
  readonly server = new SimServer(this);
  readonly links = new SimLinks(this);
  /** Set if no port is reachable, so that only the server can introduce two hosts. */
  needsServer = false;
  /** Set if most runs outlast a fault. */
  hasLongRuns = false;
  readonly hosts: SimHost[] = [];
  readonly members = new Map<SimHost, Member>();
  readonly requests = new Set<SimRequest>();
  /** The tasks whose trainer fails. */
  readonly doomed = new Set<JobId>();
  /** Unset once no worker takes a run any more, so that only its deadline can end a job. */
  takesRuns = true;
  /** For how long each reservation's sender has been silent. */
  readonly #silentMs = new WeakMap<SimRequest, number>();
  readonly #latencyMsMax: number;
  #results = 0;

  constructor(seed: number, readonly trace?: (line: string) => void) {
    this.random = new SeededRandom(seed);
    this.network = new Network(this.timeline, this.random, 0);
    this.#latencyMsMax = this.oneIn(3) ? 1_500 : 100;
  }

  get now(): SimTime {
    return this.timeline.now;
  }

  /** The date, on which all hosts agree. */
  get wallMs(): number {
    return dateAt(this.now);
  }

  /** When a host last started, resumed, lost a link or could have got over a network change. */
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

  /** Returns whether an attempt to connect would succeed now. */
  canDial(from: SimHost, to: SimHost): boolean {
    if (from === to) return true;
    const isRegistered = (host: SimHost) => this.members.get(host)?.socket.carries === true;
    return from.reaches(to) && (!this.needsServer || (isRegistered(from) && isRegistered(to)));
  }

  /** Lets one second pass on the network. */
  tick(): void {
    this.timeline.run(this.now + SECOND_MS);
    for (const [host, { socket }] of this.members) if (host.state === "on") socket.tick();
    this.server.tick();
    this.links.tick();
    for (const host of this.hosts) {
      const { work } = host;
      if (work === undefined || !("from" in work)) continue;
      const silentMs = work.from.reaches(host) ? 0 : (this.#silentMs.get(work) ?? 0) + SECOND_MS;
      this.#silentMs.set(work, silentMs);
      if (silentMs >= LIVENESS_TIMING.transferStallMs) this.#revoke(work);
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
    const durationMs = this.between(
      200,
      this.hasLongRuns ? 200_000 : this.oneIn(3) ? 90_000 : 10_000,
    );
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
}
