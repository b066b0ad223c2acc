/**
 * Reads the exported study around a batch: the recordings of its index, and the results that have
 * arrived in its folder since.
 */

import { basename, dirname, join, resolve } from "node:path";
import { parse } from "csv-parse/sync";
import { z } from "zod";
import { isJobId, type JobId } from "../../base/id.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { probe } from "../../os/disk/probe.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { readFolderContents } from "../../planning/folder_contents.ts";
import { studyOf } from "../../planning/study.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { readQualityRecord } from "../../sleap/quality/quality_record.ts";
import { assessQuality, type QualityInput } from "../../sleap/quality/quality_rules.ts";
import { FAILED_REASON, type VideoQuality } from "../../sleap/quality/video_quality.ts";
import { EXPORT_FORMATS } from "../../sleap/runner/prediction_export.ts";
import {
  isPartialPredictions,
  isPredictionsFile,
  QUALITY_NAME,
} from "../../sleap/runner/result_files.ts";
import type { LocalStore } from "../local/local_store.ts";
import { combinedFrom } from "./core/combined_parts.ts";
import { inputOf, scopeOf, type StudyJob, taskOf } from "./core/job_record.ts";
import { COMBINED_NAME, INDEX_NAME } from "./core/file_names.ts";
import type { StudyLedger } from "./core/ledger.ts";
import { recordedPath } from "./local_paths.ts";
import { ifPresent } from "./study_disk.ts";
import { markedHome } from "./study_folders.ts";
import { readStudyLedger } from "./study_scan.ts";
import { StudyState } from "./study_state.ts";
import { pathNames } from "../view/job_names.ts";

/** A study, as far as a batch's own rows do not describe it. */
export interface WholeStudy {
  readonly home: string;
  readonly others: readonly OtherVideo[];
  /** The batch's own inputs by their tasks, named as the others are and not as they were typed. */
  readonly inputs: ReadonlyMap<JobId, string>;
  /** The rows, the batch's own too, whose videos need a table and have none. */
  readonly untabled: ReadonlySet<VideoQuality>;
  /** The tables that the index lists, by their paths within the study. */
  readonly tables: readonly string[];
  /** The index, and the combined table if there is one. Their names are paths within the study. */
  readonly summaries: readonly { readonly name: string; readonly isCurrent: boolean }[];
}

/** A video of another job, or a folder that cannot be searched. */
export interface OtherVideo {
  readonly row: VideoQuality;
  /** The task of each of its trackings, if that is known. */
  readonly makers: readonly (JobId | undefined)[];
  /** The batch's row for this video, if the batch has failed on it or has lost sight of its results. */
  readonly replaces: VideoQuality | undefined;
}

const indexRowSchema = z.object({
  video: z.string(),
  video_file: z.string(),
  source_file: z.string(),
  job: z.string(),
  problem: z.string(),
}).catchall(z.string());
type IndexRow = z.infer<typeof indexRowSchema>;

/** One recording whose poses are in the study's folder. */
interface Recording {
  readonly key: string;
  readonly listed: IndexRow | undefined;
  /** The path of its video. */
  readonly video: string;
  readonly input: QualityInput & { readonly taskId: JobId | undefined };
  readonly makers: OtherVideo["makers"];
}

/**
 * Returns `undefined` unless the batch's results belong in one study that has been exported.
 *
 * @param own The batch's quality table.
 * @throws {UsageError} If the study's folder cannot be read.
 */
