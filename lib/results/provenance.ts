/** Defines, writes and reads the record next to a job's results that says how they were made. */

import { basename, dirname, join, posix } from "node:path";
import { z } from "zod";
import { errorMessage } from "../base/error_message.ts";
import { Failure } from "../base/failure.ts";
import { isJobId, type JobId, type PeerId } from "../base/id.ts";
import { readText, TextFileError } from "../os/disk/text_file.ts";
import type { FileEntry } from "../protocol/job/manifest.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { type StageOutcome, stageOutcomesSchema } from "../protocol/job/stage_outcome.ts";
import { compiledForMany, decodeJson } from "../protocol/decoding/decode.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import type { Properties } from "../protocol/worker/worker.ts";
import { networkSchema, type RunFacts } from "../sleap/labels/core/run_facts.ts";
import { overlapSchema } from "../sleap/labels/core/validation_overlap.ts";
import { readLastEpoch } from "../sleap/labels/model_log.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import { readWarnings } from "../sleap/labels/result_warnings.ts";
import { LabelsRefused } from "../sleap/labels/slp/refusal.ts";
import {
  isExportedFile,
  isFramesCheckpoint,
  isPartialPredictions,
  isPredictionsFile,
  isUnfinishedPoses,
  isWarningsFile,
  marksModelFolder,
  MODEL_LOG_NAME,
  PROVENANCE_NAME,
  provenancePathOf,
} from "../sleap/runner/result_files.ts";
import { reductionsIn, type ReportedOutcomes } from "../sleap/runner/warning_outcome.ts";
import { type TrainingOutcome, trainingOutcomeSchema } from "../protocol/job/training_outcome.ts";
import { saveWithoutOverwriting } from "./safe_move.ts";
import { replaceText } from "./staging_file.ts";

/** Files per list. Higher: records of image folders grow; lower: fewer files are named. */
export const LISTED_FILES_MAX = 100;
const RECORD = { what: "provenance record", bytesMax: 4 * 1024 * 1024 };

const fileGroupSchema = z.object({
  files: z.array(z.object({
    path: z.string(),
    bytes: z.number(),
    modified: z.string().nullable(),
    /** On the computer that submitted the job. It only saves `--resume` a read. */
    inode: z.number().exactOptional(),
    fingerprint: z.string(),
    /** Null for a video that was not uploaded, and so was never read completely. */
    sha256: z.string().nullable(),
  })),
  /** One digest for the files beyond {@linkcode LISTED_FILES_MAX}. */
  more: z.object({ files: z.int(), fingerprint: z.string() }).optional(),
});
/** Files that a job read, identified by content. */
export type FileGroup = z.infer<typeof fileGroupSchema>;

const seenFramesSchema = z.object({
  learnt: z.int(),
  /** Without those that were learnt too. */
  validated: z.int(),
  /** False if the models may have seen more of the frames. */
  is_complete: z.boolean(),
});
/** How many of a prediction's labelled frames its models have seen in their training. */
export type SeenFrames = z.infer<typeof seenFramesSchema>;

/** The part of the record that is known at submission. */
export const requestFactsSchema = z.object({
  submitted_at: z.string(),
  sleap_rtc_version: z.string(),
  inputs: fileGroupSchema,
  models: fileGroupSchema,
  /** The training job or publication that provided the models, if they were not named as folders. */
  model_job: z.string().exactOptional(),
  /** The name of that publication. */
  model_name: z.string().exactOptional(),
  /** The number of frames that a training learns from. */
  labelled_frames: z.int().exactOptional(),
  /** A digest of those frames' numbers in each file. sleap-nn's split depends on their order. */
  frame_order: z.string().exactOptional(),
  /** By model type. Absent for a model that starts anew and has validation frames of its own. */
  validation_overlap: z.record(z.string(), overlapSchema).exactOptional(),
  /** For each model type with test labels: whether the model is trained or validated on their frames. */
  test_overlap: z.record(z.string(), overlapSchema).exactOptional(),
  /** Set for a prediction on labelled frames. */
  seen_frames: seenFramesSchema.exactOptional(),
  /** The most epochs of each model, if a training has several. */
  model_epochs_max: z.array(z.int().nullable()).exactOptional(),
  videos: fileGroupSchema,
  /**
   * Whether frames were sent in place of those videos, after a comparison with them. Absent without
   * videos, and from releases that did not compare.
   */
  extracted_frames: z.boolean().exactOptional(),
  /** Videos that only the worker has, as the labels name them. */
  worker_videos: z.array(z.string()),
  /** Identifies their content, if a worker could read them when a prediction was submitted. */
  worker_videos_digest: z.string().exactOptional(),
  options: z.record(z.string(), z.unknown()),
  /** The path of the record of a stopped job whose results it completes, and that job's run. */
  completes: z.object({ record: z.string(), job_id: z.string() }).exactOptional(),
  /** Absent if an earlier release submitted the job. It is never written to the record. */
  records_completion: z.literal(true).exactOptional(),
});
/** The part of the record that is known at submission. */
export type RequestInfo = z.infer<typeof requestFactsSchema>;

