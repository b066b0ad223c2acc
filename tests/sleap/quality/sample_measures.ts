/** Provides the measurements of a faultless video, for tests to spoil. */

import type { VideoMeasures } from "../../../lib/sleap/quality/quality_record.ts";
import type { QualityInput } from "../../../lib/sleap/quality/quality_rules.ts";

export const NO_FRAMES = { frames: 0, ranges: [] };
export const PICTURE = {
  width: 640,
  height: 480,
  brightness: 100,
  sharpness: 0.8,
  blank: NO_FRAMES,
  frozen: NO_FRAMES,
};

/** Returns the stretch from `first` to `last`. */
export function framesFrom(first: number, last: number): VideoMeasures["low_scores"] {
  return { frames: last - first + 1, ranges: [[first, last]] };
}

/** Returns a prediction on 1,000 frames of two tracked animals, with `changes`. */
export function measured(video: string, ...changes: Partial<VideoMeasures>[]): QualityInput {
  const videos = (changes.length === 0 ? [{}] : changes).map((change): VideoMeasures => ({
    name: "top.mp4",
    index: 0,
    frames_expected: 1_000,
    frames_read: 1_000,
    stop: 1_000,
    is_file_cut: false,
    animals_per_frame: 2,
    animal_counts: [{ animals: 2, ...framesFrom(0, 999) }],
    missing_points: 0.05,
    score_mean: 0.9,
    score_p5: 0.7,
    low_scores: NO_FRAMES,
    body_px: 50,
    jumps: { ...NO_FRAMES, steps: 1_998 },
    tracks: 2,
    track_breaks: { ...NO_FRAMES, covered: 1 },
    picture: PICTURE,
    counts_all_animals: true,
    counts_every_frame: true,
    ...change,
  }));
  return { video, taskId: undefined, predictions: `/out/${video}.slp`, record: { videos } };
}
