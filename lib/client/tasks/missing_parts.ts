/** Finds the body parts that a model never found in downloaded predictions. No quality rule flags them. */

import { errorMessage } from "../../base/error_message.ts";
import { someNames } from "../../text/name_list.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { EarlierPredictions } from "../study/tracking/earlier_predictions.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";

/**
 * Returns a phrase for each predictions file that lacks a body part, or that cannot be read. A file is
 * read only if it has changed since it was last counted.
 */
export async function missingPartWarnings(
  rows: readonly VideoQuality[],
  known: KnownPredictions,
): Promise<Map<string, string>> {
  const files = rows.flatMap(({ predictions, figures }) =>
    predictions !== undefined && figures?.missingPoints ? predictions : []
  );
  await using counts = new EarlierPredictions(known);
  const warnings = new Map<string, string>();
  for (const file of new Set(files)) {
    try {
      const { missingParts } = await counts.count(file);
      if (missingParts.length > 0) warnings.set(file, `never found: ${someNames(missingParts)}`);
    } catch (error) {
      // One file that SLEAP is saving must not hide the whole table.
      warnings.set(file, `body parts not checked: ${errorMessage(error)}`);
    }
  }
  return warnings;
}
