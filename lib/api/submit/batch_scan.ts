/** Finds the videos of a batch that already have predictions or a task, before it is submitted. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { count } from "../../base/text/amount.ts";
import { UsageError } from "../../base/usage_error.ts";
import { type RunSource, sourcesOf } from "../../keeper/core/run_sources.ts";
import { isClosedTask, keepersOf, taskState } from "../../keeper/core/task_record.ts";
import { FileSet } from "../../os/disk/file_set.ts";
import { isMisnamed } from "../../os/misnamed_file.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { isOldJob, oldBatchEntry } from "../compat/old_jobs.ts";
import type { JobContext, RoomConnection } from "../connection/job_context.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import { EarlierPredictions } from "../requests/earlier_predictions.ts";
import { type BatchPlan, buildRequest, prepareInput } from "../requests/job_plan.ts";
import { resultStems } from "../requests/result_stems.ts";
import { VideoPlace } from "../local/video_place.ts";
import { findTasks, knownTasks, subscribeToJobs } from "../tasks/job_tasks.ts";
import { readRunLog } from "../tasks/run_log.ts";

/**
 * Returns the videos of a batch. Joins the room only if some were submitted before.
 *
 * @throws {UsageError} If a result would replace an input, existing predictions are another job's,
 *   or the batch would repeat work without `resume`.
 */
export async function scanBatch(
  plan: BatchPlan,
  connection: RoomConnection,
): Promise<readonly BatchVideo[]> {
  const { resume } = plan.description;
  const videos = await scanFiles(plan, connection);
  if (videos.every(({ found, earlier }) => found || !earlier) && !resume) {
    return requireNewBatch(videos);
  }
  // Subscribing to an interrupted batch also closes it, so include batches whose videos are all done.
  const ids = videos.flatMap(({ found, earlier }) =>
    earlier && (resume || !found) ? earlier.id : []
  );
  if (ids.length === 0 || videos.every(({ found }) => found)) return videos;
  const context = await connection.open();
  await subscribeToJobs(ids, context, { drives: resume });
  const scanned: BatchVideo[] = [];
  for (const video of videos) {
    const { found, earlier } = video;
    const isKept = !found && earlier !== undefined && await isPending(earlier.id, resume, context);
    scanned.push(isKept ? video : { ...video, earlier: undefined });
  }
  return resume ? scanned : requireNewBatch(scanned);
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
  { description, files, subfolders, tracking, context }: BatchPlan,
  { store, options: { room, signal } }: RoomConnection,
): Promise<BatchVideo[]> {
  const runs = (await store.tasks.followed(context.tell)).map(({ run }) => run).toReversed();
  const lastRuns = new Map(runs.map((run) => [run.output_folder, run]));
  const submitted = new Map(
    (await store.submissions(context.tell)).toReversed()
      .filter(({ room_id }) => room_id === room.roomId)
      .flatMap(({ tasks }) => tasks.map((task) => [task.stem, task])),
  );
  const stems = resultStems(files, description.output, subfolders);
  const skipped = new Set(description.skip);
  const inputs = new FileSet([...files, ...description.files]);
  await using earlierPredictions = new EarlierPredictions();
  const videos: BatchVideo[] = [];
  for (const [index, file] of files.entries()) {
    signal.throwIfAborted();
    const place = new VideoPlace(stems[index] ?? file);
    if (skipped.has(place.stem)) continue;
    const { predictions, folder: outputFolder } = place;
    const input = inputs.find(predictions);
    if (input !== undefined) {
      throw new UsageError(
        `The predictions for ${file} would replace the input ${input}. Choose another --output.`,
      );
    }
    const run = submitted.has(place.stem) ? undefined : lastRuns.get(outputFolder);
    const earlier = submitted.get(place.stem) ??
      (run?.room_id === room.roomId ? oldBatchEntry(run) : undefined);
    // A misnamed video fails when its turn comes.
    const bytes = isMisnamed(file) ? 0 : (await Deno.stat(file)).size;
    let found: PredictionCount | undefined;
    if (await place.isFilled()) {
      found = await earlierPredictions.count(predictions);
      await using job = await prepareInput({ tracking, context }, file);
      const request = buildRequest(description, job, { ...context, outputFolder });
      const warning = await earlierPredictions.verify(predictions, request, run);
      if (warning !== undefined && description.resume) context.tell(warning);
    }
    videos.push({ file, subfolder: subfolders?.[index], bytes, place, found, earlier });
  }
  return videos;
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
  const [task] = id === parentJobId(id) ? await findTasks(id, context) : knownTasks(id, keeper);
  if (task === undefined) return false;
  const state = taskState(task);
  if (state === "failed" || state === "cancelled") return false;
  if (state !== "succeeded" && !isOldJob(task)) return true;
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
