/** Lets `track --resume` complete the partial results of a prediction that was stopped or has failed. */

import { basename, dirname, join, parse } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import type { NoteListener } from "../../base/note.ts";
import { UsageError } from "../../base/usage_error.ts";
import { wasStopped } from "../../keeper/core/job_summary.ts";
import { fetchedRun, type Task, taskState } from "../../keeper/core/task_record.ts";
import { hasFilesAt, requireEmpty } from "../../results/safe_move.ts";
import { type JobRequest, type OriginalJob, packagePlace } from "../../remote/run/job_request.ts";
import { type Provenance, readProvenance } from "../../results/provenance.ts";
import { RequestComparison } from "../../remote/run/request_info.ts";
import { namesIn } from "../../os/folder_content.ts";
import { shownPath } from "../../os/shown_path.ts";
import { STOPPED_FRAMES_PATH } from "../../protocol/job/checkpoint.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import {
  isFramesCheckpoint,
  isUnfinishedPoses,
  PARTIAL_PREFIX,
  PROVENANCE_NAME,
  UNTRACKED_NAME,
} from "../../sleap/runner/result_files.ts";
import type { JobContext, RoomConnection } from "../connection/job_context.ts";
import { followJob } from "../follow/following.ts";
import type { ResultTarget } from "../local/local_tasks.ts";
import { findTasks, knownTasks, subscribeToJobs } from "../tasks/job_tasks.ts";
import { unfinished } from "../tasks/task_traits.ts";
import type { Submission } from "../../results/submission_record.ts";

/** The downloaded results of such a prediction. */
interface StoppedResults {
  readonly path: string;
  readonly record: Provenance;
}

/** Returns whether a name is that of the record beside partial results. A job may have left only its frames. */
function isPartialRecord(name: string): boolean {
  const ending = `.${PROVENANCE_NAME}`;
  const result = name.slice(0, -ending.length);
  return name.endsWith(ending) && (isUnfinishedPoses(result) || isFramesCheckpoint(result));
}

/** Returns the records of each video's partial results in a batch, by the stem of its results. */
export async function partialRecordsOf(stems: readonly string[]): Promise<Map<string, string[]>> {
  const found = new Map<string, string[]>();
  for (const [folder, own] of Map.groupBy(stems, (stem) => dirname(stem))) {
    const names = (await namesIn(folder)).filter(isPartialRecord);
    for (const stem of names.length > 0 ? own : []) {
      const starts = [PARTIAL_PREFIX, parse(UNTRACKED_NAME).name]
        .map((start) => `${basename(stem)}.${start}`);
      const records = names.filter((name) => starts.some((start) => name.startsWith(start)));
      found.set(stem, records.map((name) => join(folder, name)));
    }
  }
  return found;
}

/** Downloads what those tasks of batches have left that were stopped or have failed. Returns whether there were any. */
export async function downloadStopped(
  ids: readonly JobId[],
  context: JobContext,
): Promise<boolean> {
  const stopped = ids.filter((id) => awaitsDownload(knownTasks(id, context.keeper)));
  for (const [jobId, taskIds] of Map.groupBy(stopped, parentJobId)) {
    await followJob(jobId, context, { taskIds, isFetchOnly: true, watch() {} });
  }
  return stopped.length > 0;
}

/** The last task of a job in shards is their merge. */
function awaitsDownload(tasks: readonly Task[]): boolean {
  const last = tasks.at(-1);
  if (last === undefined || fetchedRun(last.record) !== undefined) return false;
  return wasStopped([last]) || hasFailedRun(last);
}

function hasFailedRun(task: Task): boolean {
  return taskState(task) === "failed" && task.record.runs.length > 0;
}

/**
 * Returns the request that completes the stopped prediction of a single input. If its results are not
 * here yet, they are downloaded first.
 *
 * @throws {UsageError} If no prediction of that input was stopped, or it differs from this one.
 */
export async function resumeSingle(
  request: JobRequest,
  connection: RoomConnection,
  tell: NoteListener,
): Promise<JobRequest> {
  const input = packagePlace(request);
  const earlier = await lastSubmission(input, connection, tell);
  const records = new Set<string>();
  for (const { outputFolder, layout } of earlier ? [request, earlier] : [request]) {
    const folder = dirname(join(outputFolder, `${layout?.[0]?.to ?? ""}name`));
    for (const name of await namesIn(folder)) {
      if (name === PROVENANCE_NAME || isPartialRecord(name)) records.add(join(folder, name));
    }
  }
  const resumed = await withStoppedFrames(request, [...records], { tell });
  if (resumed.completes === undefined) {
    throw new UsageError(
      `--resume continues a batch or a stopped prediction, but ${
        shownPath(input)
      } has no partial ` +
        "results. To return to its job, run `sleap-rtc follow`. To start a new one, remove --resume.",
    );
  }
  // A job's own folder must be empty, but this one joins the partial results in theirs.
  const isOwnFolder = resumed.completes.record === join(request.outputFolder, PROVENANCE_NAME) ||
    (request.layout === undefined && dirname(resumed.completes.record) === request.outputFolder);
  if (isOwnFolder) return { ...resumed, layout: [{ from: "", to: "" }] };
  if (request.layout === undefined) await requireEmpty(request.outputFolder);
  return resumed;
}

