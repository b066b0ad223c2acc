/**
 * Defines the retention rule for everything that workers, keepers and clients store about jobs.
 *
 * Invariants:
 * 1. Data of a live job is never removed.
 * 2. Unfetched data is removed only by `clean --discard`: never for its age, by count or for space.
 */

import { KEEP_DAYS_MAX } from "../../base/limits.ts";
import { DAY_MS } from "../../base/time.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import type { WorkerEntry } from "../../protocol/worker/worker.ts";

/** How long spare data is kept by default. Higher: more disk; lower: less time to download again. */
export const SPARE_DAYS = 7;
/** How long records and logs without results are kept. Higher: slower listings. */
export const RECORD_DAYS = 90;
/** Spare items, and likewise history items, kept in one place. Higher: slower listings. */
export const COUNT_MAX = 200;

/** Returns for how many days a worker keeps undownloaded results. Only earlier releases limit that. */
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
  /** It has no results, but tells how a job has ended. */
  | "record"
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

/**
 * Returns when an item expires, or `Infinity` if age never removes it.
 *
 * @param keepDays How long spare data is kept.
 */
export function expiryMs({ retention, sinceMs }: Retained, keepDays = SPARE_DAYS): number {
  const days = {
    live: Infinity,
    unfetched: Infinity,
    record: RECORD_DAYS,
    spare: keepDays,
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
