/** Finds the videos of a batch that already have predictions or a task, before it is submitted. */

import { basename, dirname, resolve } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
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
import type { JobContext, RoomConnection } from "../connection/job_context.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import { type Destination, findEarlierTrackings } from "../follow/earlier_trackings.ts";
import { ExportPlace } from "../local/export_place.ts";
import { VideoPlace } from "../local/video_place.ts";
import { StudyState } from "../study/study_state.ts";
import { knownTasks, subscribeToJobs } from "../tasks/job_tasks.ts";
import { readRunLog } from "../tasks/run_log.ts";
import { partialStudyWarnings, supersededFiles } from "./current_exports.ts";
import { checkFinished, type FinishedVideo } from "./finished_videos.ts";
import { outdatedRefusal, replacesAll } from "./replacement_plan.ts";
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

/** Remembers each video's provenance record as the scan saw it. Every download writes a new one. */
class SeenRecords {
  readonly #seen = new Map<string, { readonly find: () => string; readonly version: string }>();

  /** @param find Returns the record's path, which changes if results arrive beside proofread ones. */
  add(video: string, find: () => string): void {
    this.#seen.set(video, { find, version: versionOf(find()) });
  }

  hasChanged(video: string): boolean {
    const seen = this.#seen.get(video);
    return seen !== undefined && versionOf(seen.find()) !== seen.version;
  }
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
  await using study = new StudyState(store.predictions, { exportPlaces });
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
  const videos: (Omit<BatchVideo, "found"> & FinishedVideo)[] = [];
  const finished: FinishedVideo[] = [];
  const report = (progress: string) => context.tell(`Looking for predictions: ${progress}`);
  for await (const [index, file] of withScanProgress(files, signal, report)) {
    const findPlace = () =>
      exportPlaces[index] ?? latestPlace(new VideoPlace(stems[index] ?? file), taken);
    records.add(file, () => findPlace().record);
    const place = findPlace();
    if (skipped.has(place.stem)) continue;
    const { predictions } = place;
    const corrected = superseded?.get(predictions);
    if (corrected !== undefined) {
      context.tell(
        `Skipping ${file}, because ${basename(corrected)} is the same video with corrections.`,
      );
      continue;
    }
    const input = isExportOnly ? undefined : inputs.find(predictions);
    if (input !== undefined) {
      throw new UsageError(
        `The predictions for ${file} would replace the input ${input}. Choose another --output.`,
      );
    }
    const earlier = submitted.get(place.stem);
    // A misnamed video fails when its turn comes.
    const { size: bytes, isFile } = isMisnamed(file)
      ? { size: 0, isFile: false }
      : Deno.statSync(file);
    const video = { file, isFile, subfolder: subfolders?.[index], bytes, place, earlier };
    videos.push(video);
    if (isExportOnly ? pathExistsSync(place.record) : place.hasPredictionsSync()) {
      finished.push(video);
    }
  }
  requireTaskCount(videos.length - finished.length);
  const known = store.predictions;
  const { counts, outdated } = await checkFinished(finished, plan, { known, study, options });
  if (outdated.size > 0 && !description.replace) {
    const jobs = await store.summaries(context.tell);
    throw outdatedRefusal(outdated, (id) => {
      const training = jobs.get(id);
      return training && { run_name: training.runName };
    });
  }
  requireTaskCount(videos.length - counts.size);
  const open = description.replace ? videos.filter((video) => !counts.has(video)) : [];
  const trackingsByVideo = await findEarlierTrackings(destinationsOf(open, plan), known, signal);
  const scanned = videos.map((video): BatchVideo => {
    const found = counts.get(video);
    const trackings = found ? [] : trackingsByVideo.get(resolve(video.file)) ?? [];
    const isOccupied = outdated.has(video) &&
      !trackings.some((one) =>
        one.type === "untouched" && one.predictions === video.place.predictions
      );
    const place = isOccupied ? successorOf(video.place, taken) : video.place;
    const last = isOccupied ? submitted.get(place.stem) : video.earlier;
    const earlier = last && replacesAll(last, trackings) ? last : undefined;
    return { ...video, place, earlier, found, trackings };
  });
  if (!description.resume || isExportOnly) return scanned;
  const stopped = await partialRecordsOf(scanned.map(({ place }) => place.stem));
  return scanned.map((video) => ({ ...video, stopped: stopped.get(video.place.stem) }));
}

/** Returns the next place of a video that is not the usual place of another. */
function successorOf(place: VideoPlace, taken: ReadonlySet<string>): VideoPlace {
  const next = place.successor;
  return taken.has(next.stem) ? successorOf(next, taken) : next;
}

/** A proofread video that was tracked again has its newest predictions under another name. */
function latestPlace(place: VideoPlace, taken: ReadonlySet<string>): VideoPlace {
  const next = successorOf(place, taken);
  return next.hasPredictionsSync() ? latestPlace(next, taken) : place;
}

function destinationsOf(
  videos: readonly FinishedVideo[],
  { description }: BatchPlan,
): Destination[] {
  const { output } = description;
  const folders = new Set(
    videos.map(({ place }) => output ? resolve(output) : dirname(place.stem)),
  );
  return [...folders].map((folder) => ({ folder, parent: output ? undefined : dirname(folder) }));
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
