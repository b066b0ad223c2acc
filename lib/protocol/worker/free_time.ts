/** A busy worker's estimate of when it will be free, and the throttle on publishing it. */

import { declaredProperties, propertyOf } from "./property.ts";
import type { Properties, WorkerView } from "./worker.ts";

/** Smaller changes of the estimate are not published. Lower: more changes to the room state. */
const CHANGE_MIN_MS = 60_000;
/** The same threshold as a fraction of the remaining time. */
const CHANGE_MIN_SHARE = 0.1;
/**
 * Minimum interval between estimates for one job, since the room state keeps each. Lower: a longer
 * history.
 */
const PUBLISH_INTERVAL_MS = 10 * 60_000;

/** The last published estimate, and when it was published. */
export interface PublishedFreeTime {
  readonly freeAtMs: number | undefined;
  readonly atMs: number;
}

/** The properties of a worker that expects to be free at `freeAtMs`. */
export function freeProperties(freeAtMs: number | undefined): Properties {
  return freeAtMs === undefined ? {} : declaredProperties({ free_at_ms: Math.round(freeAtMs) });
}

/** Returns when a busy worker expects to be free, or `undefined` if it has no estimate. */
export function freeAtMsOf(
  { metadata, current_job }: Pick<WorkerView, "metadata" | "current_job">,
): number | undefined {
  return current_job === null ? undefined : propertyOf(metadata, "free_at_ms");
}

/** Whether `expected` differs enough from the published estimate to publish it now. */
export function shouldPublishFreeTime(
  { freeAtMs: published, atMs }: PublishedFreeTime,
  expected: number | undefined,
  nowMs: number,
): boolean {
  if (published === undefined || expected === undefined) return published !== expected;
  const changeMs = Math.abs(published - expected);
  const leftMs = Math.abs(expected - nowMs);
  if (changeMs <= Math.max(CHANGE_MIN_MS, CHANGE_MIN_SHARE * leftMs)) return false;
  // Correct a badly wrong estimate sooner.
  return nowMs - atMs >= (changeMs > leftMs / 2 ? CHANGE_MIN_MS : PUBLISH_INTERVAL_MS);
}
