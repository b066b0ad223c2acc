/** What `track` does with several videos: all that is missing, or only asking who would run it. */

import type { BatchVideo } from "../../client/batch/batch.ts";
import type { JobRecord } from "../../client/job/job_records.ts";
import { VideoPlace } from "../../client/batch/video_place.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import type { PredictionCount } from "../../runtime/inputs/prediction_count.ts";
import type { PreparedJob, SentJob } from "../job/input_option.ts";
import {
  dryRunJob,
  jobAsSeen,
  requestOf,
  type SubmissionFlags,
  type SubmissionSettings,
  submissionSettings,
} from "../job/job_submission.ts";
import { type JobSessionOptions, withJobs } from "../job/job_session.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { Mistake } from "../terminal/mistake.ts";
import { cleanText, jsonText } from "../terminal/terminal_text.ts";
import { count } from "../view/amount.ts";
import { BLANK_VIEW } from "../view/job_view.ts";
import { predictedJson } from "./batch_json.ts";
import { BatchScreen } from "./batch_screen.ts";
import { batchFailure, batchReport, reasonOfAll, tellLeft, tellSummary } from "./batch_summary.ts";
import type { VideoView } from "./batch_view.ts";
import { resultStems } from "./result_stems.ts";

/** What the command line says of a batch. */
export interface BatchFlags extends SubmissionFlags {
  /** Whether what is there already is kept, and what runs already gone on with. */
  readonly resume: boolean;
}

/** Looks into one file as if it were the only one, with the prefixes that the settings have. */
export type Prepare = (file: string, maps: readonly PathMap[]) => Promise<PreparedJob>;

/**
 * Predicts on each of `files`, or only asks who would. Gives the exit code.
 *
 * @throws {Mistake} Where something that was given cannot be used, or is done already.
 * @throws {Failure} Where some have no predictions in the end.
 */
export async function sendBatch(
  files: readonly string[],
  given: BatchFlags,
  io: Io,
  prepare: Prepare,
): Promise<number> {
  if (given.worker !== undefined && given.failoverAfter !== undefined) {
    // The next video would wait for the lost worker, and hold up the one that is to move.
    throw new Mistake(
      "Expected --worker or --failover-after for several videos, got both; leave one out",
    );
  }
  const settings = await submissionSettings(given, io);
  return await withJobs(given, io, async (options) => {
    const videos = await look(files, resultStems(files, given.output), options, io);
    if (!given.resume) refuseTwice(videos);
    const missing = videos.filter(({ view }) => view.standing === "waits");
    const [first] = missing;
    if (first !== undefined) {
      // What is wrong with the models or an option is said before anything is sent.
      await using job = await prepare(first.file, settings.maps);
      tellFacts(videos.length, missing.length, job, io);
      if (given.dryRun) {
        const place = { mounts: settings.mounts, outputFolder: first.place.folder };
        const requestFor = (sent: SentJob) => requestOf(given, sent, place);
        await using seen = await jobAsSeen(job, requestFor, options, io);
        const request = requestFor(seen);
        return await dryRunJob(request, options, given.json, io);
      }
    }
    io.reached?.({ standing: "waiting" });
    const views = await predict(videos, { given, settings, options, prepare }, io);
    const reason = reasonOfAll(views);
    if (reason !== undefined) throw reason;
    if (!given.json) tellSummary(views, io);
    if (views.some(({ standing }) => standing !== "predicted")) throw batchFailure(views);
    io.reached?.({ standing: "done", summary: batchReport(views, false) });
    io.out(batchReport(views, given.json));
    return EXIT.ok;
  });
}

/** One of the files, with what is known of it before anything is sent. */
interface Video {
  readonly file: string;
  readonly place: VideoPlace;
  readonly view: VideoView;
  /** The job that was begun with it last, whatever became of it. */
  readonly begun: JobRecord | undefined;
}

async function look(
  files: readonly string[],
  stems: readonly string[],
  { records }: JobSessionOptions,
  io: Io,
): Promise<readonly Video[]> {
  const { begunJobs } = await import("../../client/batch/begun_job.ts");
  const begun = await begunJobs(records, io.err);
  const videos: Video[] = [];
  for (const [index, file] of files.entries()) {
    const place = new VideoPlace(stems[index] ?? file);
    const { predictions } = place;
    const known = { name: file, bytes: (await Deno.stat(file)).size, predictions, job: BLANK_VIEW };
    const view: VideoView = await place.isFilled()
      ? { ...known, standing: "predicted", found: await countThere(predictions) }
      : { ...known, standing: "waits" };
    videos.push({ file, place, view, begun: begun.get(place.folder) });
  }
  return videos;
}