export async function readWholeStudy(
  jobId: JobId,
  own: readonly VideoQuality[],
  store: LocalStore,
): Promise<WholeStudy | undefined> {
  await using study = new StudyState(store.predictions);
  const { tasks = [] } = await store.submission(jobId) ?? {};
  const places = [...tasks.map(({ stem }) => stem), ...own.map((row) => row.predictions)];
  const homes = new Set<string>();
  for (const place of places) {
    const home = place && await markedHome(study.disk, dirname(place));
    if (home) homes.add(home);
  }
  const [home] = homes;
  if (home === undefined || homes.size > 1) return undefined;

  const record = (await ifPresent(readStudyLedger(study.disk, home)))?.ledger;
  const index = await readIndex(home, record, study);
  const { recordings, unsearched } = await findRecordings(home, index ?? [], study);
  const paths = await submittedPaths(own, store);
  const ownByKey = new Map<string, VideoQuality>();
  const ownWithout = new Map<string, VideoQuality>();
  for (const row of own) {
    const { predictions, taskId = "", video } = row;
    if (predictions) ownByKey.set(await study.recordingKey(predictions), row);
    else ownWithout.set(isJobId(taskId) && paths.get(taskId) || video, row);
  }

  const rest = recordings.filter(({ key }) => !ownByKey.has(key));
  const rows = await study.addTo(await assessByJob(rest, store));
  const rowsOf = Map.groupBy(rows, ({ predictions }) => predictions);
  const others: OtherVideo[] = [];
  const untabled = new Set<VideoQuality>();
  for (const recording of recordings) {
    const { key, listed, input, makers } = recording;
    const row = ownByKey.get(key) ?? rowsOf.get(input.predictions)?.[0];
    if (row === undefined) continue;
    const hasTable = row.proofreading?.exports.some(({ table }) => table !== undefined);
    if (listed ? listed.problem !== "" : !hasTable) untabled.add(row);
    if (!ownByKey.has(key)) {
      others.push({ row, makers, replaces: replacedBy(recording, ownWithout) });
    }
  }
  others.push(
    ...unfoundVideos(home, index ?? [], { recordings, otherPaths: [...ownWithout.keys()] }),
    ...unsearched.flatMap((path) =>
      withoutFiles(recordedPath(home, path), "it cannot be searched for results")
    ),
  );

  const isComplete = untabled.size === 0 && index?.every(({ problem }) => problem === "") === true;
  const summaries = [{ name: INDEX_NAME, isCurrent: isComplete }];
  if ((await probe(join(home, COMBINED_NAME))).state !== "absent") {
    const sha256 = await ifPresent(study.disk.sha256(join(home, COMBINED_NAME)));
    const isCurrent = isComplete && record !== undefined && isCombinedFrom(index, record, sha256);
    summaries.push({ name: COMBINED_NAME, isCurrent });
  }
  const tables = (index ?? []).flatMap((row) => EXPORT_FORMATS.flatMap((one) => row[one] || []));
  const inputs = new Map([...paths].map(([task, path]) => [task, nameInStudy(home, path)]));
  return { home, others, inputs, untabled, tables, summaries };
}

/** @param rows The batch's rows that have no predictions, by the paths of their videos. */
function replacedBy(
  { video, input }: Recording,
  rows: ReadonlyMap<string, VideoQuality>,
): VideoQuality | undefined {
  const earlier = rows.get(video);
  if (earlier?.unmeasured === FAILED_REASON) return earlier;
  return rows.values().find(({ taskId }) => taskId !== undefined && taskId === input.taskId);
}

/** Returns the videos of the index that have no results in the study, unless `otherPaths` has them. */
function unfoundVideos(
  home: string,
  index: readonly IndexRow[],
  { recordings, otherPaths }: {
    readonly recordings: readonly Recording[];
    readonly otherPaths: readonly string[];
  },
): OtherVideo[] {
  const found = new Set(recordings.map(({ listed }) => listed));
  const videos = new Set([...recordings.map(({ video }) => video), ...otherPaths]);
  const tasks = new Set<string | undefined>(recordings.flatMap(({ makers }) => makers));
  return index.flatMap((listed) => {
    const video = resolve(home, listed.video_file || listed.video);
    // A conflict names no file, but has several. Other results may have moved within the study.
    const isFound = found.has(listed) || listed.problem === "conflict" || tasks.has(listed.job) ||
      videos.has(video);
    const reason = listed.problem
      ? `the last export reported it as ${listed.problem}`
      : "its results cannot be read where the last export found them";
    return isFound ? [] : withoutFiles(nameInStudy(home, video), reason);
  });
}

/** Shortens a path to its place in the study, or else to its folder and name. */
function nameInStudy(home: string, path: string): string {
  return isWithin(home, path) ? recordedPath(home, path) : pathNames(path).slice(-2).join("/");
}

/** Returns `undefined` unless the file has the bytes that an export has written. */
async function readIndex(
  home: string,
  record: StudyLedger | undefined,
  study: StudyState,
): Promise<IndexRow[] | undefined> {
  const path = join(home, INDEX_NAME);
  const sha256 = await ifPresent(study.disk.sha256(path));
  // The record has two digests while the index awaits its replacement.
  if (sha256 === undefined || record?.index.join() !== sha256) return undefined;
  return z.array(indexRowSchema).parse(parse(await Deno.readTextFile(path), { columns: true }));
}

