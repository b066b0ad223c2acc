/** Resolves the models of a prediction that names a training job instead of model folders. */

import { join, posix } from "node:path";
import { z } from "zod";
import type { JobId } from "../base/id.ts";
import { detail, notice, type UserNote } from "../base/note.ts";
import { badInput, UsageError } from "../base/usage_error.ts";
import type { RunNotes } from "../results/task_notes.ts";
import { ResultFolder } from "../results/result_folder.ts";
import { shownPath } from "../os/shown_path.ts";
import type { Publication } from "../protocol/job/publication.ts";
import type { Dependency } from "../protocol/job/run.ts";
import { areSameStage, pipelineName } from "../sleap/config/model_pipeline.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { selectModels } from "../sleap/labels/model_folder.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import type { ModelFiles } from "../sleap/runner/runner.ts";

/** Where the models of a training job are, or will be. */
export interface TrainingModels {
  readonly jobId: JobId;
  /** Whether `folders` are on this computer. Otherwise they are prefixes of the job's results. */
  readonly isDownloaded: boolean;
  readonly folders: readonly string[];
  /** The models of each task, if the job is split. */
  readonly parts?: readonly TrainingModels[];
  /** Set if the job is a publication, with the person who made it. */
  readonly published?: Publication & { readonly by: string };
}

/** The options of a prediction that determine what its model names mean. */
export interface ModelNames {
  readonly models: readonly string[];
  readonly files: readonly string[];
  readonly runner: string;
  readonly options: Readonly<Record<string, unknown>>;
}

/** The options of a training that determine what its values of `--resume` mean. */
export interface ResumedNames {
  readonly resume: readonly string[];
  readonly file: string;
  readonly runner: string;
}

/** The models of a prediction: folders, or the training or publication that provides them. */
export interface ChosenModels {
  readonly models: readonly string[];
  readonly after: JobId | undefined;
}

/** The models of a prediction, as they are sent. */
export interface ModelInputs {
  /** Their folders among the job's inputs. */
  readonly paths: readonly string[];
  readonly files: readonly InputFile[];
  /** Set if a keeper adds the files later. */
  readonly after?: readonly Dependency[];
  readonly notes: readonly UserNote[];
}

const trainingSchema = z.object({
  kind: z.literal("train"),
  runner: z.string(),
  run_name: z.string(),
  model_types: z.array(z.string()).default([]),
});

/**
 * Returns the models that a job is going to make.
 *
 * @param spec The job's specification, or the options in its provenance.
 * @throws {UsageError} If `runner` cannot predict with all of them together.
 */
export function expectedModels(jobId: JobId, spec: unknown, runner: string): TrainingModels {
  const { run_name, model_types: types } = requireTraining(jobId, spec, runner);
  requirePipeline(jobId, types);
  return {
    jobId,
    isDownloaded: false,
    folders: modelFilesOf(runner).trainedFolders(run_name, types),
  };
}

/**
 * Returns the models of a split job from those of its parts.
 *
 * @throws {UsageError} If models of these types cannot predict together.
 */
export function joinedModels(
  jobId: JobId,
  parts: readonly TrainingModels[],
  types: readonly string[],
): TrainingModels {
  requirePipeline(jobId, types);
  const isDownloaded = parts.every((part) => part.isDownloaded);
  return { jobId, isDownloaded, folders: parts.flatMap(({ folders }) => folders), parts };
}

function requirePipeline(jobId: JobId, types: readonly string[]): void {
  if (!types.some((one, at) => types.slice(at + 1).some((other) => areSameStage(one, other)))) {
    return;
  }
  throw new UsageError(
    `${jobId} trains models that cannot be used together (${types.join(", ")}). ` +
      "Download them, and choose with --model.",
  );
}

/** A run, with the place and the files of its last download. */
interface DownloadedRun extends Pick<RunNotes, "job_id" | "request_facts"> {
  readonly saved: (RunNotes["fetched_to"] & RunNotes["home"]) | undefined;
}

/**
 * Returns the models that were downloaded from a job.
 *
 * @throws {UsageError} If it has made none for `runner`, or they were moved or changed.
 */
export async function downloadedModels(
  jobId: JobId,
  { job_id: runId, saved, request_facts: request }: DownloadedRun,
  runner: string,
): Promise<TrainingModels> {
  if (request !== undefined) requireTraining(jobId, request.options, runner);
  const { isNeeded, wanted } = modelFilesOf(runner);
  const files = saved?.files.filter(({ path }) => isNeeded(posix.basename(path))) ?? [];
  if (saved === undefined || files.length === 0) {
    throw new UsageError(`${jobId} has made no model (${wanted}). Name a training with --after.`);
  }
  const found = await new ResultFolder(saved.folder, runId, saved.layout).find({ files });
  if (found === undefined) {
    throw badInput(
      `The model of ${jobId} was downloaded to ${saved.folder}, but has been moved, changed or ` +
        "deleted. Name its folder with --model.",
    );
  }
  const folders = found.files.map(({ path }) => join(found.folder, posix.dirname(path)));
  return { jobId, isDownloaded: true, folders: [...new Set(folders)] };
}

/**
 * Returns what a prediction sends of a training's models. Their paths are the same before and after
 * the download, so that a batch can be resumed across it.
 *
 * @throws {InputRefused} If downloaded models cannot be used.
 */
export async function trainingModelInputs(
  { jobId, isDownloaded, folders, parts, published }: TrainingModels,
  modelFiles: ModelFiles,
): Promise<ModelInputs> {
  if (parts !== undefined) {
    const all = await Promise.all(parts.map((part) => trainingModelInputs(part, modelFiles)));
    const after = all.flatMap((one) => one.after ?? []);
    return {
      paths: all.flatMap(({ paths }) => paths),
      files: all.flatMap(({ files }) => files),
      ...(after.length > 0 && { after }),
      notes: all.flatMap(({ notes }) => notes),
    };
  }
  const pathOf = (index: number) => `models/${index + 1}-${jobId}`;
  if (!isDownloaded) {
    const moves = folders.map((from, index) => ({ from, to: `${pathOf(index)}/` }));
    return {
      paths: folders.map((_, index) => pathOf(index)),
      files: [],
      after: [{ task: jobId, folders: moves }],
      notes: [
        notice(
          published
            ? `Model ${published.name} (${
              pipelineName(published.types)
            }), published by ${published.by}`
            : `Starting when the training ${jobId} has finished`,
        ),
      ],
    };
  }
  const found = await selectModels(folders, modelFiles);
  return {
    paths: found.map((_, index) => pathOf(index)),
    files: found.flatMap(({ folder, names }, index) =>
      names.map((name) => ({ path: `${pathOf(index)}/${name}`, local: join(folder, name) }))
    ),
    notes: found.map(({ folder }) => detail(`Model ${shownPath(folder)}, from ${jobId}`)),
  };
}

function requireTraining(jobId: JobId, spec: unknown, runner: string) {
  const training = trainingSchema.safeParse(spec).data;
  if (training === undefined) {
    throw new UsageError(`${jobId} is not a training. Name a training with --after.`);
  }
  if (training.runner === runner) return training;
  throw new UsageError(
    `${jobId} uses the ${training.runner} runner, not ${runner}. Add --runner ${training.runner}.`,
  );
}

/** @throws {UsageError} If the runner has no models. */
export function modelFilesOf(runner: string): ModelFiles {
  const modelFiles = runnerCalled(runner)?.modelFiles;
  if (modelFiles !== undefined) return modelFiles;
  throw new UsageError(`The ${runner} runner cannot make predictions. Choose another --runner.`);
}
