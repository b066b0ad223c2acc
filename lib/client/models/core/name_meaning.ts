/**
 * Decides what `latest`, a run name or a job means. Every command that takes such a name asks here.
 *
 * Invariants
 * 1. A name never means a failed, cancelled or diverged training, or half of a pair. The exception
 *    is a model to resume, which only needs its checkpoint.
 * 2. A training that is still under way counts with its submission time, and is awaited.
 * 3. Everything that may be newer than the answer is reported, with the reason for skipping it.
 * 4. If several models fit equally well, none is chosen.
 */

import type { JobId } from "../../../base/id.ts";
import { detail, notice, type UserNote } from "../../../base/note.ts";
import { isPublicationId, LATEST_MODEL } from "../../../protocol/job/publication.ts";
import { pipelineName } from "../../../sleap/config/model_pipeline.ts";
import { UNMEASURED_REASON } from "../../../sleap/labels/core/metrics_overview.ts";
import { incompletePairFault, type LocalModel, modelFault } from "./local_model.ts";

/** Candidates that a message lists. */
const LISTED_MAX = 8;

/** A training from this computer whose models have not all arrived. */
export interface OpenTraining {
  readonly jobId: JobId;
  readonly runName: string;
  readonly runner: string;
  readonly types: readonly string[];
  readonly isSweep: boolean;
  readonly submittedAtMs: number;
  /** Why the missing models will never arrive. Absent if they still may. */
  readonly fault: string | undefined;
}

/** What a name is looked up in. */
export interface NameInfo {
  readonly models: readonly LocalModel[];
  readonly trainings: readonly OpenTraining[];
  /** Whether half of a pair will do, because the other is named too or is not needed. */
  readonly allowsHalf: boolean;
  /** Whether the model will be trained further, so that it does not matter how its training ended. */
  readonly isForResume: boolean;
  /** The runner of the demo, if its models do not count. */
  readonly skippedRunner: string | undefined;
  /** Whether the name is also that of a folder, which the user may have meant. */
  readonly isAlsoFolder: boolean;
  /** Rewrites a folder's path for a note. */
  readonly showPath: (path: string) => string;
}

/** What a name means. */
export type Meaning =
  & (
    | { readonly type: "model"; readonly model: LocalModel }
    | { readonly type: "wait"; readonly training: OpenTraining }
    | { readonly type: "ambiguous"; readonly message: string }
    /** Only unusable models have the name. `endedJob` is set if the newest has left no files. */
    | { readonly type: "unusable"; readonly fault: string; readonly endedJob: JobId | undefined }
    | { readonly type: "unknown" }
  )
  & {
    /** Sentences for the user: what was skipped, and what was chosen. */
    readonly notes: readonly UserNote[];
  };

type Candidate =
  & (
    | { readonly model: LocalModel; readonly training?: never }
    | { readonly model?: never; readonly training: OpenTraining }
  )
  & {
    readonly atMs: number | undefined;
    readonly jobId: JobId | undefined;
    readonly runner: string;
    readonly fault: string | undefined;
  };

/** Returns what `text` means. */
export function meaningOf(text: string, info: NameInfo): Meaning {
  const all = candidatesFor(text, info);
  const isDemo = ({ runner }: Candidate) => runner === info.skippedRunner;
  const real = all.filter((one) => !isDemo(one));
  const usable = real.filter(({ fault }) => fault === undefined);
  const [best] = usable;
  const skipped = all.filter((one) =>
    one !== best && (one.atMs === undefined || one.atMs >= (best?.atMs ?? 0))
  );
  const demo = skipped.find((one) => isDemo(one) && one.model)?.model;
  const notes = [
    ...demo
      ? [
        `${text} skips the demo model in ${
          foldersOf(demo, info.showPath)
        }. To use it, give that folder.`,
      ]
      : [],
    ...skipNotes(text, skipped.filter((one) => !isDemo(one)), {
      ...info,
      hasAnswer: best !== undefined,
    }),
  ].map(notice);
  if (best === undefined) {
    const { fault, training } = real[0] ?? {};
    if (fault === undefined) return { type: "unknown", notes };
    const endedJob = training?.fault === undefined ? undefined : training.jobId;
    return { type: "unusable", fault, endedJob, notes };
  }
  const rivals = rivalsOf(best, text, usable, real);
  if (rivals.length > 1) return { type: "ambiguous", message: ambiguity(text, rivals), notes: [] };
  const { model, training } = best;
  // Any other name already says which model it is.
  const choice = text === LATEST_MODEL || info.isAlsoFolder ? notice : detail;
  if (training !== undefined) {
    const awaited = `${text} is the training ${training.jobId}, whose model has not arrived yet`;
    return { type: "wait", training, notes: [...notes, choice(awaited)] };
  }
  const type = pipelineName(model.steps.map(({ type }) => type));
  const jobs = [...new Set(model.steps.flatMap(({ jobId }) => jobId ?? []))].join(" and ");
  const meaning = text === model.name ? `a ${type} model` : `the ${type} model ${model.name}`;
  const chosen = `${text} is ${meaning}${jobs && `, from ${jobs}`}`;
  return {
    type: "model",
    model,
    notes: [...notes, choice(chosen), ...measureWarning(model, info).map(notice)],
  };
}

/** Returns words that name exactly this model. */
export function foldersOf({ steps }: LocalModel, showPath = (path: string) => path): string {
  return steps.map(({ folder }) => showPath(folder)).join(" with ");
}

