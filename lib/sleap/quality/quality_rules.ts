/**
 * Turns measurements into flags. Every rule is a heuristic: `deno task bench quality` measures how
 * many planted faults they find, and how many clean videos they flag.
 */

import { count } from "../../text/amount.ts";
import { weightedMedian } from "../labels/prediction_summary.ts";
import type { QualityRecord, Stretches, VideoMeasures } from "./quality_record.ts";
import {
  QUALITY_FLAG_KINDS,
  type QualityFigures,
  type QualityFlag,
  type QualityFlagKind,
  type VideoQuality,
} from "./video_quality.ts";

/** A header also counts sound and gaps. Lower: complete recordings are called truncated. */
const UNREAD_SHARE_MIN = 0.1;
/** Lower: a camera's first, black frames flag its videos. */
const BLANK_FRAMES_MIN = 3;
/** Lower: frames that a recorder repeats to keep its rate flag its videos. */
const FROZEN_FRAMES_MIN = 10;
/**
 * A rule that asks for a share also applies to any window of so many consecutive frames, so that a
 * long recording does not dilute a fault. `frame_stretches.py` has the same number.
 */
const WINDOW_FRAMES = 1_000;
/** Animals hide each other now and then, so a fault must last for this share or this many frames. */
const LASTING = { share: 0.1, frames: 900 };
const JUMPS_MIN = { jumps: 5, share: 0.01 };
/** Likely swaps in one window, and their share of its frames. Lower: proofread groups are flagged. */
const UNUSABLE = { swaps: 10, share: 0.01 };
/** Tracks are fragmented with this many breaks, if the main tracks hold less than `covered`. */
const FRAGMENTED = { breaks: 3, covered: 0.8 };
/** Fewer videos cannot show which of them is the odd one. */
const BATCH_VIDEOS_MIN = 3;
/** The share of a batch that must agree on a value before other values count as odd. */
const AGREEING_SHARE_MIN = 0.66;
/** How many median absolute deviations of its batch an odd figure is from the median. */
const DEVIATIONS_MIN = 3;

/** One predictions file of a job. */
export interface QualityInput
  extends Pick<VideoQuality, "taskId" | "predictions" | "proofreading"> {
  /** The input as it was submitted. Defaults to the file names of its videos. */
  readonly video: string | undefined;
  readonly record: QualityRecord;
  /** Set if its task has failed. */
  readonly hasFailed?: boolean;
}

/**
 * Returns a row for each video, in order. Some flags depend on the other videos.
 *
 * @param ignored The rules that are turned off.
 */
export function assessQuality(
  inputs: readonly QualityInput[],
  ignored: readonly QualityFlagKind[] = [],
): VideoQuality[] {
  const batch = describeBatch(inputs);
  return inputs.flatMap(
    ({ record, hasFailed, video, taskId, predictions, proofreading }): VideoQuality[] => {
      if ("unmeasured" in record) {
        const isFlagged = hasFailed && !ignored.includes("no_predictions");
        const flags = isFlagged ? [flag("no_predictions", "it has no predictions")] : [];
        const { unmeasured } = record;
        const severity = severityOf(flags, 1);
        return [{
          taskId,
          predictions,
          video: rowName({ video, record }),
          videoIndex: 0,
          figures: undefined,
          unmeasured,
          flags,
          severity,
          ...proofreading && { proofreading },
        }];
      }
      return record.videos.map((measures, at) => {
        const flags = flagsOf(measures, batch, ignored);
        return {
          taskId,
          predictions,
          video: rowName({ video, record }, at),
          videoIndex: measures.index,
          figures: figuresOf(measures, batch),
          unmeasured: undefined,
          flags,
          ...measures.possible_swaps && { possibleSwaps: measures.possible_swaps.places },
          severity: severityOf(flags, measures.frames_expected),
          ...proofreading && { proofreading },
        };
      });
    },
  );
}