/** Returns this computer's last job on one input. */
export async function lastSingleSubmission(
  input: string,
  { store, options: { room } }: RoomConnection,
  tell: NoteListener,
): Promise<Submission | undefined> {
  return (await store.submissions(tell)).find(({ room_id, is_batch, tasks }) =>
    room_id === room.roomId && !is_batch && tasks[0]?.package === input
  );
}

/** Returns where this computer's last job on one input saves its results. */
async function lastSubmission(
  input: string,
  connection: RoomConnection,
  tell: NoteListener,
): Promise<ResultTarget | undefined> {
  const submission = await lastSingleSubmission(input, connection, tell);
  if (submission === undefined) return undefined;
  const { job_id: id } = submission;
  const context = await connection.open();
  await subscribeToJobs([id], context);
  const tasks = await findTasks(id, context);
  if (unfinished(tasks).length > 0) {
    throw new UsageError(
      `${id} has not ended yet. To return to it, run \`sleap-rtc follow ${id}\`.`,
    );
  }
  try {
    if (awaitsDownload(tasks)) await followJob(id, context, { isFetchOnly: true, watch() {} });
  } catch (error) {
    // The worker refuses a download if the failed job has left no files.
    const isEmpty = error instanceof Failure && error.kind === "job_refused";
    if (!isEmpty || !tasks.some(hasFailedRun)) throw error;
  }
  return await connection.store.target(id, undefined);
}

/**
 * Adds the frames of the newest of these partial results that the request completes. The worker gets
 * them beside the request's own inputs, so they are not part of the new results' provenance.
 *
 * @param records The paths of their provenance records.
 * @param mayStartOver Whether to ignore the results of another model or other options.
 * @throws {UsageError} If all those of its input were made with another model or other options.
 */
export async function withStoppedFrames(
  request: JobRequest,
  records: readonly string[],
  { tell, mayStartOver = false }: { readonly tell: NoteListener; readonly mayStartOver?: boolean },
): Promise<JobRequest> {
  const original: OriginalJob = request.original ?? request;
  const comparison = new RequestComparison();
  let mismatch: UsageError | undefined;
  for (const { path, record } of await readStopped(records)) {
    const { request: asked, results, job_id } = record;
    const options = { ...asked.options, export: sortedFormats(original.spec["export"]) };
    const difference = await comparison.difference({ ...asked, options }, original);
    const frames = results.find(({ path }) => isFramesCheckpoint(path));
    const poses = results.find(({ path }) => isUnfinishedPoses(path));
    const predictions = shownPath(join(dirname(path), (poses ?? frames)?.path ?? ""));
    if (difference !== undefined) {
      if (asked.inputs.files[0]?.path !== packagePlace(request)) continue;
      mismatch ??= new UsageError(
        `${predictions} cannot be completed: it was made ${difference.words}. ` +
          "Repeat the stopped command, or move its results away.",
      );
      continue;
    }
    const completes = { record: path, job_id };
    // Workers that could not compare their videos with the recorded ones must read them again.
    const isSameVideo = asked.worker_videos.length === 0 ||
      (asked.worker_videos_digest ?? "") === original.workerVideosDigest;
    if (frames === undefined || !isSameVideo || !await hasFilesAt(dirname(path), [frames])) {
      tell(`The frames of ${predictions} cannot be reused, so its job starts over.`);
      return { ...request, completes };
    }
    tell(`Completing ${predictions}`);
    const sent = { path: STOPPED_FRAMES_PATH, local: join(dirname(path), frames.path) };
    return { ...request, original, completes, others: [...request.others ?? [], sent] };
  }
  if (mismatch !== undefined && !mayStartOver) throw mismatch;
  return request;
}

/** Newest first. */
async function readStopped(paths: readonly string[]): Promise<StoppedResults[]> {
  const found: StoppedResults[] = [];
  for (const path of paths) {
    const record = await readProvenance(path);
    const hasFailed = record?.outcome === "failed" &&
      record.results.some(({ path }) => isFramesCheckpoint(path));
    if (record?.outcome === "stopped_early" || hasFailed) found.push({ path, record });
  }
  const dateOf = ({ record }: StoppedResults) => Date.parse(record.request.submitted_at);
  return found.toSorted((one, other) => dateOf(other) - dateOf(one));
}

function sortedFormats(formats: unknown): unknown {
  return Array.isArray(formats) ? formats.toSorted() : formats;
}
