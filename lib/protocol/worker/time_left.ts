/**
 * How long a worker with a time limit still has. It states a lower bound and lowers it in steps, so nobody
 * compares the clocks of two machines.
 */

import type { Listed } from "./match.ts";

/** Steps over a worker's life. Higher: more changes to the room state; lower: more time goes unused. */
const STEPS = 20;

/** What a worker can promise at the age of `ageMs`: the time that is left at its next step. */
export function timeLeftProperties(limitMs: number, ageMs: number): { time_left_ms: number } {
  const stepsLeft = Math.max(0, STEPS - 1 - Math.floor(STEPS * ageMs / limitMs));
  return { time_left_ms: Math.floor(stepsLeft * limitMs / STEPS) };
}

/** The time that `worker` has at least, in ms; `Infinity` if it has no limit. */
export function timeLeftMs({ metadata }: Pick<Listed, "metadata">): number {
  const stated = metadata.properties["time_left_ms"];
  return typeof stated === "number" ? stated : Infinity;
}
