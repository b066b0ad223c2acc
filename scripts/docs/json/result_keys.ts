/**
 * Describes the results in `--json` output. The compiler checks each table that names a type, and
 * tests/scripts/json_keys_test.ts compares the others with real output.
 */

import type { SweepRow } from "../../../lib/results/sweep_row.ts";
import type {
  Accuracy,
  ModelFigures,
  ModelMetrics,
  PredictionAccuracy,
} from "../../../lib/sleap/labels/core/metrics_row.ts";
import type { Proofreading, VideoExport } from "../../../lib/sleap/quality/core/proofreading.ts";
import {
  type PossibleSwap,
  QUALITY_FLAG_KINDS,
  type QualityFlag,
} from "../../../lib/sleap/quality/video_quality.ts";
import type { Keys, KeysOf, KeyTable } from "./key_table.ts";

/** The summary of predictions, in a finished job and in a batch's events. */
export const PREDICTION_KEYS = {
  animals: ["optional number", "Predicted animals, summed over all frames"],
  frames: ["optional number", "Frames with at least one animal"],
  animals_per_frame: ["optional number", "The median number of animals in those frames"],
  animals_per_frame_max: ["optional number", "The most animals in one frame"],
  tracks: ["optional number", "Tracks that have a predicted animal"],
  missing_parts: ["optional list", "The names of the body parts that were never found"],
} as const satisfies Keys;

/** The keys of a pair of which one model was not trained. */
export const MISSING_MODEL_KEYS = {
  missing_models: ["optional list", "The models of a pair that were not trained"],
  train_missing: ["optional text", "The command that trains them"],
} as const satisfies Keys;

/** The keys that say how far to trust a job's results, or those of one video in a batch. */
export const ASSESSMENT_KEYS = {
  accuracy: ["optional object", "For `track --only user`, the [accuracy](#accuracy)"],
  warnings: ["optional list", "Reasons for missing files, and likely mistakes"],
} as const satisfies Keys;

const SCORES = {
  error_median_px: ["number or null", "The median distance between predicted and labelled points"],
  error_p95_px: ["number or null", "The 95th percentile of that distance"],
  map: ["number or null", "Mean average precision, from 0 to 1"],
  precision: ["number or null", "The share of predictions that are labelled"],
  recall: ["number or null", "The share of labels that were found"],
} as const satisfies Partial<KeysOf<ModelFigures>>;

const FIGURES = {
  ...SCORES,
  identity_accuracy: [
    "optional number",
    "For an identity model, the share of the matched animals that have the right name",
  ],
  counted: ["text or null", "The unit of precision and recall: `animals` or `body_parts`"],
  weakest_parts: ["list", "The worst body parts first, each with `name` and `error_median_px`"],
  unmatched_parts: ["list", "The body parts that were never both labelled and predicted"],
} as const satisfies KeysOf<Omit<ModelFigures, "frames">>;

const VALIDATION_FRAMES = ["number or null", "The frames that the error was measured on"] as const;
const OVERLAP = "Whether it was [trained on validation frames](training.md#validation-frames): " +
  "`none`, `unknown` or `some`";