/** What the record says about the split of a training's frames. */
export type SplitInfo = Pick<RequestInfo, "frame_order" | "validation_overlap" | "test_overlap">;

const typesSchema = z.array(z.string()).catch([]);

/** Returns the model types that a training was submitted with, in order. */
export function modelTypes(info: RequestInfo | undefined): string[] {
  return typesSchema.parse(info?.options["model_types"]);
}

/** A worker's id, with its name, GPU and software versions at the time of the job. */
export const workerFactsSchema = z.looseObject({ id: z.string() });
type WorkerInfo = z.infer<typeof workerFactsSchema>;

const resultSchema = z.object({ path: z.string(), bytes: z.number(), sha256: z.string() });

const provenanceSchema = z.object({
  format: z.literal(1),
  job_id: z.string(),
  /** Only for a training, and for a prediction that lacks frames or has failed. Absent in the records of earlier releases. */
  outcome: trainingOutcomeSchema.exactOptional(),
  request: requestFactsSchema,
  worker: workerFactsSchema,
  /** The steps that ran out of GPU memory and used a smaller batch. Absent if there are none. */
  batch_size_reductions: z.array(z.object({ step: z.string(), from: z.int(), to: z.int() }))
    .exactOptional(),
  /** The `EXPORT_REVISION` that the run has reported. Absent without exports, and from earlier releases. */
  export_revision: z.int().exactOptional(),
  /** The codes of the run's warnings. Absent if there are none, and from earlier releases. */
  stage_outcomes: stageOutcomesSchema.optional(),
  /** Identifies the run in every file that is saved from its predictions. Absent up to version 0.7.0. */
  origin: z.string().exactOptional(),
  /** Absent up to version 0.8.0, and without a model. */
  network: networkSchema.exactOptional(),
  /** Paths are relative to the record. */
  results: z.array(resultSchema),
  /** The files that earlier exports of the same input have left, with its digest at that time. */
  earlier_exports: z.array(resultSchema.extend({
    input_sha256: z.string(),
    export_revision: z.int().exactOptional(),
  })).exactOptional(),
});
/** A provenance record. */
export type Provenance = z.infer<typeof provenanceSchema>;

/** Selects the properties of a worker that can affect results. */
export function workerInfoOf(id: PeerId, properties: Properties): WorkerInfo {
  // Of several versions of sleap-nn, only the run itself can say which one it used.
  const hasSeveral = "sleap_nn_versions" in properties;
  const kept = Object.entries(properties).filter(([name]) =>
    /^(worker_name|gpu_model)$|_version$/.test(name) && !(hasSeveral && name.includes("sleap_nn"))
  );
  return { id, ...Object.fromEntries(kept) };
}

/**
 * Writes the records for downloaded results.
 *
 * @throws {Failure} If one cannot be written. Later commands rely on it to tell which model made a
 *   file, and whether a training is sound, so the download does not count without it.
 */
