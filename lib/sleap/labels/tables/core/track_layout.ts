/**
 * Gives every pose of a video a track of its own in its frame. `further_tracks.py` has the same rule
 * for the formats that sleap-io writes.
 *
 * 1. The tracks that have poses come first, in the file's order. If a frame has a track several times,
 *    its last pose keeps it, as in SLEAP's own analysis file.
 * 2. Further tracks follow: `untracked` for the poses without a track, and `NAME_duplicate` for the
 *    other poses of a track. They are filled from a frame's last pose to its first.
 * 3. A further track gets a number if its name is taken, as in `untracked_2`. So does a track that
 *    shares a frame with an earlier one of its name.
 * 4. If no pose has a track, the tracks are the positions in the frame, as in sleap-io.
 */

/** The stored track of a pose that has none. */
export const NO_TRACK = -1;

/** A track of a table. */
export interface TableTrack {
  readonly name: string;
  /** Whether its poses have no track in the pose file. */
  readonly isUntracked: boolean;
}

export interface TrackLayout {
  readonly tracks: readonly TableTrack[];
  /** Takes the stored track of each pose of a frame, and returns its position in `tracks`. */
  slotsOf(stored: readonly number[]): number[];
}

/** Counts the poses of each track in one frame after another, without allocating for each. */
class FrameCounts {
  /** The first entry is for the poses without a track. */
  readonly #counts: Uint32Array;

  constructor(tracks: number) {
    this.#counts = new Uint32Array(tracks + 1);
  }

  /** Begins a frame that has these tracks. */
  reset(stored: readonly number[]): void {
    for (const track of stored) this.#counts[track + 1] = 0;
  }

  /** Counts one more pose of a track, and returns their number. */
  countUp(track: number): number {
    return this.#counts[track + 1] = (this.#counts[track + 1] ?? 0) + 1;
  }
}

/** Learns which tracks a video needs. */
export class TrackSurvey {
  readonly #names: readonly string[];
  readonly #hasEqualNames: boolean;
  readonly #counts: FrameCounts;
  /** The most poses that one frame has of each track. */
  readonly #posesMax = new Map<number, number>();
  /** The tracks that share a frame with an earlier one of their name. */
  readonly #namesakes = new Set<number>();

  constructor(trackNames: readonly string[]) {
    this.#names = trackNames;
    this.#hasEqualNames = new Set(trackNames).size < trackNames.length;
    this.#counts = new FrameCounts(trackNames.length);
  }

  /** Takes the track of each shown pose of a frame. */
  add(stored: readonly number[]): void {
    this.#counts.reset(stored);
    for (const track of stored) {
      const count = this.#counts.countUp(track);
      if (count > this.#mostOf(track)) this.#posesMax.set(track, count);
    }
    if (!this.#hasEqualNames) return;
    for (const alike of Map.groupBy(new Set(stored), (track) => this.#names[track]).values()) {
      for (const track of alike.sort((a, b) => a - b).slice(1)) this.#namesakes.add(track);
    }
  }

  /** The most poses without a track in one frame. */
  get untrackedMax(): number {
    return this.#mostOf(NO_TRACK);
  }

  /** The tracks that have a pose, in the file's order. */
  get usedTracks(): number[] {
    return [...this.#posesMax.keys()].filter((track) => track >= 0).sort((a, b) => a - b);
  }

  get hasSharedTrack(): boolean {
    return this.usedTracks.some((track) => this.#mostOf(track) > 1);
  }

  layout(): TrackLayout {
    const used = this.usedTracks;
    if (used.length === 0) return layoutByPosition(this.untrackedMax);
    const freeName = nameSupply(this.#names);
    const tracks: TableTrack[] = [];
    const slots = new Map<number, number[]>([[NO_TRACK, []]]);
    for (const track of used) {
      const name = this.#names[track] ?? "";
      slots.set(track, [tracks.length]);
      tracks.push({ name: this.#namesakes.has(track) ? freeName(name) : name, isUntracked: false });
    }
    for (const [track, own] of slots) {
      const isUntracked = track === NO_TRACK;
      const stem = isUntracked ? "untracked" : `${tracks[own[0] ?? 0]?.name}_duplicate`;
      while (own.length < this.#mostOf(track)) {
        own.push(tracks.length);
        tracks.push({ name: freeName(stem), isUntracked });
      }
    }
    return { tracks, slotsOf: (stored) => slotsFromLast(stored, slots, this.#counts) };
  }

  #mostOf(track: number): number {
    return this.#posesMax.get(track) ?? 0;
  }
}

function layoutByPosition(length: number): TrackLayout {
  return {
    tracks: Array.from({ length }, (_, place) => ({ name: `track_${place}`, isUntracked: true })),
    slotsOf: (stored) => stored.map((_, place) => place),
  };
}

function slotsFromLast(
  stored: readonly number[],
  slots: ReadonlyMap<number, readonly number[]>,
  counts: FrameCounts,
): number[] {
  counts.reset(stored);
  const found = stored.slice();
  for (let at = stored.length - 1; at >= 0; at--) {
    const track = stored[at] ?? NO_TRACK;
    const slot = slots.get(track)?.[counts.countUp(track) - 1];
    if (slot === undefined) throw new Error("The pose file has changed while it was exported");
    found[at] = slot;
  }
  return found;
}

/** Returns a function that gives out `stem`, or else `stem_2`, `stem_3` and so on, each name once. */
function nameSupply(takenNames: readonly string[]): (stem: string) => string {
  const taken = new Set(takenNames);
  return (stem) => {
    let name = stem;
    for (let number = 2; taken.has(name); number++) name = `${stem}_${number}`;
    taken.add(name);
    return name;
  };
}
