/**
 * Chooses a training's validation frames if sleap-nn's own split would pick frames that a model learns,
 * or has learnt in an earlier training. If that cannot be ruled out, the job's record says so, and the
 * model's figures are withheld.
 */

import { count } from "../text/amount.ts";
import type { SplitInfo } from "../results/provenance.ts";
import { sha256OfText } from "../files/transfer/file_digest.ts";
import { readSavedTraining } from "../sleap/config/saved_training.ts";
import { compareModels } from "../sleap/config/training_config.ts";
import {
  type Overlap,
  testOverlapWarning,
  worstOverlap,
} from "../sleap/labels/core/validation_overlap.ts";
import {
  type DataFrame,
  holdOut,
  type Repeat,
} from "../sleap/labels/data_set/core/label_choice.ts";
import {
  learntOverlap,
  seenOverlap,
  unlearntValidation,
} from "../sleap/labels/data_set/core/learnt_frames.ts";
import { PictureIndex } from "../sleap/labels/data_set/core/picture_index.ts";
import { isLabelled, type LabelledFrame } from "../sleap/labels/data_set/labelled_frames.ts";
import type { ConfigSource } from "./config_option.ts";
import type { TrainingSplit } from "./frame_selection.ts";
import type { ModelStart } from "./model_start.ts";

type Frame = DataFrame & LabelledFrame;

/** The models of a training. */
export interface ValidatedModels {
  readonly configs: readonly ConfigSource[];
  readonly starts: readonly ModelStart[];
  /** Whether they then predict on the first training file, which needs all its labels for that. */
  readonly predicts: boolean;
}

interface ChoiceContext extends ValidatedModels {
  readonly split: TrainingSplit;
  /** The pairs of frames that may show one picture, and are both used. */
  readonly doubtful: readonly Repeat[];
  nameOf(frame: DataFrame): string;
}

/** The training frames to validate on instead, and what to record and say about the split. */
export interface ValidationChoice {
  readonly held: readonly Frame[];
  readonly info: SplitInfo;
  readonly notes: readonly string[];
}

/** Chooses among the frames of a training's files and validation files, each picture once. */
export function chooseValidation(
  frames: Record<"training" | "validation", readonly Frame[]>,
  context: ChoiceContext,
): ValidationChoice {
  const { configs, starts, split, doubtful, nameOf } = context;
  const frame_order = frameOrder(frames.training);
  const training = frames.training.filter(isLabelled);
  const given = frames.validation.filter(isLabelled);
  const isDrawn = split.type === "random" && frames.validation.length === 0;
  if (isDrawn && frames.training.length === 1) {
    const overlaps = configs.map(({ modelType }) => [modelType, "some"] as const);
    return {
      held: [],
      info: { frame_order, validation_overlap: Object.fromEntries(overlaps) },
      notes: ["Warning: the model is validated on its training frames. Label more frames."],
    };
  }
  const { held, reason } = isDrawn
    ? heldFrames(frames.training, split.fraction, frame_order, context)
    : { held: [], reason: "" };
  const validation = [held, given].find(({ length }) => length > 0);
  const overlapOf = ({ history, repeatsSplit }: ModelStart): Overlap =>
    validation === undefined && repeatsSplit(frame_order)
      ? "none"
      : learntOverlap([...training, ...given], validation, history);
  const overlaps = [...Map.groupBy(starts, ({ modelType }) => modelType)]
    .map(([type, own]) => [type, worstOverlap(own.map(overlapOf))] as const);
  const validated = new Set<DataFrame>(validation);
  const mayBeInBoth = doubtful.some(({ earlier, later }) =>
    validation === undefined || validated.has(earlier) !== validated.has(later)
  );
  const doubts = (mayBeInBoth ? configs : []).map(({ modelType }) =>
    [modelType, "unknown"] as const
  );
  const recorded = [...doubts, ...overlaps.filter(([, one]) => !mayBeInBoth || one === "some")];
  return {
    held,
    info: {
      frame_order,
      ...recorded.length > 0 && { validation_overlap: Object.fromEntries(recorded) },
    },
    notes: [
      ...[...Map.groupBy(held, nameOf)].map(([name, { length }]) =>
        `Validating on ${count(length, "frame")} of ${name}, ${reason}`
      ),
      ...overlaps.flatMap(([type, overlap]) => overlapNotes(type, overlap)),
      ...mayBeInBoth
        ? [
          "Warning: one picture may be both trained and validated on, so there will be no validation figures.",
        ]
        : [],
    ],
  };
}

/** Returns what to record and say about the test labels of a training that uses the frames `used`. */
export function checkTests(
  tests: readonly Frame[],
  used: readonly Frame[],
  { configs, starts }: ValidatedModels,
): { readonly info: SplitInfo; readonly notes: readonly string[] } {
  if (tests.length === 0) return { info: {}, notes: [] };
  const index = new PictureIndex(tests);
  const own = used.flatMap(({ picture }) => index.matches(picture))
    .map(({ isCertain }): Overlap => isCertain ? "some" : "unknown");
  const overlaps = configs.map(({ modelType: type }) => {
    const earlier = starts.filter(({ modelType }) => modelType === type)
      .map(({ history }) => seenOverlap([...used, ...tests], tests, history));
    return [type, worstOverlap([...own, ...earlier])] as const;
  });
  return {
    info: { test_overlap: Object.fromEntries(overlaps) },
    notes: overlaps.flatMap(([type, overlap]) => {
      const reason = testOverlapWarning(overlap);
      return reason ? `Warning: the ${type} model will have no test figures. ${reason}` : [];
    }),
  };
}

/**
 * The models of a job share their validation files, but sleap-nn has split the frames differently for
 * each model of a pair. The last one decides, because its error is the pair's.
 */
function heldFrames(
  all: readonly Frame[],
  fraction: number,
  order: string,
  { configs, starts, predicts }: ValidatedModels,
): { held: Frame[]; reason: string } {
  const frames = all.filter(isLabelled);
  const fileCount = new Set(all.map(({ file }) => file)).size;
  const last = starts.toSorted((one, other) => compareModels(one.modelType, other.modelType)).at(
    -1,
  );
  // sleap-nn's split drops predictions. With validation files, such a training would learn them.
  const usesPredictions = configs.some(({ text }) => readSavedTraining(text).usesPredictions);
  const isKept = last === undefined || last.repeatsSplit(order) || usesPredictions || predicts;
  const unlearnt = isKept ? [] : unlearntValidation(frames, last.history, fraction);
  return unlearnt.length > 0
    ? { held: unlearnt, reason: `which the ${last?.modelType} checkpoint was not trained on` }
    : {
      held: holdOut(frames, { fraction, fileCount }),
      reason: "because another file cannot be split",
    };
}

function overlapNotes(type: string, overlap: Overlap): string[] {
  if (overlap === "none") return [];
  const was = overlap === "some" ? "was" : "may have been";
  return [
    `Warning: the ${type} checkpoint ${was} trained on some of the validation frames, so that ` +
    "model will have no validation figures.",
  ];
}

/** With equal settings, sleap-nn draws the same split from frames in the same order. */
function frameOrder(frames: readonly Frame[]): string {
  const places = frames.map(({ file, frame, isNegative }) => [file, frame, isNegative]);
  return sha256OfText(JSON.stringify(places));
}
