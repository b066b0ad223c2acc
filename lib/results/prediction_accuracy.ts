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

/** A job's warnings, and its accuracy if that was measured on frames that are new to the model. */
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
  const file = join(results.folder, path);
  const withheld = withholdingReason(request?.seen_frames, saved.labelled_frames, file);
  if (withheld !== undefined) return { warnings: [...warnings, cleanText(withheld)] };
  const accuracy = {
    files: request?.inputs.files.slice(0, 1).map(({ path }) => path) ?? [],
    ...figuresOf(saved, saved.body_parts),
    ...animalFigures(saved.animals),
    labelled_frames: saved.labelled_frames,
    learnt_frames: 0,
    validated_frames: 0,
    saved_in: file,
  };
  return { warnings, accuracy };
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

/** Figures on frames that a model has seen are too good, so they are given only if it has seen none. */
function withholdingReason(
  seen: SeenFrames | undefined,
  total: number,
  file: string,
): string | undefined {
  const { learnt = 0, validated = 0, is_complete: isComplete = false } = seen ?? {};
  const lead = "No accuracy is given, because";
  const some = (frames: number) =>
    `${frames} of the ${count(total, "labelled frame")}. Run \`sleap-rtc track --only user\` on ` +
    "labels that no training has used.";
  if (learnt > 0) return `${lead} the model was trained on ${some(learnt)}`;
  if (validated > 0) return `${lead} the training chose its best epoch on ${some(validated)}`;
  if (isComplete) return undefined;
  return `${lead} this computer cannot tell whether the model has seen these frames. Give --model a ` +
    `folder with its labels_gt files. If you know that it has seen none, read ${file}.`;
}
