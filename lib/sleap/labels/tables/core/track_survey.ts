/**
 * Finds the tracks that poses use, and the poses that a table cannot tell apart.
 * `track_conflicts.py` has the same warnings for the worker.
 */

/** Stretches of frames that a warning names. */
const RANGES_MAX = 5;

/** Counts poses, and keeps the first stretches of frames that have them. */
class PoseTally {
  #count = 0;
  readonly #ranges: { readonly first: number; last: number }[] = [];

  add(frame: number, poses: number): void {
    this.#count += poses;
    if (poses === 0 || this.#ranges.length > RANGES_MAX) return;
    const latest = this.#ranges.at(-1);
    if (latest?.last === frame - 1) latest.last = frame;
    else this.#ranges.push({ first: frame, last: frame });
  }

  warnings(opening: string, kind: string): string[] {
    const [earliest] = this.#ranges;
    if (earliest === undefined) return [];
    const poses = this.#count === 1 ? "1 pose" : `${this.#count} poses`;
    const noun = earliest.first === this.#ranges.at(-1)?.last ? "frame" : "frames";
    const ranges = this.#ranges.slice(0, RANGES_MAX)
      .map(({ first, last }) => first === last ? `${first}` : `${first}-${last}`);
    const more = this.#ranges.length > RANGES_MAX ? " and others" : "";
    return [
      `${opening} ${poses} ${kind}, in ${noun} ${ranges.join(", ")}${more} (counted from 0). ` +
      "In SLEAP, give each pose its own track or delete it, and export again.",
    ];
  }
}

export class TrackSurvey {
  /** Undefined if there is no frame, not even an empty one. */
  lastFrame: number | undefined;
  /** The most poses in one frame. */
  posesMax = 0;
  readonly #names: readonly string[];
  readonly #used = new Set<number>();
  readonly #untracked = new PoseTally();
  readonly #sameTrack = new PoseTally();
  readonly #sameName = new PoseTally();

  constructor(trackNames: readonly string[]) {
    this.#names = trackNames;
  }

  /** Takes the track of each shown pose of the next frame, which is negative if it has none. */
  add(frame: number, tracks: readonly number[]): void {
    this.lastFrame = frame;
    this.posesMax = Math.max(this.posesMax, tracks.length);
    const tracked = tracks.filter((track) => track >= 0);
    for (const track of tracked) this.#used.add(track);
    const names = new Set(tracked.map((track) => this.#names[track]));
    this.#untracked.add(frame, tracks.length - tracked.length);
    this.#sameTrack.add(frame, tracked.length - new Set(tracked).size);
    this.#sameName.add(frame, tracked.length - names.size);
  }

  /** Returns the tracks that have a pose, in the file's order. */
  usedTracks(): number[] {
    return [...this.#used].sort((first, second) => first - second);
  }

  warnings(format: "csv" | "h5"): string[] {
    const repeated = "with the same track as another";
    if (format === "csv") return this.#sameName.warnings("The csv file has", repeated);
    if (this.lastFrame === undefined) {
      return ["No h5 file was written, because the predictions have no frames to export."];
    }
    // Without any track, an analysis file holds the poses by their position in the frame.
    if (this.#used.size === 0) return [];
    return [
      ...this.#untracked.warnings("The h5 file lacks", "without a track"),
      ...this.#sameTrack.warnings("The h5 file lacks", repeated),
    ];
  }
}
