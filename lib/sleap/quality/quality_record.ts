/** Reads the measurements that `measure_quality.py` saves among a prediction's results. */

import { z } from "zod";
import { TextFileError } from "../../os/disk/text_file.ts";
import { compiledForMany, decodeJson } from "../../protocol/decoding/decode.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { readResultText, type ResultFiles } from "../labels/result_text.ts";
import { isQualityFile } from "../runner/result_files.ts";

const RECORD_TEXT = { what: "quality record", bytesMax: 16 * 1024 ** 2 };
const amount = z.int().min(0);
const rangeSchema = z.tuple([amount, amount]);

/** The frames with some property: how many they are, and their worst stretches, worst first. */
const stretchesSchema = z.object({
  frames: amount,
  ranges: z.array(rangeSchema).max(20),
  /** The most of them in any window of consecutive frames. Older workers do not measure it. */
  peak: amount.optional(),
});
export type Stretches = z.infer<typeof stretchesSchema>;

/** The frames that have each number of animals. */
const countsSchema = z.array(stretchesSchema.extend({
  animals: amount,
  /** The peak of the frames with at most, and with at least, so many animals. */
  peak_at_most: amount.optional(),
  peak_at_least: amount.optional(),
})).max(32);

/** Earlier releases refuse any other kind, and record only the first two fields. */
const swapSchema = z.object({
  kind: z.enum(["contact", "crossing", "reappearance"]),
  range: rangeSchema,
  rank: amount.exactOptional(),
  frame: amount.exactOptional(),
  tracks: z.array(z.object({ index: amount, name: z.string().max(1024) })).max(32).exactOptional(),
  likely: z.array(amount).max(1_000).exactOptional(),
});

const measuresSchema = z.object({
  /** The video's file name, and its index in the predictions. */
  name: z.string().max(1024),
  index: amount,
  frames_expected: amount,
  frames_read: amount,
  /** The frame after the last one that was read. */
  stop: amount,
  /** Whether the file is shorter than its container says. */
  is_file_cut: z.boolean(),
  /** The frames that were left out because they are damaged. Older workers do not record them. */
  damaged: stretchesSchema.optional(),
  animals_per_frame: amount,
  /** Absent if an older worker has left the animals in blank and frozen frames out of all figures. */
  counts_all_animals: z.boolean().optional(),
  /** Absent if an older worker has left short stretches out of `animal_counts`. */
  counts_every_frame: z.boolean().optional(),
  /** Omits empty blank and frozen frames. */
  animal_counts: countsSchema,
  /** The job's option, which is usually the true number of animals. */
  max_tracks: amount.nullish(),
  /** The job's `tracking_target_instance_count`. Older workers do not record it. */
  target_animals: amount.nullish(),
  /** Null if the job did not track, or the tracker's input is not known. */
  dropped: z.object({
    /** Those that the tracker removed, or left without a track. */
    detections: amount,
    /** As `animal_counts`, before tracking. */
    detected_counts: countsSchema,
  }).nullish(),
  /** Null without tracked poses. `places` has only the likeliest if there are very many. */
  possible_swaps: z.object({
    count: amount,
    /** The frames in all places, listed or not. Older workers do not count them. */
    frames: amount.optional(),
    /** `frames` counts the steps that fit the motion better with two identities exchanged. */
    likely: stretchesSchema.optional(),
    places: z.array(swapSchema).max(1_000),
  }).nullish(),
  missing_points: z.number().nullable(),
  score_mean: z.number().nullable(),
  score_p5: z.number().nullable(),
  /** Where the scores stay far below the video's usual ones. */
  low_scores: stretchesSchema,
  /** The median diagonal of an animal's bounding box. */
  body_px: z.number().nullable(),
  /** `frames` counts the jumps, and `steps` all moves between consecutive frames. */
  jumps: stretchesSchema.extend({ steps: amount }).nullable(),
  tracks: amount,
  /** `frames` counts the breaks. `covered` is the share of animals in the main tracks. */
  track_breaks: stretchesSchema.extend({
    covered: z.number(),
    /** The lowest such share in any window with several breaks. */
    least_covered: z.number().optional(),
  }).nullable(),
  /** From sampled frames. Null if the worker could not open the video. */
  picture: z.object({
    width: amount,
    height: amount,
    /** The mean grey level while the lights are on, from 0 to 255. */
    brightness: z.number(),
    /** The strength of the sharpest edges, relative to the contrast. */
    sharpness: z.number(),
    blank: stretchesSchema,
    frozen: stretchesSchema,
  }).nullable(),
});
/** The measurements of one video. */
export type VideoMeasures = z.infer<typeof measuresSchema>;

const recordSchema = z.object({ format: z.literal(1), videos: z.array(measuresSchema).min(1) });

/** The measurements of each video in a predictions file, or why there are none. */
export type QualityRecord =
  | { readonly videos: readonly VideoMeasures[] }
  | { readonly unmeasured: string };

/** Why results may have no record. */
const NO_QUALITY_RECORD = "the worker is older, runs no standard sleap-nn, or could not measure it";

const nextRecordSchema = compiledForMany(recordSchema);

/** Returns the record among a prediction's results. */
export async function readQualityRecord(results: ResultFiles): Promise<QualityRecord> {
  const path = results.files.find(({ path }) => isQualityFile(path))?.path;
  if (path === undefined) return { unmeasured: NO_QUALITY_RECORD };
  try {
    const decoded = decodeJson(
      await readResultText(results, path, RECORD_TEXT),
      nextRecordSchema(),
    );
    return decoded.ok
      ? decoded.value
      : { unmeasured: cleanText(`${path} is damaged or from a later release: ${decoded.reason}`) };
  } catch (error) {
    if (error instanceof TextFileError) return { unmeasured: cleanText(error.message) };
    throw error;
  }
}
