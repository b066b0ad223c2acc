/** Decides which slots have a standby: a warm process that no job has used yet. */

const GB = 1024 ** 3;

/** A standby starts only if this much memory is available. It takes up to 1 GB. */
const START_BYTES = 4 * GB;
/** It ends if less than this is available. Far below the former, so that it does not come and go. */
const YIELD_BYTES = 2 * GB;
/** Cores left to each busy slot. An import needs one more. */
const CORES_PER_RUN = 4;

/** The state of a slot's standby. `blocked` means that none can start now. */
export type StandbyState = "absent" | "blocked" | "importing" | "ready";

export interface StandbyInfo {
  readonly slots: readonly { readonly state: StandbyState; readonly isBusy: boolean }[];
  /** False while the worker takes no jobs. */
  readonly isWanted: boolean;
  /** The number of running jobs. */
  readonly runs: number;
  readonly cores: number;
  readonly availableBytes: number;
}

/**
 * Returns the slots whose standby must end, and the slot in which one starts.
 *
 * Imports happen one at a time, and only on a spare core. A lower priority would not do: forks
 * inherit it, and cannot raise it again.
 */
export function planStandbys(
  { slots, isWanted, runs, cores, availableBytes }: StandbyInfo,
): { readonly end: readonly number[]; readonly start?: number } {
  const having = (...states: StandbyState[]) =>
    slots.flatMap(({ state }, slot) => states.includes(state) ? [slot] : []);
  if (!isWanted || availableBytes < YIELD_BYTES) return { end: having("importing", "ready") };
  const importing = having("importing");
  // The job in a standby's own slot may be about to take it.
  if (runs * CORES_PER_RUN >= cores) return { end: importing.filter((at) => !slots[at]?.isBusy) };
  const start = having("absent").find((slot) => !slots[slot]?.isBusy);
  const mayStart = start !== undefined && importing.length === 0 && availableBytes >= START_BYTES;
  return mayStart ? { end: [], start } : { end: [] };
}
