/** Checks a job's inputs and decides where its results go, before any worker is asked. */

import { basename, dirname } from "node:path";
import type { JobId } from "../base/id.ts";
import type { NoteListener } from "../base/note.ts";
import { SECOND_MS } from "../base/time.ts";
import { badInput, UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { pathKind } from "../os/folder_content.ts";
import type { JobRequest } from "../remote/run/job_request.ts";
import type { MountTable } from "../files/mounts/mount_table.ts";
import { ThreadedDigest } from "../files/transfer/threaded_digest.ts";
import { LIVENESS_TIMING } from "../net/core/liveness_timing.ts";
import { isMisnamed, MISNAMED_ADVICE } from "../os/misnamed_file.ts";
import { shownPath } from "../os/shown_path.ts";
import { startFolder } from "../os/start_folder.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { loneCentroidModel, selectModels } from "../sleap/labels/model_folder.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import { trackerFault } from "../sleap/runner/tracker_fault.ts";
import { readFolderContents } from "./folder_contents.ts";
import { asUsageError, type PreparedJob, type SentJob } from "./input_option.ts";
import { describesExport, type JobDescription, type JobOptions } from "./job_description.ts";
import { refuseMispackedModels } from "./mispacked_model.ts";
import {
  isVideoInput,
  LIST_FILE,
  namedFiles,
  needsLookup,
  needsResumeLookup,
  separateModels,
  watchedFolders,
} from "./named_files.ts";
import { checkOptions } from "./option_check.ts";
import { type ResultPlace, resultPlaceFor } from "./result_place.ts";
import type { Study } from "./study.ts";
import type { TrackingOptions } from "./tracking_request.ts";
import type { ChosenModels, ModelNames, ResumedNames, TrainingModels } from "./training_models.ts";

type Training = Extract<JobDescription, { kind: "train" }>;

/** What the settings and the environment add to a job's description. */
export interface PlanContext {
  /** Path maps from the settings. The job's own take precedence. */
  readonly maps: readonly PathMap[];
  /** The quality rules that the settings turn off. The job's own replace them. */
  readonly ignoreFlags?: Study["ignoredFlags"] | undefined;
  /** Folders that workers may share. */
  readonly mounts: MountTable;
  env(name: string): string | undefined;
  /** Receives one-sentence notes for the user. */
  readonly tell: NoteListener;
  /** Returns the models of a training job, for a prediction by that runner. */
  trainingModels(jobId: JobId, runner: string): Promise<TrainingModels>;
  /** Resolves the models that are named, and not given as folders. */
  chooseModels(names: ModelNames): Promise<ChosenModels>;
  /** Adds the model and the options of its study to a prediction that names no model, if it has any. */
  withUsualMethod(typed: BatchPlan["description"]): Promise<BatchPlan["description"] | undefined>;
  /** Returns the values of `--resume`, with folders in place of the names. */
  chooseResumed(names: ResumedNames): Promise<readonly string[]>;
}

/** A job of one task. Disposing of it removes any extracted files. */
export interface SinglePlan extends AsyncDisposable {
  readonly isBatch: false;
  readonly description: JobDescription | undefined;
  readonly context: PlanContext;
  readonly job: PreparedJob;
  readonly place: ResultPlace;
  readonly options: JobOptions;
  readonly earlyDigest: ThreadedDigest | undefined;
}

/** A prediction on several videos. */
export interface BatchPlan extends AsyncDisposable {
  readonly isBatch: true;
  readonly description: Extract<JobDescription, { kind: "track" }>;
  readonly files: readonly string[];
  /** The folder of each file's results within the output folder, if the batch is recursive. */
  readonly subfolders?: readonly string[] | undefined;
  /** The folders that its models are read from. Empty while workers provide them. */
  readonly modelFolders: readonly string[];
  readonly context: PlanContext;
  /** The options of each file's prediction. */
  readonly tracking: Omit<TrackingOptions, "file">;
}

/** A job whose inputs were checked. */
export type JobPlan = SinglePlan | BatchPlan;

/**
 * Plans a job.
 *
 * @throws {UsageError} If an input or option cannot be used.
 */
export async function planJob(
  description: JobDescription,
  context: PlanContext,
): Promise<JobPlan> {
  switch (description.kind) {
    case "train":
      return await planTraining(await withChosenResumed(description, context), context);
    case "run":
      return await planSingle(description, context, {
        description,
        async prepare() {
          const { prepareCommand } = await import("./command_request.ts");
          return await prepareCommand(description, context.maps);
        },
      });
    case "track":
      return await planTracking(await withChosenModels(description, context), context);
    default:
      return description satisfies never;
  }
}

/**
 * Plans batches whose `files` are folders, which may still be empty.
 *
 * @throws {UsageError} If a folder, model or option cannot be used.
 */
export async function planFolders(
  description: JobDescription,
  context: PlanContext,
): Promise<BatchPlan> {
  const plan = description.kind === "track" &&
    await planTracking(
      await withChosenModels(await withTypedNames(description), context),
      context,
      watchedFolders,
    );
  if (plan && plan.isBatch) return plan;
  throw new Error("A watch must be a prediction on folders");
}

function planTraining(description: Training, context: PlanContext): Promise<JobPlan> {
  return planSingle(description, context, {
    description,
    file: description.file,
    async prepare() {
      const { prepareTraining } = await import("./training_request.ts");
      if (description.sweep.length > 0) requireQueue(description, "--sweep");
      return await prepareTraining(description, context.maps);
    },
  });
}

/** Replaces the names in `resume` with their folders, so that a rerun resumes the same models. */
async function withChosenResumed(description: Training, context: PlanContext): Promise<Training> {
  // Other runners refuse `--resume`, whatever it names.
  if (!runnerCalled(description.runner)?.hasConfigurations) return description;
  const lookups = await Promise.all(description.resume.map(needsResumeLookup));
  if (!lookups.includes(true)) return description;
  return { ...description, resume: await context.chooseResumed(description) };
}

/** A watch has made each existing `--model` absolute, also a folder that only shares a model's name. */
async function withTypedNames(
  description: BatchPlan["description"],
): Promise<BatchPlan["description"]> {
  const models: string[] = [];
  for (const model of description.models) {
    const isHere = dirname(model) === startFolder() && isVisibleSync(model);
    const isName = isHere && await needsLookup(basename(model), description.runner);
    models.push(isName ? basename(model) : model);
  }
  return { ...description, models };
}

/** Replaces model names with what they mean now, so that a rerun uses the same models. */
async function withChosenModels(
  description: BatchPlan["description"],
  context: PlanContext,
): Promise<BatchPlan["description"]> {
  const { after, models, runner } = description;
  if (after !== undefined) return description;
  const lookups = await Promise.all(models.map((model) => needsLookup(model, runner)));
  if (!lookups.includes(true)) return description;
  return { ...description, ...await context.chooseModels(description) };
}

async function planTracking(
  given: BatchPlan["description"],
  context: PlanContext,
  expand = namedFiles,
): Promise<JobPlan> {
  const description = { ...given, ignoreFlags: given.ignoreFlags ?? context.ignoreFlags };
  const { runner, only, videoIndex, excludeUserLabeled, worker, failoverAfter } = description;
  const { modelFiles, readsVideos } = runnerCalled(runner) ?? {};
  const { files: inputs, models } = modelFiles
    ? await separateModels(description, modelFiles)
    : description;
  const usual = await lacksModel({ ...description, models })
    ? await context.withUsualMethod(given)
    : undefined;
  if (usual) return await planTracking(await withChosenModels(usual, context), context, expand);
  if (expand === namedFiles && describesExport({ ...description, models })) {
    if (description.replace) {
      throw new UsageError("An export replaces no predictions. Remove --replace.");
    }
    return await planExport(description, context);
  }
  const training = await trainingOf({ ...description, models }, context);
  const { files, subfolders, isOne, notes } = await expand(inputs, {
    recursive: description.recursive,
    resume: description.resume || description.replace,
    needsLabels: !readsVideos || (models.length === 0 && !training) || excludeUserLabeled ||
      (only ?? videoIndex) !== undefined,
  });
  notes.forEach((note) => context.tell(note));
  const other = description.replace ? files.find((path) => !isVideoInput(path)) : undefined;
  if (other !== undefined) {
    throw new UsageError(
      `--replace tracks video files again, which ${other} is not. Name the videos, or remove --replace.`,
    );
  }
  const [file = ""] = files;
  if (typeof description.shards === "number" && description.shards > 1) {
    requireQueue(description, "--shards");
    if (!isOne) throw new UsageError("A batch uses all free GPUs already. Remove --shards.");
  }
  // A bad model is reported once, not for every video.
  const folders = training?.isDownloaded ? training.folders : models;
  const found = modelFiles && (!isOne || isVisibleSync(file))
    ? await asUsageError(file, () => selectModels(folders, modelFiles))
    : [];
  // Unlike the drop-in, `track` also refuses a tracker that is chosen without `--tracking`.
  const fault = trackerFault(description.options);
  if (fault !== undefined) throw new UsageError(fault);
  // A missing input is reported first, and a runner that reads no videos refuses these options.
  const { options, warnings } = readsVideos && (!isOne || isVisibleSync(file))
    ? await asUsageError(file, () => checkOptions(description, { files, models: found, training }))
    : { options: description.options, warnings: [] };
  await refuseMispackedModels(found);
  warnings.forEach((warning) => context.tell(warning));
  const tracking = { ...description, models, training, options };
  const centroid = await loneCentroidModel(found);
  if (centroid !== undefined && !description.options["centroid_only"]) {
    context.tell(
      `Warning: ${
        shownPath(centroid)
      } is a centroid model, which finds animals but no body parts. ` +
        "Add its centered-instance model with --model.",
    );
  }
  if (isOne) {
    return await planSingle(description, context, {
      description,
      file,
      prepare: () => prepareInput({ tracking, context }, file),
    });
  }
  if (worker !== undefined && failoverAfter !== undefined) {
    throw new UsageError(
      "A batch cannot use both --worker and --failover-after. Remove one of them.",
    );
  }
  const labels = readsVideos ? files.filter((path) => /\.slp$/i.test(path)) : [];
  if (labels.length > 0) {
    const { requireConfirmedBatch } = await import("./tracking_request.ts");
    await asUsageError(file, () => requireConfirmedBatch(tracking, labels));
  }
  return {
    isBatch: true,
    // A replacement is a resumed batch, so that repeating it continues.
    description: { ...description, resume: description.resume || description.replace },
    files,
    subfolders,
    modelFolders: folders,
    context,
    tracking,
    async [Symbol.asyncDispose]() {},
  };
}

/** Without a model, `--tracking` and `--export` mean the poses among the inputs, if there are any. */
async function lacksModel(description: BatchPlan["description"]): Promise<boolean> {
  const { files, models, after, exports, options, replace } = description;
  if (models.length > 0 || after !== undefined) return false;
  const mayMeanPoses = !replace && (options["tracking"] === true || exports.length > 0);
  for (const path of files) {
    const kind = await pathKind(path);
    if (kind === undefined || /\.(slp|zip)$/i.test(path)) return false;
    if (!mayMeanPoses) continue;
    if (LIST_FILE.test(path)) return false;
    const contents = kind === "folder" ? await readFolderContents(path, "recursive") : undefined;
    if (contents && [contents.top, ...contents.below].some((one) => one.slpFiles.length > 0)) {
      return false;
    }
  }
  return true;
}

/** An export is always a resumed batch, so that repeating it redoes only the files that have changed. */
async function planExport(
  given: BatchPlan["description"],
  context: PlanContext,
): Promise<BatchPlan> {
  const { filesToExport, requireExportOptions } = await import("./export_files.ts");
  const { files, subfolders, notes } = await filesToExport(given.files);
  requireExportOptions(given);
  notes.forEach((note) => context.tell(note));
  return planFileExport(given, { files, subfolders }, context);
}

/** Plans the export of files that were chosen already. */
export function planFileExport(
  given: BatchPlan["description"],
  { files, subfolders }: Pick<BatchPlan, "files" | "subfolders">,
  context: PlanContext,
): BatchPlan {
  const description = { ...given, resume: true, recursive: true };
  return {
    isBatch: true,
    description,
    files,
    subfolders,
    modelFolders: [],
    context,
    tracking: { ...description, isExportOnly: true },
    async [Symbol.asyncDispose]() {},
  };
}

/**
 * Checks one file of a prediction as if it were the only one.
 *
 * @param subject Replaces the file's name in the first note.
 */
export async function prepareInput(
  { tracking, context }: Pick<BatchPlan, "tracking" | "context">,
  file: string,
  subject?: string,
): Promise<PreparedJob> {
  if (isMisnamed(file)) {
    throw badInput(`Cannot open ${file}. ${MISNAMED_ADVICE}`);
  }
  const { prepareTracking } = await import("./tracking_request.ts");
  return await prepareTracking({ ...tracking, file, subject }, context.maps);
}

function requireQueue({ noWait }: JobOptions, option: string): void {
  if (noWait) throw new UsageError(`The tasks of ${option} wait in the queue. Remove --no-wait.`);
}

async function trainingOf(
  { after, models, runner, noWait }: BatchPlan["description"],
  context: PlanContext,
): Promise<TrainingModels | undefined> {
  if (after === undefined) return undefined;
  if (models.length > 0) {
    throw new UsageError("--after and --model cannot be combined. Remove one of them.");
  }
  const training = await context.trainingModels(after, runner);
  if (training.isDownloaded || training.published || !noWait) return training;
  throw new UsageError(`The job has to wait for the model of ${after}. Remove --no-wait.`);
}

/** The steps that prepare a job of one task. */
export interface SingleSource {
  /** Absent if the job cannot be run again. */
  readonly description?: JobDescription;
  /** The labels or video. Absent for a command, whose files may be of any kind. */
  readonly file?: string | undefined;
  prepare(): Promise<PreparedJob>;
  /** Overrides where the results go. */
  place?(job: PreparedJob): ResultPlace;
}

/**
 * Plans a job of one task.
 *
 * @throws {UsageError} If an input or option cannot be used.
 */
export async function planSingle(
  options: JobOptions,
  context: PlanContext,
  { description, file, prepare, place: placeOf }: SingleSource,
): Promise<SinglePlan> {
  await using made = new AsyncDisposableStack();
  const earlyDigest = made.use(await earlyDigestOf(file));
  const job = made.use(await prepare());
  const place = placeOf?.(job) ??
    (options.output === undefined
      ? await resultPlaceFor(file, { ...job, runName: options.runName, nowMs: Date.now() })
      : { outputFolder: options.output });
  const kept = made.move();
  return {
    isBatch: false,
    description,
    context,
    job,
    place,
    options,
    earlyDigest,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Starts hashing a large input at once, while the rest of the program loads and finds a worker. */
async function earlyDigestOf(file: string | undefined): Promise<ThreadedDigest | undefined> {
  // An archive is not uploaded itself, only the files in it.
  if (file === undefined || /\.zip$/i.test(file)) return undefined;
  // An unreadable file is reported by the next step, which prepares the job.
  return await ThreadedDigest.ifLarge(file).catch(() => undefined);
}

/** Where a request's files are read from and saved to. */
export type RequestPlace =
  & Pick<PlanContext, "mounts">
  & Pick<JobRequest, "earlyDigest" | "outputFolder" | "layout">;

/** Builds the request for `job`, with the specification and files of `sent`. */
export function buildRequest(
  options: JobOptions,
  job: PreparedJob,
  { mounts, earlyDigest, outputFolder, layout }: RequestPlace,
  { spec, packagePath, others, madeOf }: SentJob = job,
): JobRequest {
  const { worker, priority, minGpuMemory } = options;
  return {
    spec,
    isNamed: options.runName !== undefined,
    packagePath,
    others,
    madeOf,
    original: job,
    after: job.after,
    unpacked: job.unpacked,
    mounts,
    earlyDigest,
    outputFolder,
    layout,
    reattachMs: options.reattach * SECOND_MS,
    failoverMs: failoverMsOf(options, spec.kind),
    durationMs: options.durationMs,
    isFresh: options.noCache,
    mayWait: !options.noWait,
    ...(worker !== undefined && { worker }),
    ...(priority && { priority }),
    ...(minGpuMemory !== undefined && { minGpuMemoryMb: minGpuMemory }),
  };
}

/**
 * Returns how long a job's worker may be unreachable before a failover, or `undefined` for never.
 * By default, a job that names its worker stays there, and so does a custom command, which may not
 * be safe to repeat.
 *
 * @throws {UsageError} If the options contradict each other.
 */
export function failoverMsOf(
  { failoverAfter, noFailover = false, worker }: Partial<JobOptions>,
  kind: string,
): number | undefined {
  if (failoverAfter === undefined) {
    const stays = noFailover || worker !== undefined || kindTraits(kind).isCustom;
    return stays ? undefined : LIVENESS_TIMING.failoverMs;
  }
  if (!noFailover) return failoverAfter * SECOND_MS;
  throw new UsageError("--failover-after and --no-failover cannot be combined. Leave one out.");
}
