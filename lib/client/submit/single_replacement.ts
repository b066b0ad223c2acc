/** Prepares `track --replace` for one video, and recognizes a command that was only repeated. */

import { dirname, parse, resolve } from "node:path";
import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import type { NoteListener } from "../../base/note.ts";
import { UsageError } from "../../base/usage_error.ts";
import { wasStopped } from "../../keeper/core/job_summary.ts";
import { shownPath } from "../../os/shown_path.ts";
import { type JobRequest, packagePlace } from "../../remote/run/job_request.ts";
import { RequestComparison } from "../../remote/run/request_info.ts";
import { requireEmpty } from "../../results/safe_move.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import { taskOf } from "../study/core/job_record.ts";
import type { Tracking } from "../study/core/trackings.ts";
import { StudyState } from "../study/study_state.ts";
import { findTrackings } from "../study/tracking/video_trackings.ts";
import { subscribeToJobs } from "../tasks/job_tasks.ts";
import type { Submission } from "../../results/submission_record.ts";
import { lastSingleSubmission } from "./stopped_predictions.ts";

const replacingSchema = z.object({ replace: z.literal(true) });

/** The request of a video that is tracked again. */
export interface SingleReplacement {
  readonly request: JobRequest;
  readonly trackings?: readonly Tracking[];
  /** The job or the finished task that the same command has submitted before. */
  readonly continues?: JobId;
}

/** The task that the same command has submitted before. */
interface RepeatedTask {
  readonly jobId: JobId;
  readonly taskId: JobId;
  /** Whether its results are still to come. */
  readonly isPending: boolean;
}

/**
 * @param isResumed Whether the output folder may have partial results.
 * @throws {UsageError} If another job still tracks the video, or the repeated command's results were edited.
 * @throws {Failure} If the output folder has only other files.
 */
export async function prepareReplacement(
  given: JobRequest,
  connection: RoomConnection,
  { isResumed, tell }: { readonly isResumed: boolean; readonly tell: NoteListener },
): Promise<SingleReplacement> {
  const { store } = connection;
  const video = packagePlace(given);
  const folder = resolve(given.outputFolder);
  const hasOwnFolder = given.layout === undefined;
  const stem = resolve(folder, hasOwnFolder ? "" : "predictions", parse(video).name);
  // The earlier results stay in the folder until the new ones arrive, so it is not the job's own.
  const request = { ...given, layout: given.layout ?? [{ from: "", to: "" }] };
  // The job's state comes first. A scan before it could miss results that arrive in between.
  const last = await lastSingleSubmission(video, connection, tell);
  const repeated = last && await repeatedTask(last, request, connection);
  if (repeated?.isPending) return { request, continues: repeated.jobId };
  await using study = new StudyState(store.predictions, { findsVideos: true });
  const output = hasOwnFolder ? folder : undefined;
  const { all: trackings } = await findTrackings(study, video, { stem, output });
  const own = trackings.find(({ job }) => job && taskOf(job) === repeated?.taskId);
  if (repeated !== undefined && own !== undefined) {
    const { taskId } = repeated;
    if (await store.tasks.results(taskId) !== undefined) return { request, continues: taskId };
    throw new UsageError(
      `${
        shownPath(video)
      } was already tracked with this model and these options. Its predictions ` +
        `are in ${shownPath(own.predictions)}. To track it once more, remove --replace.`,
    );
  }
  const hasEarlier = trackings.some(({ predictions }) => dirname(predictions) === folder);
  if (hasOwnFolder && !hasEarlier && !isResumed) await requireEmpty(folder);
  return { request, trackings };
}

/**
 * Returns the last job's task if the same command has submitted it, unless it failed or was stopped.
 *
 * @throws {UsageError} If another command has submitted it, and its results have not arrived.
 */
async function repeatedTask(
  last: Submission,
  request: JobRequest,
  connection: RoomConnection,
): Promise<RepeatedTask | undefined> {
  // The last task of a job in shards is their merge.
  const entry = last.tasks.at(-1);
  if (entry === undefined) return undefined;
  const { store } = connection;
  const context = await connection.open();
  await subscribeToJobs([last.job_id], context);
  const place = await store.target(entry.id, undefined);
  const { task, state, download } = await store.tasks.read(entry.id, {
    place,
    keeper: context.keeper,
  });
  if (state === "failed" || state === "cancelled" || task && wasStopped([task])) return undefined;
  const isRepeated = replacingSchema.safeParse(last.description).success &&
    entry.output_folder === resolve(request.outputFolder) && entry.request_facts !== undefined &&
    !await new RequestComparison().difference(entry.request_facts, request.original ?? request);
  const isPending = state === "queued" || state === "running" || download === "due" ||
    download === "partial";
  if (isRepeated) return { jobId: last.job_id, taskId: entry.id, isPending };
  if (!isPending) return undefined;
  const video = shownPath(entry.package);
  throw new UsageError(
    `The predictions of ${last.job_id} for ${video} have not arrived yet, so they cannot be replaced. ` +
      `Run \`sleap-rtc follow ${last.job_id}\` or cancel that job, and repeat this command.`,
  );
}
