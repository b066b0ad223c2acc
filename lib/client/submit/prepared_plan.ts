/**
 * Completes a plan with information from the room: which videos to send, and which work is already
 * done.
 */

import { basename } from "node:path";
import { type NoteListener, tellAll } from "../../base/note.ts";
import { count } from "../../text/amount.ts";
import { SECOND_MS } from "../../base/time.ts";
import { inputFiles, type JobRequest } from "../../remote/run/job_request.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import { chooseSnapshots, isEditable } from "../../files/core/snapshot.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import type { PreparedJob, SentJob } from "../../planning/input_option.ts";
import type { JobDescription, JobOptions } from "../../planning/job_description.ts";
import { withTrainerNeed } from "../../planning/job_need.ts";
import {
  type BatchPlan,
  buildRequest,
  failoverMsOf,
  type JobPlan,
  type PlanContext,
  prepareInput,
  type RequestPlace,
} from "../../planning/job_plan.ts";
import { lowSpaceWarning } from "../../planning/result_place.ts";
import { retrackingWarnings } from "../../planning/retracking_warnings.ts";
import { totalBytes } from "../../sleap/labels/fingerprint.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import { lockBatch } from "./batch_lock.ts";
import { firstUsable, scanBatch } from "./batch_scan.ts";
import {
  askKeeperSpace,
  type BatchSize,
  batchSizeText,
  keepingNote,
  measureBatch,
} from "./batch_size.ts";
import { replacementNotes } from "../study/tracking/replacement_plan.ts";
import { prepareReplacement, type SingleReplacement } from "./single_replacement.ts";
import { resumeSingle, withStoppedFrames } from "./stopped_predictions.ts";
import type { SubmissionTurn } from "./repeated_command.ts";
import { askWorkerVideoDigest } from "./worker_video_digest.ts";

/** A request, whose temporary files are removed when it is disposed of. */
export interface PreparedRequest extends AsyncDisposable {
  readonly request: JobRequest;
}

/** A job of one input. */
interface PreparedSingle extends PreparedRequest, SingleReplacement {
  /** Absent if the job cannot be run again. */
  readonly description: JobDescription | undefined;
  readonly videos?: undefined;
  /** Keeps the same command waiting until this job is recorded. */
  readonly lock?: Disposable | undefined;
}

/** A batch. The request of each video is built when its turn comes. */
interface PreparedBatch extends BatchPlan {
  readonly videos: readonly BatchVideo[];
  /** The size of the videos that need a new task, and the request of the first. */
  readonly unsubmitted: { readonly size: BatchSize; readonly request: JobRequest } | undefined;
  /** Shared by the requests, so that the models are hashed and described once. */
  readonly shared: Pick<JobRequest, "digests" | "modelDescriptions">;
  /** Keeps a second command waiting until the batch is submitted. */
  readonly lock?: Disposable;
  /** Each video has its own earlier task. */
  readonly continues?: undefined;
}

/** A plan that is ready to submit. */
export type PreparedPlan = PreparedSingle | PreparedBatch;

/** Returns a request that has no temporary files, as a plan. */
export function planOfRequest(request: JobRequest): PreparedSingle {
  return { description: undefined, request, [Symbol.asyncDispose]: () => Promise.resolve() };
}

/** How a plan is prepared. */
export interface PrepareOptions {
  readonly isDryRun?: boolean;
  /** If it repeats an open job, nothing is prepared for an upload. */
  readonly turn?: SubmissionTurn | undefined;
}

/**
 * Prepares a plan, and reports its inputs to the user.
 *
 * @throws {UsageError} If an input cannot be used, or a batch would repeat work without `resume`.
 */
