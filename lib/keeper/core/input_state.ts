/** Defines what has become of one keeper's copy of a task's inputs, and how that changes. */

import type { Instant } from "../../base/time.ts";

/** Why a task fails if its keeper's folder for it is gone. */
export const DELETED_INPUTS = "Its stored inputs were deleted. Submit the job again.";

/** Why a keeper's copy of a task's inputs is unusable. */
export interface LossCause {
  readonly reason: string;
  /** Set if the missing files are the results of another task. */
  readonly isOfDependency?: true;
}

/** Why and when a keeper found that. */
export interface InputLoss extends LossCause {
  readonly name: "lost";
  readonly at: Instant;
}

/** Why a keeper cannot start a task. */
export type InputAbsence =
  /** It only has the record. */
  | { readonly name: "absent" }
  /** The files are damaged or missing. The task fails unless somebody else has them. */
  | InputLoss
  /** This worker has deleted them under a disk quota. The task waits until they are sent again. */
  | { readonly name: "evicted" };

export type InputState =
  | { readonly name: "stored"; readonly firstLostAt?: Instant | undefined }
  | InputAbsence
  /** The task has ended, and its files were deleted. A late report can still reopen it. */
  | { readonly name: "released"; readonly ifReopened: InputAbsence };

/** Returns why the inputs are not there, if they are not. */
export function inputAbsence(state: InputState): InputAbsence | undefined {
  if (state.name === "stored") return undefined;
  return state.name === "released" ? state.ifReopened : state;
}

/** Returns the state after the inputs have arrived. */
export function afterArrival(state: InputState): InputState {
  return { name: "stored", firstLostAt: firstLostAt(state) };
}

/** Returns the state after an eviction. */
export function afterEviction(state: InputState): InputState {
  return withAbsence(state, { name: "evicted" });
}

/**
 * Returns the state after an operation has found the inputs unusable.
 *
 * An eviction looks like a loss to an operation that was reading the files, and must not fail the task.
 * A repeated loss keeps its first time. Otherwise inputs that are sent and lost again and again would
 * postpone the task's failure forever.
 */
export function afterLoss(
  state: InputState,
  { reason, isOfDependency }: LossCause,
  now: Instant,
): InputState {
  if (inputAbsence(state)?.name === "evicted") return state;
  return withAbsence(state, {
    name: "lost",
    reason,
    ...(isOfDependency && { isOfDependency }),
    at: firstLostAt(state) ?? now,
  });
}

function withAbsence({ name }: InputState, absence: InputAbsence): InputState {
  return name === "released" ? { name, ifReopened: absence } : absence;
}

function firstLostAt(state: InputState): Instant | undefined {
  if (state.name === "stored") return state.firstLostAt;
  const absence = inputAbsence(state);
  return absence?.name === "lost" ? absence.at : undefined;
}
