/** Summarises which animals and tracks a video has over time, in a bounded number of steps. Pure. */

import type { PredictionPreview, TrackPresence } from "./preview_schema.ts";

/** Steps of the timeline. In longer videos each covers several frames. */
const STEPS_MAX = 1_000;

interface TrackTally {
  first: number;
  last: number;
  /** The frame that was counted last. Two animals with one track count once. */
  latest: number;
  frames: number;
  /** The frames that have the track, for each step that has any. */
  readonly steps: Map<number, number>;
}

/** Counts the frames and animals of one video. The animals of a frame must be added together. */
export class PresenceTimeline {
  readonly #first: number;
  readonly #stepFrames: number;
  readonly #steps: { frames: number; animals: number }[];
  readonly #tracks = new Map<number, TrackTally>();

  /** Takes the first and last frame that was saved. */
  constructor(first: number, last: number) {
    this.#first = first;
    this.#stepFrames = Math.ceil((last - first + 1) / STEPS_MAX);
    this.#steps = Array.from({ length: this.#stepOf(last) + 1 }, () => ({ frames: 0, animals: 0 }));
  }

  get trackCount(): number {
    return this.#tracks.size;
  }

  addFrame(frame: number): void {
    const step = this.#steps[this.#stepOf(frame)];
    if (step !== undefined) step.frames++;
  }

  /** @param track Negative if the animal has none. */
  addAnimal(frame: number, track: number): void {
    const index = this.#stepOf(frame);
    const step = this.#steps[index];
    if (step !== undefined) step.animals++;
    if (track < 0) return;
    const tally = this.#tracks.get(track) ??
      { first: frame, last: frame, latest: NaN, frames: 0, steps: new Map<number, number>() };
    if (tally.latest === frame) return;
    this.#tracks.set(track, tally);
    tally.first = Math.min(tally.first, frame);
    tally.last = Math.max(tally.last, frame);
    tally.latest = frame;
    tally.frames++;
    tally.steps.set(index, (tally.steps.get(index) ?? 0) + 1);
  }

  /** Returns the mean number of animals in each step. */
  animals(): PredictionPreview["timeline"] {
    return this.#steps.map(({ frames, animals }, index) => [
      this.#first + index * this.#stepFrames,
      frames === 0 ? null : animals / frames,
    ]);
  }

  /** Returns up to `max` tracks, by their IDs. A single missing frame shows in a video of any length. */
  longestTracks(max: number): TrackPresence[] {
    return [...this.#tracks].sort(([, one], [, other]) => other.frames - one.frames).slice(0, max)
      .sort(([one], [other]) => one - other)
      .map(([id, tally]) => ({
        id,
        frames: tally.frames,
        first: tally.first,
        ...this.#stretchesOf(tally),
      }));
  }

  #stretchesOf({ first, last, steps }: TrackTally): Pick<TrackPresence, "whole" | "partial"> {
    const found: Pick<TrackPresence, "whole" | "partial"> = { whole: [], partial: [] };
    for (const [index, frames] of [...steps].sort(([one], [other]) => one - other)) {
      const start = this.#first + index * this.#stepFrames;
      const from = Math.max(start, first);
      const to = Math.min(start + this.#stepFrames - 1, last);
      const isWhole = frames >= Math.min(this.#steps[index]?.frames ?? 0, to - from + 1);
      const stretches = isWhole ? found.whole : found.partial;
      const previous = stretches.at(-1);
      if (previous?.[1] === from - 1) previous[1] = to;
      else stretches.push([from, to]);
    }
    return found;
  }

  #stepOf(frame: number): number {
    return Math.floor((frame - this.#first) / this.#stepFrames);
  }
}