export async function preparePlan(
  plan: JobPlan,
  connection: RoomConnection,
  { isDryRun = false, turn }: PrepareOptions = {},
): Promise<PreparedPlan> {
  if (plan.isBatch) {
    using locking = new DisposableStack();
    if (!isDryRun) locking.use(await lockBatch(plan, connection.options));
    const prepared = await prepareBatch(plan, await scanBatch(plan, connection), connection);
    for (const note of replacementNotes(prepared.videos, isDryRun)) plan.context.tell(note);
    const lock = locking.move();
    const dispose = () => {
      lock.dispose();
      return prepared[Symbol.asyncDispose]();
    };
    return { ...prepared, lock, [Symbol.asyncDispose]: dispose };
  }
  const { job, place, context, options, earlyDigest, description } = plan;
  const given = { ...context, earlyDigest, ...place, isDryRun };
  const repeats = turn?.repeats;
  if (repeats !== undefined) {
    context.tell(
      `The same command has already submitted ${repeats}, so it continues with that job. ` +
        "To run a second one, choose another --output.",
    );
    return { ...planOfRequest(buildRequest(options, job, given)), continues: repeats };
  }
  tellAll(job.notes, context.tell);
  for (const warning of await lowSpaceWarning(place.outputFolder)) context.tell(warning);
  if (description?.kind === "track") {
    const name = job.unpacked ? basename(job.packagePath) : job.packagePath;
    tellAll(await retrackingWarnings(job, name), context.tell);
  }
  await warnOfLinkedInputs(buildRequest(options, job, given), context.tell);
  await using made = new AsyncDisposableStack();
  const { request } = made.use(await requestWithVideos(options, job, given, connection.options));
  const isResumed = description?.kind === "track" && description.resume;
  const replacement: SingleReplacement = description?.kind === "track" && description.replace
    ? await prepareReplacement(request, connection, { isResumed, tell: context.tell })
    : { request };
  const { trackings, continues } = replacement;
  const resumed = isResumed && continues === undefined
    ? await resumeSingle(replacement.request, connection, context.tell)
    : replacement.request;
  const notes = replacementNotes([{ file: job.packagePath, trackings }], isDryRun);
  if (continues !== undefined) {
    notes.push(`The same command has already submitted ${continues}.`);
    turn?.[Symbol.dispose]();
  }
  for (const note of notes) context.tell(note);
  const kept = made.move();
  const dispose = () => kept.disposeAsync();
  return {
    ...replacement,
    request: resumed,
    description,
    lock: turn,
    [Symbol.asyncDispose]: dispose,
  };
}

/** Names the editable inputs that are too large for workers to copy from their mount. */
export async function warnOfLinkedInputs(
  request: Pick<JobRequest, "spec" | "packagePath" | "others" | "mounts" | "isFresh">,
  tell: NoteListener,
): Promise<void> {
  const { mounts, isFresh } = request;
  if (isFresh || !mounts?.labels.length) return;
  const mounted = [];
  for (const file of inputFiles(request).filter(({ path }) => isEditable(path))) {
    if (await mounts.placeOf(file.local) === undefined) continue;
    mounted.push({ ...file, bytes: await totalBytes([file.local]) });
  }
  const [largest, ...others] = chooseSnapshots(mounted).tooLarge.toReversed();
  if (largest === undefined) return;
  const more = others.length === 0 ? "" : ` or ${count(others.length, "other large input")}`;
  tell(
    `Do not change ${largest.local}${more} until the job has finished. Workers read large files ` +
      "directly from the mount. To upload a copy instead, add --no-cache.",
    "linked_input",
  );
}

/**
 * Prepares a batch whose videos are already scanned.
 *
 * @throws {UsageError} If none of them can be used.
 */
export async function prepareBatch(
  plan: BatchPlan,
  videos: readonly BatchVideo[],
  connection: RoomConnection,
): Promise<PreparedBatch> {
  const { description, context } = plan;
  const prepared = {
    ...plan,
    videos,
    unsubmitted: undefined,
    shared: { digests: new Map(), modelDescriptions: new Map() },
  };
  const open = videos.filter(({ found }) => found === undefined);
  const first = await firstUsable(open, plan, connection.options.signal);
  if (first === undefined) return prepared;
  const done = videos.length - open.length;
  const { isExportOnly } = plan.tracking;
  const rest = done === 0 ? "" : ` (${done} ${isExportOnly ? "up to date" : "already tracked"})`;
  const noun = videos.some(({ file }) => /\.slp$/i.test(file)) ? "file" : "video";
  // A bad model or option is reported before anything is sent.
  await using job = await prepareInput(plan, first.file, `${count(videos.length, noun)}${rest}`);
  tellAll(job.notes, context.tell);
  const unsubmitted = open.filter(({ earlier }) => earlier === undefined);
  if (unsubmitted.length === 0) return prepared;
  const sharedBytes = await totalBytes(job.others.map(({ local }) => local));
  const isPartial = (job.videos ?? []).some(({ isNeeded }) => isNeeded || !isExportOnly);
  const size = await measureBatch(unsubmitted, { sharedBytes, isPartial }, context.mounts);
  const hasModels = job.after === undefined && plan.modelFolders.length > 0;
  context.tell(batchSizeText(size, hasModels, isExportOnly && "file"), "detail");
  const request = buildRequest(description, job, { ...context, outputFolder: first.place.folder });
  return { ...prepared, unsubmitted: { size, request } };
}

