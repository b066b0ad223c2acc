/**
 * The time left to a worker with a time limit. It publishes a lower bound and reduces it in steps,
 * so that no two machines compare clocks.
 */

import type { Listed } from "./match.ts";
import { propertyOf } from "./property.ts";

/** Steps over a worker's life. Higher: more changes to the room state; lower: more time goes unused. */
const STEPS = 20;

/** Returns the lower bound at the age of `ageMs`: the time that will be left at the next step. */
export function timeLeftProperties(limitMs: number, ageMs: number): { time_left_ms: number } {
  const stepsLeft = Math.max(0, STEPS - 1 - Math.floor(STEPS * ageMs / limitMs));
  return { time_left_ms: Math.floor(stepsLeft * limitMs / STEPS) };
}

/** Returns the lower bound on a worker's remaining time, or `Infinity` if it has no limit. */
export function timeLeftMs({ metadata }: Pick<Listed, "metadata">): number {
  return propertyOf(metadata, "time_left_ms") ?? Infinity;
}