/** The index comes first, because it names the tracking that counts. */
async function findRecordings(
  home: string,
  index: readonly IndexRow[],
  study: StudyState,
): Promise<{ recordings: Recording[]; unsearched: string[] }> {
  const { top, below, unreadable, isComplete } = await readFolderContents(home, "recursive");
  const files = new Map<string, IndexRow | undefined>();
  for (const row of index) if (row.source_file) files.set(resolve(home, row.source_file), row);
  for (const file of [top, ...below].flatMap(({ slpFiles }) => slpFiles)) {
    if (files.has(file) || !isPredictionsFile(basename(file))) continue;
    if (await markedHome(study.disk, dirname(file)) === home) files.set(file, undefined);
  }
  const recordings = new Map<string, Recording>();
  for (const [file, listed] of files) {
    if (!await ifPresent(study.disk.file(file))) continue;
    const key = await study.recordingKey(file);
    if (recordings.has(key)) continue;
    const { predictions: tracked, provenance, runs } = await study.video(file);
    const predictions = tracked && await ifPresent(study.disk.file(tracked)) ? tracked : file;
    const record = await readMeasurements(predictions, provenance, study);
    const isResult = provenance !== undefined || "videos" in record;
    const hasOneVideo = !("videos" in record) || record.videos.length === 1;
    if (!listed && !(isResult && hasOneVideo && coversVideo(predictions, provenance))) continue;
    const video = listed?.video_file
      ? resolve(home, listed.video_file)
      : inputOf(provenance)?.path ?? predictions;
    recordings.set(key, {
      key,
      listed,
      video,
      input: { video: nameInStudy(home, video), taskId: taskOf(provenance), predictions, record },
      makers: runs.filter(({ results }) => results.length > 0).map(({ job }) => taskOf(job)),
    });
  }
  return {
    recordings: [...recordings.values()],
    unsearched: isComplete ? [...unreadable] : [...unreadable, home],
  };
}

/** Results for selected frames, and those of a stopped job, get no table. */
function coversVideo(predictions: string, provenance: StudyJob | undefined): boolean {
  const input = inputOf(provenance)?.path ?? predictions;
  const isWhole = provenance ? scopeOf(provenance) === "video" : !isPartialPredictions(input);
  return isWhole && !/\.pkg\.slp$/i.test(input);
}

async function readMeasurements(
  predictions: string,
  provenance: StudyJob | undefined,
  study: StudyState,
): Promise<QualityInput["record"]> {
  const folder = dirname(predictions);
  const listing = await study.disk.names(folder);
  // Only the computer that submitted a job writes a provenance record.
  const names = provenance?.results.map(({ path }) => path) ??
    [basename(predictions).replace(/predictions\.slp$/, QUALITY_NAME)];
  const files = names.filter((path) => listing.files.has(path)).map((path) => ({ path }));
  return await readQualityRecord({ folder, files });
}

/** A video gets the flags that its own job shows: among that job's videos, and by its settings. */
async function assessByJob(
  recordings: readonly Recording[],
  store: LocalStore,
): Promise<VideoQuality[]> {
  const inputs = recordings.map(({ input }) => input);
  const rows: VideoQuality[] = [];
  for (const [job, group] of Map.groupBy(inputs, ({ taskId }) => taskId && parentJobId(taskId))) {
    const submission = job && await store.submission(job);
    rows.push(...assessQuality(group, studyOf(submission?.description).ignoredFlags));
  }
  return rows;
}

/** Returns the path of each input that this computer has submitted, by its task. */
async function submittedPaths(
  rows: readonly VideoQuality[],
  store: LocalStore,
): Promise<Map<JobId, string>> {
  const tasks = rows.flatMap(({ taskId = "" }) => isJobId(taskId) ? [taskId] : []);
  const paths = new Map<JobId, string>();
  for (const job of new Set(tasks.map(parentJobId))) {
    for (const task of (await store.submission(job))?.tasks ?? []) paths.set(task.id, task.package);
  }
  return paths;
}

function withoutFiles(video: string, unmeasured: string): OtherVideo[] {
  return assessQuality([{
    video,
    taskId: undefined,
    predictions: undefined,
    record: { unmeasured },
  }])
    .map((row) => ({ row, makers: [undefined], replaces: undefined }));
}

/** An export that was interrupted, or has found the file open, leaves an earlier combined table. */
function isCombinedFrom(
  index: readonly IndexRow[],
  record: StudyLedger,
  sha256: string | undefined,
): boolean {
  const names = index.flatMap(({ csv }) => csv?.replace(/^tables\/|\.csv$/g, "") ?? []);
  const { combined } = record;
  return combined !== undefined && combined.sha256.join() === sha256 &&
    combined.basis === combinedFrom(record, names, sha256OfText).basis;
}