/** Returns how long to keep reconnecting to a lost worker. A batch's video is lost only when it moves. */
export function planReattachMs(plan: PreparedPlan): number {
  if (plan.videos === undefined) return plan.request.reattachMs;
  const { description } = plan;
  return Math.max(description.reattach * SECOND_MS, failoverMsOf(description, "track") ?? 0);
}

/** Reports whether this computer must stay on for a batch's new videos. Needs a current worker list. */
export async function tellKeeping(
  plan: PreparedPlan,
  keeper: LocalKeeper,
  signal: AbortSignal,
): Promise<void> {
  if (plan.videos === undefined || plan.unsubmitted === undefined) return;
  const { size, request } = plan.unsubmitted;
  const { text, kind } = keepingNote(size, await askKeeperSpace(size, request, keeper, signal));
  plan.context.tell(text, kind);
}

/**
 * Returns the request for one input of a plan.
 *
 * @throws {UsageError} If the input cannot be used.
 */
export async function requestOfInput(
  plan: PreparedPlan,
  input: number,
  options: LinkedOptions,
  tell: NoteListener,
): Promise<PreparedRequest> {
  if (plan.videos === undefined) return planOfRequest(plan.request);
  const { description, context, videos: { [input]: video }, shared } = plan;
  if (video === undefined) throw new RangeError(`The batch has no video ${input}`);
  await using made = new AsyncDisposableStack();
  const job = made.use(await prepareInput(plan, video.file));
  job.videoNotes?.forEach((note) => tell(note, "video_lookup"));
  tellAll(await retrackingWarnings(job, video.file), tell);
  // Suppress the notes on how each input is uploaded, which would flood a large batch's output.
  const quiet = { ...context, outputFolder: video.place.folder, tell: () => {} };
  const { request } = made.use(await requestWithVideos(description, job, quiet, options));
  await warnOfLinkedInputs(request, tell);
  const resumed = await withStoppedFrames(request, video.stopped ?? [], {
    tell,
    mayStartOver: description.replace,
  });
  const kept = made.move();
  return { request: { ...resumed, ...shared }, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/**
 * Resolves the job's external videos: to a worker's mounts, or else to uploads from this computer.
 *
 * @throws {UsageError} If a video cannot be uploaded.
 */
async function requestWithVideos(
  given: JobOptions,
  prepared: PreparedJob,
  context: RequestPlace & Pick<PlanContext, "env" | "tell"> & { readonly isDryRun?: boolean },
  options: LinkedOptions,
): Promise<PreparedRequest> {
  // Only the mounts of workers that can run the job count.
  const job = await withTrainerNeed(prepared);
  const { videos = [], videoNotes = [] } = job;
  const { env, tell, isDryRun = false } = context;
  const requestFor = (sent: SentJob) => buildRequest(given, job, context, sent);
  if (videos.length === 0) return planOfRequest(requestFor(job));
  videoNotes.forEach((note) => tell(note));
  const { inquireVideoSupport } = await import("../../remote/run/video_inquiry.ts");
  const { deliverVideos } = await import("../../planning/video_delivery.ts");
  const room = await inquireVideoSupport(requestFor(job), options);
  const ask = (sent: SentJob) => room.ask(requestFor(sent));
  const workerVideosDigest = await askWorkerVideoDigest(job, requestFor, options);
  const { signal } = options;
  const sent = await deliverVideos(job, { ...room, ask, env, signal, tell, isDryRun });
  const request = { ...requestFor(sent), original: { ...job, workerVideosDigest } };
  return { request, [Symbol.asyncDispose]: () => sent[Symbol.asyncDispose]() };
}
