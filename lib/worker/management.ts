/** Connects a worker to its manager, and starts and stops the manager. */

import { WORKERS_DEFAULT } from "../base/limits.ts";
import { MINUTE_MS, msBetween } from "../base/time.ts";
import type { MeshView } from "../mesh/view/view.ts";
import type { MeshPeer } from "../net/room/mesh_peer.ts";
import { PROCESS_START, systemClock } from "../os/clock.ts";
import type { RoomWorker } from "../pool/core/demand.ts";
import { isTryingTrainer } from "../protocol/worker/fitness.ts";
import { holdOn } from "../protocol/worker/hold.ts";
import { jobsOf } from "../protocol/worker/slots.ts";
import type { JobHost } from "./job_host.ts";
import type { PublishedEntry } from "./published_entry.ts";
import type { WorkerOptions } from "./worker_options.ts";
import type { WorkerShutdown } from "./worker_shutdown.ts";

/** Only a pool's manager has work left at the end, and each Slurm command may take a minute. */
const END_MS = 2 * MINUTE_MS;

interface ManagedParts {
  readonly jobs: Pick<JobHost, "addListener">;
  readonly entry: Pick<PublishedEntry, "changed">;
  readonly shutdown: Pick<WorkerShutdown, "over" | "begin">;
}

/** Does nothing if the worker has no manager. */
export class Management {
  readonly #options: WorkerOptions;
  readonly #parts: ManagedParts;
  readonly #ended = new AbortController();
  #running = Promise.resolve();
  /** When a job last started or ended. */
  #activeAt = PROCESS_START;

  constructor(options: WorkerOptions, parts: ManagedParts) {
    this.#options = options;
    this.#parts = parts;
    parts.jobs.addListener({ active: () => this.#activeAt = systemClock.now() });
    Promise.allSettled([parts.shutdown.over.promise]).then(() => this.#ended.abort());
  }

  /**
   * Starts the manager, which runs until the worker stops.
   *
   * @param workersMax The room's worker limit, if the server reports it.
   */
  begin(peer: MeshPeer, workersMax = WORKERS_DEFAULT): void {
    const { manager } = this.#options;
    const { entry, shutdown } = this.#parts;
    if (manager === undefined) return;
    this.#activeAt = systemClock.now();
    this.#running = manager.run({
      room() {
        const { view } = peer;
        return { workers: workersIn(view), waiting: view.waiting, workersMax };
      },
      idleMs: () => isOccupied(peer.view) ? 0 : msBetween(this.#activeAt, systemClock.now()),
      describe: () => entry.changed(),
      forget: (peerIds) => peer.forget(peerIds),
      drain: (notice, drainMs) => shutdown.begin(notice, { job: "ends", drainMs }),
    }, this.#ended.signal);
    this.#running.catch(shutdown.over.reject);
  }

  /** Waits for the manager to finish, and rethrows its error. */
  async end(): Promise<void> {
    await this.#options.waits.step("Slurm to cancel the pending workers", this.#running, END_MS);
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
