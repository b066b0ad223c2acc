/** Finds the videos of a batch that already have predictions or a task, before it is submitted. */

import { basename, dirname } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import type { NoteListener } from "../../base/note.ts";
import { shownPath } from "../../os/shown_path.ts";
import { isVideoInput } from "../../planning/named_files.ts";
import { count } from "../../text/amount.ts";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { type RunSource, sourcesOf } from "../../keeper/core/run_sources.ts";
import { wasStopped } from "../../keeper/core/job_summary.ts";
import { fetchedRun, isClosedTask, keepersOf, taskState } from "../../keeper/core/task_record.ts";
import { settledJobs } from "../../keeper/settled_jobs.ts";
import { FileSet } from "../../os/disk/file_set.ts";
import { probeSync } from "../../os/disk/probe.ts";
import { isMisnamed } from "../../os/misnamed_file.ts";
import { parentJobId, TASKS_MAX } from "../../protocol/job/task.ts";
import { type BatchPlan, prepareInput } from "../../planning/job_plan.ts";
import { exportStems, resultStems } from "../../planning/result_stems.ts";
import { someNames } from "../../text/name_list.ts";
import type { JobContext, RoomConnection } from "../connection/job_context.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import type { Tracking } from "../study/core/trackings.ts";
import { OutdatedPredictions } from "../study/tracking/earlier_predictions.ts";
import { ExportPlace } from "../local/export_place.ts";
import { VideoPlace } from "../local/video_place.ts";
import { StudyState } from "../study/study_state.ts";
import { knownTasks, subscribeToJobs } from "../tasks/job_tasks.ts";
import { readRunLog } from "../tasks/run_log.ts";
import { partialStudyWarnings, supersededFiles } from "../study/current_exports.ts";
import { FinishedVideos } from "./finished_videos.ts";
import { outdatedRefusal, replacesAll } from "../study/tracking/replacement_plan.ts";
import { withScanProgress } from "./scan_progress.ts";
import { downloadStopped, partialRecordsOf } from "./stopped_predictions.ts";

/**
 * Returns the videos of a batch. Joins the room only if some were submitted before.
 *
 * @throws {UsageError} If a result would replace an input, existing predictions are another job's,
 *   too many videos need work, or the batch would repeat work without `resume`.
 */
export async function scanBatch(
  plan: BatchPlan,
  connection: RoomConnection,
): Promise<readonly BatchVideo[]> {
  const records = new SeenRecords();
  const videos = await scanVideos(plan, connection, records);
  // Results that arrive during the scan are neither found nor pending, and would be tracked again.
  const hasArrivals = videos.some(({ file, found, earlier }) =>
    !found && !earlier && records.hasChanged(file)
  );
  if (hasArrivals) return await scanBatch(plan, connection);
  return plan.description.resume ? videos : requireNewBatch(videos);
}

/** Remembers each video's provenance records as the scan saw them. Every download writes a new one. */
class SeenRecords {
  readonly #seen = new Map<string, { readonly read: () => string; readonly version: string }>();

  add(video: string, read: () => string): void {
    this.#seen.set(video, { read, version: read() });
  }

  hasChanged(video: string): boolean {
    const seen = this.#seen.get(video);
    return seen !== undefined && seen.read() !== seen.version;
  }
}

/** Results arrive under a later name if proofread ones have the usual name. */
function recordsAt(place: VideoPlace | undefined, taken: ReadonlySet<string>): string {
  if (place === undefined) return "";
  const later = place instanceof ExportPlace || !place.hasPredictionsSync()
    ? undefined
    : successorOf(place, taken);
  return versionOf(place.record) + recordsAt(later, taken);
}

/** A stamp would not do, because a file that was just written has none. */
function versionOf(path: string): string {
  const found = probeSync(path);
  if (found.state !== "present") return found.state;
  const { size, mtime, ino } = found.value;
  return [path, size, mtime?.getTime(), ino].join();
}

/** Returns the videos, each with its earlier task if the room still works on it or has its results. */
async function scanVideos(
  plan: BatchPlan,
  connection: RoomConnection,
  records: SeenRecords,
): Promise<readonly BatchVideo[]> {
  const { resume } = plan.description;
  const videos = await scanFiles(plan, connection, records);
  if (videos.every(({ found, earlier }) => found || !earlier) && !resume) return videos;
  // Subscribing to an interrupted batch also closes it, so include batches whose videos are all done.
  const submitted = videos.flatMap(({ found, earlier }) =>
    earlier && (resume || !found) ? { found, id: earlier.id } : []
  );
  if (submitted.length === 0 || videos.every(({ found }) => found)) return videos;
  const settled = await settledJobs(connection.options.jobsFolder);
  const ids = submitted.flatMap(({ found, id }) => found && settled.has(parentJobId(id)) ? [] : id);
  const context = await connection.open();
  if (ids.length > 0) await subscribeToJobs(ids, context, { drives: resume });
  const hasNewFiles = resume && await downloadStopped(ids, context);
  const scanned: BatchVideo[] = [];
  for (const video of hasNewFiles ? await scanFiles(plan, connection, records) : videos) {
    const { found, earlier } = video;
    const isKept = !found && earlier !== undefined &&
      await isPending(earlier.id, resume && !plan.tracking.isExportOnly, context);
    scanned.push(isKept ? video : { ...video, earlier: undefined });
  }
  return scanned;
}