/** Returns everything that has the name, newest first. */
function candidatesFor(text: string, info: NameInfo): Candidate[] {
  const { models, trainings, allowsHalf, isForResume } = info;
  const isNamed = (jobId: JobId | undefined, ...names: (string | undefined)[]) =>
    text === LATEST_MODEL || names.includes(text) ||
    (/^job-./.test(text) && jobId?.startsWith(text) === true);
  const named = models.filter(({ steps }) =>
    steps.some(({ jobId, name, runName }) => isNamed(jobId, name, runName))
  );
  const isPartOf = ({ steps }: LocalModel, { jobId }: OpenTraining) =>
    steps.every((step) => step.jobId === jobId);
  // The runs of a sweep are whole without each other. Any other training stands for its early models.
  const awaited = trainings.filter((training) =>
    training.fault === undefined &&
    (isNamed(training.jobId, training.runName) ||
      !training.isSweep && named.some((model) => isPartOf(model, training)))
  );
  const fruitless = trainings.filter(({ jobId, runName, fault }) =>
    fault !== undefined && isNamed(jobId, runName) &&
    !models.some(({ steps }) => steps.some((step) => step.jobId === jobId))
  );
  const isDownload = ({ jobId = "" }: { jobId: string | undefined }) => isPublicationId(jobId);
  const arrived = named.filter((model) => !awaited.some((training) => isPartOf(model, training)))
    .toSorted((one, other) => Number(isDownload(one)) - Number(isDownload(other)))
    // `models get` may have brought a second copy of a training's model.
    .filter((model, at, all) =>
      !isDownload(model) || model.trainedAtMs === undefined ||
      all.findIndex(({ trainedAtMs }) => trainedAtMs === model.trainedAtMs) === at
    );
  return [
    ...arrived.map((model): Candidate => {
      const { trainedAtMs: atMs, jobId, runner } = model;
      return {
        model,
        atMs,
        jobId,
        runner,
        fault: isForResume ? undefined : modelFault(model, allowsHalf),
      };
    }),
    ...[...awaited, ...fruitless].map((training): Candidate => {
      const { submittedAtMs: atMs, jobId, runner, types } = training;
      const fault = training.fault ?? (allowsHalf ? undefined : incompletePairFault(types));
      return { training, atMs, jobId, runner, fault };
    }),
  ].toSorted((one, other) => (other.atMs ?? 0) - (one.atMs ?? 0));
}

/** Returns the candidates that fit as well as `best`, including it. */
function rivalsOf(
  best: Candidate,
  text: string,
  usable: readonly Candidate[],
  all: readonly Candidate[],
): readonly Candidate[] {
  // As for every command that takes a job, a single active one wins among those of one name.
  if (text !== LATEST_MODEL) {
    return usable.filter(({ training }) => !training === !best.training);
  }
  if (best.atMs === undefined) return usable;
  // The runs of a top-down sweep are all halves. An older model must not win because of that.
  const sound = all.filter(({ model }) => model && modelFault(model, true) === undefined);
  const sweep = [...Map.groupBy(sound, (one) => one.jobId ?? one).values()]
    .find(([first, second]) => second && (first?.atMs ?? 0) > (best.atMs ?? 0));
  return sweep ??
    usable.filter(({ atMs, jobId }) => atMs === best.atMs || (jobId && jobId === best.jobId));
}

function ambiguity(text: string, rivals: readonly Candidate[]): string {
  const listed = rivals.slice(0, LISTED_MAX).map(({ model, training }) => {
    if (model === undefined) return training.jobId;
    const isShared = rivals.some((other) =>
      other.model !== model && other.model?.name === model.name
    );
    return isShared ? foldersOf(model) : model.name;
  });
  const isUndated = text === LATEST_MODEL && rivals.every(({ atMs }) => atMs === undefined);
  return `${text} stands for ${rivals.length} models${isUndated ? " that record no date" : ""}. ` +
    `Name one of them: ${listed.join(", ")}. \`sleap-rtc models\` compares them.`;
}

function skipNotes(
  text: string,
  skipped: readonly Candidate[],
  { hasAnswer, showPath }: NameInfo & { readonly hasAnswer: boolean },
): string[] {
  const notes = skipped.flatMap(({ model, training, atMs, fault }) => {
    const reason = fault ?? (hasAnswer && atMs === undefined ? "it records no date" : undefined);
    if (reason === undefined) return [];
    const what = model ? foldersOf(model, showPath) : `${training.runName} (${training.jobId})`;
    // A training is shown by its name and ID, and the user has typed one of those.
    const lead = training && text !== LATEST_MODEL ? "Skipping the run" : `${text} skips`;
    return `Warning: ${lead} ${what}, because ${reason}.`;
  });
  const more = notes.length - LISTED_MAX;
  return more <= 0
    ? notes
    : [...notes.slice(0, LISTED_MAX), `It skips ${more} more. \`sleap-rtc models\` lists them.`];
}

/** A model that found nothing is whole, so it is used, but probably by mistake. */
function measureWarning(model: LocalModel, { models, isForResume }: NameInfo): string[] {
  const isUnmeasured = ({ steps }: LocalModel) => steps.some((step) => step.isUnmeasured);
  if (isForResume || !isUnmeasured(model)) return [];
  const measured = models.find((one) =>
    one.runner === model.runner && one.errorMedianPx !== undefined && !isUnmeasured(one) &&
    modelFault(one) === undefined
  );
  return [
    `Warning: ${model.name} has no metrics. ${UNMEASURED_REASON}` +
    (measured ? ` The last measured model is ${measured.name}.` : ""),
  ];
}
