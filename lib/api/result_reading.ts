/** Reads what a job's results say about its models and predictions, for programs and front ends. */

import { join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import type { ResultState } from "../client/study/single_result.ts";
import { readModelQuality } from "../planning/model_quality.ts";
import { type Study, studyOf, trackAdvice } from "../planning/study.ts";
import { SWEEP_TABLE } from "../planning/sweep_table.ts";
import { earlierEpochs } from "../results/earlier_epochs.ts";
import {
  lacksAccuracy,
  readFindings,
  type ResultFindings,
} from "../results/prediction_accuracy.ts";
import { recordedOutcomes } from "../results/provenance.ts";
import type { SavedResults } from "../results/result_folder.ts";
import type { ModelMetrics } from "../sleap/labels/core/metrics_row.ts";
import { foundWarnings, type PredictionCount } from "../sleap/labels/prediction_summary.ts";
import {
  predictionsIn,
  readTrainings,
  type TrainingRecord,
} from "../sleap/labels/result_contents.ts";
import { countForeignPredictions } from "../sleap/labels/result_reader.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import { assessQuality } from "../sleap/quality/quality_rules.ts";
import { downloadedQuality } from "../sleap/quality/result_quality.ts";
import type { VideoQuality } from "../sleap/quality/video_quality.ts";
import { marksModelFolder } from "../sleap/runner/result_files.ts";
import type { ReportedOutcomes } from "../sleap/runner/warning_outcome.ts";
import { cleanText } from "../text/terminal_text.ts";

/** Receives the reason for each file that cannot be read. */
type Unread = (reason: string) => void;

/** Downloaded results, with what this computer has recorded about them. */
export interface KnownResults extends SavedResults {
  /** How its job was submitted, if that was on this computer. */
  readonly description?: unknown;
  readonly state?: ResultState;
}

/** What downloaded results contain. The warnings include those about the predictions. */
export interface ResultSummary extends ResultFindings {
  /** Absent if there are no readable predictions. */
  readonly found: PredictionCount | undefined;
  readonly metrics: ModelMetrics[];
  readonly outcomes: ReportedOutcomes;
  /** The trainings of a pair of models. */
  readonly pair: TrainingRecord[];
  readonly quality: VideoQuality[];
  /** A sentence on how to get better tracks. */
  readonly advice: string | undefined;
  /** Whether the job has asked for an accuracy of which its results say nothing. */
  readonly lacksAccuracy: boolean;
}

/** One model among a job's results. */
export interface ResultModel extends Pick<TrainingRecord, "curve" | "config" | "images"> {
  readonly metrics: ModelMetrics[];
  /** The epochs of the models that it has resumed. */
  readonly earlierCurve: TrainingRecord["curve"];
}

export async function summarizeResults(
  results: KnownResults,
  unread: Unread,
): Promise<ResultSummary> {
  const found = await countPredictions(results, unread);
  const findings = await readFindings(results);
  const doubts = found ? foundWarnings(found, findings.accuracy).map(cleanText) : [];
  const study = studyOf(results.description);
  return {
    ...findings,
    warnings: [...findings.warnings, ...doubts, ...results.state?.warnings ?? []],
    found,
    metrics: await readModelQuality(results, unread),
    outcomes: await recordedOutcomes(results),
    pair: await pairTrainings(results, unread),
    quality: found ? await resultQuality(results, study) : [],
    advice: found && trackAdvice(study, [found]),
    lacksAccuracy: await lacksAccuracy(results),
  };
}

/** Reads the models of results that are downloaded, or still on a worker. */
export async function readTrainedModels(
  results: ResultFiles,
  unread: Unread,
): Promise<ResultModel[]> {
  const isHere = results.readText === undefined;
  const records = await readTrainings(results, unread);
  const all = await readModelQuality(results, unread);
  const models: ResultModel[] = [];
  for (const folder of new Set([...records, ...all].map(({ model }) => model))) {
    const { curve = [], config = "", images = [] } = records.find(({ model }) =>
      model === folder
    ) ?? {};
    const earlier = isHere &&
      await earlierEpochs(join(results.folder, folder), { curve, config }, unread)
        .catch((error: unknown) =>
          unread(`Cannot read the earlier epochs: ${errorMessage(error)}`)
        );
    const metrics = all.filter(({ model }) => model === folder);
    models.push({
      curve,
      config,
      images: isHere ? images : [],
      metrics,
      earlierCurve: earlier || [],
    });
  }
  return models;
}

async function countPredictions(
  results: SavedResults,
  unread: Unread,
): Promise<PredictionCount | undefined> {
  const paths = predictionsIn(results);
  if (paths.length === 0) return undefined;
  try {
    return await countForeignPredictions(paths);
  } catch (error) {
    unread(`Cannot count the animals in ${paths.join(", ")}: ${errorMessage(error)}`);
    return undefined;
  }
}

/** A sweep is skipped, because it has its own table. */
async function pairTrainings(results: SavedResults, unread: Unread): Promise<TrainingRecord[]> {
  if (results.files.some(({ path }) => path.endsWith(SWEEP_TABLE))) return [];
  const trainings = await readTrainings(results, unread);
  return trainings.length > 1 ? trainings : [];
}

/** Returns the quality of a tracking job's predictions, and nothing for a training job. */
async function resultQuality(results: KnownResults, study: Study): Promise<VideoQuality[]> {
  if (results.files.some(({ path }) => marksModelFolder(path))) return [];
  const { proofreading } = results.state ?? {};
  const found = { ...await downloadedQuality(results), ...proofreading && { proofreading } };
  return assessQuality([{ video: undefined, taskId: undefined, ...found }], study.ignoredFlags);
}