/** Returns the `video` of an input's row. A file with several videos has a row for each. */
export function rowName(
  { video, record }: Pick<QualityInput, "video" | "record">,
  row = 0,
): string {
  const videos = "videos" in record ? record.videos : [];
  const name = videos[row]?.name ?? "";
  return video === undefined || videos.length <= 1 ? video ?? name : `${video}: ${name}`;
}

function figuresOf(video: VideoMeasures, batch: Batch): QualityFigures {
  const { picture, counts_all_animals: isComplete } = video;
  const framesLeftOut = isComplete || !picture ? 0 : picture.blank.frames + picture.frozen.frames;
  const stated = statedAnimals(video);
  return {
    framesExpected: video.frames_expected,
    framesRead: video.frames_read,
    animalsPerFrame: video.animals_per_frame,
    missingPoints: video.missing_points,
    scoreMean: video.score_mean,
    scoreP5: video.score_p5,
    jumps: video.jumps?.frames ?? null,
    tracks: video.tracks,
    trackBreaks: video.track_breaks?.frames ?? null,
    ...framesLeftOut > 0 && { framesLeftOut },
    ...stated !== undefined && { statedAnimals: stated },
    completeFrames: video.counts_every_frame ? completeShare(video, batch) : null,
    droppedDetections: video.dropped?.detections ?? null,
    possibleSwaps: video.possible_swaps?.count ?? null,
    swapFrames: swapShare(video),
  };
}

/** Rounds up, so that 0 means no frame. */
function swapShare({ possible_swaps: swaps, frames_read: read }: VideoMeasures): number | null {
  if (swaps?.frames === undefined) return null;
  return Math.ceil(1e4 * swaps.frames / Math.max(1, read)) / 1e4;
}

/** Rounds down, so that 1 means every frame. */
function completeShare(video: VideoMeasures, batch: Batch): number {
  const wanted = Math.max(1, expectedAnimals(video, batch));
  const { frames } = joinStretches(video.animal_counts.filter(({ animals }) => animals >= wanted));
  return Math.floor(1e4 * frames / Math.max(1, video.frames_read)) / 1e4;
}

function statedAnimals(video: VideoMeasures): number | undefined {
  return video.target_animals || video.max_tracks || undefined;
}

/**
 * A stated number holds however rarely it is found. Without one, an animal that is lost for most of
 * a video must not make the others look like extra ones.
 */
function expectedAnimals(video: VideoMeasures, batch: Batch): number {
  return statedAnimals(video) ?? commonAnimals(video, [batch.animals]);
}

/** Returns the first of `numbers` that many frames have, or else the video's median. */
function commonAnimals(video: VideoMeasures, numbers: readonly (number | undefined)[]): number {
  const common = video.animal_counts.filter((one) => isLasting(one, video));
  return numbers.find((number) => common.some(({ animals }) => animals === number)) ??
    video.animals_per_frame;
}

/**
 * Returns inputs that get the rows of an earlier release, so that its table can be recognized. It
 * believed `--max-tracks` only if many frames had that number, and preferred the batch's.
 */
export function withEarlierExpectations(inputs: readonly QualityInput[]): QualityInput[] {
  const batch = describeBatch(inputs);
  const restate = (video: VideoMeasures): VideoMeasures => {
    const { max_tracks: limit, animals_per_frame: median, dropped } = video;
    const usual = commonAnimals(video, [batch.animals, Math.max(limit ?? 0, median)]);
    const most = dropped?.detections ? Math.min(usual, limit || usual) : usual;
    const isImplied = usual === commonAnimals(video, [batch.animals]);
    return {
      ...video,
      target_animals: isImplied && most === usual ? null : usual,
      max_tracks: most === usual ? null : most,
    };
  };
  return inputs.map(({ record, ...input }) => ({
    ...input,
    record: "videos" in record ? { videos: record.videos.map(restate) } : record,
  }));
}

