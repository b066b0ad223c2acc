/** Translates views, events and results into the stable types of the public API. */

import { basename, join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { Failure } from "../base/failure.ts";
import type { Log } from "../base/log.ts";
import { count } from "../text/amount.ts";
import type { SubmissionEvent } from "../remote/run/event.ts";
import { recordedOutcomes } from "../results/provenance.ts";
import type { PhaseProgress } from "../protocol/job/progress.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { isOver } from "../protocol/link/job_message.ts";
import { decodeNames } from "../text/name_encoding.ts";
import type {
  Accuracy,
  ModelFigures,
  ModelMetrics,
  PredictionAccuracy,
} from "../sleap/labels/core/metrics_row.ts";
import { foundWarnings, type PredictionCount } from "../sleap/labels/prediction_summary.ts";
import { borrowResultReader } from "../sleap/labels/result_reader.ts";
import { isPredictionsFile, listedFiles } from "../sleap/runner/result_files.ts";
import { requireBatchExports, requireExports } from "../client/view/export_failure.ts";
import { type FollowResult, resultOf } from "../client/view/follow_result.ts";
import { type BatchVideoView, isProgress, type ObservedEvent } from "../client/view/job_event.ts";
import { partialPredictionsIn } from "../client/view/partial_results.ts";
import { readFindings } from "../results/prediction_accuracy.ts";
import type { JobView, TaskView } from "../client/view/task_view.ts";
import type {
  JobStatus,
  PublicAccuracy,
  PublicJobEvent,
  PublicLogLine,
  PublicModelMetrics,
  PublicPredictionSummary,
  PublicProgress,
  Results,
  TaskStatus,
} from "./contract.ts";

/** Returns the public form of a task. */
export function taskStatus(task: TaskView): TaskStatus {
  const { jobId, state, input, worker, position, failure, waitsFor = [], flags } = task;
  const id = jobOfRunId(jobId);
  return {
    id,
    name: input,
    state,
    worker,
    position,
    failure,
    waitsFor,
    ...flags && { flags },
    ...extentOf(task),
  };
}

function extentOf({ progress, isPartial }: TaskView): Pick<TaskStatus, "progress" | "isPartial"> {
  return { ...progress && { progress: publicProgress(progress) }, ...isPartial && { isPartial } };
}

function publicProgress({ phase, done, total, unit, left_ms }: PhaseProgress): PublicProgress {
  return { phase, done, total, unit, leftMs: left_ms };
}

/** Returns the public form of a job. */
export function publicStatus(job: JobView): JobStatus {
  const { jobId, state, runName, isOurs, worker, position, counts, failure, missing } = job;
  const { total: _total, partial: _partial, ...tasks } = counts ?? { total: undefined, partial: 0 };
  return {
    id: jobOfRunId(jobId),
    state,
    runName: runName && decodeNames(runName),
    isMine: isOurs,
    worker,
    position,
    tasks: "queued" in tasks ? tasks : undefined,
    failure,
    missingModels: missing?.names ?? [],
    ...job.flags && { flags: job.flags },
    ...extentOf(job),
  };
}

/** Yields the public form of log lines. */
export async function* publicLines(
  lines: AsyncIterable<Omit<PublicLogLine, "input"> & { readonly video: string | undefined }>,
): AsyncGenerator<PublicLogLine, void> {
  for await (const { video, stream, text } of lines) yield { input: video, stream, text };
}

/** Returns the public form of an event. */
export function publicEvents({ task, event }: ObservedEvent): PublicJobEvent[] {
  const saved = ({ name, predictions, state }: BatchVideoView): PublicJobEvent[] =>
    state === "succeeded" ? [{ type: "saved", input: name, files: [predictions] }] : [];
  if (isProgress(event)) return progressOf(event, task?.name);
  if (task === undefined) return event.type === "videos" ? event.videos.flatMap(saved) : [];
  if (event.type === "predicted") return saved(task);
  if (event.type !== "failed") return [];
  const cancelled = task.state === "cancelled" && { isCancelled: true } as const;
  return [{ type: "failed", input: task.name, reason: errorMessage(event.error), ...cancelled }];
}

/**
 * Yields what `work` emits, and then throws its error if it has one. Leaving the loop aborts the
 * work. The buffer is bounded by the job's epochs and videos, because events exclude the trainer's
 * output.
 */
export async function* streamEvents(
  work: (emit: (event: PublicJobEvent) => void, signal: AbortSignal) => Promise<unknown>,
  given: AbortSignal | undefined,
): AsyncGenerator<PublicJobEvent, void> {
  const left = new AbortController();
  const buffer: PublicJobEvent[] = [];
  let wake = () => {};
  let isSettled = false;
  const working = work((event) => {
    const isOutdated = ({ type, input }: PublicJobEvent) =>
      type === "progress" && input === event.input;
    const unread = event.type === "progress" ? buffer.findIndex(isOutdated) : -1;
    if (unread >= 0) buffer.splice(unread, 1);
    buffer.push(event);
    wake();
  }, AbortSignal.any([left.signal, ...given ? [given] : []]));
  const settled = Promise.allSettled([working]).then(() => {
    isSettled = true;
    wake();
  });
  try {
    while (!isSettled || buffer.length > 0) {
      if (buffer.length === 0) await new Promise<void>((resolve) => wake = resolve);
      yield* buffer.splice(0);
    }
    await working;
  } finally {
    left.abort(new Error("The events are no longer read"));
    await settled;
  }
}

/**
 * Returns the public form of a job's results, and emits their `saved` event.
 *
 * @throws {Failure} If some videos of a batch have no predictions, or an export has failed.
 */
export async function publicResults(
  end: FollowResult,
  emit: ((event: PublicJobEvent) => void) | undefined,
  log: Log,
): Promise<Results> {
  if (end.type === "videos") {
    const failed = end.videos.filter(({ state }) => state !== "succeeded");
    const files = end.videos.map(({ predictions }) => predictions);
    const [first] = failed;
    if (first === undefined) {
      requireBatchExports(end.videos);
      const predictions = end.videos.flatMap(({ predictions: file, found, accuracy }) =>
        found ? publicSummary(file, found, accuracy) : []
      );
      const warnings = end.videos.flatMap(({ name, warnings = [] }) =>
        warnings.map((warning) => `${name}: ${warning}`)
      );
      const exported = end.exports?.length ? { exports: end.exports } : {};
      return {
        folder: undefined,
        files,
        ...exported,
        metrics: [],
        missingModels: [],
        predictions,
        warnings,
      };
    }
    const what = `${failed.length} of ${count(files.length, "video")}`;
    const reason = `${first.name}: ${errorMessage(first.error)}`;
    const isCancelled = failed.every(({ state }) => state === "cancelled");
    throw new Failure(
      isCancelled ? "job_cancelled" : "job_failed",
      `No predictions for ${what}. ${reason}`,
    );
  }
  const result = resultOf(end);
  const files = listedFiles(result.files).map(({ path }) => join(result.folder, path));
  emit?.({ type: "saved", input: undefined, files });
  const { warnings, accuracy } = await readFindings(result);
  requireExports(result.folder, warnings, await recordedOutcomes(result));
  const { readModelQuality } = await import("../planning/model_quality.ts");
  const metrics = await readModelQuality(result, (reason) => log.write("warning", reason));
  const missingModels = end.type === "results" && end.missing?.names || [];
  return {
    folder: result.folder,
    files,
    metrics: metrics.map(publicMetrics),
    missingModels,
    ...partialPredictionsIn(result) !== undefined && { isPartial: true },
    predictions: await summarize(files, accuracy, log),
    warnings,
  };
}

/** An unreadable file is only logged, because the results are already saved. */
async function summarize(
  files: readonly string[],
  accuracy: PredictionAccuracy | undefined,
  log: Log,
): Promise<PublicPredictionSummary[]> {
  await using reader = borrowResultReader();
  const summaries: PublicPredictionSummary[] = [];
  for (const file of files.filter((path) => isPredictionsFile(basename(path)))) {
    try {
      summaries.push(publicSummary(file, await reader.labels.countPredictions(file), accuracy));
    } catch (error) {
      log.write("warning", `Cannot count the animals in ${file}: ${errorMessage(error)}`);
    }
  }
  return summaries;
}

function publicSummary(
  file: string,
  found: PredictionCount,
  accuracy: PredictionAccuracy | undefined,
): PublicPredictionSummary {
  const { frames, perFrame, perFrameMax, tracks, missingParts } = found;
  const animals = { animalsPerFrame: perFrame, animalsPerFrameMax: perFrameMax };
  const summary = {
    file,
    frames,
    ...animals,
    tracks,
    missingParts,
    warnings: foundWarnings(found, accuracy),
  };
  if (accuracy === undefined) return summary;
  return {
    ...summary,
    accuracy: {
      ...publicAccuracy(accuracy),
      labelledFrames: accuracy.labelled_frames,
      learntFrames: accuracy.learnt_frames,
      validatedFrames: accuracy.validated_frames,
      labelledAnimals: accuracy.labelled_animals,
      predictedAnimals: accuracy.predicted_animals,
      matchedAnimals: accuracy.matched_animals,
      animalPrecision: accuracy.animal_precision,
      animalRecall: accuracy.animal_recall,
      savedIn: accuracy.saved_in,
    },
  };
}

function publicMetrics(metrics: ModelMetrics): PublicModelMetrics {
  const { model, type, all_sets: total, test } = metrics;
  return {
    model,
    type,
    validationSet: metrics.validation_set,
    validationFile: metrics.validation_file,
    validationFrames: metrics.validation_frames,
    validationOverlap: metrics.validation_overlap,
    allSets: total === undefined ? null : {
      validationFrames: total.validation_frames,
      errorMedianPx: total.error_median_px,
      errorP95Px: total.error_p95_px,
      map: total.map,
      precision: total.precision,
      recall: total.recall,
      ...publicIdentityAccuracy(total),
    },
    ...publicFigures(metrics),
    ...test && { test: publicAccuracy(test) },
  };
}

function publicAccuracy(accuracy: Accuracy): PublicAccuracy {
  return { files: accuracy.files, frames: accuracy.frames, ...publicFigures(accuracy) };
}

function publicFigures(
  figures: Omit<ModelFigures, "frames">,
): Omit<PublicAccuracy, "files" | "frames"> {
  const { map, precision, recall, counted } = figures;
  return {
    errorMedianPx: figures.error_median_px,
    errorP95Px: figures.error_p95_px,
    map,
    precision,
    recall,
    ...publicIdentityAccuracy(figures),
    counted,
    weakestParts: figures.weakest_parts
      .map(({ name, error_median_px }) => ({ name, errorMedianPx: error_median_px })),
    unmatchedParts: figures.unmatched_parts,
  };
}

function publicIdentityAccuracy(
  { identity_accuracy: identityAccuracy }: Pick<ModelFigures, "identity_accuracy">,
): Pick<PublicAccuracy, "identityAccuracy"> {
  return identityAccuracy === undefined ? {} : { identityAccuracy };
}

function progressOf(event: SubmissionEvent, input: string | undefined): PublicJobEvent[] {
  const { type } = event;
  if (type === "waiting") return [{ type: "queued", input, position: event.queueStatus.position }];
  if (type === "started" || type === "moving") return [{ type, input }];
  if (type === "progress") return [{ type, input, ...publicProgress(event.progress) }];
  if (type === "model") {
    const { index, name, state, worker, epochs, epochsMax, trainLoss = null, valLoss = null } =
      event.model;
    return [{ type, input, index, name, state, worker, epochs, epochsMax, trainLoss, valLoss }];
  }
  if (type !== "epoch" || !isOver(event.epoch)) return [];
  const { epoch, train_loss: trainLoss, val_loss: valLoss } = event.epoch;
  return [{ type, input, epoch, trainLoss, valLoss }];
}
