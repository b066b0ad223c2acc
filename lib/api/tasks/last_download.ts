/** Finds the last download of a task's results, without contacting a worker. */

import { basename, dirname } from "node:path";
import type { JobId } from "../../base/id.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { ResultFiles } from "../../sleap/labels/model_metrics.ts";
import type { JobContext } from "../connection/job_context.ts";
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
      files: async () => await store.tasks.results(id) ?? await videoResults(id, context),
    };
  }
  const files = await videoResults(id, context);
  return files && { key: id, files: () => Promise.resolve(files) };
}

/** The provenance record beside a video's predictions names the task that made them. */
async function videoResults(id: JobId, context: JobContext): Promise<ResultFiles | undefined> {
  if (id === parentJobId(id)) return undefined;
  const videos = await batchVideos(parentJobId(id), context, undefined);
  const place = videos.find((video) => video.id === id)?.place;
  const { predictions } = await context.store.tasks.read(id, { place, keeper: context.keeper });
  if (place === undefined || predictions !== "own") return undefined;
  return { folder: dirname(place.predictions), files: [{ path: basename(place.predictions) }] };
}