function isLasting({ frames, peak = 0 }: Stretches, { frames_read: read }: VideoMeasures): boolean {
  return peak >= LASTING.share * WINDOW_FRAMES ||
    (frames > 0 && frames >= Math.min(LASTING.share * read, LASTING.frames));
}

/** Ranks by the most serious flag, and then by the share of frames that it affects. */
function severityOf(flags: readonly QualityFlag[], frames: number): number {
  const severities = flags.map(({ kind, ranges }) => {
    const affected = ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
    // Unusable identities spoil a whole video, unlike an animal that is missing for a while.
    const ranked = kind === "unusable_identities" ? "no_animals" : kind;
    const rank = QUALITY_FLAG_KINDS.length - QUALITY_FLAG_KINDS.indexOf(ranked);
    return rank + Math.min(0.99, affected / Math.max(1, frames));
  });
  return Math.max(0, ...severities);
}

function flag(kind: QualityFlagKind, reason: string, ranges: QualityFlag["ranges"] = []) {
  return { kind, reason, ranges };
}

function flagsOf(
  video: VideoMeasures,
  batch: Batch,
  ignored: readonly QualityFlagKind[],
): QualityFlag[] {
  const own = [
    ...fileFlags(video),
    ...animalFlags(video, batch),
    ...identityFlags(video),
    ...trackFlags(video),
  ];
  const kept = own.filter(({ kind }) => !ignored.includes(kind));
  // A fault of its own explains why a video differs from the others.
  if (kept.length > 0 || ignored.includes("unlike_batch")) return kept;
  // A rule that is off must not come back as a difference from the batch.
  const excused = own.flatMap(({ kind }) => EXPLAINED_FIGURES[kind] ?? []);
  return batchFlags(video, batch, excused);
}

function fileFlags(video: VideoMeasures): QualityFlag[] {
  const { frames_expected: expected, frames_read: read, stop, picture, damaged } = video;
  const flags: QualityFlag[] = [];
  const unread = expected - read - (damaged?.frames ?? 0);
  if (damaged !== undefined && damaged.frames > 0) {
    const cut = video.is_file_cut ? " and truncated" : "";
    const reason = `the file is damaged${cut}: only ${read} of ${expected} frames can be read`;
    flags.push(flag("truncated", reason, damaged.ranges));
  } else if (unread > (video.is_file_cut ? 0 : Math.max(2, UNREAD_SHARE_MIN * expected))) {
    const cause = video.is_file_cut ? "the file is truncated" : "the file may be truncated";
    const reason = `${cause}: only ${read} of ${expected} frames can be read`;
    flags.push(flag("truncated", reason, [[stop, stop + unread - 1]]));
  } else if (video.is_file_cut) {
    flags.push(flag("truncated", "the file is truncated: it is shorter than its header says"));
  }
  for (
    const [kind, least] of [["blank", BLANK_FRAMES_MIN], ["frozen", FROZEN_FRAMES_MIN]] as const
  ) {
    if (picture === null || picture[kind].frames < least) continue;
    const { frames, ranges } = picture[kind];
    flags.push(flag(kind, `the picture is ${kind} in ${count(frames, "frame")}`, ranges));
  }
  return flags;
}

