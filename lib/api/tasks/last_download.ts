/** Finds the last download of a task's results, without contacting a worker. */

import type { JobId } from "../../base/id.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { ResultFiles } from "../../sleap/labels/model_metrics.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { VideoPlace } from "../local/video_place.ts";
import { batchVideos } from "./batch_videos.ts";

/** The last download of a task's results. */
export interface LastDownload {
  /** Differs between runs, and between the folders of one run. */
  readonly key: string;
  /** Returns the files, or `undefined` if they have since been moved or changed. */
  files(): Promise<ResultFiles | undefined>;
}

/** Returns `undefined` if the results were never downloaded to this computer. */
export async function lastDownload(
  id: JobId,
  context: JobContext,
): Promise<LastDownload | undefined> {
  const { store, keeper } = context;
  const { run } = await store.tasks.read(id, { keeper });
  if (run?.saved !== undefined) {
    return {
      key: `${run.job_id} ${run.saved.folder}`,
      files: async () => {
        const saved = await store.tasks.results(id);
        const place = saved ? undefined : await filledPlace(id, context);
        return place ? await place.predictionsAndExports() : saved;
      },
    };
  }
  const place = await filledPlace(id, context);
  return place && { key: id, files: () => place.predictionsAndExports() };
}

/** The provenance record beside a video's predictions names the task that made them. */
async function filledPlace(id: JobId, context: JobContext): Promise<VideoPlace | undefined> {
  if (id === parentJobId(id)) return undefined;
  const videos = await batchVideos(parentJobId(id), context, undefined);
  const place = videos.find((video) => video.id === id)?.place;
  const { predictions } = await context.store.tasks.read(id, { place, keeper: context.keeper });
  return predictions === "own" ? place : undefined;
}
