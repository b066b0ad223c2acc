/** Lists the videos of a batch with the places of their results. */

import type { JobId } from "../../base/id.ts";
import { exportStems, resultStems } from "../../planning/result_stems.ts";
import type { JobContext } from "../connection/job_context.ts";
import { submittedPlace } from "../local/export_place.ts";
import type { VideoPlace } from "../local/video_place.ts";
import type { Submission, SubmittedTask } from "../../results/submission_record.ts";

/** One video of a batch. */
export interface VideoEntry {
  readonly id: JobId;
  readonly name: string;
  readonly place: VideoPlace;
  /** Set if the batch was submitted from this computer. */
  readonly entry: SubmittedTask | undefined;
}

/** Returns the videos in order. On another computer than the submitter's, `output` defaults to the job's ID. */
export async function batchVideos(
  batchId: JobId,
  { store, keeper }: JobContext,
  output: string | undefined,
): Promise<VideoEntry[]> {
  const submission = await store.submission(batchId);
  if (submission !== undefined) return submittedVideos(submission, output);
  const listed = keeper.tasksOf(batchId).map(({ info: { id, name, subfolder, needs } }) => ({
    ...needs.cpu_only && { is_export: true as const },
    id,
    name,
    subfolder,
    package: name.replaceAll("\\", "/"),
  }));
  const stems = stemsIn(output ?? batchId, listed);
  return listed.map((video, at) => ({
    id: video.id,
    name: video.name,
    entry: undefined,
    place: submittedPlace(video, stems[at] ?? video.id),
  }));
}

/** Returns the videos of a batch that was submitted from this computer, in order. */
export function submittedVideos(
  { job_id, tasks }: Submission,
  output: string | undefined,
): VideoEntry[] {
  const stems = stemsIn(output ?? job_id, tasks);
  return tasks.map((entry, at) => {
    const { id, name } = entry;
    const stem = (output === undefined ? entry.stem : undefined) ?? stems[at] ?? id;
    return { id, name, entry, place: submittedPlace(entry, stem) };
  });
}

function stemsIn(
  folder: string,
  videos: readonly {
    readonly package: string;
    readonly subfolder?: string | undefined;
    readonly is_export?: true;
  }[],
): readonly string[] {
  const subfolders = videos.some(({ subfolder }) => subfolder !== undefined)
    ? videos.map(({ subfolder = "" }) => subfolder)
    : undefined;
  const stemsOf = videos[0]?.is_export ? exportStems : resultStems;
  return stemsOf(videos.map((video) => video.package), folder, subfolders);
}