/**
 * Returns the first video that can be prepared, so that a bad file does not stop the others. If none
 * can, returns the first one, whose error is then reported once.
 */
export async function firstUsable(
  videos: readonly BatchVideo[],
  plan: BatchPlan,
  signal: AbortSignal,
): Promise<BatchVideo | undefined> {
  for (const video of videos) {
    signal.throwIfAborted();
    try {
      await using _job = await prepareInput(plan, video.file);
      return video;
    } catch (error) {
      if (!(error instanceof UsageError) || error.kind !== "bad_input") throw error;
    }
  }
  return videos[0];
}

async function scanFiles(
  plan: BatchPlan,
  { store, options }: RoomConnection,
  records: SeenRecords,
): Promise<BatchVideo[]> {
  const { description, files, subfolders, context } = plan;
  const { room, signal } = options;
  const { isExportOnly } = plan.tracking;
  const stems = (isExportOnly ? exportStems : resultStems)(files, description.output, subfolders);
  const destinations = new Set(stems.map((stem) => dirname(stem)));
  const submissions = await store.submissionsWhere(
    ({ folders }) => folders.some((folder) => destinations.has(folder)),
    context.tell,
  );
  const submitted = new Map(
    submissions.toReversed()
      .filter(({ room_id }) => room_id === room.roomId)
      .flatMap(({ tasks }) => tasks.map((task) => [task.stem, task])),
  );
  const exportPlaces = isExportOnly
    ? files.map((file, at) => new ExportPlace(file, stems[at]))
    : [];
  await using study = new StudyState(store.predictions, {
    exportPlaces,
    findsVideos: !isExportOnly,
  });
  const superseded = isExportOnly
    ? await supersededFiles(files, description.files, study)
    : undefined;
  if (isExportOnly) {
    (await partialStudyWarnings(description.files, study)).forEach((warning) =>
      context.tell(warning)
    );
  }
  const taken = new Set(stems);
  const skipped = new Set(description.skip);
  const inputs = new FileSet([...files, ...description.files]);
  const usual = files.map((file, at) => exportPlaces[at] ?? new VideoPlace(stems[at] ?? file));
  // This comes before the study is read, so that no results can arrive unseen in between.
  files.forEach((file, at) => records.add(file, () => recordsAt(usual[at], taken)));
  await using finished = new FinishedVideos(plan, study, options);
  const scanned: BatchVideo[] = [];
  const outdated = new Map<BatchVideo, OutdatedPredictions>();
  const elsewhere = new Map<string, string>();
  const report = (progress: string) => {
    context.tell(`Looking for predictions: ${progress}`);
    store.predictions.save();
  };
  for await (const [index, file] of withScanProgress(files, signal, report)) {
    const named = usual[index] ?? new VideoPlace(file);
    const corrected = superseded?.get(named.predictions);
    if (corrected !== undefined) {
      context.tell(
        `Skipping ${file}, because ${basename(corrected)} is the same video with corrections.`,
      );
      continue;
    }
    const input = isExportOnly ? undefined : inputs.find(named.predictions);
    if (input !== undefined) {
      throw new UsageError(
        `The predictions for ${file} would replace the input ${input}. Choose another --output.`,
      );
    }
    if (skipped.has(named.stem)) continue;
    // A misnamed video fails when its turn comes.
    const { size: bytes, isFile } = isMisnamed(file)
      ? { size: 0, isFile: false }
      : Deno.statSync(file);
    const standing = await finished.standingOf(file, named, isFile && isVideoInput(file));
    const { found } = standing;
    if (standing.elsewhere !== undefined) elsewhere.set(file, standing.elsewhere);
    const trackings = description.replace && !found ? standing.trackings ?? [] : [];
    const place = found || isExportOnly
      ? standing.place
      : freePlace(standing.place, trackings, taken);
    if (standing.elsewhere !== undefined || skipped.has(place.stem)) continue;
    const last = submitted.get(place.stem);
    const earlier = last && replacesAll(last, trackings) ? last : undefined;
    const video = { file, subfolder: subfolders?.[index], bytes, place, earlier, found, trackings };
    scanned.push(video);
    if (standing.outdated) outdated.set(video, standing.outdated);
  }
  if (outdated.size > 0 && !description.replace) {
    const jobs = await store.summaries(context.tell);
    throw outdatedRefusal(outdated, (id) => {
      const training = jobs.get(id);
      return training && { run_name: training.runName };
    });
  }
  requireTaskCount(scanned.filter(({ found }) => !found).length);
  if (description.resume) tellKept(finished.edited, elsewhere, context.tell);
  else if (elsewhere.size > 0) throw takenOverRefusal(elsewhere);
  if (!description.resume || isExportOnly) return scanned;
  const stopped = await partialRecordsOf(scanned.map(({ place }) => place.stem));
  return scanned.map((video) => ({ ...video, stopped: stopped.get(video.place.stem) }));
}

