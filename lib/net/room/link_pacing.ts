/** Keeps what this process sends to each worker within that worker's budget (`link_budget.ts`). */

import { setNewest } from "../../base/bounded_map.ts";
import { Bucket } from "../../base/bucket.ts";
import type { Clock } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { HelloSelf } from "../link/hello.ts";
import type { SendAllowance } from "../link/paced_queue.ts";

/**
 * Less than half of a worker's budget. The rest is for mesh messages, which are never held, for a second
 * process on this machine, and for messages that the network delivers in a bunch.
 */
const SHARE = { capacity: 2_000, perSecond: 240 };
/** Allowances that are remembered. A forgotten one starts full. */
const ALLOWANCES_MAX = 1_000;

/** One sender's rate limit toward one worker, shared by all their links. */
export class WorkerAllowance implements SendAllowance {
  readonly #clock: Pick<Clock, "now">;
  readonly #share: Bucket;

  constructor(clock: Pick<Clock, "now">) {
    this.#clock = clock;
    this.#share = new Bucket(SHARE, clock.now());
  }

  spend(cost: number): number {
    return this.#share.borrow(cost, this.#clock.now());
  }

  /** The worker has asked for a pause, because other processes on this machine use its budget too. */
  pause(durationMs: number): void {
    this.#share.emptyFor(durationMs, this.#clock.now());
  }
}

/** A worker counts all clients with one machine key together, so all sessions of a process share these. */
const allowances = new Map<string, WorkerAllowance>();

/** Returns this process's allowance at a worker. Clients limit nobody, so there is none at a client. */
export function allowanceAt(
  { role, peer_id, incarnation }: Hello,
  self: Pick<HelloSelf, "role" | "peerId" | "publicKey">,
): WorkerAllowance | undefined {
  if (role !== "worker") return undefined;
  const key = `${self.role === "worker" ? self.peerId : self.publicKey} ${peer_id} ${incarnation}`;
  const allowance = allowances.get(key) ?? new WorkerAllowance(systemClock);
  setNewest(allowances, key, allowance, ALLOWANCES_MAX);
  return allowance;
}
