/** Summarises predictions as figures and text, with warnings about likely mistakes. */

import { count } from "../../text/amount.ts";
import type { PredictionAccuracy } from "./core/metrics_row.ts";

/** Maximum body parts named in a message. */
const NAMED_MAX = 12;

export interface PredictionCount {
  /** Animals in all frames together: one that is seen in ten frames counts ten times. */
  readonly animals: number;
  /** Frames with at least one animal. */
  readonly frames: number;
  /** The median number of animals in those frames. */
  readonly perFrame: number;
  readonly perFrameMax: number;
  /** The most animals without a track in one frame. */
  readonly untrackedMax: number;
  /** The tracks that have a predicted animal. */
  readonly tracks: number;
  /** The body parts that no predicted animal has. Empty if there are no animals. */
  readonly missingParts: readonly string[];
  /** Whether animals were located without any body parts, as by a centroid model alone. */
  readonly hasOnlyCentroids: boolean;
  /** Set if the file also has a person's labels. */
  readonly hasLabels?: true;
}

type Figure = Exclude<keyof PredictionCount, "missingParts" | "hasOnlyCentroids" | "hasLabels">;

/** Returns the count for several files together. Each has its own tracks. */
export function joinCounts(counts: readonly PredictionCount[]): PredictionCount {
  const found = counts.filter(({ animals }) => animals > 0);
  const sum = (key: Figure) => found.reduce((total, one) => total + one[key], 0);
  const most = (key: Figure) => found.reduce((max, one) => Math.max(max, one[key]), 0);
  const [first] = found;
  return {
    animals: sum("animals"),
    frames: sum("frames"),
    perFrame: weightedMedian(found.map(({ perFrame, frames }) => [perFrame, frames])),
    perFrameMax: most("perFrameMax"),
    untrackedMax: most("untrackedMax"),
    tracks: sum("tracks"),
    missingParts: first?.missingParts
      .filter((part) => found.every(({ missingParts }) => missingParts.includes(part))) ?? [],
    hasOnlyCentroids: first !== undefined && found.every((one) => one.hasOnlyCentroids),
    ...(counts.some(({ hasLabels }) => hasLabels) && { hasLabels: true }),
  };
}

/** Returns the upper median, or 0 if there are no values. */
export function weightedMedian(
  entries: readonly (readonly [value: number, weight: number])[],
): number {
  let left = entries.reduce((total, [, weight]) => total + weight, 0) / 2;
  for (const [value, weight] of entries.toSorted(([one], [other]) => one - other)) {
    left -= weight;
    if (left < 0) return value;
  }
  return 0;
}

/** Returns a phrase such as `90 frames with animals (usually 2), 2 tracks`. */
export function foundText(
  { animals, frames, perFrame, perFrameMax, tracks }: PredictionCount,
): string {
  if (animals === 0) return "no animals found";
  const most = perFrameMax > perFrame ? `, at most ${perFrameMax}` : "";
  return `${count(frames, "frame")} with animals (usually ${perFrame}${most}), ${
    tracks === 0 ? "no tracks" : count(tracks, "track")
  }`;
}

/**
 * Returns a warning for each sign that the predictions are incomplete.
 *
 * @param accuracy Set if they were made to measure a model on labelled frames, which needs no tracks.
 */
export function foundWarnings(found: PredictionCount, accuracy?: PredictionAccuracy): string[] {
  return [...warningsByKind(found, accuracy).values()];
}

/** Returns each kind of warning once, with the videos that it applies to. The commonest comes first. */
export function sharedWarnings<
  Video extends { readonly found?: PredictionCount; readonly accuracy?: PredictionAccuracy },
>(
  videos: readonly Video[],
): { readonly videos: readonly Video[]; readonly text: string }[] {
  const all = videos.flatMap((video) => {
    const { found, accuracy } = video;
    return found
      ? [...warningsByKind(found, accuracy).keys()].map((kind) => ({ kind, video, found }))
      : [];
  });
  return [...Map.groupBy(all, ({ kind }) => kind)].map(([kind, same]) => {
    const counts = same.map(({ found }) => found);
    const parts = Map.groupBy(counts.flatMap(({ missingParts }) => missingParts), String);
    const missingParts = [...parts].map(([part, { length }]) =>
      length === same.length ? part : `${part} (in ${length} of them)`
    );
    const text = warningsByKind({ ...joinCounts(counts), missingParts }).get(kind) ?? "";
    return { videos: same.map(({ video }) => video), text };
  }).toSorted((one, other) => other.videos.length - one.videos.length);
}

/** Warnings of one kind have the same advice. */
function warningsByKind(
  { untrackedMax, tracks, missingParts, hasOnlyCentroids, hasLabels }: PredictionCount,
  accuracy?: PredictionAccuracy,
): Map<string, string> {
  const more = missingParts.length > NAMED_MAX
    ? ` and ${missingParts.length - NAMED_MAX} more`
    : "";
  const warnings = new Map<string, string>();
  if (hasOnlyCentroids) {
    warnings.set(
      "centroids",
      "The predictions have only centroids, and no body parts. " +
        "Use the centroid model together with its centered-instance model.",
    );
  }
  if (untrackedMax > 1 && accuracy === undefined) {
    const [kind, advice] = hasLabels
      ? ["untracked_labels", "Give them tracks in SLEAP."]
      : tracks === 0
      ? ["no_tracks", "Add --tracking, or run `sleap-rtc track PREDICTIONS --tracking`."]
      : ["few_tracks", "Check the tracking options, such as --max-tracks."];
    warnings.set(
      kind,
      `Up to ${untrackedMax} animals in a frame have no identities, so they cannot be followed over time. ${advice}`,
    );
  }
  if (missingParts.length > 0) {
    warnings.set(
      "missing_parts",
      `Body parts never found: ${missingParts.slice(0, NAMED_MAX).join(", ")}${more}. ` +
        "Label them in more frames, or lower --peak-threshold.",
    );
  }
  return warnings;
}

/** Returns the keys that describe predictions in JSON output. */
export function foundJson(found: PredictionCount): Readonly<Record<string, unknown>> {
  return {
    animals: found.animals,
    frames: found.frames,
    animals_per_frame: found.perFrame,
    animals_per_frame_max: found.perFrameMax,
    tracks: found.tracks,
    missing_parts: found.missingParts,
  };
}
