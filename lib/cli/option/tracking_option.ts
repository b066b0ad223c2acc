/** Generates the options of `track` from the runner's option tables. */

import { object } from "@optique/core/constructs";
import { text } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import type { Parser } from "@optique/core/parser";
import { flag, option } from "@optique/core/primitives";
import { float, integer, string } from "@optique/core/valueparser";
import {
  optionName,
  PREDICTION_OPTIONS,
  type PredictionOption,
  type PredictionValues,
  TRACKING_OPTIONS,
  type TrackingOption,
} from "../../sleap/runner/tracking_option.ts";
import { wordValue } from "./typed_value.ts";

/**
 * `--tracking`, `--max-instances N` and the rest. An omitted option is `undefined`, and an omitted
 * flag is `false`.
 */
export const trackingOptions = object(
  "Multi-animal tracking",
  Object.fromEntries(
    Object.entries(TRACKING_OPTIONS).map(([name, row]) => [name, parserOf(name, row)]),
  ),
);

/** Returns `--peak-threshold` and the rest, by their keys. */
export function predictionFlags(): {
  [Key in PredictionOption["key"]]: Parser<"sync", PredictionValues[Key], unknown>;
};
export function predictionFlags(): Record<string, Parser<"sync", unknown, unknown>> {
  return Object.fromEntries(
    PREDICTION_OPTIONS.map((row) => [row.key, parserOf(optionName(row), row)]),
  );
}

function parserOf(words: string, { kind, purpose, metavar, flagMax }: TrackingOption) {
  const name = `--${words.replaceAll("_", "-")}` as const;
  const help = { description: [text(purpose)] };
  switch (kind) {
    case "flag":
      return withDefault(flag(name, help), false);
    case "count": {
      const limit = flagMax !== undefined && { max: flagMax };
      return optional(option(name, integer({ min: 0, ...limit, metavar: metavar ?? "N" }), help));
    }
    case "part":
      return optional(option(name, float({ min: 0, max: 1, metavar: metavar ?? "PART" }), help));
    case "frames":
      return optional(option(name, string({ metavar: metavar ?? "FRAMES" }), help));
    default:
      return optional(option(name, wordValue(kind, { metavar: metavar ?? "WORD" }), help));
  }
}