/** Returns the next place of a video that is not the usual place of another. */
function successorOf(place: VideoPlace, taken: ReadonlySet<string>): VideoPlace {
  const next = place.successor;
  return taken.has(next.stem) ? successorOf(next, taken) : next;
}

/** Predictions that `--replace` does not set aside keep their name. */
function freePlace(
  place: VideoPlace,
  trackings: readonly Tracking[],
  taken: ReadonlySet<string>,
): VideoPlace {
  const isFreed = trackings.some((one) => one.replaceable && one.predictions === place.predictions);
  if (isFreed || !place.hasPredictionsSync()) return place;
  return freePlace(successorOf(place, taken), trackings, taken);
}

function tellKept(
  edited: readonly string[],
  elsewhere: ReadonlyMap<string, string>,
  tell: NoteListener,
): void {
  if (edited.length > 1) {
    const names = someNames(edited.map(shownPath));
    tell(`Keeping ${edited.length} files that were edited after their download: ${names}`);
  }
  for (const file of edited) {
    const kind = edited.length > 1 ? "detail" : undefined;
    tell(`Keeping ${file}, which was edited after it was downloaded`, kind);
  }
  if (elsewhere.size > 0) tell(`Skipping ${alreadyTracked(elsewhere)}.`);
}

function takenOverRefusal(elsewhere: ReadonlyMap<string, string>): UsageError {
  return new UsageError(
    `This batch has ${alreadyTracked(elsewhere)}. Add --resume to track only the rest, or ` +
      "--replace to track all.",
  );
}

function alreadyTracked(elsewhere: ReadonlyMap<string, string>): string {
  const [[video, file] = ["", ""]] = elsewhere;
  return `${count(elsewhere.size, "video")} that the study has poses of, such as ${
    shownPath(video)
  } in ${shownPath(file)}`;
}

function requireTaskCount(open: number): void {
  if (open <= TASKS_MAX) return;
  throw badInput(
    `${open} files have no predictions yet, but one command tracks at most ${TASKS_MAX} files. Name fewer at a time.`,
  );
}

/**
 * Returns whether the room still works on a task, or has its results.
 *
 * @param countsDownloaded Whether to count results that were already downloaded, perhaps to another
 *   computer.
 */
async function isPending(
  id: JobId,
  countsDownloaded: boolean,
  context: JobContext,
): Promise<boolean> {
  const { keeper, options: { signal } } = context;
  const [task] = knownTasks(id, keeper);
  if (task === undefined) return false;
  const state = taskState(task);
  if (state === "failed" || state === "cancelled") return false;
  if (wasStopped([task]) && fetchedRun(task.record) !== undefined) return false;
  if (state !== "succeeded") return true;
  if (isClosedTask(task) && !countsDownloaded) return false;
  const sources = sourcesOf(task, keeper);
  const isKept = ({ worker }: RunSource) => keepersOf(task).includes(worker);
  if (!isClosedTask(task) && sources.some(isKept)) return true;
  // No keeper holds the results, so ask the workers that had them.
  for (const { run, worker } of sources) {
    const cursor = { runId: keeper.store.runId(id, run), sequence: 0 };
    try {
      const end = await readRunLog(worker, cursor, keeper, {
        follow: false,
        signal,
        take: () => true,
      });
      if (["job_done", "caught_up", "paused"].includes(end.type)) return true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }
  return false;
}

function requireNewBatch(videos: readonly BatchVideo[]): readonly BatchVideo[] {
  const done = videos.filter(({ found }) => found !== undefined).length;
  const running = videos.filter(({ found, earlier }) => !found && earlier).length;
  if (done + running === 0) return videos;
  throw new UsageError(
    `This batch was already started (${done} of ${count(videos.length, "video")} done, ` +
      `${running} running). Add --resume to track only the rest, or choose another --output.`,
  );
}
