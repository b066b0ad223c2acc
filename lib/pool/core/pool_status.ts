/** Describes a pool's status for `why`, `train` and `discover`. */

import { MINUTE_MS } from "../../base/time.ts";
import type { PoolAnnouncement } from "../../protocol/worker/pool.ts";
import type { Allocation } from "./allocation.ts";

/** Maximum characters per text, so that it fits into a property. */
const TEXT_LENGTH_MAX = 400;

/** The state from which the status is derived. */
export interface PoolFacts {
  readonly scheduler: string;
  readonly workersMax: number;
  /** Allocations that have not ended. */
  readonly allocations: number;
  /** The allocations whose workers have not joined yet. */
  readonly awaited: readonly Allocation[];
  readonly isRoomFull: boolean;
  readonly pauseReason: string | undefined;
  /** Whether the scheduler takes no more jobs from this user for now. */
  readonly isLimited: boolean;
  /** Why the scheduler is unreachable. */
  readonly outage: string | undefined;
}

type Status = Pick<PoolAnnouncement, "pool_status" | "pool_start_at_ms" | "pool_reason">;

/** Returns the status that matters most to someone whose job is waiting. */
export function poolStatusOf(facts: PoolFacts): Status {
  const { scheduler, workersMax, allocations, awaited, pauseReason, outage } = facts;
  if (outage !== undefined) return status(`cannot reach ${scheduler}: ${outage}`);
  if (pauseReason !== undefined) return status(`is paused: ${pauseReason}`);
  const pending = awaited.filter(({ state }) => state === "pending");
  const starting = awaited.length - pending.length;
  if (starting > 0) return status(`is starting ${workers(starting)}`);
  if (pending.length > 0) {
    const soonestMs = Math.min(...pending.map(({ startAtMs }) => startAtMs ?? Infinity));
    const next = pending.find(({ startAtMs }) => (startAtMs ?? Infinity) === soonestMs);
    return status(`has ${workers(pending.length)} pending in ${scheduler}`, next);
  }
  if (allocations >= workersMax) return status(`is at its limit of ${workers(workersMax)}`);
  if (facts.isLimited) return status(`is waiting: its user is at ${scheduler}'s job limit`);
  if (facts.isRoomFull) return status("cannot start a worker: the room is full");
  return status(`can start ${workers(workersMax - allocations)} in ${scheduler}`);
}

function status(text: string, next?: Allocation): Status {
  const atMs = next?.startAtMs;
  return {
    pool_status: text.slice(0, TEXT_LENGTH_MAX),
    pool_start_at_ms: atMs === undefined ? null : Math.ceil(atMs / MINUTE_MS) * MINUTE_MS,
    pool_reason: next?.reason?.slice(0, TEXT_LENGTH_MAX) ?? null,
  };
}

function workers(count: number): string {
  return count === 1 ? "1 worker" : `${count} workers`;
}
