/** Connects a worker to its manager, and starts and stops the manager. */

import { WORKERS_DEFAULT } from "../base/limits.ts";
import { msBetween } from "../base/time.ts";
import type { MeshView } from "../mesh/view/view.ts";
import type { MeshPeer } from "../net/room/mesh_peer.ts";
import { PROCESS_START, systemClock } from "../os/clock.ts";
import type { RoomWorker } from "../pool/core/demand.ts";
import type { WorkerManager } from "../pool/slurm/worker_manager.ts";
import { isTryingTrainer } from "../protocol/worker/fitness.ts";
import { holdOn } from "../protocol/worker/hold.ts";
import { jobsOf } from "../protocol/worker/slots.ts";

/** A worker that has registered with the server. */
export interface ManagedParts {
  readonly peer: MeshPeer;
  /** The room's worker limit, if the server reports it. */
  readonly workersMax: number | undefined;
  describe(): void;
  /** Stops accepting jobs, and shuts down when idle or after `limitMs`. */
  drain(notice: string, limitMs: number): void;
}

/** Does nothing if the worker has no manager. */
export class Management {
  readonly #manager: WorkerManager | undefined;
  readonly #over: PromiseWithResolvers<void>;
  readonly #ended = new AbortController();
  #running: Promise<void> | undefined;
  #activeAt = PROCESS_START;

  /** @param over Settling it stops the worker. */
  constructor(manager: WorkerManager | undefined, over: PromiseWithResolvers<void>) {
    this.#manager = manager;
    this.#over = over;
    Promise.allSettled([over.promise]).then(() => this.#ended.abort());
  }

  /** Resets the idle time when a job starts or ends. */
  noteActivity(): void {
    this.#activeAt = systemClock.now();
  }

  /** Starts the manager, which runs until the worker stops. */
  begin({ peer, workersMax = WORKERS_DEFAULT, describe, drain }: ManagedParts): void {
    this.noteActivity();
    this.#running = this.#manager?.run({
      room() {
        const { view } = peer;
        return { workers: workersIn(view), waiting: view.waiting, workersMax };
      },
      idleMs: () => isOccupied(peer.view) ? 0 : msBetween(this.#activeAt, systemClock.now()),
      describe,
      forget: (peerIds) => peer.forget(peerIds),
      drain,
    }, this.#ended.signal);
    this.#running?.catch(this.#over.reject);
  }

  /** Waits for the manager to finish, and rethrows its error. */
  async end(): Promise<void> {
    await this.#running;
  }
}

function workersIn({ entries, liveness, self }: MeshView): readonly RoomWorker[] {
  return [...entries.values()].flatMap((entry) => {
    const life = entry.peer_id === self ? "alive" : liveness.get(entry.peer_id);
    if (life === undefined || entry.status === "left") return [];
    return [{ ...entry, alive: life === "alive" || life === "suspect" }];
  });
}

function isOccupied({ entries, self }: MeshView): boolean {
  const entry = entries.get(self);
  return entry === undefined || jobsOf(entry).length > 0 || isTryingTrainer(entry) ||
    holdOn(entry) !== undefined;
}