export async function saveProvenance(
  { jobId, worker, trainerVersion, device, exportRevision, stageOutcomes, outcome, folder, files }:
    {
      readonly folder: string;
      readonly files: readonly FileEntry[];
      readonly jobId: JobId;
      readonly worker: PeerId;
      readonly trainerVersion?: string | undefined;
      readonly device?: string | undefined;
      readonly exportRevision?: number | undefined;
      readonly stageOutcomes?: StageOutcome[] | undefined;
      /** How the run ended. The models' logs show whether it diverged. */
      readonly outcome?: TrainingOutcome | undefined;
    },
  known: { readonly request_facts?: RequestInfo; readonly worker_facts?: WorkerInfo },
  { isShared, save }: {
    readonly isShared: boolean;
    /** Saves one record of all files, for a destination that depends on it. */
    readonly save?: ((record: Provenance) => Promise<void>) | undefined;
  },
): Promise<void> {
  // A job from an earlier release has no details to record, and downloads as it did then.
  if (known.request_facts === undefined) return;
  const { records_completion: recordsCompletion, ...request } = known.request_facts;
  const info = {
    format: 1,
    job_id: jobId,
    request,
    worker: {
      ...known.worker_facts?.id === worker ? known.worker_facts : { id: worker },
      ...(trainerVersion && { sleap_nn_version: trainerVersion }),
      ...(device && { device }),
    },
    ...(exportRevision && { export_revision: exportRevision }),
    ...(stageOutcomes && { stage_outcomes: stageOutcomes }),
  } as const;
  if (save !== undefined) return await save({ ...info, results: [...files] });
  const isTraining = kindTraits(request.options["kind"]).trains;
  const depth = ({ path }: FileEntry) => path.split("/").length;
  const groups = isShared ? groupByRecord(files) : new Map([[PROVENANCE_NAME, files]]);
  for (const [name, group] of groups) {
    const results = group.toSorted((one, other) => depth(one) - depth(other))
      .slice(0, LISTED_FILES_MAX)
      .map((file) => ({ ...file, path: posix.relative(posix.dirname(name), file.path) }));
    const wanted = join(folder, name);
    try {
      // A result with the record's name keeps it, whatever it contains.
      const isResult = files.some(({ path }) => path === name);
      const reductions = reductionsIn(await readWarnings({ folder, files: group }), stageOutcomes);
      const isPartial = outcome === "stopped_early"
        ? group.some(({ path }) => isPartialPredictions(path))
        : outcome === "failed";
      const ending = isPartial
        ? outcome
        : isTraining && outcome && await withDivergence(outcome, folder, group);
      // An earlier release's good training downloads as it did then, byte for byte.
      const isRecorded = ending && (ending !== "completed" || recordsCompletion);
      await write(isResult ? wanted.replace(/json$/, `${jobId}.json`) : wanted, {
        ...info,
        ...(isRecorded && { outcome: ending }),
        ...(reductions.length > 0 && { batch_size_reductions: reductions }),
        ...!isTraining && await runFactsOf(folder, group),
        results,
      });
    } catch (cause) {
      throw new Failure(
        "no_place",
        `The results are saved, but their record ${wanted} cannot be written: ${
          errorMessage(cause)
        }. ` +
          "Fix that, and download them again.",
        { cause },
      );
    }
  }
}

/** A plain trainer may give any file the name of predictions. */
async function runFactsOf(folder: string, files: readonly FileEntry[]): Promise<RunFacts> {
  const predictions = files.find(({ path }) => isPredictionsFile(path));
  if (predictions === undefined) return {};
  const { borrowResultReader } = await import("../sleap/labels/result_reader.ts");
  await using reader = borrowResultReader();
  try {
    return await reader.labels.runFacts(join(folder, predictions.path));
  } catch (error) {
    if (error instanceof LabelsRefused) return {};
    throw error;
  }
}

/** A trainer exits normally even if its loss is no longer a number. */
async function withDivergence(
  outcome: TrainingOutcome,
  folder: string,
  files: readonly FileEntry[],
): Promise<TrainingOutcome> {
  if (outcome === "failed" || outcome === "cancelled") return outcome;
  for (const { path } of files.filter(({ path }) => posix.basename(path) === MODEL_LOG_NAME)) {
    if ((await readLastEpoch(join(folder, posix.dirname(path))))?.isDiverged) return "diverged";
  }
  return outcome;
}

