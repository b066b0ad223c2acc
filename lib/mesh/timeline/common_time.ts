/**
 * Estimates a common time for several workers' clocks, from the comparisons in their timelines
 * (docs/dev/mesh.md#timelines).
 *
 * The comparisons are replayed in order. One between two unconnected groups of clocks shifts a
 * group onto the other, retroactively. One within a group measures drift, and each of its two
 * clocks is corrected by half. Finally each group is aligned to its median clock.
 */

import type { TimelineEntry } from "../../protocol/record/timeline_entry.ts";

/** The assumed drift between two clocks: 50 parts per million. */
const DRIFT = 50e-6;

/** A time and its approximate error. */
export interface TimeEstimate {
  readonly atMs: number;
  readonly errorMs: number;
}

/** From `atMs` on, by its own reading, a clock is `skewMs` ahead of the common time. */
interface Correction extends TimeEstimate {
  skewMs: number;
}

interface Track {
  readonly clock: string;
  /** Oldest first. The first also applies to earlier times. */
  readonly corrections: [Correction, ...Correction[]];
  /** This clock and all that it was compared with, directly or transitively. */
  group: Track[];
}

/** The common time of some timelines. */
export class CommonTime {
  readonly #tracks = new Map<string, Track>();

  constructor(entries: readonly TimelineEntry[]) {
    const comparisons = entries.filter(({ compared }) => compared !== undefined);
    // Sorting the comparisons already needs a common time, so estimate one by replaying them
    // unsorted.
    for (const entry of comparisons) this.#replay(entry);
    const roughMs = ({ clock, at_ms }: TimelineEntry) =>
      at_ms - latestSkewMs(this.#trackOf(clock, at_ms));
    comparisons.sort((one, other) => roughMs(one) - roughMs(other));
    this.#tracks.clear();
    for (const entry of comparisons) this.#replay(entry);
    const byClock = Map.groupBy(entries, ({ clock }) => clock);
    for (const group of new Set(this.#tracks.values().map(({ group }) => group))) {
      const sorted = group.toSorted((one, other) => latestSkewMs(one) - latestSkewMs(other));
      const lengthOf = ({ clock }: Track) => byClock.get(clock)?.length ?? 0;
      // Of two medians, prefer the clock with more entries.
      const median = sorted.slice((group.length - 1) >> 1, (group.length >> 1) + 1)
        .reduce((one, other) => lengthOf(other) > lengthOf(one) ? other : one);
      shift(group, -latestSkewMs(median));
    }
  }

  /** The common time at which `clock` read `atMs`; `undefined` if it was never compared. */
  of(clock: string, atMs: number): TimeEstimate | undefined {
    const corrections = this.#tracks.get(clock)?.corrections;
    if (corrections === undefined) return undefined;
    const last = corrections.findLast((one) => one.atMs <= atMs) ?? corrections[0];
    return { atMs: atMs - last.skewMs, errorMs: last.errorMs + DRIFT * Math.abs(atMs - last.atMs) };
  }

  #replay({ clock, at_ms, compared }: TimelineEntry): void {
    if (compared === undefined) return;
    const theirMs = at_ms + compared.ahead_ms;
    // Both readings are whole milliseconds.
    const errorMs = compared.round_trip_ms / 2 + 1;
    const ours = this.#trackOf(clock, at_ms, errorMs);
    const theirs = this.#trackOf(compared.clock, theirMs, errorMs);
    const gapMs = latestSkewMs(ours) + compared.ahead_ms - latestSkewMs(theirs);
    if (ours.group !== theirs.group) {
      const isOursLarger = ours.group.length >= theirs.group.length;
      return isOursLarger
        ? join(theirs.group, ours.group, gapMs)
        : join(ours.group, theirs.group, -gapMs);
    }
    // The part of the gap that the round trip can explain is not drift.
    const halfMs = Math.sign(gapMs) * Math.max(0, Math.abs(gapMs) - errorMs) / 2;
    ours.corrections.push({ atMs: at_ms, skewMs: latestSkewMs(ours) - halfMs, errorMs });
    theirs.corrections.push({ atMs: theirMs, skewMs: latestSkewMs(theirs) + halfMs, errorMs });
  }

  #trackOf(clock: string, atMs: number, errorMs = 0): Track {
    const known = this.#tracks.get(clock);
    if (known !== undefined) return known;
    const track: Track = { clock, corrections: [{ atMs, errorMs, skewMs: 0 }], group: [] };
    track.group.push(track);
    this.#tracks.set(clock, track);
    return track;
  }
}

function latestSkewMs({ corrections }: Track): number {
  return (corrections.at(-1) ?? corrections[0]).skewMs;
}

function shift(group: readonly Track[], byMs: number): void {
  for (const correction of group.flatMap(({ corrections }) => corrections)) {
    correction.skewMs += byMs;
  }
}

function join(group: readonly Track[], onto: Track[], byMs: number): void {
  shift(group, byMs);
  for (const track of group) {
    track.group = onto;
    onto.push(track);
  }
}
