/** Defines the part of a provenance record that decisions about a study use. */

import { isJobId, type JobId } from "../../../base/id.ts";
import { kindTraits } from "../../../protocol/job/job_kind.ts";
import { jobOfRunId } from "../../../protocol/job/run.ts";
import { isPartialPredictions, isUnfinishedPoses } from "../../../sleap/runner/result_files.ts";
import { isPoseFile } from "./file_names.ts";
import type { RunScope } from "./ledger.ts";

/** A file that a job has read. */
export interface RecordedInput {
  readonly path: string;
  readonly fingerprint: string;
  /** Null if it was not uploaded. */
  readonly sha256: string | null;
  readonly modified?: string | null;
  readonly inode?: number;
}

/** A file of a model. One that was not uploaded has only a fingerprint. */
export interface RecordedModelFile {
  readonly path: string;
  readonly sha256: string | null;
  readonly fingerprint?: string;
}

/** A file that a job has saved. Its path is relative to the record. */
export interface SavedFile {
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
}

/** An export as a job has saved it, with the digest of the file that it shows. */
export interface SavedExport extends SavedFile {
  readonly input_sha256: string;
  readonly export_revision?: number;
}

export interface StudyJob {
  readonly job_id: string;
  readonly outcome?: string;
  readonly request: {
    readonly submitted_at: string;
    readonly sleap_rtc_version?: string;
    readonly inputs: { readonly files: readonly RecordedInput[] };
    readonly videos: { readonly files: readonly RecordedInput[] };
    readonly models: { readonly files: readonly RecordedInput[] };
    readonly model_job?: string;
    readonly model_name?: string;
    readonly options: Readonly<Record<string, unknown>>;
  };
  readonly worker?: Readonly<Record<string, unknown>>;
  readonly results: readonly SavedFile[];
  /** That of its predictions. Releases up to 0.7.0 have not recorded it. */
  readonly origin?: string;
  readonly network?: { readonly integral_refinement?: string };
  readonly export_revision?: number;
  readonly earlier_exports?: readonly SavedExport[];
  readonly stage_outcomes?: readonly { readonly code: string }[] | undefined;
}

/** Returns the digest that the result of this name had when it was downloaded. */
export function downloadedDigest(
  record: StudyJob | undefined,
  name: string,
): string | undefined {
  const wanted = name.normalize();
  return record?.results.find(({ path }) => path.normalize() === wanted)?.sha256;
}

/** Identifies a model by the content of its weights, or of all its files if it was exported. */
export function weightsOf(files: readonly RecordedModelFile[]): string {
  const weights = files.filter(({ path }) => /\.(ckpt|h5|safetensors)$/.test(path));
  return (weights.length > 0 ? weights : files).map(({ sha256, fingerprint }) =>
    sha256 ?? fingerprint
  ).sort().join();
}

/** Returns the task that has made a result. */
export function taskOf(record: StudyJob | undefined): JobId | undefined {
  return record && isJobId(record.job_id) ? jobOfRunId(record.job_id) : undefined;
}

/** Returns the video or the poses that a job was given. */
export function inputOf(record: StudyJob | undefined): RecordedInput | undefined {
  return record?.request.inputs.files[0];
}

/** Returns the video of a job's input, or the input itself if that is a video. */
export function videoOf(record: StudyJob | undefined): RecordedInput | undefined {
  const input = inputOf(record);
  return input && isPoseFile(input.path) ? record?.request.videos.files[0] : input;
}

/** Returns whether a job has predicted nothing, and has only given existing poses their tracks. */
export function isTrackerOnly(record: StudyJob | undefined): boolean {
  const { models, model_job, model_name } = record?.request ?? {};
  return models?.files.length === 0 && model_job === undefined && model_name === undefined;
}

/** Returns what a job's poses cover, as far as its record shows. Tracking partial ones does not complete them. */
export function scopeOf({ outcome, request }: StudyJob): RunScope {
  const { kind, frame_filter: filter } = request.options;
  if (kindTraits(kind).trains || filter !== undefined) return "selected_frames";
  const input = request.inputs.files[0]?.path ?? "";
  const isUnfinished = outcome === "stopped_early" || outcome === "failed";
  return isUnfinished || isPartialPredictions(input) ? "partial" : "video";
}

/** Returns whether a job has left the poses of a whole video, because only its tracker has failed. */
export function lacksOnlyTracks(record: StudyJob | undefined): boolean {
  if (record?.outcome !== "failed") return false;
  const { outcome: _outcome, ...job } = record;
  return scopeOf(job) === "video" &&
    job.results.some(({ path }) => isUnfinishedPoses(path) && !isPartialPredictions(path));
}
