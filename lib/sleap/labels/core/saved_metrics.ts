/** Turns the metrics that sleap-nn saves as JSON into figures, for one labels file or several together. */

import { z } from "zod";
import type { AnimalFigures, ModelFigures } from "./metrics_row.ts";

const WEAKEST_MAX = 3;

/** sleap-nn writes null for NaN, and omits what does not apply to a model type. */
const figure = z.number().nullable().default(null);
const listSchema = z.array(z.number()).catch([]);

/** The metrics of one labels file. */
export const metricsSchema = z.object({
  distance_metrics: z.object({
    p50: figure,
    p95: figure,
    /** A row of body parts for each matched animal, or one distance for each centroid. */
    dists: z.array(z.union([z.array(z.number().nullable()), z.number().nullable()])).default([]),
    /** The place of each row. */
    frame_idxs: z.array(z.unknown()).catch([]),
    video_paths: z.array(z.unknown()).catch([]),
  }).optional(),
  voc_metrics: z.object({
    "oks_voc.mAP": figure,
    "oks_voc.match_scores": listSchema,
    "oks_voc.match_score_thresholds": listSchema,
    "oks_voc.recalls": listSchema,
  }).optional(),
  detection_metrics: z.object({
    precision: figure,
    recall: figure,
    n_tp: figure,
    n_fp: figure,
    n_fn: figure,
  }).transform(({ n_tp: tp, n_fp: fp, n_fn: fn, ...rates }) => ({ ...rates, tp, fp, fn }))
    .optional(),
  visibility_metrics: z.object({
    precision: figure,
    recall: figure,
    tp: figure,
    fp: figure,
    fn: figure,
  }).optional(),
  /** Added by our worker for an identity model: the matched animals whose label has a track. */
  identity_metrics: z.object({ compared: z.int().min(0), right: z.int().min(0) }).optional(),
});
/** The metrics of one labels file. */
export type SavedMetrics = z.infer<typeof metricsSchema>;

/** The counts that a worker adds to the metrics of a prediction on labelled frames. */
export const animalCountsSchema = z.object({
  labelled: z.int().min(0),
  predicted: z.int().min(0),
  matched: z.int().min(0),
});

/** One labels file that a model was evaluated on. */
export interface EvaluatedSet {
  /** Empty if the model found nothing in it, because sleap-nn then saves no metrics. */
  readonly saved: SavedMetrics;
  /** Its labelled animals, if that is known. */
  readonly animals: number | undefined;
}

/** Returns the number of labelled animals, if the metrics reveal it. */
export function labelledAnimals(saved: SavedMetrics): number | undefined {
  const { tp = null, fn = null } = saved.detection_metrics ?? {};
  if (tp !== null && fn !== null) return tp + fn;
  const { voc_metrics: voc } = saved;
  const [recall] = voc?.["oks_voc.recalls"] ?? [];
  if (voc === undefined || !recall) return undefined;
  const { "oks_voc.match_scores": scores, "oks_voc.match_score_thresholds": [threshold = 0] } = voc;
  return Math.round(scores.filter((score) => score >= threshold).length / recall);
}

/**
 * Returns the figures of one file.
 *
 * @param names The body parts, in the order of the skeleton.
 */
export function figuresOf(saved: SavedMetrics, names: readonly string[]): ModelFigures {
  const { distance_metrics: distances, detection_metrics: animals, visibility_metrics } = saved;
  const rates = animals ?? visibility_metrics;
  const rows = distances?.dists.filter((row) => Array.isArray(row)) ?? [];
  const isNamed = rows.length > 0 && rows.every(({ length }) => length === names.length);
  const parts = (isNamed ? names : []).map((name, column) => ({
    name,
    error: percentile(rows.flatMap((row) => row[column] ?? []), 50),
  }));
  return {
    error_median_px: distances?.p50 ?? null,
    error_p95_px: distances?.p95 ?? null,
    map: saved.voc_metrics?.["oks_voc.mAP"] ?? null,
    precision: rates?.precision ?? null,
    recall: rates?.recall ?? null,
    ...identityFigure([saved]),
    counted: animals ? "animals" : rates ? "body_parts" : null,
    weakest_parts: parts
      .flatMap(({ name, error }) => error === null ? [] : { name, error_median_px: error })
      .toSorted((one, other) => other.error_median_px - one.error_median_px).slice(0, WEAKEST_MAX),
    unmatched_parts: parts.filter(({ error }) => error === null).map(({ name }) => name),
    frames: measuredFrames(saved),
  };
}