function animalFlags(video: VideoMeasures, batch: Batch): QualityFlag[] {
  const { animal_counts: counts, low_scores: low, dropped } = video;
  if (video.animals_per_frame === 0) return [flag("no_animals", "no animal was found")];
  const usual = expectedAnimals(video, batch);
  const fewer = joinStretches(
    counts.filter(({ animals }) => animals < usual).map((one) => ({
      ...one,
      peak: one.peak_at_most,
    })),
  );
  const most = video.max_tracks || usual;
  const more = joinStretches(
    (dropped?.detected_counts ?? counts).filter(({ animals }) => animals > most)
      .map((one) => ({ ...one, peak: one.peak_at_least })),
  );
  const loss = dropped?.detections
    ? `, and the tracker dropped ${count(dropped.detections, "detection")}`
    : "";
  const rules = [
    ["lost_animal", usual === 1 ? "no animal" : `fewer than ${count(usual, "animal")}`, fewer, ""],
    ["extra_animal", `more than ${count(most, "animal")}`, more, loss],
    ["low_scores", "unusually low scores", low, ""],
  ] as const;
  return rules.filter(([, , stretches]) => isLasting(stretches, video))
    .map(([kind, what, { frames, ranges }, end]) =>
      flag(kind, `${what} in ${count(frames, "frame")}${end}`, ranges)
    );
}

/** The largest peak must be that of all the stretches together. */
function joinStretches(all: readonly Stretches[]): Stretches {
  const ranges = all.flatMap(({ ranges }) => ranges)
    .toSorted(([first, last], [otherFirst, otherLast]) => otherLast - otherFirst - (last - first));
  return {
    frames: all.reduce((sum, { frames }) => sum + frames, 0),
    ranges: ranges.slice(0, 20),
    peak: Math.max(0, ...all.map(({ peak = 0 }) => peak)),
  };
}

/** Counts swaps, because places merge as tracking gets worse, and also hold harmless contacts. */
function identityFlags(video: VideoMeasures): QualityFlag[] {
  const { frames: swaps = 0, peak = 0, ranges } = video.possible_swaps?.likely ?? {};
  const frames = Math.min(video.frames_read, WINDOW_FRAMES);
  // Correct tracks of a larger group have more close passes that look like swaps.
  const share = UNUSABLE.share * Math.sqrt(video.animals_per_frame);
  if (peak < Math.max(UNUSABLE.swaps, share * frames)) return [];
  const reason = `the identities are unusable: they seem to swap ${swaps} times`;
  return [flag("unusable_identities", reason, ranges)];
}

function trackFlags(video: VideoMeasures): QualityFlag[] {
  const { track_breaks: breaks, jumps } = video;
  const flags: QualityFlag[] = [];
  const covered = Math.min(breaks?.covered ?? 1, breaks?.least_covered ?? 1);
  if (breaks && breaks.frames >= FRAGMENTED.breaks && covered < FRAGMENTED.covered) {
    const reason = `the tracks are fragmented: ${video.tracks} tracks for ` +
      count(video.animals_per_frame, "animal");
    flags.push(flag("fragmented_tracks", reason, breaks.ranges));
  }
  const areMany = (found: number, steps: number) =>
    found >= Math.max(JUMPS_MIN.jumps, JUMPS_MIN.share * steps);
  const windowSteps = video.animals_per_frame * WINDOW_FRAMES;
  if (jumps && (areMany(jumps.frames, jumps.steps) || areMany(jumps.peak ?? 0, windowSteps))) {
    const reason = `animals jump by more than their own size ${jumps.frames} times`;
    flags.push(flag("jumps", reason, jumps.ranges));
  }
  return flags;
}

/** A figure that is compared with the batch's median. */
interface Comparison {
  readonly name: string;
  readonly of: (video: VideoMeasures) => number | null | undefined;
  /** Whether the difference is large enough to matter, however alike the other videos are. */
  readonly isFar: (value: number, median: number) => boolean;
  readonly text: (value: number) => string;
}

const differsBy = (factor: number) => (value: number, median: number) =>
  value > median * factor || value < median / factor;

