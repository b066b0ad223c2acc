/** Prints the summary, warnings and advice for downloaded results. Reads only local files. */

import { dirname, join } from "node:path";
import type { ResultState } from "../../client/study/single_result.ts";
import { requireExports } from "../../client/view/export_failure.ts";
import { missingText } from "../../client/view/job_models.ts";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { lacksAccuracy, readFindings } from "../../client/view/prediction_accuracy.ts";
import { readModelQuality } from "../../planning/model_quality.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import { recordedOutcomes } from "../../results/provenance.ts";
import type { SavedResults } from "../../results/result_folder.ts";
import { shellWord } from "../../os/shell_word.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { type Study, studyOf, trackAdvice } from "../../planning/study.ts";
import { SWEEP_TABLE } from "../../planning/sweep_table.ts";
import { foundWarnings, type PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import {
  predictionsIn,
  readTrainings,
  type TrainingRecord,
} from "../../sleap/labels/result_contents.ts";
import { countForeignPredictions } from "../../sleap/labels/result_reader.ts";
import { assessQuality } from "../../sleap/quality/quality_rules.ts";
import { isAnyMeasured } from "../../sleap/quality/quality_table.ts";
import { downloadedQuality } from "../../sleap/quality/result_quality.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { marksModelFolder } from "../../sleap/runner/result_files.ts";
import { failedExports } from "../../sleap/runner/warning_outcome.ts";
import { printBatchQuality } from "../batch/batch_summary.ts";
import type { Io, Writers } from "../terminal/io.ts";
import { type PathStyle, pathStyle, showsDetails } from "../terminal/output_style.ts";
import { jobReport, type Measured, trainingLine } from "../view/job_report.ts";
import { accuracyLines, metricsLines } from "../view/metrics_text.ts";
import { flaggedLines, qualityLines } from "../view/quality_text.ts";
import type { DisplayFlags } from "./job_screens.ts";
import { viewingHints } from "./sleap_label.ts";

const NO_ACCURACY =
  "The accuracy was not measured. That needs a worker without a wrapper script. " +
  "If you have one, see `sleap-rtc logs`.";

/** Downloaded results. */
export interface LocalResults extends SavedResults, Pick<Measured, "missing"> {
  readonly jobId?: JobId;
  /** Set if the training diverged. */
  readonly isDiverged?: true;
  /** How its job was submitted, if that was on this computer. */
  readonly description?: unknown;
  readonly state?: ResultState;
}

/** Returns the last line for results. `found` counts their predictions. */
export type ResultsReport = (
  result: FinishedRun & Measured,
  found: PredictionCount | undefined,
) => string;

/**
 * Prints the line from `report`, then any warnings and, without `--json`, metrics and advice.
 *
 * @throws {Failure} If an export has failed. The line from `report` is then not printed, because
 *   scripts treat it as proof that the job succeeded.
 */
export async function printResults<Result extends LocalResults>(
  result: Result,
  report: (result: Result & Measured, found: PredictionCount | undefined) => string,
  { json: isJson, verbose }: DisplayFlags,
  io: Writers,
): Promise<void> {
  const showPath = pathStyle(io);
  const found = await countResultPredictions(result, io);
  const metrics = await readModelQuality(result, (reason) => io.err(cleanText(reason)));
  const { warnings: saved, accuracy } = await readFindings(result);
  const predictionWarnings = found === undefined
    ? []
    : foundWarnings(found, accuracy).map((text) => cleanText(text));
  const warnings = [...saved, ...predictionWarnings, ...result.state?.warnings ?? []];
  const measured = {
    ...metrics.length > 0 && { metrics },
    ...warnings.length > 0 && { warnings },
    ...accuracy && { accuracy },
  };
  const pair = isJson ? [] : await pairTrainings(result, io);
  const study = studyOf(result.description);
  const quality = found === undefined ? [] : await resultQuality(result, study);
  const outcomes = await recordedOutcomes(result);
  const failed = failedExports(warnings, outcomes);
  if (failed.length === 0) {
    const info = { ...measured, ...isAnyMeasured(quality) && { quality } };
    io.out(report({ ...result, ...info, isPair: pair.length > 0 }, found));
  } else printBatchQuality({ rows: quality, file: undefined, jobId: result.jobId }, isJson, io);
  for (const warning of warnings.filter((warning) => !failed.includes(warning))) {
    io.err(isJson ? warning : `Warning: ${warning}`);
  }
  requireExports(result.folder, warnings, outcomes);
  if (isJson) return;
  const advice = found && trackAdvice(study, [found]);
  for (
    const line of [
      ...showsDetails(io, verbose) ? pair.map(trainingLine) : [],
      ...metricsLines(metrics),
      ...accuracy ? accuracyLines(accuracy, showPath) : [],
      ...await lacksAccuracy(result) ? [NO_ACCURACY] : [],
      ...qualityLines(quality, { jobId: result.jobId, found: found ? [found] : [], showPath }),
      ...advice ? [advice] : [],
      ...adviceLines(result, found, showPath),
    ]
  ) {
    io.err(cleanText(line));
  }
}

/** Returns the report for a successful job. It also records the milestone for `--notify`. */
export function doneReporter(
  isJson: boolean,
  io: Io,
): ResultsReport {
  return (result, found) => {
    const { jobId, folder, missing, warnings = [], quality = [] } = result;
    const lacks = [...missing ? [missingText(missing)] : [], ...flaggedLines(quality), ...warnings]
      .join(" ");
    const summary = jobReport(result, false, found) + (lacks && `. ${lacks}`);
    io.reached?.({ standing: "done", jobId, folder, summary });
    return jobReport(result, isJson, found, pathStyle(io));
  };
}

/** Counts the predictions in the results. Returns `undefined` if there are no readable ones. */
async function countResultPredictions(
  results: LocalResults,
  io: Writers,
): Promise<PredictionCount | undefined> {
  const paths = predictionsIn(results);
  if (paths.length === 0) return undefined;
  try {
    return await countForeignPredictions(paths);
  } catch (error) {
    const reason = errorMessage(error);
    io.err(cleanText(`Cannot count the animals in ${paths.join(", ")}: ${reason}`));
    return undefined;
  }
}

/** Returns the trainings of a model pair. A sweep is skipped, because it has its own table. */
async function pairTrainings(results: LocalResults, io: Writers): Promise<TrainingRecord[]> {
  if (results.files.some(({ path }) => path.endsWith(SWEEP_TABLE))) return [];
  const trainings = await readTrainings(results, (reason) => io.err(cleanText(reason)));
  return trainings.length > 1 ? trainings : [];
}

/** Returns the quality of a tracking job's predictions, and nothing for a training job. */
async function resultQuality(results: LocalResults, study: Study): Promise<VideoQuality[]> {
  if (results.files.some(({ path }) => marksModelFolder(path))) return [];
  const { proofreading } = results.state ?? {};
  const found = { ...await downloadedQuality(results), ...proofreading && { proofreading } };
  return assessQuality([{ video: undefined, taskId: undefined, ...found }], study.ignoredFlags);
}

function adviceLines(
  results: LocalResults,
  found: PredictionCount | undefined,
  showPath: PathStyle,
): string[] {
  const { folder, files, isDiverged, missing } = results;
  const runs = files.filter(({ path }) => /(^|\/)offline-run-[^/]+\/run-[^/]+\.wandb$/.test(path));
  return [
    ...(isDiverged === true
      ? ["The training diverged (the loss is NaN). Train again with a lower --learning-rate."]
      : []),
    ...(found?.animals === 0
      ? [
        "Train for more epochs, or run `sleap-rtc track` with a lower --peak-threshold " +
        "(default: 0.2).",
      ]
      : viewingHints(results, results.state?.proofreading?.file, showPath)),
    ...runs.map(({ path }) =>
      `To send the run to Weights & Biases: wandb sync ${
        shellWord(showPath(dirname(join(folder, path))))
      }`
    ),
    ...(missing === undefined ? [] : [missingText(missing)]),
  ];
}
