/** Reads how well a prediction on labelled frames agrees with those labels. */

import { join } from "node:path";
import { z } from "zod";
import { count } from "../text/amount.ts";
import { recordedRequest, type SeenFrames } from "./provenance.ts";
import { TextFileError } from "../os/disk/text_file.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { cleanText } from "../text/terminal_text.ts";
import type { PredictionAccuracy } from "../sleap/labels/core/metrics_row.ts";
import {
  animalCountsSchema,
  animalFigures,
  figuresOf,
  metricsSchema,
} from "../sleap/labels/core/saved_metrics.ts";
import { METRICS_TEXT } from "../sleap/labels/model_metrics.ts";
import { readResultText, type ResultFiles } from "../sleap/labels/result_text.ts";
import { readWarnings } from "../sleap/labels/result_warnings.ts";
import { isAccuracyFile } from "../sleap/runner/result_files.ts";

const recordSchema = z.union([
  z.object({ unmeasured: z.string().max(1_000) }),
  metricsSchema.extend({
    body_parts: z.array(z.string()),
    labelled_frames: z.int(),
    animals: animalCountsSchema.optional(),
  }),
]);

/** A job's warnings, and its accuracy if that was measured. */
export interface ResultFindings {
  readonly warnings: string[];
  readonly accuracy?: PredictionAccuracy;
}

/** Reads downloaded results. The warnings include those about the accuracy. */
export async function readFindings(results: ResultFiles): Promise<ResultFindings> {
  const warnings = await readWarnings(results);
  const path = results.files.find(({ path }) => isAccuracyFile(path))?.path;
  if (path === undefined) return { warnings };
  const saved = await readRecord(results, path);
  if ("unmeasured" in saved) {
    return {
      warnings: [...warnings, cleanText(`The accuracy was not measured: ${saved.unmeasured}.`)],
    };
  }
  const request = await recordedRequest(results);
  const seen = request?.seen_frames;
  const known = (frames = 0) => seen?.is_complete || frames > 0 ? frames : null;
  const accuracy = {
    files: request?.inputs.files.slice(0, 1).map(({ path }) => path) ?? [],
    ...figuresOf(saved, saved.body_parts),
    ...animalFigures(saved.animals),
    labelled_frames: saved.labelled_frames,
    learnt_frames: known(seen?.learnt),
    validated_frames: known(seen?.validated),
    saved_in: join(results.folder, path),
  };
  return { warnings: [...warnings, ...seenWarnings(seen, saved.labelled_frames)], accuracy };
}

/** Returns whether a job has asked for an accuracy of which its results say nothing. */
export async function lacksAccuracy(results: ResultFiles): Promise<boolean> {
  return !results.files.some(({ path }) => isAccuracyFile(path)) &&
    (await recordedRequest(results))?.seen_frames !== undefined;
}

async function readRecord(
  results: ResultFiles,
  path: string,
): Promise<z.infer<typeof recordSchema>> {
  try {
    const decoded = decodeJson(await readResultText(results, path, METRICS_TEXT), recordSchema);
    return decoded.ok ? decoded.value : { unmeasured: `${join(results.folder, path)} is damaged` };
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    return { unmeasured: error.message.replace(/\.$/, "") };
  }
}

function seenWarnings(seen: SeenFrames | undefined, total: number): string[] {
  const { learnt = 0, validated = 0, is_complete: isComplete = false } = seen ?? {};
  const some = (frames: number) => `${frames} of the ${count(total, "labelled frame")}`;
  if (learnt > 0) return [`The model was trained on ${some(learnt)}, so its accuracy is too good.`];
  if (!isComplete) {
    return [
      "The accuracy may be too good, because this computer cannot tell whether the model was " +
      "trained on these frames.",
    ];
  }
  if (validated === 0) return [];
  return [
    `The training chose its best epoch on ${
      some(validated)
    }, so the accuracy is slightly too good.`,
  ];
}
