/** Adds the videos that other commands have submitted to the results of a batch. */

import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { withoutResults } from "../../sleap/quality/result_quality.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { EarlierPredictions } from "../study/tracking/earlier_predictions.ts";
import { subscribeToJobs } from "../tasks/job_tasks.ts";
import { batchRole, type StudyVideo, studyVideos } from "../study/study_videos.ts";
import type { Submission } from "../../results/submission_record.ts";
import { readPlacedVideos, type VideoAtPlace } from "./batch_quality.ts";

interface OtherVideoOptions {
  /** The stems of the videos that the caller has listed already. */
  readonly listed: ReadonlySet<string>;
  /** Whether the caller waits for unfinished videos. */
  readonly waits: boolean;
  readonly earlier: EarlierPredictions;
  readonly tell: (note: string) => void;
}

/**
 * Returns the study's other videos that have predictions, or a task to follow. Only a resumed batch
 * waits for a task of another job, as the command that submitted it did.
 */
export async function otherVideos(
  id: JobId,
  context: JobContext,
  { listed, waits, earlier, tell }: OtherVideoOptions,
): Promise<(StudyVideo & { readonly found?: PredictionCount })[]> {
  const { store, keeper } = context;
  const batch = await store.submission(id);
  if (batch === undefined || batchRole(batch) === "part") return [];
  const others = (await studyVideos(batch, store)).filter(({ place, entry }) =>
    !listed.has(place.stem) && (entry === undefined || parentJobId(entry.id) !== id)
  );
  const open = others.flatMap(({ entry }) => entry?.id ?? []);
  if (open.length > 0) await subscribeToJobs(open, context, { drives: true });
  const awaited = waits && batchRole(batch) === "resumed" ? ["queued", "running"] : [];
  const videos = [];
  for (const video of others) {
    const { place, entry, isFilled } = video;
    if (entry !== undefined) {
      const { state, download } = await store.tasks.read(entry.id, { place, keeper });
      if (download === "due" || awaited.includes(state)) videos.push(video);
    }
    try {
      if (isFilled) videos.push({ ...video, found: await earlier.count(place.predictions) });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      tell(error.message);
    }
  }
  return videos;
}

/** Returns all videos of the batch's study in order, for its table. Those in `placed` are not read again. */
export async function withWholeStudy(
  batch: Submission,
  placed: readonly VideoAtPlace[],
  { store, keeper }: JobContext,
): Promise<VideoAtPlace[]> {
  const study = await studyVideos(batch, store);
  const known = new Map(placed.map((video) => [video.place.stem, video]));
  const unread = study.filter(({ place, isFilled }) => isFilled && !known.get(place.stem)?.results);
  const read = await readPlacedVideos(
    unread.map(({ name }) => ({ name, state: "succeeded" })),
    unread.map(({ place }) => place),
  );
  for (const video of read) known.set(video.place.stem, video);
  const absent = async ({ name, place, entry }: StudyVideo): Promise<VideoAtPlace> => {
    const live = entry && keeper.scheduler.get(entry.id) && keeper;
    const { state = "queued" } = entry ? await store.tasks.read(entry.id, { keeper: live }) : {};
    const isGone = state === "succeeded" || state === "unknown";
    const reason = withoutResults(entry?.error ? "failed" : isGone ? undefined : state);
    const input = { video: name, taskId: undefined, ...reason };
    return { place, found: undefined, results: undefined, input };
  };
  const all: VideoAtPlace[] = [];
  for (const video of study) {
    const one = known.get(video.place.stem) ?? await absent(video);
    known.delete(video.place.stem);
    all.push({ ...one, input: { ...one.input, video: video.name } });
  }
  return [...all, ...known.values()];
}
