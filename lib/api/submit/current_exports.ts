/** Decides whether a file has to be exported again. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../base/usage_error.ts";
import { failedExports } from "../../protocol/compat/sentences.ts";
import type { TrackingOptions } from "../../requests/tracking_request.ts";
import { readWarnings } from "../../sleap/labels/result_warnings.ts";
import { exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import { isQualityFile } from "../../sleap/runner/result_files.ts";
import { exportedInput, type ExportPlace } from "../local/export_place.ts";

/**
 * Returns whether the last export has read this version of the file, and has all that is asked for.
 *
 * @throws {UsageError} If the place has the exports of another file.
 */
export async function hasCurrentExports(
  place: ExportPlace,
  sha256: string,
  { exports, options }: Pick<TrackingOptions, "exports" | "options">,
): Promise<boolean> {
  const results = await place.results();
  const [{ folder, files, record }, input] = [results, exportedInput(results.record)];
  if (record === undefined || input === undefined) return false;
  if (input.sha256 !== sha256) {
    const isOther = !place.isBesideSource && existsSync(input.path) &&
      await Deno.realPath(input.path) !== await Deno.realPath(place.predictions);
    if (!isOther) return false;
    throw new UsageError(
      `The exports of ${place.predictions} would replace those of ${input.path} in ${folder}. ` +
        "Choose another --output, or name both files in one command.",
    );
  }
  return record.request.options["max_tracks"] === options["max_tracks"] &&
    files.length === record.results.length && files.some(({ path }) => isQualityFile(path)) &&
    exports.every((format) => files.some(({ path }) => exportFormatOf(path) === format)) &&
    // The user may have moved an edited export away, to make room for the current one.
    files.every(({ path }) => existsSync(place.usualPathOf(join(folder, path)))) &&
    failedExports(await readWarnings(results)).length === 0;
}
