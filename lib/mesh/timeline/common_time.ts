/**
 * One time for the clocks of several workers, from the comparisons in their timelines (docs/design/mesh.md#timelines).
 *
 * The comparisons are replayed in order. One between two groups of clocks that had nothing in common
 * shifts a group onto the other, past included. Any other shows how far its two clocks have drifted
 * apart, and each gives way by half. In the end a group goes by its median clock.
 */

import type { TimelineEntry } from "../../protocol/record/timeline_entry.ts";

/** How fast two clocks are assumed to drift apart: 50 parts in a million. */
const DRIFT = 50e-6;

/** A time, and about how far it may be off. */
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
  /** Oldest first. The first also holds for the time before it. */
  readonly corrections: [Correction, ...Correction[]];
  /** The clocks that it was compared with, directly or through others, and itself. */
  group: Track[];
}

/** The common time of some timelines. */
export class CommonTime {
  readonly #tracks = new Map<string, Track>();

  constructor(entries: readonly TimelineEntry[]) {
    const comparisons = entries.filter(({ compared }) => compared !== undefined);
    // To put them in order takes a common time already. A replay in any order is good enough for that.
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
      // Of two in the middle, the one with the longer record.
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
    // As much of the gap as a slow round trip explains is no drift.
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