/** Gives each model folder its own record, and the predictions one next to them. */
function groupByRecord(files: readonly FileEntry[]): Map<string, readonly FileEntry[]> {
  const paths = files.map(({ path }) => path);
  const models = paths.filter(marksModelFolder)
    .map((path) => path.slice(0, path.lastIndexOf("/") + 1));
  const modelOf = (path: string) => models.find((model) => path.startsWith(model));
  const loose = paths.filter((path) => modelOf(path) === undefined);
  // A plain trainer may leave files of its own beside the predictions.
  const main = loose.find(isPredictionsFile) ?? loose.find(isUnfinishedPoses) ??
    loose.find(isFramesCheckpoint) ?? loose.find((path) => !isExportedFile(path)) ??
    loose[0] ?? "";
  return Map.groupBy(files, ({ path }) => {
    const model = modelOf(path);
    return model === undefined ? provenancePathOf(main) : `${model}${PROVENANCE_NAME}`;
  });
}

export const nextProvenanceSchema = compiledForMany(provenanceSchema);

/** Returns the record at `path`, or `undefined` if there is no readable one. */
export async function readProvenance(
  path: string,
  read = readText,
): Promise<Provenance | undefined> {
  try {
    const decoded = decodeJson(await read(path, RECORD), nextProvenanceSchema());
    return decoded.ok ? decoded.value : undefined;
  } catch (error) {
    if (error instanceof TextFileError) return undefined;
    throw error;
  }
}

/** Returns a model's record. With `--output`, one record above the models' folders describes them all. */
export async function readModelProvenance(folder: string): Promise<Provenance | undefined> {
  const own = await readProvenance(join(folder, PROVENANCE_NAME));
  const shared = own ? undefined : await readProvenance(join(dirname(folder), PROVENANCE_NAME));
  const isListed = shared?.results.some(({ path }) => path.startsWith(`${basename(folder)}/`));
  return isListed ? shared : own;
}

/** Moves a record along with its results, which `rename` gives their new names or leaves out. */
export async function moveProvenance(
  from: string,
  to: string,
  rename: (path: string) => string | undefined,
): Promise<void> {
  const record = await readProvenance(from);
  if (record === undefined) return;
  const results = record.results.flatMap((file) => {
    const path = rename(file.path);
    return path === undefined ? [] : { ...file, path };
  });
  // The results that the older record at `to` describes have just been replaced.
  if (await readProvenance(to) === undefined) await write(to, { ...record, results });
  else await replaceProvenance(to, { ...record, results });
  if (from !== to) await Deno.remove(from);
}

/** Replaces a record whose results have just been replaced. */
export async function replaceProvenance(path: string, record: Provenance): Promise<void> {
  await replaceText(path, recordText(record));
}

function recordText(record: Provenance): string {
  return `${JSON.stringify(record, null, 2)}\n`;
}

/** Replaces only an earlier record of the same task, whichever run it describes. */
async function write(path: string, record: Provenance): Promise<void> {
  const text = recordText(record);
  const earlier = await readProvenance(path);
  if (earlier === undefined) return void await saveWithoutOverwriting(path, record.job_id, text);
  const taskOf = ({ job_id: id }: Provenance) => isJobId(id) ? jobOfRunId(id) : id;
  // The other job's results were moved away. Its record must not pass for that of the new ones.
  if (taskOf(earlier) !== taskOf(record)) {
    const tag = isJobId(earlier.job_id) ? earlier.job_id : "earlier";
    await saveWithoutOverwriting(
      path.replace(/json$/, `${tag}.json`),
      "copy",
      await Deno.readTextFile(path),
    );
  }
  await replaceText(path, text);
}

/** Returns the record of the job that has made the predictions, in a shared folder or in its own. */
export async function trackingRecord(predictions: string): Promise<Provenance | undefined> {
  return await readProvenance(provenancePathOf(predictions)) ??
    await readProvenance(join(dirname(predictions), PROVENANCE_NAME));
}

/** Returns the codes of the warnings among a prediction's saved results. */
export async function recordedOutcomes({ folder, files }: ResultFiles): Promise<ReportedOutcomes> {
  const predictions = files.find(({ path }) => isPredictionsFile(path));
  if (predictions === undefined || !files.some(({ path }) => isWarningsFile(path))) {
    return undefined;
  }
  return (await trackingRecord(join(folder, predictions.path)))?.stage_outcomes;
}

/** Returns what was recorded about a prediction when it was submitted. */
export async function recordedRequest(
  { folder, files }: ResultFiles,
): Promise<RequestInfo | undefined> {
  const predictions = files.find(({ path }) => isPredictionsFile(path));
  return predictions && (await trackingRecord(join(folder, predictions.path)))?.request;
}
