/**
 * Runs the real `Pool` on a simulated cluster through half an hour of bursts, preemptions, kills,
 * broken nodes, lost answers and pool restarts, and then a quiet phase. Checks the invariants of
 * `lib/pool/core/pool.ts` against the cluster's true state, and that every training runs and
 * nothing is left behind.
 */

import { below, SeededRandom } from "../../../../lib/base/random.ts";
import { type Instant, instant } from "../../../../lib/base/time.ts";
import { Pool } from "../../../../lib/pool/core/pool.ts";
import type { PoolEffect, PoolInput } from "../../../../lib/pool/core/pool_step.ts";
import { POOL, poolEntry } from "../../../pool/core/members.ts";
import { SimCluster } from "./sim_cluster.ts";

const TROUBLE_S = 1_800;
const QUIET_MAX_S = 4 * 3_600;

/** Steps the pool. A planted fault wraps this function. */
export type Stepping = (pool: Pool, input: PoolInput, now: Instant) => readonly PoolEffect[];

/** Runs one seed, and returns the violation, if any. */
export function simulatePool(
  seed: number,
  stepping: Stepping = (pool, input, now) => pool.step(input, now),
): string | undefined {
  return new PoolSimulation(seed, stepping).run();
}

class PoolSimulation {
  readonly #cluster: SimCluster;
  readonly #workersMax: number;
  readonly #stepping: Stepping;
  #pool: Pool;
  #violation: string | undefined;
  #listedAtS = -Infinity;
  /** The jobs that were running at the last listing, which is all that the pool can know. */
  #listedRunning = new Set<string>();
  /** Jobs whose worker has been in the room since a listing last showed them as pending. */
  readonly #joined = new Set<string>();

  constructor(seed: number, stepping: Stepping) {
    const random = new SeededRandom(seed);
    this.#cluster = new SimCluster(random);
    this.#workersMax = 1 + below(6, random);
    this.#stepping = stepping;
    this.#pool = this.#start();
  }

  run(): string | undefined {
    const cluster = this.#cluster;
    const self = poolEntry();
    while (this.#violation === undefined) {
      cluster.advance();
      if (cluster.strikes(900)) this.#pool = this.#start();
      for (const { id, worker } of cluster.active) if (worker !== undefined) this.#joined.add(id);
      const waiting = cluster.queue.map(({ request }) => request);
      const room = { workers: [self, ...cluster.workers], waiting, workersMax: 10 };
      this.#step({ type: "tick", room });
      if (cluster.nowS < TROUBLE_S) continue;
      cluster.isTroubled = cluster.isBroken = false;
      const queued = cluster.queue.length;
      const jobs = cluster.active.length;
      const dead = cluster.dead.size;
      if (queued + jobs + dead === 0) break;
      const left = `No rest: ${queued} trainings, ${jobs} jobs and ${dead} dead workers are left`;
      this.#require(cluster.nowS < TROUBLE_S + QUIET_MAX_S, left);
    }
    return this.#violation;
  }

  #start(): Pool {
    this.#listedAtS = -Infinity;
    this.#cluster.failedStarts = 0;
    return new Pool({ ...POOL, workersMax: this.#workersMax });
  }

  #step(input: PoolInput): void {
    const cluster = this.#cluster;
    for (const effect of this.#stepping(this.#pool, input, instant(1_000 * cluster.nowS))) {
      if (effect.type === "log") continue;
      if (effect.type === "forget") {
        for (const peerId of effect.peerIds) {
          const isDead = cluster.dead.delete(POOL.seats.indexOf(peerId) + 1);
          this.#require(isDead, "A worker that runs was reported gone");
        }
        continue;
      }
      const failed = { type: "failed", request: effect, reason: "Socket timed out" } as const;
      if (cluster.strikes(20)) this.#step(failed);
      else if (effect.type === "list") this.#step(this.#list());
      else {
        const answer = effect.type === "submit" ? this.#submit(effect) : this.#cancel(effect);
        this.#step(cluster.strikes(10) ? failed : answer);
      }
    }
  }

  #list(): PoolInput {
    const { nowS } = this.#cluster;
    this.#require(nowS - this.#listedAtS >= 5, "The scheduler is asked too often");
    this.#listedAtS = nowS;
    const allocations = this.#cluster.list();
    this.#listedRunning = new Set();
    for (const { id, state } of allocations) {
      if (state === "running") this.#listedRunning.add(id);
      if (state === "pending") this.#joined.delete(id);
    }
    return { type: "listed", allocations };
  }

  #submit({ seat }: { readonly seat: number }): PoolInput {
    const { active, failedStarts, queue } = this.#cluster;
    const coming = active.filter(({ id, state }) => state !== "stuck" && !this.#joined.has(id));
    this.#require(active.length < this.#workersMax, "More jobs than --max");
    this.#require(active.every((job) => job.seat !== seat), "Two jobs share a seat");
    this.#require(coming.length < queue.length, "More workers than would help");
    // Two waves of starts may be under way before a listing shows the first, and each pause ends
    // with one more start.
    this.#require(failedStarts < 2 * this.#workersMax + 6, "Starts fail and it does not pause");
    return { type: "submitted", id: this.#cluster.submit(seat), seat };
  }

  #cancel({ id }: { readonly id: string }): PoolInput {
    this.#require(!this.#listedRunning.has(id), "A running job was cancelled");
    this.#cluster.cancel(id);
    return { type: "cancelled", id };
  }

  #require(holds: boolean, otherwise: string): void {
    if (!holds) this.#violation ??= `Pool, at ${this.#cluster.nowS} s: ${otherwise}`;
  }
}
