/** Defines the interface between a pool and a batch scheduler. */

import type { Allocation } from "../core/allocation.ts";

/** The scheduler refused or did not respond. The message quotes it if possible. */
export class SchedulerError extends Error {
  override readonly name = "SchedulerError";
}

/** The user or their group has as many jobs as the site allows. That passes when one of them ends. */
export class SubmitLimitError extends SchedulerError {}

/** One pool's jobs in a scheduler. Every method may throw a {@linkcode SchedulerError}. */
export interface Scheduler {
  /** The display name. */
  readonly name: string;
  /** Lists the active and recently ended allocations, oldest first. */
  list(): Promise<readonly Allocation[]>;
  /** Submits the worker of `seat`, and returns the allocation's ID. */
  submit(seat: number): Promise<string>;
  /** Cancels an allocation, unless it has started. */
  cancel(id: string): Promise<void>;
}
