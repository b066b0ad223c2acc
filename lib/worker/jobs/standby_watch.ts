/** Keeps a standby in each idle slot, as far as memory and cores allow. */

import { availableParallelism } from "node:os";
import { SECOND_MS } from "../../base/time.ts";
import { readMemory } from "../../os/memory.ts";
import { pause } from "../../os/pause.ts";
import { planStandbys } from "../core/standby_policy.ts";
import type { WarmSlot } from "../trainer/warm_slot.ts";

/** Higher: memory is given back later, and the next standby starts later; lower: more idle CPU. */
const POLL_MS = SECOND_MS;

export interface StandbyWatchOptions {
  readonly slots: readonly WarmSlot[];
  /** Starts the standby of the slot with that index. */
  readonly start: (slot: number) => Promise<void>;
  /** Whether the jobs in that slot may use a standby. */
  readonly mayFork: (slot: number) => boolean;
  readonly isWanted: () => boolean;
  /** Counts the running jobs. */
  readonly runs: () => number;
}

/** Applies {@linkcode planStandbys} until `stopped` is aborted. */
export async function watchStandbys(
  { slots, start, mayFork, isWanted, runs }: StandbyWatchOptions,
  stopped: AbortSignal,
): Promise<void> {
  const cores = availableParallelism();
  while (!stopped.aborted) {
    const plan = planStandbys({
      slots: slots.map(({ standby, isBusy }, slot) => ({
        state: standby === "absent" && !mayFork(slot) ? "blocked" : standby,
        isBusy,
      })),
      isWanted: isWanted(),
      runs: runs(),
      cores,
      availableBytes: readMemory().availableBytes,
    });
    await Promise.all(plan.end.map((slot) => slots[slot]?.endStandby()));
    if (plan.start !== undefined) await start(plan.start);
    await pause(POLL_MS, stopped);
  }
}
