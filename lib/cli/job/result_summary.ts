/** Prints the summary, warnings and advice for downloaded results. Reads only local files. */

import { dirname, join } from "node:path";
import { type KnownResults, summarizeResults } from "../../api/result_reading.ts";
import { requireExports } from "../../client/view/export_failure.ts";
import { missingText } from "../../client/view/job_models.ts";
import type { JobId } from "../../base/id.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import { shellWord } from "../../os/shell_word.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { isAnyMeasured } from "../../sleap/quality/quality_table.ts";
import { failedExports } from "../../sleap/runner/warning_outcome.ts";
import { printBatchQuality } from "../batch/batch_summary.ts";
import type { Io, Writers } from "../terminal/io.ts";
import { type PathStyle, pathStyle, showsDetails } from "../terminal/output_style.ts";
import { jobReport, type Measured, trainingLine } from "../view/job_report.ts";
import { accuracyLines, metricsLines } from "../view/metrics_text.ts";
import { flaggedLines, qualityLines } from "../view/quality_text.ts";
import type { DisplayFlags } from "./job_screens.ts";
import { viewingHints } from "./sleap_label.ts";

const NO_ACCURACY = "The accuracy was not measured. See `sleap-rtc logs`.";

/** Downloaded results. */
export interface LocalResults extends KnownResults, Pick<Measured, "missing"> {
  readonly jobId?: JobId;
  /** Set if the training diverged. */
  readonly isDiverged?: true;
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
  const summary = await summarizeResults(result, (reason) => io.err(cleanText(reason)));
  const { found, metrics, accuracy, warnings, outcomes, pair, quality, advice } = summary;
  const measured = {
    ...metrics.length > 0 && { metrics },
    ...warnings.length > 0 && { warnings },
    ...accuracy && { accuracy },
  };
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
  for (
    const line of [
      ...showsDetails(io, verbose) ? pair.map(trainingLine) : [],
      ...metricsLines(metrics),
      ...accuracy ? accuracyLines(accuracy, showPath) : [],
      ...summary.lacksAccuracy ? [NO_ACCURACY] : [],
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
