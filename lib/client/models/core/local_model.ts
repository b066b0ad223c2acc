/** Describes the models on this computer, joins the two steps of a pair, and says which are unusable. */

import type { JobId } from "../../../base/id.ts";
import type { TrainingOutcome } from "../../../protocol/job/training_outcome.ts";
import { areSameStage, isSecondStep } from "../../../sleap/config/model_pipeline.ts";
import {
  missedFilesWarnings,
  UNMEASURED_REASON,
} from "../../../sleap/labels/core/metrics_overview.ts";
import { type Overlap, overlapWarning } from "../../../sleap/labels/core/validation_overlap.ts";

/** One trained model in its folder. */
export interface ModelStep {
  readonly folder: string;
  /** The files that prediction needs. */
  readonly names: readonly string[];
  readonly runner: string;
  readonly type: string;
  readonly trainerVersion: string | undefined;
  /** Its folder's name without the type and frame count, or else its run name. */
  readonly name: string;
  readonly runName: string | undefined;
  readonly jobId: JobId | undefined;
  /** The same for all steps that one training or download has put in one place. */
  readonly origin: string;
  /** Absent if the model records no date. File times only say when it was copied. */
  readonly trainedAtMs: number | undefined;
  /** Absent if nothing says how its training ended, as for a model from SLEAP itself. */
  readonly outcome: TrainingOutcome | undefined;
  /** Whether its job was to train both steps of a pair. */
  readonly isOfPair: boolean;
  readonly labelledFrames: number | undefined;
  /** On all its validation sets together. */
  readonly errorMedianPx: number | undefined;
  /** The frames that the error was measured on, and their files. */
  readonly validationFrames: number | undefined;
  readonly validationFiles: readonly string[];
  /** On the test labels of its configuration. */
  readonly testErrorMedianPx?: number | undefined;
  /** Unless this is `none`, it is why the model has no error. */
  readonly overlap: Overlap;
  /** The body parts that it found in none of its validation sets, or that have no labels there. */
  readonly unmatchedParts?: readonly string[];
  /** The names of the validation sets that its error leaves out. */
  readonly missedSets?: readonly string[];
  /** Whether its evaluation found nothing to measure. */
  readonly isUnmeasured: boolean;
}

/** A model or a pair. A pair has the facts of its second step, which predicts the body parts. */
export interface LocalModel extends
  Pick<
    ModelStep,
    | "runner"
    | "trainerVersion"
    | "name"
    | "runName"
    | "jobId"
    | "trainedAtMs"
    | "labelledFrames"
    | "errorMedianPx"
    | "validationFrames"
    | "validationFiles"
    | "testErrorMedianPx"
    | "overlap"
  > {
  readonly steps: readonly ModelStep[];
}

/** Why a training that ended in each way leaves no usable model. */
export const OUTCOME_FAULTS = {
  completed: undefined,
  stopped_early: undefined,
  diverged: "its training diverged",
  failed: "its training failed",
  cancelled: "its training was cancelled",
} as const satisfies Record<TrainingOutcome, string | undefined>;

/**
 * Returns why a model must not be used or published, or `undefined` if it is whole and usable.
 *
 * @param allowsHalf Set if the other step of a pair comes from elsewhere, or is not needed.
 */
export function modelFault({ steps }: LocalModel, allowsHalf = false): string | undefined {
  return steps.map(stepFault).find((fault) => fault !== undefined) ??
    (allowsHalf ? undefined : incompletePairFault(steps.map(({ type }) => type)));
}

/** Returns why models of these types are not a whole pipeline, or `undefined` if they are. */
export function incompletePairFault([type = "", ...others]: readonly string[]): string | undefined {
  const isHalf = others.length === 0 && (type === "centroid" || isSecondStep(type));
  return isHalf ? `it is only the ${type} half of a pair` : undefined;
}

/** Returns sentences that say why a usable model's error is missing or incomplete. */
export function modelWarnings({ steps, overlap }: LocalModel): string[] {
  const unmeasured = steps.filter((step) => step.isUnmeasured && stepFault(step) === undefined);
  const withheld = overlapWarning(overlap);
  return [
    ...unmeasured.map(({ type }) =>
      `${steps.length > 1 ? `Its ${type} model` : "It"} has no metrics. ${UNMEASURED_REASON}`
    ),
    ...withheld === undefined ? [] : [withheld],
    ...steps.flatMap(({ type, missedSets }) =>
      missedFilesWarnings(missedSets, steps.length > 1 ? `Its ${type} model's error` : "Its error")
    ),
  ];
}