const COMPARISONS: readonly Comparison[] = [
  {
    name: "frames",
    of: ({ frames_read }) => frames_read,
    isFar: (value, median) => value < 0.6 * median,
    text: String,
  },
  {
    name: "brightness",
    of: ({ picture }) => picture?.brightness,
    isFar: (value, median) => differsBy(1.5)(value, median) && Math.abs(value - median) > 5,
    text: (value) => value.toFixed(0),
  },
  {
    name: "sharpness",
    of: ({ picture }) => picture?.sharpness,
    isFar: (value, median) => value < 0.75 * median,
    text: (value) => value.toFixed(2),
  },
  {
    name: "mean score",
    of: ({ score_mean }) => score_mean,
    isFar: (value, median) => value < 0.75 * median,
    text: (value) => value.toFixed(2),
  },
  {
    name: "missing points",
    of: ({ missing_points }) => missing_points,
    isFar: (value, median) => value > median + 0.15,
    text: (value) => `${Math.round(100 * value)}%`,
  },
  {
    name: "animal size",
    of: ({ body_px }) => body_px,
    isFar: differsBy(1.4),
    text: (value) => `${value.toFixed(0)} px`,
  },
];

/** The figures in which a video may differ from its batch because of a flag. */
const EXPLAINED_FIGURES: Readonly<Partial<Record<QualityFlagKind, readonly string[]>>> = {
  truncated: ["frames"],
  blank: ["brightness", "sharpness"],
  no_animals: ["animals per frame", "sharpness"],
  lost_animal: ["animals per frame"],
  extra_animal: ["animals per frame"],
  low_scores: ["mean score"],
};

/** What is usual in a batch. A value is absent if the videos are too few, or disagree. */
interface Batch {
  readonly animals: number | undefined;
  readonly size: string | undefined;
  readonly norms: readonly (Comparison & { median: number; deviation: number })[];
}

function describeBatch(inputs: readonly QualityInput[]): Batch {
  const videos = inputs.flatMap(({ record }) => "videos" in record ? record.videos : []);
  const medianOf = (values: readonly number[]) => weightedMedian(values.map((one) => [one, 1]));
  return {
    animals: agreedValue(videos.flatMap(({ animals_per_frame }) => animals_per_frame || [])),
    size: agreedValue(videos.flatMap((video) => sizeOf(video) ?? [])),
    norms: COMPARISONS.flatMap((comparison) => {
      const values = videos.flatMap((video) => comparison.of(video) ?? []);
      if (values.length < BATCH_VIDEOS_MIN) return [];
      const median = medianOf(values);
      const deviation = medianOf(values.map((value) => Math.abs(value - median)));
      return { ...comparison, median, deviation };
    }),
  };
}

function agreedValue<Value>(values: readonly Value[]): Value | undefined {
  if (values.length < BATCH_VIDEOS_MIN) return undefined;
  return [...Map.groupBy(values, (value) => value)]
    .find(([, same]) => same.length >= AGREEING_SHARE_MIN * values.length)?.[0];
}

function sizeOf({ picture }: VideoMeasures): string | undefined {
  return picture === null ? undefined : `${picture.width}x${picture.height}`;
}

function batchFlags(video: VideoMeasures, batch: Batch, excused: readonly string[]): QualityFlag[] {
  const unequal = <Value>(name: string, value: Value | undefined, usual: Value | undefined) =>
    value === undefined || usual === undefined || value === usual || excused.includes(name)
      ? []
      : [`${name} ${value} instead of ${usual}`];
  const differences = [
    // A video that has the stated number is right, even if most others have lost an animal.
    ...video.animals_per_frame === statedAnimals(video)
      ? []
      : unequal("animals per frame", video.animals_per_frame, batch.animals),
    ...unequal("picture size", sizeOf(video), batch.size),
    ...batch.norms.flatMap(({ name, of, isFar, text, median, deviation }) => {
      const value = of(video) ?? median;
      const isOdd = isFar(value, median) && Math.abs(value - median) > DEVIATIONS_MIN * deviation;
      return isOdd && !excused.includes(name)
        ? `${name} ${text(value)} instead of ${text(median)}`
        : [];
    }),
  ];
  if (differences.length === 0) return [];
  return [flag("unlike_batch", `unlike the rest of the batch: ${differences.join(", ")}`)];
}
