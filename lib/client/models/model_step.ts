/** Reads what a model's folder and its job's record say about it. */

import { basename, dirname } from "node:path";
import { isJobId } from "../../base/id.ts";
import type { TrainingOutcome } from "../../protocol/job/training_outcome.ts";
import { modelTypes, type Provenance, readModelProvenance } from "../../results/provenance.ts";
import { namesIn } from "../../os/folder_content.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { readModelQuality } from "../../planning/model_quality.ts";
import {
  measuredSets,
  missedSetNames,
  overallFigures,
} from "../../sleap/labels/core/metrics_overview.ts";
import type { ModelMetrics } from "../../sleap/labels/core/metrics_row.ts";
import { readModelInfo, type TrainedModelFolder } from "../../sleap/labels/model_folder.ts";
import { readLastEpoch } from "../../sleap/labels/model_log.ts";
import type { LocalTasks } from "../local/local_tasks.ts";
import type { ModelStep } from "./core/local_model.ts";

/** SLEAP names a run after its local start time, as in `260807_175658`. */
const TIMESTAMP = /(?<!\d)(?:20)?(\d\d)(\d\d)(\d\d)_(\d\d)(\d\d)(\d\d)(?!\d)/;

/** Where further facts come from, and where unreadable files are reported. */
export interface StepSources {
  readonly tasks: LocalTasks;
  warn(note: string): void;
}

/** @throws {InputRefused} If the model's configuration cannot be read. */
export async function describeStep(
  model: TrainedModelFolder,
  runner: string,
  { tasks, warn }: StepSources,
): Promise<ModelStep> {
  const { folder } = model;
  const { type = runner, runName: configuredName = "", trainerVersion } = await readModelInfo(
    model,
  );
  const files = (await namesIn(folder)).map((path) => ({ path }));
  const metrics = await readModelQuality({ folder, files }, warn);
  const provenance = await readModelProvenance(folder);
  const { job_id: runId = "", request } = provenance ?? {};
  const jobId = isJobId(runId) ? parentJobId(runId) : undefined;
  const given = request?.options["run_name"];
  const runName = typeof given === "string" ? decodeNames(given) : undefined;
  const [, stem, frames] = /^(.+?)(?:\.[a-z_]+)?\.n=(\d+)/.exec(basename(folder)) ?? [];
  const error = overallFigures(metrics);
  const errorMedianPx = error?.error_median_px ?? undefined;
  const ended = provenance && await runOutcome(provenance, tasks);
  const withheld = metrics.find(({ missing_reason }) => missing_reason === "validation_overlap");
  const isEvaluated = errorMedianPx !== undefined || withheld !== undefined;
  const isTrained = ended === "failed" && isEvaluated && provenance !== undefined &&
    hasLaterStage(type, provenance);
  // A publication has only the files that prediction needs.
  const isDownload = isPublicationId(runId);
  return {
    ...model,
    runner,
    type,
    trainerVersion,
    name: stem ?? runName ?? basename(folder),
    runName,
    jobId,
    origin: isDownload ? dirname(folder) : jobId ?? folder,
    trainedAtMs: Date.parse(request?.submitted_at ?? "") ||
      (timestampIn(basename(folder)) ?? timestampIn(configuredName)),
    outcome: await stepOutcome(folder, isTrained ? "completed" : ended),
    isOfPair: modelTypes(request).length > 1,
    labelledFrames: request?.labelled_frames ?? (frames === undefined ? undefined : Number(frames)),
    errorMedianPx,
    validationFrames: error?.validation_frames || undefined,
    validationFiles: error?.validation_files ?? [],
    testErrorMedianPx: metrics[0]?.test?.error_median_px ?? undefined,
    overlap: withheld?.validation_overlap ?? "none",
    unmatchedParts: unmatchedParts(measuredSets(metrics)),
    missedSets: missedSetNames(metrics),
    isUnmeasured: !isDownload && metrics.length > 0 &&
      metrics.every((set) => foundNothing(set, jobId !== undefined)),
  };
}

/** The provenance of earlier releases has no outcome, but this computer may have the job's record. */
async function runOutcome(
  { job_id: runId, outcome }: Provenance,
  tasks: LocalTasks,
): Promise<TrainingOutcome | undefined> {
  if (outcome !== undefined || !isJobId(runId)) return outcome;
  const { run } = await tasks.read(runId);
  return run?.heard.is_diverged ? "diverged" : run?.outcome;
}

/**
 * Returns whether the run went on to another model or a prediction. A model is evaluated after its
 * training, so if it has metrics, a failure of that run was the later stage's.
 */
function hasLaterStage(type: string, { job_id: runId, request }: Provenance): boolean {
  const isOneRun = isJobId(runId) && parentJobId(runId) === jobOfRunId(runId);
  return isOneRun &&
    (request.options["predict"] === true || modelTypes(request).slice(0, -1).includes(type));
}

/** Only a model's own log says which one of a pair diverged. */
async function stepOutcome(
  folder: string,
  ofRun: TrainingOutcome | undefined,
): Promise<TrainingOutcome | undefined> {
  if (ofRun === "failed" || ofRun === "cancelled") return ofRun;
  const last = await readLastEpoch(folder);
  if (last === undefined) return ofRun;
  return last.isDiverged ? "diverged" : ofRun === "diverged" ? "completed" : ofRun;
}

function unmatchedParts([first, ...others]: readonly ModelMetrics[]): string[] {
  return (first?.unmatched_parts ?? []).filter((part) =>
    others.every((set) => set.unmatched_parts.includes(part))
  );
}

/** @param isFromJob Workers always evaluate, whereas a copied model may just lack the files. */
function foundNothing(metrics: ModelMetrics, isFromJob: boolean): boolean {
  const { validation_set: set, missing_reason: reason, error_median_px, map, recall } = metrics;
  if (set !== null) return error_median_px === null && !map && !recall;
  return reason === "not_evaluated" || (isFromJob && reason === undefined);
}

function timestampIn(name: string): number | undefined {
  const [, year, month, day, hour, minute, second] = TIMESTAMP.exec(name) ?? [];
  if (year === undefined) return undefined;
  return Date.parse(`20${year}-${month}-${day}T${hour}:${minute}:${second}`) || undefined;
}