function stepFault({ outcome }: ModelStep): string | undefined {
  return outcome && OUTCOME_FAULTS[outcome];
}

/** Returns each step as a model, or as part of a pair, newest first and the undated ones last. */
export function groupSteps(steps: readonly ModelStep[]): LocalModel[] {
  const byAge = steps.toSorted((one, other) =>
    compareAges(one, other) || compareSteps(one, other) ||
    one.folder.localeCompare(other.folder, "en", { numeric: true })
  );
  const { dated = [], undated = [] } = Object.groupBy(
    Map.groupBy(byAge, ({ origin }) => origin).values(),
    (job) => job.length === 1 && job[0]?.trainedAtMs === undefined ? "undated" : "dated",
  );
  // By runner, so that a demo between the two trainings does not separate a pair.
  const pipelines = [...Map.groupBy(dated, ([first]) => first?.runner).values()].flatMap(joinJobs);
  return [...joinUndated(undated.flat()), ...pipelines]
    .flatMap((pipeline) => modelOf(pipeline) ?? [])
    .sort(compareAges).reverse();
}

/**
 * A job's steps are a pair unless it is a sweep. SLEAP and `rerun --model` train a step by itself, so
 * such a step completes the half that the previous training has left, if both had equally many frames.
 */
function joinJobs(jobs: readonly (readonly ModelStep[])[]): (readonly ModelStep[])[] {
  let pipelines: (readonly ModelStep[])[] = [];
  let half: ModelStep | undefined;
  for (const job of jobs) {
    const [step] = job;
    const isSweep = job.length > 1 && !isPair(job);
    if (job.length === 1 && step && half && completes(step, half)) {
      pipelines = [...pipelines.map((one) => one.filter((other) => other !== half)), [half, step]];
      half = undefined;
      continue;
    }
    pipelines.push(...isSweep ? job.map((one) => [one]) : [job]);
    const sound = job.filter((one) => stepFault(one) === undefined);
    // A retry that fails leaves the half to the next one.
    if (sound.length > 0) half = sound.length === 1 && !isSweep ? sound[0] : undefined;
  }
  return pipelines;
}

function completes(step: ModelStep, half: ModelStep): boolean {
  const [first, second] = half.isOfPair && step.type === "centroid" ? [step, half] : [half, step];
  return first.type === "centroid" && isSecondStep(second.type) && !step.isOfPair &&
    stepFault(step) === undefined && step.labelledFrames !== undefined &&
    step.labelledFrames === half.labelledFrames;
}

/** Without dates, two steps are a pair only if no others have their frame count, or that and their name. */
function joinUndated(steps: readonly ModelStep[]): (readonly ModelStep[])[] {
  return [...Map.groupBy(steps, (step) => step.labelledFrames ?? step.folder).values()]
    .flatMap((same) => isPair(same) ? [same] : [...Map.groupBy(same, ({ name }) => name).values()])
    .flatMap((same) => isPair(same) ? [same] : same.map((step) => [step]));
}

function isPair([first, second, ...more]: readonly ModelStep[]): boolean {
  return !!first && !!second && more.length === 0 && !areSameStage(first.type, second.type);
}

/** Returns the model that consists of these steps, or `undefined` if there are none. */
export function modelOf(given: readonly ModelStep[]): LocalModel | undefined {
  const steps = given.toSorted(compareSteps);
  const last = steps.at(-1);
  if (last === undefined) return undefined;
  const { runner, trainerVersion, name, runName, jobId, labelledFrames, errorMedianPx } = last;
  const { trainedAtMs } = steps.toSorted(compareAges).at(-1) ?? last;
  const info = { runner, trainerVersion, name, runName, jobId, labelledFrames, errorMedianPx };
  const { validationFrames, validationFiles, testErrorMedianPx, overlap } = last;
  const measured = { validationFrames, validationFiles, testErrorMedianPx, overlap };
  return { ...info, ...measured, trainedAtMs, steps };
}

function compareAges(one: ModelStep | LocalModel, other: ModelStep | LocalModel): number {
  return (one.trainedAtMs ?? 0) - (other.trainedAtMs ?? 0);
}

function compareSteps(one: ModelStep, other: ModelStep): number {
  return Number(isSecondStep(one.type)) - Number(isSecondStep(other.type));
}
