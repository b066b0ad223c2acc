/** Finds the options of a prediction that sleap-nn accepts, but does not use. */

import { EXPORTED } from "../config/model_pipeline.ts";
import {
  COUNTING_OPTIONS,
  enabledAmong,
  type FlagSpelling,
  FLOW_OPTIONS,
  givenAmong,
  type GivenOptions,
  GROUPING_OPTIONS,
  KALMAN_OPTIONS,
  MASK_OPTIONS,
  MERGING_OPTIONS,
  MODEL_OPTIONS,
  TRACKER_OPTIONS,
} from "./option_group.ts";

/** What a prediction reads. */
export interface PredictionFacts {
  /** The type of each model, or `undefined` if it is not known. Empty for existing predictions. */
  readonly modelTypes: readonly (string | undefined)[];
  /** `undefined` if it is not known, or if the inputs differ. */
  readonly input: "labels" | "video" | undefined;
  /** Whether the tracker may get segmentation masks. */
  readonly mayHaveMasks: boolean;
}

/** Options, whether they are ignored in this prediction, and the words that say why. */
type Rule = readonly [names: readonly string[], isIgnored: boolean, reason: string];

/** The options that only tune another one. */
const TUNING = {
  filter_overlapping: ["filter_overlapping_method", "filter_overlapping_threshold"],
  tracking_pre_cull_to_target: ["tracking_pre_cull_iou_threshold"],
  tracking_clean_instance_count: ["tracking_clean_iou_threshold"],
  appearance_weight: ["euclidean_scale"],
  use_flow: FLOW_OPTIONS,
  use_kalman: KALMAN_OPTIONS,
  merge_fragments: MERGING_OPTIONS,
  mask_cleanup: ["mask_cleanup_radius"],
};

/**
 * Returns a warning for each reason why some options have no effect. Each option is named once.
 *
 * @param options Also those that select frames, `batch_size` and `peak_threshold`. The kind of frames
 *   is `only`.
 */
export function ignoredOptionWarnings(
  options: GivenOptions,
  facts: PredictionFacts,
  flag: FlagSpelling,
): string[] {
  const named = new Set<string>();
  const rules: Rule[] = [
    [TRACKER_OPTIONS, !options["tracking"], "without --tracking"],
    ...modelRules(options, facts, flag),
    ...frameRules(options, facts, flag),
    ...tuningRules(options, facts, flag),
  ];
  return rules.flatMap(([names, isIgnored, reason]) => {
    const ignored = isIgnored ? givenAmong(options, names).filter((name) => !named.has(name)) : [];
    if (ignored.length === 0) return [];
    ignored.forEach((name) => named.add(name));
    const subject = new Intl.ListFormat("en-GB").format(ignored.map(flag));
    return `Warning: ${subject} ${ignored.length === 1 ? "has" : "have"} no effect ${reason}.`;
  });
}

function modelRules(
  options: GivenOptions,
  { modelTypes: types }: PredictionFacts,
  flag: FlagSpelling,
): Rule[] {
  // The tracker takes its number of animals, and with one option its track limit, from the other limit.
  const isCountUsed = options["tracking"] === true && (
    needsCount(options) && options["tracking_target_instance_count"] === undefined ||
    options["post_connect_single_breaks"] === true && options["max_tracks"] === undefined
  );
  const limit = isCountUsed ? [] : ["max_instances"];
  const lacks = (kind: RegExp) =>
    types.every((type) => type !== undefined && type !== EXPORTED && !kind.test(type));
  const culling = `To limit the animals of existing predictions, use ${
    flag("tracking_clean_instance_count")
  }`;
  return [
    [MODEL_OPTIONS, types.length === 0, "without a model"],
    [limit, types.length === 0, `without a model. ${culling}`],
    [limit, String(types) === "single_instance", "on a single-instance model"],
    [
      ["peak_threshold", "precision"],
      String(types) === EXPORTED,
      "on an exported model, which has its own",
    ],
    [["precision"], types.includes("embedding"), "with an embedding model"],
    [GROUPING_OPTIONS, lacks(/bottomup/), "without a bottom-up model"],
    [MASK_OPTIONS, lacks(/segmentation/), "without a segmentation model"],
  ];
}

function frameRules(
  options: GivenOptions,
  { input, modelTypes }: PredictionFacts,
  flag: FlagSpelling,
): Rule[] {
  if (modelTypes.length === 0) return [];
  const [filter] = givenAmong(options, ["only", "exclude_user_labeled"]);
  // With a video's index, sleap-nn combines all ways to select frames.
  const isUncombined = input === "labels" && options["video_index"] === undefined &&
    filter !== undefined;
  const unless = `, unless you add ${flag("video_index")}`;
  return [
    [
      ["only", "exclude_user_labeled", "video_index"],
      input === "video",
      "on a video, only on labels",
    ],
    [["frames"], isUncombined, `beside ${flag(filter ?? "")}${unless}`],
    [
      ["only"],
      isUncombined && options["only"] === "predicted" && options["exclude_user_labeled"] === true,
      `beside ${flag("exclude_user_labeled")}${unless}`,
    ],
  ];
}

function tuningRules(
  options: GivenOptions,
  { mayHaveMasks }: PredictionFacts,
  flag: FlagSpelling,
): Rule[] {
  const { scoring_reduction, candidates_method, max_tracks, scoring_method = "oks" } = options;
  const counting = new Intl.ListFormat("en-GB", { type: "disjunction" });
  return [
    ...Object.entries(TUNING).map(([main, names]): Rule => [
      names,
      enabledAmong(options, [main]).length === 0,
      `without ${flag(main)}`,
    ]),
    [
      ["robust_best_instance"],
      scoring_reduction !== "robust_quantile",
      `without ${flag("scoring_reduction")} robust_quantile`,
    ],
    [["oks_stddev"], scoring_method !== "oks", `with ${flag("scoring_method")} ${scoring_method}`],
    [
      ["candidates_method"],
      candidates_method === "fixed_window" && max_tracks !== undefined,
      `beside ${flag("max_tracks")}, which always uses local_queues`,
    ],
    [
      ["tracking_target_instance_count"],
      // For masks, it is the default of the track limit.
      !needsCount(options) && !(mayHaveMasks && max_tracks === undefined),
      `without ${counting.format(COUNTING_OPTIONS.map(flag))}`,
    ],
  ];
}

function needsCount(options: GivenOptions): boolean {
  return enabledAmong(options, [...COUNTING_OPTIONS, "use_kalman"]).length > 0;
}
