/** Checks a prediction's options against each other, its models and its inputs, before the upload. */

import { UsageError } from "../base/usage_error.ts";
import { ignoredOptionWarnings } from "../sleap/runner/ignored_option.ts";
import { type FlagSpelling, type GivenOptions, trackFlag } from "../sleap/runner/option_group.ts";
import { appearanceOption, detectionFault, trackerFault } from "../sleap/runner/tracker_fault.ts";
import {
  optionName,
  PREDICTION_OPTIONS,
  type PredictionValues,
} from "../sleap/runner/tracking_option.ts";
import { type PredictionInputs, readPredictionFacts } from "./prediction_facts.ts";

/** The options of a prediction that sleap-nn reads. */
export interface PredictionOptions extends PredictionValues {
  /** A prediction always lowers its batch size if it must, so `auto` equals the default. */
  readonly batchSize?: number | "auto" | undefined;
  /** Keyed by the names in `TRACKING_OPTIONS`. `false` and `undefined` are omitted from the job. */
  readonly options: GivenOptions;
}

/** The outcome of a check that has passed. */
export interface CheckedOptions {
  /** The tracker options to send. */
  readonly options: GivenOptions;
  readonly warnings: readonly string[];
}

/** sleap-nn's default for poses of one body part. It works with centroids and boxes of any pose. */
const POINT_SCORE = "euclidean_dist";

/** @throws {UsageError} If sleap-nn would fail when it starts to track. */
export async function checkOptions(
  given: PredictionOptions,
  inputs: PredictionInputs,
  flag: FlagSpelling = trackFlag,
): Promise<CheckedOptions> {
  const { options } = given;
  const all = namedOptions(given);
  if (Object.values(all).every((value) => (value ?? false) === false)) {
    return { options, warnings: [] };
  }
  const fault = options["tracking"] ? trackerFault(options, flag) : undefined;
  if (fault !== undefined) throw new UsageError(fault);
  const facts = await readPredictionFacts(inputs, options);
  const appearance = options["tracking"] ? appearanceOption(options, flag) : undefined;
  if (appearance !== undefined && !facts.mayHaveVectors) {
    throw new UsageError(
      `${appearance} compares the appearance of animals, which needs an embedding model. ` +
        `Add one with ${flag("model")}, or remove the option.`,
    );
  }
  const misfit = detectionFault(options, facts.detections, flag);
  if (misfit !== undefined) throw new UsageError(misfit);
  if (options["tracking"] && options["scoring_method"] === "mask_iou" && !facts.mayHaveMasks) {
    throw new UsageError(
      `${flag("scoring_method")} mask_iou cannot tell poses apart, only masks. ` +
        "Remove the option, or choose oks.",
    );
  }
  const warnings = ignoredOptionWarnings(all, facts, flag);
  // Options that work only for one body part cannot be refused while the skeleton is unknown.
  const isUndecided = facts.detections.includes("poses") &&
    detectionFault(options, ["poses"]) && !detectionFault(options, ["points"]);
  if (!isUndecided) return { options, warnings };
  const chosen = `Warning: --features ${options["features"]} needs a score, so the job uses ` +
    `${flag("scoring_method")} ${POINT_SCORE}.`;
  return { options: { ...options, scoring_method: POINT_SCORE }, warnings: [...warnings, chosen] };
}

/** Returns all options by the names of their flags. */
export function namedOptions(given: PredictionOptions): GivenOptions {
  return {
    batch_size: given.batchSize,
    ...Object.fromEntries(PREDICTION_OPTIONS.map((one) => [optionName(one), given[one.key]])),
    ...given.options,
  };
}
