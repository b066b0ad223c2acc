/** Generates the numeric options of `train` from the runner's table. */

import { message, text } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import type { Parser } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { float, integer, type ValueParser } from "@optique/core/valueparser";
import {
  flagWords,
  RATE_MIN,
  TRAINING_OPTIONS,
  type TrainingOption,
  type TrainingValues,
} from "../../sleap/runner/training_option.ts";
import { countOrAuto } from "./typed_value.ts";

/** Returns `--epochs` and the rest, by their keys. */
export function trainingFlags(): {
  [Key in TrainingOption["key"]]: Parser<"sync", TrainingValues[Key], unknown>;
};
export function trainingFlags(): Record<string, Parser<"sync", unknown, unknown>> {
  return Object.fromEntries(TRAINING_OPTIONS.map((row) => {
    const help = { description: [text(row.purpose)] };
    return [row.key, optional(option(`--${flagWords(row)}`, valueOf(row), help))];
  }));
}

function valueOf({ kind, max, autoField }: TrainingOption): ValueParser<"sync", number | "auto"> {
  if (autoField !== undefined) return countOrAuto(max);
  if (kind === "count") return integer({ min: 1, max, metavar: "N" });
  // The parser's own message would round the minimum to 0.
  const belowMinimum = (value: number) => message`Must be greater than 0, not ${String(value)}.`;
  return float({ min: RATE_MIN, max, metavar: "RATE", errors: { belowMinimum } });
}