/** Returns the figures of those counts. The files of 0.6.0 and earlier have none. */
export function animalFigures(
  counts: z.infer<typeof animalCountsSchema> | undefined,
): AnimalFigures {
  const { labelled = null, predicted = null, matched = null } = counts ?? {};
  return {
    labelled_animals: labelled,
    predicted_animals: predicted,
    matched_animals: matched,
    animal_precision: ratio(matched, predicted),
    animal_recall: ratio(matched, labelled),
  };
}

/** Returns the figures of all points and animals of several files, as sleap-nn computes them for one. */
export function pooledFigures(
  sets: readonly EvaluatedSet[],
  names: readonly string[],
): ModelFigures {
  const [first, second] = sets;
  if (second === undefined) return figuresOf(first?.saved ?? {}, names);
  const measured = sets.flatMap(({ saved }) => saved.distance_metrics ? saved : []);
  const dists = measured.flatMap(({ distance_metrics }) => distance_metrics?.dists ?? []);
  const distances = dists.flat().filter((distance) => distance !== null);
  const p50 = percentile(distances, 50);
  const p95 = percentile(distances, 95);
  return {
    ...figuresOf({ distance_metrics: { p50, p95, dists, frame_idxs: [], video_paths: [] } }, names),
    frames: sum(measured.map(measuredFrames)),
    map: pooledMap(sets),
    ...pooledRates(sets),
    ...identityFigure(sets.map(({ saved }) => saved)),
  };
}

function identityFigure(sets: readonly SavedMetrics[]): Pick<ModelFigures, "identity_accuracy"> {
  const counts = sets.flatMap(({ identity_metrics }) => identity_metrics ?? []);
  const right = sum(counts.map(({ right }) => right));
  const share = ratio(right, sum(counts.map(({ compared }) => compared)));
  return share === null ? {} : { identity_accuracy: share };
}

/** The metrics lack the scores by which the poses of all files would be ordered, so this is a mean. */
function pooledMap(sets: readonly EvaluatedSet[]): number | null {
  if (sets.every(({ saved }) => saved.voc_metrics === undefined)) return null;
  const weighted = sets.map(({ saved, animals }) =>
    animals === undefined ? null : animals * (saved.voc_metrics?.["oks_voc.mAP"] ?? 0)
  );
  return ratio(sum(weighted), sum(sets.map(({ animals = null }) => animals)));
}

function pooledRates(
  sets: readonly EvaluatedSet[],
): Pick<ModelFigures, "precision" | "recall" | "counted"> {
  const countsAnimals = sets.some(({ saved }) => saved.detection_metrics);
  // Body parts count only in the animals that were found.
  const counts = sets.flatMap(({ saved, animals = null }) =>
    countsAnimals
      ? saved.detection_metrics ?? { tp: 0, fp: 0, fn: animals }
      : saved.visibility_metrics ?? []
  );
  const total = (...keys: ("tp" | "fp" | "fn")[]) =>
    sum(counts.flatMap((one) => keys.map((key) => one[key])));
  return {
    precision: ratio(total("tp"), total("tp", "fp")),
    recall: ratio(total("tp"), total("tp", "fn")),
    counted: countsAnimals ? "animals" : counts.length > 0 ? "body_parts" : null,
  };
}

function measuredFrames({ distance_metrics: distances }: SavedMetrics): number | null {
  if (distances === undefined || distances.frame_idxs.length !== distances.dists.length) {
    return null;
  }
  const { dists, frame_idxs: frames, video_paths: videos } = distances;
  const places = dists.flatMap((row, at) =>
    [row].flat().some((distance) => distance !== null)
      ? JSON.stringify([videos[at], frames[at]])
      : []
  );
  return new Set(places).size;
}

/** Null if any term is unknown. */
function sum(terms: readonly (number | null)[]): number | null {
  return terms.reduce((total, term) => total === null || term === null ? null : total + term, 0);
}

function ratio(part: number | null, whole: number | null): number | null {
  return part === null || !whole ? null : part / whole;
}

/** Interpolates between neighbours, as NumPy does. */
function percentile(values: readonly number[], percent: number): number | null {
  const sorted = values.toSorted((one, other) => one - other);
  const place = (sorted.length - 1) * percent / 100;
  const low = sorted[Math.floor(place)];
  const high = sorted[Math.ceil(place)];
  const weight = place % 1;
  return low === undefined || high === undefined ? null : low * (1 - weight) + high * weight;
}
