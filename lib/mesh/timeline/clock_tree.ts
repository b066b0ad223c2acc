/**
 * Converts between the clocks of several workers, from the comparisons in their timelines
 * (decision 055). Clocks that were compared, directly or through others, form a tree; all of its
 * times are given by the median clock, so that one wrong clock shifts nothing.
 */

import type { TimelineEntry } from "../../protocol/record/timeline_entry.ts";

/** How fast two clocks are assumed to drift apart at most: 50 parts in a million. */
const DRIFT = 50e-6;

/** A time, and by how much it may be off. */
export interface TimeEstimate {
  readonly atMs: number;
  readonly errorMs: number;
}

/** At `atMs` by one clock, another was `aheadMs` ahead of it. */
interface Comparison extends TimeEstimate {
  readonly aheadMs: number;
}

/** The clocks of some timelines. */
export class ClockTree {
  /** By the one clock, then by the other. */
  readonly #comparisons = new Map<string, Map<string, Comparison[]>>();
  readonly #parents = new Map<string, string>();
  /** For each clock: how far its tree's root is ahead of the median clock. */
  readonly #rootAheadMs = new Map<string, number>();

  constructor(entries: readonly TimelineEntry[]) {
    for (const { clock, at_ms, compared } of entries) {
      if (compared === undefined) continue;
      const { ahead_ms } = compared;
      // Both readings are whole milliseconds.
      const errorMs = compared.round_trip_ms / 2 + 1;
      this.#add(clock, compared.clock, { atMs: at_ms, aheadMs: ahead_ms, errorMs });
      this.#add(compared.clock, clock, { atMs: at_ms + ahead_ms, aheadMs: -ahead_ms, errorMs });
    }
    for (const clock of [...this.#comparisons.keys()].sort()) {
      if (!this.#rootAheadMs.has(clock)) this.#centre(this.#grow(clock));
    }
  }

  /** The common time at which `clock` read `atMs`; `undefined` if it was never compared. */
  commonTime(clock: string, atMs: number): TimeEstimate | undefined {
    const rootAheadMs = this.#rootAheadMs.get(clock);
    if (rootAheadMs === undefined) return undefined;
    const time = this.#rootTime(clock, atMs);
    return { ...time, atMs: time.atMs - rootAheadMs };
  }

  #add(from: string, to: string, comparison: Comparison): void {
    const others = this.#comparisons.get(from) ?? new Map<string, Comparison[]>();
    const comparisons = others.get(to) ?? [];
    comparisons.push(comparison);
    this.#comparisons.set(from, others.set(to, comparisons));
  }

  /** Prim's algorithm. The pairs that were compared most often are joined: their drift is known best. */
  #grow(root: string): ReadonlySet<string> {
    const tree = new Set<string>();
    const fringe = new Map([[root, Infinity]]);
    while (fringe.size > 0) {
      const [clock] = [...fringe].reduce((best, next) => next[1] > best[1] ? next : best);
      fringe.delete(clock);
      tree.add(clock);
      for (const [other, { length }] of this.#comparisons.get(clock) ?? []) {
        if (tree.has(other) || length <= (fringe.get(other) ?? 0)) continue;
        fringe.set(other, length);
        this.#parents.set(other, clock);
      }
    }
    return tree;
  }

  #centre(tree: ReadonlySet<string>): void {
    const leads = [...tree].map((clock) => {
      const [comparisons] = this.#comparisons.get(clock)?.values() ?? [];
      const atMs = comparisons?.at(-1)?.atMs ?? 0;
      return this.#rootTime(clock, atMs).atMs - atMs;
    }).sort((one, other) => one - other);
    for (const clock of tree) this.#rootAheadMs.set(clock, leads[leads.length >> 1] ?? 0);
  }

  #rootTime(clock: string, atMs: number): TimeEstimate {
    const time = { atMs, errorMs: 0 };
    const errorOf = (one: Comparison) => one.errorMs + DRIFT * Math.abs(time.atMs - one.atMs);
    for (let parent; (parent = this.#parents.get(clock)) !== undefined; clock = parent) {
      const best = (this.#comparisons.get(clock)?.get(parent) ?? [])
        .reduce((best, next) => errorOf(next) < errorOf(best) ? next : best);
      time.errorMs += errorOf(best);
      time.atMs += best.aheadMs;
    }
    return time;
  }
}