/** @throws {Mistake} Where what stands in the place of predictions is none. */
async function countThere(predictions: string): Promise<PredictionCount> {
  const { countForeignPredictions } = await import("../../runtime/inputs/foreign_labels.ts");
  try {
    return await countForeignPredictions(predictions);
  } catch (cause) {
    throw new Mistake(
      `Expected predictions at ${predictions}, got a file that cannot be read; move it away`,
      { cause, exitCode: EXIT.badInput },
    );
  }
}

/** @throws {Mistake} Where some videos have predictions already, or a worker is at it. */
function refuseTwice(videos: readonly Video[]): void {
  const done = videos.filter(({ view }) => view.standing === "predicted").length;
  const running =
    videos.filter(({ view, begun }) => view.standing === "waits" && begun?.standing === "running")
      .length;
  if (done + running === 0) return;
  const got = [
    ...(done === 0 ? [] : [`${done} of ${videos.length} with some`]),
    ...(running === 0 ? [] : [`${running} that workers have begun with`]),
  ].join(" and ");
  throw new Mistake(
    `Expected videos without predictions, got ${got}; add --resume to do only what is missing, or give another --output`,
  );
}

function tellFacts(videos: number, missing: number, { facts }: PreparedJob, io: Io): void {
  const kept = videos - missing;
  const rest = kept === 0 ? "" : `, of which ${kept} have predictions already`;
  io.err(`${count(videos, "video")}${rest}; the first:`);
  for (const fact of facts) io.err(cleanText(fact));
}

/** How a batch is sent. */
interface BatchParts {
  readonly given: BatchFlags;
  readonly settings: SubmissionSettings;
  readonly options: JobSessionOptions;
  readonly prepare: Prepare;
}

/** Predicts on those of `videos` that have no predictions, and gives what became of all. */
async function predict(
  videos: readonly Video[],
  { given, settings, options, prepare }: BatchParts,
  io: Io,
): Promise<readonly VideoView[]> {
  const { runBatch } = await import("../../client/batch/batch.ts");
  const screen = new BatchScreen(io, videos.map(({ view }) => view), {
    ...given,
    clock: performance,
  });
  if (given.json) {
    for (const { view } of videos) {
      if (view.standing === "predicted") io.out(jsonText(predictedJson(view)));
    }
  }
  const missing = [...videos.entries()].filter(([, { view }]) => view.standing === "waits");
  // Those that a worker has begun with come first: nothing needs to be sent for them.
  const inOrder = given.resume
    ? missing.toSorted(([, one], [, other]) => Number(isBegun(other)) - Number(isBegun(one)))
    : missing;
  const batch = inOrder.map(([, { file, place, begun }]): BatchVideo => ({
    place,
    begun: given.resume ? begun?.job_id : undefined,
    prepare: async () => {
      await using made = new AsyncDisposableStack();
      const job = made.use(await prepare(file, settings.maps));
      const { mounts } = settings;
      const { unpacked } = job;
      const requestFor = (sent: SentJob) =>
        requestOf(given, sent, { mounts, unpacked, outputFolder: place.folder });
      // What is done with the labels of one video is nothing to tell among sixty.
      const quiet = { env: io.env, err: () => {} };
      const request = requestFor(made.use(await jobAsSeen(job, requestFor, options, quiet)));
      const kept = made.move();
      return { request, [Symbol.asyncDispose]: () => kept.disposeAsync() };
    },
  }));
  const placeOf = (index: number) => inOrder[index]?.[0] ?? index;
  try {
    await runBatch(batch, {
      ...options,
      noFailover: given.noFailover === true,
      watch: (event) => screen.watch({ ...event, video: placeOf(event.video) }),
    });
    screen.close();
    return screen.videos;
  } catch (error) {
    screen.close();
    tellLeft(screen.videos, given.json, io);
    throw error;
  }
}

function isBegun({ begun }: Video): boolean {
  return begun?.standing === "running";
}