/** The tables by their headings. */
export const RESULTS = {
  "Finished job": {
    about: "This is the `job` of a [`done`](#done) event. `results` omits the keys from `epochs` " +
      "to `stopped_early`. Only a job with predictions has the counts of animals.",
    keys: {
      id: ["text", "The job's ID"],
      worker: ["text", "The ID of the worker that ran it"],
      folder: ["text", "The folder with its results"],
      files: ["list", "The results, each with `bytes`, `sha256` and a `path` within `folder`"],
      epochs: ["optional number", "The finished epochs of its last model, or 0 for a prediction"],
      first_loss: ["optional number or null", "That model's first training loss"],
      last_loss: ["optional number or null", "Its last training loss"],
      first_val_loss: ["optional number or null", "Its first validation loss"],
      last_val_loss: ["optional number or null", "Its last validation loss"],
      diverged: ["optional boolean", "A loss of the last epoch is not a number."],
      stopped_early: ["optional boolean", "The job was stopped on request."],
      partial: ["optional boolean", "True if it has [partial results](jobs.md#partial-results)"],
      ...MISSING_MODEL_KEYS,
      ...PREDICTION_KEYS,
      metrics: ["optional list", "The [metrics](#metrics) of each model and validation set"],
      quality: ["optional list", "A [quality row](#quality-row) for each video"],
      ...ASSESSMENT_KEYS,
    },
  },
  "Metrics": {
    about: "Each row has one model's [quality figures](files.md#model-quality) on one " +
      "validation set.",
    keys: {
      model: ["text", "The model's folder within the job's `folder`, or `.` for that folder"],
      type: ["text or null", "Its type, such as `centroid`"],
      validation_set: ["number or null", "The set's number, from 0. Null without metrics."],
      validation_file: ["text or null", "The labels that the set was taken from"],
      validation_frames: VALIDATION_FRAMES,
      validation_overlap: ["text", OVERLAP],
      ...FIGURES,
      all_sets: [
        "optional object",
        "With several sets, their combined `validation_frames`, errors, `map`, `precision`, `recall` and `identity_accuracy`",
      ],
      test: ["optional object", "The [figures on its test labels](#test-figures)"],
      test_overlap: [
        "optional text",
        "In place of `test`, if it may have seen frames of those labels: `unknown` or `some`",
      ],
      missing_reason: [
        "optional text",
        "Why it has no metrics: `not_evaluated`, `old_sleap_nn` or `validation_overlap`",
      ],
    } satisfies KeysOf<ModelMetrics>,
  },
  "Test figures": {
    about: "These figures are for labels that were not used for validation. The object also has " +
      "the keys of [metrics](#metrics) from `error_median_px` to `unmatched_parts`.",
    keys: {
      files: ["list", "The labels files"],
      frames: ["number or null", "The frames that the error was measured on"],
      missed_files: ["optional list", "The files that the error leaves out, if it covers others"],
    } satisfies KeysOf<Omit<Accuracy, keyof typeof FIGURES>>,
  },
  "Accuracy": {
    about: "A [prediction on labelled frames](training.md#measure-a-model) has all keys of " +
      "the [test figures](#test-figures), and these. In Python, the object is `result.accuracy`, " +
      "and in TypeScript `results.predictions[0].accuracy`.",
    keys: {
      labelled_frames: ["number", "The labelled frames"],
      learnt_frames: [
        "number or null",
        "How many of them the model was trained on: 0, or there is no accuracy",
      ],
      validated_frames: ["number or null", "How many it was validated on: also 0"],
      labelled_animals: [
        "number or null",
        "The animals in those frames. Null, like the next four, for workers up to 0.6.0.",
      ],
      predicted_animals: ["number or null", "The animals that the model has predicted in them"],
      matched_animals: ["number or null", "The labelled animals that have a predicted one"],
      animal_precision: [
        "number or null",
        "Matched among predicted animals. Also null if none was predicted.",
      ],
      animal_recall: ["number or null", "Matched among labelled animals"],
      saved_in: ["text", "The file with all of sleap-nn's metrics"],
    } satisfies KeysOf<Omit<PredictionAccuracy, keyof Accuracy>>,
  },
  "Sweep run": {
    about: "The `runs` of a [`ranked`](#ranked) event have these keys.",
    keys: {
      rank: ["number or null", "Its place among runs of its type, from 1. Null if it has failed."],
      setting: ["text", "The swept values, as `KEY=VALUE` separated by spaces"],
      type: ["text or null", "The model's type"],
      ...SCORES,
      val_loss: ["number or null", "The lowest validation loss of all epochs"],
      validation_frames: VALIDATION_FRAMES,
      validation_file: [
        "text or null",
        "The labels files of its validation frames, separated by a semicolon and a space",
      ],
      validation_overlap: ["text or null", OVERLAP],
      test_map: ["number or null", "The mAP on its test labels, which does not affect the rank"],
      test_error_median_px: ["number or null", "The median error on those labels"],
      folder: ["text or null", "The model's folder"],
      job_id: ["text", "The ID of its task"],
      failure: ["text or null", "Why it has no model"],
      warning: ["text or null", "Why its rank or its figures are uncertain"],
    } satisfies KeysOf<SweepRow>,
  },
  "Quality row": {
    about: "Each row describes one video, as in the [quality table](files.md#the-quality-table). " +
      "A figure is null if it was not measured or does not apply. Shares are from 0 to 1.",
    keys: {
      video: ["text", "The input. For labels with several videos, the video's name follows."],
      file: ["text or null", "Its predictions, if they are on this computer"],
      unmeasured: ["text or null", "Why it has no figures"],
      frames_expected: [
        "number or null",
        "The requested frames that the video should have, without dropped ones",
      ],
      frames_read: ["number or null", "The frames that were predicted on"],
      animals_per_frame: ["number or null", "The median of the frames that have any animal"],
      missing_points: ["number or null", "The share of body parts that were not found"],
      score_mean: ["number or null", "The mean of the animals' mean point scores"],
      score_p5: ["number or null", "The 5th percentile of those scores"],
      jumps: ["number or null", "Moves between two frames that are longer than the animal"],
      tracks: ["number or null", "The number of tracks"],
      track_breaks: ["number or null", "How many more tracks than animals there are"],
      complete_frames: ["number or null", "The share of frames that have all animals"],
      dropped_detections: [
        "number or null",
        "Detections that the tracker removed or left untracked",
      ],
      possible_swaps: ["number or null", "The number of places where identities may have swapped"],
      swap_frames: ["number or null", "The share of frames that lie in those places"],
      swap_places: ["list or null", "Up to 1,000 [places](#possible-swap), in frame order"],
      flags: ["list", "Its [quality flags](#quality-flag), most serious first"],
      proofreading: ["object or null", "Its [proofreading state](#proofreading)"],
    },
  },
  "Quality flag": {
    about: "A flag is a reason to check a video, by one of the " +
      "[quality rules](tracking.md#quality-rules).",
    keys: {
      kind: ["text", `The rule: ${QUALITY_FLAG_KINDS.map((kind) => `\`${kind}\``).join(", ")}`],
      reason: ["text", "A phrase for people"],
      ranges: [
        "list",
        "Up to 20 pairs of first and last frame, worst first, or none for a whole video",
      ],
    } satisfies KeysOf<QualityFlag>,
  },
  "Possible swap": {
    about: "Identities [may have swapped](proofreading.md#find-the-swaps) in this place. " +
      "Workers before 0.3.0 record only `kind` and `range`.",
    keys: {
      kind: ["text", "`contact`, `crossing` or `reappearance`"],
      range: ["list", "The first and last frame to check"],
      rank: ["optional number", "1 for the video's likeliest place"],
      frame: ["optional number", "The frame at which the exchange most likely starts"],
      tracks: ["optional list", "The animals, each with its track's `index` and `name`"],
      likely: ["optional list", "The first frame after each likely swap, the likeliest first"],
    } satisfies KeysOf<PossibleSwap>,
  },
  "Proofreading": {
    about: "This is the [state of a recording](tables.md#the-state-of-a-recording) whose " +
      "predictions are on this computer.",
    keys: {
      state: ["text", "`untouched`, `corrected`, `conflict` or `unrecorded`"],
      file: ["text or null", "The current file. Null in a conflict, or if it was moved away."],
      versions: ["list", "The files in a conflict, or the corrected file that was moved away"],
      exports: ["list", "The [exports](#exported-file) of all the video's files"],
      recording: ["optional text", "The input's folder and name, if it has proofreading copies"],
      unreadable: [
        "optional list",
        "Unreadable files and folders that could decide which file counts",
      ],
    } satisfies KeysOf<Proofreading>,
  },
  "Exported file": {
    about: "The `exports` of a [proofreading state](#proofreading) have these keys.",
    keys: {
      file: ["text", "Its absolute path"],
      state: [
        "text",
        "`current`, `stale` (not of the current file), `outdated` (by an earlier release), `changed` or `missing`",
      ],
      table: ["optional text", "Its path within the study, if `export` has written it"],
    } satisfies KeysOf<VideoExport>,
  },
} as const satisfies Record<string, KeyTable>;
