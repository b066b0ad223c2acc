/**
 * Defines the retention rule for everything that workers, keepers and clients store about jobs.
 *
 * Invariants:
 * 1. Data of a live job is never removed.
 * 2. Unfetched data is removed only when it expires, never by count or for disk space.
 */

import { KEEP_DAYS_MAX } from "../../base/limits.ts";
import { DAY_MS } from "../../base/time.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";

/** How long unfetched results are kept by default. */
export const KEEP_DAYS_DEFAULT = 90;
/** How long spare data is kept. Higher: more disk; lower: less time to download results again. */
export const SPARE_DAYS = 7;
/** Spare items, and likewise history items, kept in one place. Higher: slower listings. */
export const COUNT_MAX = 200;

/** Returns for how many days a worker keeps undownloaded results, if it publishes that. */
export function keepDaysOf(worker: Pick<WorkerEntry, "metadata"> | undefined): number | undefined {
  const days = worker && propertyOf(worker.metadata, "keep_results_days");
  return days !== undefined && days >= 1 && days <= KEEP_DAYS_MAX ? days : undefined;
}

/** What would be lost with a stored item. */
export type RetentionClass =
  /** The job still needs it. */
  | "live"
  /** It may be the only copy of a result or checkpoint. */
  | "unfetched"
  /** It also exists elsewhere, or its job was cancelled. */
  | "spare"
  /** A small record of a closed job. */
  | "history"
  /** A leftover that only helps with a retry, such as a partial upload. */
  | "temporary";

/** A stored item, as the rule sees it. */
export interface Retained {
  readonly retention: RetentionClass;
  /** When it entered its class, in Unix milliseconds. */
  readonly sinceMs: number;
}

/** When an item expires; `Infinity` if age never removes it. */
export function expiryMs({ retention, sinceMs }: Retained, keepDays = KEEP_DAYS_DEFAULT): number {
  const days = {
    live: Infinity,
    unfetched: keepDays,
    spare: Math.min(SPARE_DAYS, keepDays),
    history: Infinity,
    temporary: 1,
  };
  return sinceMs + days[retention] * DAY_MS;
}

/** The items to remove because there are too many, however much space is free. */
export function surplusOf<Item extends Retained>(items: readonly Item[]): Item[] {
  return [
    ...oldestFirst(items, "spare").slice(0, -COUNT_MAX),
    ...oldestFirst(items, "history").slice(0, -COUNT_MAX),
  ];
}

/** The items that may be removed for disk space, in order. */
export function evictionOrder<Item extends Retained>(items: readonly Item[]): Item[] {
  return oldestFirst(items, "spare");
}

function oldestFirst<Item extends Retained>(
  items: readonly Item[],
  retention: RetentionClass,
): Item[] {
  return items.filter((item) => item.retention === retention)
    .sort((one, other) => one.sinceMs - other.sinceMs);
}
