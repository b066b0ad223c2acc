/** Formats a successful job's summary as text or JSON. */

import { RESUME_ADVICE } from "../../base/failure.ts";
import type { MissingModels } from "../../client/view/job_models.ts";
import { partialPredictionsIn } from "../../client/view/partial_results.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { count, formatLoss } from "../../text/amount.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { modelTypeIn } from "../../sleap/config/model_pipeline.ts";
import type { ModelMetrics, PredictionAccuracy } from "../../sleap/labels/core/metrics_row.ts";
import {
  foundJson,
  foundText,
  type PredictionCount,
} from "../../sleap/labels/prediction_summary.ts";
import type { TrainingRecord } from "../../sleap/labels/result_contents.ts";
import { qualityJson } from "../../sleap/quality/quality_table.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { listedFiles } from "../../sleap/runner/result_files.ts";
import { fullPath, type PathStyle } from "../terminal/output_style.ts";

/** The metrics of a job's models, its missing models, and its warnings. */
export interface Measured {
  readonly metrics?: readonly ModelMetrics[];
  readonly accuracy?: PredictionAccuracy;
  readonly missing?: MissingModels | undefined;
  /** Reasons for missing output files, and likely mistakes in the predictions. */
  readonly warnings?: readonly string[];
  /** Set if it has trained a pair. Its own epochs and losses are those of the last model only. */
  readonly isPair?: boolean;
  /** The quality of its predictions, if it was measured. */
  readonly quality?: readonly VideoQuality[];
}

/** Returns the JSON keys that name the models that a job lacks. */
export function missingJson(
  missing: MissingModels | undefined,
): Readonly<Record<string, unknown>> {
  return missing === undefined
    ? {}
    : { missing_models: missing.names, train_missing: missing.command };
}

/**
 * Returns the last line of a successful job.
 *
 * @param found The counts of its predictions, if it made any.
 */
export function jobReport(
  result: FinishedRun & Measured,
  isJson: boolean,
  found: PredictionCount | undefined,
  showPath: PathStyle = fullPath,
): string {
  const { jobId, worker, folder, epochs, isStoppedEarly } = result;
  const isPartial = partialPredictionsIn(result) !== undefined;
  if (isJson) {
    return doneJson(result, found, {
      epochs,
      first_loss: result.firstLoss ?? null,
      last_loss: result.lastLoss ?? null,
      first_val_loss: result.valLosses?.[0] ?? null,
      last_val_loss: result.valLosses?.[1] ?? null,
      diverged: result.isDiverged === true,
      stopped_early: isStoppedEarly,
      ...isPartial && { partial: true },
    });
  }
  const end = isStoppedEarly ? "Stopped early" : "Done";
  const info = [
    `${end}: ${jobOfRunId(jobId)} on ${cleanText(workerName(worker))}`,
    // A prediction job has no epochs.
    ...(epochs > 0 && !result.isPair ? [count(epochs, "epoch"), ...lossTexts(result)] : []),
    ...(found === undefined ? [] : [foundText(found)]),
    `${isPartial ? "partial " : ""}results in ${showPath(folder)}`,
  ];
  return `${info.join(", ")}${isPartial ? `. ${RESUME_ADVICE}` : ""}`;
}

/** Returns the `done` event. `run` has the keys that only a command that has followed the job prints. */
export function doneJson(
  result: Pick<FinishedRun, "jobId" | "worker" | "folder" | "files"> & Measured,
  found: PredictionCount | undefined,
  run: object = {},
): string {
  const { jobId: id, worker, folder, metrics, accuracy, warnings } = result;
  const job = {
    id,
    worker,
    folder,
    ...run,
    ...missingJson(result.missing),
    ...found && foundJson(found),
    metrics,
    accuracy,
    warnings,
    quality: result.quality?.map(qualityJson),
    files: listedFiles(result.files),
  };
  return jsonText({ event: "done", ok: true, job });
}

/** Returns the epochs and validation losses of one model of a pair. */
export function trainingLine({ model, config, curve }: TrainingRecord): string {
  const losses = curve.flatMap(([, , loss]) => loss ?? []);
  const epochs = count(curve.at(-1)?.[0] ?? 0, "epoch");
  const range = lossRange("val_loss", [losses[0], losses.at(-1)]);
  return `${modelTypeIn(config) ?? model}: ${[epochs, ...range].join(", ")}`;
}

/** Prefers the validation loss, which says more about a model than the training loss. */
function lossTexts({ valLosses, firstLoss, lastLoss, isDiverged }: FinishedRun): string[] {
  if (isDiverged === true) return ["diverged"];
  return valLosses ? lossRange("val_loss", valLosses) : lossRange("loss", [firstLoss, lastLoss]);
}

function lossRange(name: string, losses: readonly (number | undefined)[]): string[] {
  const formatted = losses.flatMap((loss) => loss === undefined ? [] : [formatLoss(loss)]);
  return formatted.length === 0 ? [] : [`${name} ${[...new Set(formatted)].join(" → ")}`];
}
