/**
 * Completes a plan with information from the room: which videos to send, and which work is already
 * done.
 */

import { count } from "../../base/text/amount.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { JobRequest } from "../../client/job/job_request.ts";
import type { FileDigest } from "../../files/transfer/threaded_digest.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { totalBytes } from "../../sleap/labels/fingerprint.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import type { ResultTarget } from "../connection/local_store.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import type { SentJob } from "../requests/input_option.ts";
import type { JobDescription } from "../requests/job_description.ts";
import {
  type BatchPlan,
  buildRequest,
  failoverMsOf,
  type JobPlan,
  prepareVideoInputs,
} from "../requests/job_plan.ts";
import { lowSpaceWarning } from "../requests/result_place.ts";
import { askKeeperSpace, batchSizeText, keepingText, measureBatch } from "./batch_size.ts";
import { firstUsable, surveyBatch } from "./batch_survey.ts";

/** A request, whose temporary files are removed when it is disposed of. */
export interface PreparedRequest extends AsyncDisposable {
  readonly request: JobRequest;
}

/** A plan that is ready to submit. */
export interface PreparedPlan extends AsyncDisposable {
  /** Absent if the job cannot be run again. */
  readonly description: JobDescription | undefined;
  /** The inputs of a batch. Any other job has one input. */
  readonly videos: readonly BatchVideo[] | undefined;
  /** How many inputs need a new task. */
  readonly newTasks: number;
  /** How long to keep reconnecting to a lost worker. */
  readonly reattachMs: number;
  /** Where the results go, unless it is a batch. */
  readonly target: ResultTarget | undefined;
  /**
   * For a batch with new videos, reports whether this computer must stay on. Needs a current worker
   * list.
   */
  readonly tellKeeping?: ((keeper: LocalKeeper, signal: AbortSignal) => Promise<void>) | undefined;
  /** @throws {UsageError} If the input cannot be used. */
  request(
    input: number,
    options: { tell(note: string): void; readonly signal: AbortSignal },
  ): Promise<PreparedRequest>;
}

/** Returns the plan for a ready-made request. */
export function planOfRequest(request: JobRequest, description?: JobDescription): PreparedPlan {
  const lasting = { [Symbol.asyncDispose]: () => Promise.resolve() };
  const { reattachMs, outputFolder, layout } = request;
  return {
    description,
    videos: undefined,
    newTasks: 1,
    reattachMs,
    target: { outputFolder, layout },
    request: () => Promise.resolve({ request, ...lasting }),
    ...lasting,
  };
}

/**
 * Prepares a plan, and reports its inputs to the user.
 *
 * @throws {UsageError} If an input cannot be used, or a batch would repeat work without `resume`.
 */
export async function preparePlan(
  plan: JobPlan,
  connection: RoomConnection,
): Promise<PreparedPlan> {
  if (plan.isBatch) {
    return await prepareBatch(plan, await surveyBatch(plan, connection), connection);
  }
  const { job, place, context, requestFor, description } = plan;
  for (const fact of [...job.facts, ...await lowSpaceWarning(place.outputFolder)]) {
    context.tell(fact);
  }
  const sent = await prepareVideoInputs(job, requestFor, connection.options, context);
  return {
    ...planOfRequest(requestFor(sent), description),
    [Symbol.asyncDispose]: async () => await sent[Symbol.asyncDispose](),
  };
}

/**
 * Prepares a batch whose videos are already surveyed.
 *
 * @throws {UsageError} If none of them can be used.
 */
export async function prepareBatch(
  plan: BatchPlan,
  videos: readonly BatchVideo[],
  connection: RoomConnection,
): Promise<PreparedPlan> {
  const { description, context, prepare } = plan;
  const open = videos.filter(({ found }) => found === undefined);
  const first = await firstUsable(open, plan, connection.options.signal);
  const unsubmitted = open.filter(({ earlier }) => earlier === undefined);
  let tellKeeping: PreparedPlan["tellKeeping"];
  if (first !== undefined) {
    // A bad model or option is reported before anything is sent.
    await using job = await prepare(first.file);
    const done = videos.length - open.length;
    const rest = done === 0 ? "" : ` (${done} already tracked)`;
    context.tell(`${count(videos.length, "video")}${rest}, starting with:`);
    job.facts.forEach((fact) => context.tell(fact));
    if (unsubmitted.length > 0) {
      const sharedBytes = await totalBytes(job.others.map(({ local }) => local));
      const isPartial = (job.videos ?? []).length > 0;
      const size = await measureBatch(unsubmitted, { sharedBytes, isPartial }, context.mounts);
      const place = { ...context, outputFolder: first.place.folder };
      const request = buildRequest(description, job, job, place);
      context.tell(batchSizeText(size, job.after === undefined));
      tellKeeping = async (keeper, signal) =>
        context.tell(keepingText(size, await askKeeperSpace(size, request, keeper, signal)));
    }
  }
  const digests = new Map<string, FileDigest>();
  return {
    description,
    videos,
    // Work that is resumed stays part of its earlier job.
    newTasks: Math.max(1, unsubmitted.length),
    tellKeeping,
    // A video is reported as lost only when it moves.
    reattachMs: Math.max(description.reattach * SECOND_MS, failoverMsOf(description, "track") ?? 0),
    target: undefined,
    async request(input, { tell, signal }) {
      const video = videos[input];
      if (video === undefined) throw new RangeError(`The batch has no video ${input}`);
      await using made = new AsyncDisposableStack();
      const job = made.use(await prepare(video.file));
      job.videoNotes?.forEach((note) => tell(note));
      const place = { ...context, outputFolder: video.place.folder };
      const requestFor = (sent: SentJob) => buildRequest(description, job, sent, place);
      // Suppress the notes on how each input is uploaded, which would flood a large batch's output.
      const quiet = { env: context.env, tell: () => {} };
      const sent = made.use(
        await prepareVideoInputs(job, requestFor, { ...connection.options, signal }, quiet),
      );
      const kept = made.move();
      return {
        request: { ...requestFor(sent), digests },
        [Symbol.asyncDispose]: () => kept.disposeAsync(),
      };
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}
