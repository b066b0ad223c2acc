/** Builds the description of a job that repeats an earlier one. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { modelTypes } from "../../results/provenance.ts";
import { requireEmpty } from "../../results/safe_move.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { type JobDescription, parseDescription } from "../../planning/job_description.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import { VideoPlace } from "../local/video_place.ts";
import { isJobOf, subscribedJobs } from "../tasks/job_listing.ts";
import { subscribeToJobs } from "../tasks/job_tasks.ts";
import { findModel } from "../view/job_models.ts";
import type { Submission } from "../../results/submission_record.ts";
import type { TaskView } from "../view/task_view.ts";

/** What to repeat, and where the results go. */
export interface RerunOptions {
  /** Repeats only what has failed, was cancelled, or was never submitted. */
  readonly failed?: boolean | undefined;
  /** Trains only these models of a pair, each by its name or number. */
  readonly models?: readonly string[] | undefined;
  readonly output?: string | undefined;
}

/**
 * Returns a description that reruns a job on the current version of its inputs.
 *
 * @throws {UsageError} If this computer has no description of it, or there is nothing to repeat.
 * @throws {Failure} If the room is unreachable.
 */
export async function rerunDescription(
  room: RoomConnection,
  id: JobId,
  { failed = false, models = [], output }: RerunOptions = {},
): Promise<JobDescription> {
  const jobId = parentJobId(id);
  if (jobId !== jobOfRunId(id)) {
    throw new UsageError(
      `${id} is one of several tasks. Run \`sleap-rtc rerun ${jobId} --failed\` instead.`,
    );
  }
  const submission = await room.store.submission(jobId);
  if (submission?.description === undefined) {
    const why = submission !== undefined
      ? "it was not submitted with train, track or run"
      : (await room.store.tasks.read(jobId)).run === undefined
      ? "it was not submitted from this computer"
      : "it is from an earlier release or another computer, or its options have expired";
    throw new UsageError(`Cannot rerun ${jobId}: ${why}. Repeat the original command instead.`);
  }
  const description = withOnlyModels(parseDescription(submission.description), models, submission);
  const context = await room.open();
  await subscribeToJobs([jobId], context);
  const [job] = await subscribedJobs(context, isJobOf(jobId));
  const tasks = job?.tasks ?? [];
  if (description.kind === "track" && submission.is_batch) {
    if (failed && output !== undefined) {
      throw new UsageError("--failed saves to the batch's own folder. Remove --output.");
    }
    if (failed) {
      const skipped = skippedVideos(submission, tasks);
      if (skipped.length === job?.counts?.total) {
        throw new UsageError(`${jobId} has no failed videos. Remove --failed to rerun all.`);
      }
      return { ...description, resume: true, skip: [...description.skip ?? [], ...skipped] };
    }
    const anew = { ...description, resume: false, replace: false };
    if (output !== undefined) return { ...anew, output };
    if (submission.tasks[0]?.is_export) return description;
    if (!tasks.some(isPending) && !await hasPredictions(submission)) return description;
    if (description.output === undefined) {
      throw new UsageError(
        `${jobId} has saved predictions next to its videos, or still will. ` +
          "Add --failed to track only the rest, or choose a new folder with --output.",
      );
    }
    return { ...anew, output: await freeFolder(description.output, room) };
  }
  if (failed && job !== undefined && !isRepeatable(job)) {
    throw new UsageError(`${jobId} has not failed (${job.state}). Remove --failed to rerun it.`);
  }
  const isReplacing = description.kind === "track" && description.replace;
  // A replacement without results has yet to take the place of the earlier predictions.
  const hasNoResults = job?.state === "failed" || job?.state === "cancelled";
  if (isReplacing && hasNoResults && output === undefined) return { ...description, resume: false };
  const anew = description.kind === "track"
    ? { ...description, resume: false, replace: false }
    : description;
  if (output !== undefined) return { ...anew, output };
  if (anew.output === undefined) return anew;
  const done = tasks.some(isPending) ? undefined : jobId;
  return { ...anew, output: await freeFolder(anew.output, room, done) };
}

function withOnlyModels(
  description: JobDescription,
  models: readonly string[],
  { job_id, tasks }: Submission,
): JobDescription {
  if (models.length === 0) return description;
  if (description.kind !== "train" || description.sweep.length > 0) {
    throw new UsageError(
      `--model chooses among the models of a pair, which ${job_id} is not. Remove it.`,
    );
  }
  const types = modelTypes(tasks[0]?.request_facts);
  const chosen = new Set(models.map((text) => findModel(text, types, job_id)));
  if (chosen.size === types.length) return description;
  const onlyModels = [...types.keys()].filter((index) => chosen.has(index))
    .map((index) => description.onlyModels?.[index] ?? index);
  // A prediction needs all models.
  return { ...description, onlyModels, predict: false };
}

/** Returns the result stems of the videos that have succeeded or are unfinished. */
function skippedVideos({ tasks: entries }: Submission, tasks: readonly TaskView[]): string[] {
  const kept = new Set(tasks.filter((task) => !isRepeatable(task)).map(({ jobId }) => jobId));
  return entries.flatMap(({ id, stem }) => kept.has(id) && stem !== undefined ? stem : []);
}

function isRepeatable({ state, isPartial }: Pick<TaskView, "state" | "isPartial">): boolean {
  return state === "failed" || state === "cancelled" || state === "unknown" || isPartial === true;
}

/** Returns whether results may still arrive at the task's destination. */
function isPending(task: TaskView): boolean {
  return task.state !== "failed" && task.state !== "cancelled" && task.isDownloaded !== true;
}

async function hasPredictions({ tasks }: Submission): Promise<boolean> {
  for (const { stem } of tasks) {
    if (stem !== undefined && await new VideoPlace(stem).isFilled()) return true;
  }
  return false;
}

/**
 * Returns the first of `folder`, `folder-2`, … that is empty and is the output of no job except
 * `done`.
 */
async function freeFolder(folder: string, room: RoomConnection, done?: JobId): Promise<string> {
  const submissions = await room.store.submissions((note) => room.options.log.write("info", note));
  const chosen = new Set(
    submissions.filter(({ job_id }) => job_id !== done).map(({ description }) =>
      description instanceof Object && "output" in description ? description.output : undefined
    ),
  );
  for (let number = 1;; number++) {
    const candidate = number === 1 ? folder : `${folder}-${number}`;
    try {
      await requireEmpty(candidate);
      if (!chosen.has(candidate)) return candidate;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }
}
