/**
 * Translates the options of `sleap-nn track`, whose code `sleap-track` also runs, for the
 * `sleap-nn predict` of workers. The two read some options differently, so each difference in the
 * tracks is either removed here or gets a warning. `track_translation_slow_test.ts` compares them.
 */

import {
  enabledAmong,
  type FlagSpelling,
  givenAmong,
  type GivenOptions,
  MOT_OPTIONS,
  TRACKER_OPTIONS,
} from "../sleap/runner/option_group.ts";
import type { CheckedOptions } from "./option_check.ts";

/** The options with which `track` changes the identities that a model has predicted. */
export const CLEANING_OPTIONS = ["tracking_clean_instance_count", "post_connect_single_breaks"];
/** `track` refuses these options, so it has no tracks to match. */
const PREDICT_OPTIONS = ["tracker", "link_tracklets", "appearance_weight", ...MOT_OPTIONS];
/** The models whose poses `track` gives to a tracker. */
const TRACKED_TYPES = ["bottomup", "centered_instance"];
/** A model that tells animals apart knows at least this many. */
const IDENTITIES_MIN = 2;
const SURPLUS_WARNING =
  "Warning: If a frame has more animals than the model has identities, the extra ones get no " +
  "track. The real program gives them the last identity.";

/** What a command tracks. */
export interface TrackedInput {
  /** Empty for existing predictions. */
  readonly modelTypes: readonly (string | undefined)[];
  readonly hasOneBodyPart: boolean;
  readonly hasSeveralVideos: boolean;
}

/** Returns whether the models name each animal themselves. */
export function predictsIdentities(types: TrackedInput["modelTypes"]): boolean {
  return types.some((type) => type?.startsWith("multi_class_"));
}

/** Returns the options with which `predict` does what `track` does with the `given` ones. */
export function translateTrackOptions(
  given: GivenOptions,
  input: TrackedInput,
  flag: FlagSpelling,
): CheckedOptions {
  const { options, warnings } = translateTracker(keepZeroOverlap(given), input, flag);
  const { max_instances = Infinity } = options;
  const mayLackIdentities = input.modelTypes.includes("multi_class_topdown") &&
    Number(max_instances) > IDENTITIES_MIN;
  return { options, warnings: mayLackIdentities ? [...warnings, SURPLUS_WARNING] : warnings };
}

function translateTracker(
  options: GivenOptions,
  input: TrackedInput,
  flag: FlagSpelling,
): CheckedOptions {
  const { modelTypes: types } = input;
  const unchanged = { options, warnings: [] };
  if (!options["tracking"] || givenAmong(options, PREDICT_OPTIONS).length > 0) return unchanged;
  if (predictsIdentities(types)) return withoutTracker(options, flag);
  if (types.length > 0 && !TRACKED_TYPES.some((type) => types.includes(type))) return unchanged;
  // A centered-instance model alone predicts every labelled animal, whatever `max_instances` is.
  const limitsAnimals = types.includes("bottomup") || types.includes("centroid");
  const sent = limitsAnimals && impliesTrackLimit(options) ? repairByCleaning(options) : options;
  const warnings = remainingDifferences(sent, input, flag)
    .map((text) => `Warning: Unlike the real program, the job ${text}.`);
  return { options: sent, warnings };
}

/** `predict` replaces a threshold of 0 by its default. */
function keepZeroOverlap(options: GivenOptions): GivenOptions {
  if (options["filter_overlapping_threshold"] !== 0) return options;
  return { ...options, filter_overlapping_threshold: Number.MIN_VALUE };
}

/** `track` keeps a model's identities, whereas the tracker of `predict` would replace them. */
function withoutTracker(options: GivenOptions, flag: FlagSpelling): CheckedOptions {
  const skipped = enabledAmong(options, CLEANING_OPTIONS).map((name) =>
    `Warning: Unlike the real program, the job does not apply ${flag(name)} to these identities.`
  );
  return {
    options: without(options, ["tracking", ...TRACKER_OPTIONS]),
    warnings: [
      `Warning: ${flag("tracking")} has no effect on a model that predicts identities.`,
      ...skipped,
    ],
  };
}

/** Whether `predict` takes `max_tracks` from `max_instances`. `track` does so only without a model. */
function impliesTrackLimit(options: GivenOptions): boolean {
  const { post_connect_single_breaks, max_instances = 0, max_tracks } = options;
  return post_connect_single_breaks === true && Number(max_instances) > 0 &&
    max_tracks === undefined;
}

/**
 * Cleaning ends with the same repair of breaks, but implies no track limit. With the model's own limit
 * as its count, it removes no animal.
 */
function repairByCleaning(options: GivenOptions): GivenOptions {
  const needsTarget =
    enabledAmong(options, ["tracking_pre_cull_to_target", "use_kalman"]).length > 0;
  const unused = needsTarget ? [] : ["tracking_target_instance_count"];
  const count = options["tracking_clean_instance_count"] || options["max_instances"];
  return {
    ...without(options, ["post_connect_single_breaks", ...unused]),
    tracking_clean_instance_count: count,
  };
}

/** Words what `predict` still does differently. */
function remainingDifferences(
  options: GivenOptions,
  { modelTypes: types, hasOneBodyPart, hasSeveralVideos }: TrackedInput,
  flag: FlagSpelling,
): string[] {
  const hasModel = types.length > 0;
  const hasWindow = options["max_tracks"] === undefined &&
    options["candidates_method"] !== "local_queues";
  const hasDefaultScore = givenAmong(options, ["features", "scoring_method"]).length === 0;
  const sorting = types.includes("bottomup")
    ? ["max_instances", "filter_overlapping"]
    : ["filter_overlapping"];
  const [sorter] = enabledAmong(options, sorting).map(flag);
  const differences: [applies: boolean, text: string][] = [
    [hasSeveralVideos, "tracks each video separately, so no track continues in another video"],
    [
      hasOneBodyPart && hasDefaultScore,
      "matches animals of one body part by their distance. To get the real program's tracks, add " +
      `${flag("features")} keypoints ${flag("scoring_method")} oks`,
    ],
    [
      hasModel && impliesTrackLimit(options),
      `makes at most ${options["max_instances"]} tracks. To allow more, set ${flag("max_tracks")}`,
    ],
    [
      types.includes("centered_instance") && hasWindow,
      "ends all tracks if it finds no animal for a whole tracking window",
    ],
    [
      hasModel && sorter !== undefined,
      `does not sort the animals by score for ${sorter}, so it may number the tracks and break ties ` +
      "differently",
    ],
  ];
  return differences.filter(([applies]) => applies).map(([, text]) => text);
}

function without(options: GivenOptions, names: readonly string[]): GivenOptions {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !names.includes(name)));
}
