/** Spells the options of a provenance record as flags of `track`. */

import { trackFlag } from "../../../sleap/runner/option_group.ts";
import {
  OPTION_KINDS,
  optionName,
  PREDICTION_OPTIONS,
  TRACKING_OPTIONS,
} from "../../../sleap/runner/tracking_option.ts";

const FLAGS = new Map([
  ...PREDICTION_OPTIONS.map((option) => [option.field, trackFlag(optionName(option))] as const),
  ...Object.keys(TRACKING_OPTIONS).map((name) => [name, trackFlag(name)] as const),
]);

/** Covers the options that can change poses or tracks. `others` are those that only sleap-nn's own command takes. */
export function optionWords(
  options: Readonly<Record<string, unknown>>,
): { words: string[]; others: string[] } {
  const words = [...FLAGS].flatMap(([name, flag]) => {
    const value = options[name];
    if (value === undefined || value === false) return [];
    return value === true ? [flag] : [flag, String(value)];
  });
  const others = Object.keys(options).filter((name) => OPTION_KINDS.has(name) && !FLAGS.has(name));
  return { words, others };
}
