/** Models how a worker of the plan simulation sees its room, from heartbeats and the server. */

import { SECOND_MS } from "../../../../lib/base/time.ts";
import { MESH_TIMING } from "../../../../lib/mesh/step/timing.ts";
import type { WorkerView } from "../../../../lib/protocol/worker/worker.ts";
import type { SimTime } from "../base/timeline.ts";
import type { SimHost } from "./sim_host.ts";
import type { Stage } from "./sim_keeper.ts";
import type { SimSocket } from "./sim_socket.ts";

/** The longest time by which an entry lags behind its worker. */
const VIEW_LAG_MS_MAX = 6 * SECOND_MS;
const DEATH_MS = MESH_TIMING.quietMs + MESH_TIMING.checkMs;

/** A process's view of its room. */
export interface Sight {
  /** The list keeps its identity until something changes. It is absent while the room is out of view. */
  readonly workers: readonly WorkerView[] | undefined;
  /** Returns whether its news of a worker is from this second. */
  isCurrent(worker: SimHost): boolean;
  /** Runs once per second, and whenever the keeper needs a new view. */
  renew(): void;
}

export class SimWorkerSight implements Sight {
  /** What it answers to a client, even while it is cut off. */
  list: readonly WorkerView[] = [];
  hasMajority = true;
  /** Whether its list has had every worker that it is linked to. */
  hasCaughtUp = false;
  readonly #host: SimHost;
  readonly #stage: Stage;
  readonly #socket: SimSocket;
  readonly #entries = new Map<string, WorkerView>();
  readonly #staleSince = new Map<string, SimTime>();
  /** When each voter was last alive. */
  readonly #voters = new Map<string, SimTime>();

  constructor(host: SimHost, stage: Stage, socket: SimSocket) {
    this.#host = host;
    this.#stage = stage;
    this.#socket = socket;
  }

  get workers(): readonly WorkerView[] | undefined {
    return this.hasMajority || this.#socket.isFresh ? this.list : undefined;
  }

  isCurrent(worker: SimHost): boolean {
    return worker.state === "on" &&
      this.#stage.room.links.silenceMs(this.#host, worker) <= SECOND_MS;
  }

  renew(): void {
    const { room } = this.#stage;
    const workers = room.hosts.filter((host) => !host.isClient && room.host(host.id) === host);
    const changes = workers.filter((worker) => this.#update(worker));
    if (changes.length > 0) this.list = [...this.#entries.values()];
    this.#count(workers);
    this.hasCaughtUp ||= workers.every((one) =>
      this.#entries.has(one.name) || !room.links.has(this.#host, one)
    );
  }

  /** Returns whether the worker's entry has changed. */
  #update(worker: SimHost): boolean {
    const { room, viewLag } = this.#stage;
    const { name } = worker;
    const seen = this.#entries.get(name);
    if (room.links.silenceMs(this.#host, worker) > DEATH_MS) {
      this.#staleSince.delete(name);
      if (seen?.alive === true) this.#entries.set(name, { ...seen, alive: false });
      return seen?.alive === true;
    }
    if (seen === worker.entry || !this.isCurrent(worker)) return false;
    const since = this.#staleSince.get(name) ?? room.now;
    this.#staleSince.set(name, since);
    const isDue = worker === this.#host || room.now - since >= VIEW_LAG_MS_MAX;
    if (!isDue && !room.oneIn(viewLag)) return false;
    this.#entries.set(name, worker.entry);
    this.#staleSince.delete(name);
    return true;
  }

  /** A dead worker stops voting if the others have a majority, or the server has lost it too. */
  #count(workers: readonly SimHost[]): void {
    const { links, server, now } = this.#stage.room;
    let living = 0;
    for (const worker of workers) {
      if (links.silenceMs(this.#host, worker) <= DEATH_MS) {
        this.#voters.set(worker.name, now);
        living++;
      } else if (now - (this.#voters.get(worker.name) ?? now) > MESH_TIMING.deadVoterGraceMs) {
        const isGone = this.hasMajority || (this.#socket.isFresh && !server.lists(worker));
        if (isGone) this.#voters.delete(worker.name);
      }
    }
    this.hasMajority = 2 * living > this.#voters.size;
    if (!this.hasMajority) this.#socket.keepFresh();
  }
}
