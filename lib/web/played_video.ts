/** Chooses the video that the player shows, among the files that this computer has submitted. */

import { dirname, extname, resolve } from "node:path";
import { videoPattern } from "../base/video_type.ts";
import type { PredictionRequest } from "../client/review/core/prediction_request.ts";
import type { SubmittedTask } from "../results/submission_record.ts";
import type { FileGroup, RequestInfo } from "../results/provenance.ts";
import { infoIfPresent, pathKind } from "../os/folder_content.ts";
import { fingerprintFile } from "../sleap/labels/fingerprint.ts";
import { seekNumbers } from "../sleap/labels/review/seek_numbers.ts";
import { parseVideoTimeline } from "../sleap/labels/videos/frame_timeline.ts";

const PLAYABLE = videoPattern("playable");
const LABELS = /\.slp$/i;

/** The files of a task, as this computer recorded them at its submission. */
export interface SubmittedFiles extends Pick<SubmittedTask, "package"> {
  readonly request_facts?:
    & Pick<RequestInfo, "inputs" | "videos">
    & Omit<PredictionRequest, "inputs">;
}

/** The absolute path of a video that may be served, or why there is none. */
export type PlayedVideo = { readonly path: string; readonly frames?: number } | {
  readonly problem: string;
};

/**
 * Returns the task's input, or the video of its labels.
 *
 * @param named The video's path in the predictions. It is a worker's claim, so it only selects one of
 * the submitted files, and is never opened.
 */
export async function playedVideo(
  task: SubmittedFiles | undefined,
  named: string | undefined,
): Promise<PlayedVideo> {
  if (task === undefined) {
    return { problem: "The video is not on the computer that runs this dashboard" };
  }
  const { package: input, request_facts: request } = task;
  if (!LABELS.test(input)) {
    if (!PLAYABLE.test(input)) return unplayable(input);
    if ((await infoIfPresent(input))?.isFile) return { path: input };
    // A link may have been pointed at another file since.
    return await ifUnchanged(input, request?.inputs.files[0]?.fingerprint);
  }
  if (named === undefined || LABELS.test(named)) {
    return { problem: "The player cannot show frames that are embedded in labels" };
  }
  const video = videoOfLabels(task, named);
  if (video === undefined) {
    return { problem: `The video ${named} was not found on this computer when the job began` };
  }
  // Labels from an archive are recorded with paths beside it, where other files may be.
  return PLAYABLE.test(video.path)
    ? await ifUnchanged(video.path, video.fingerprint)
    : unplayable(video.path);
}

/**
 * Adds the video's number of frames. The player counts them from the start, so it cannot show the
 * pictures of a prediction that has sought its frames in an unevenly timed video.
 */
export async function withFrameCount(
  video: PlayedVideo,
  { isCounted }: { readonly isCounted: boolean },
): Promise<PlayedVideo> {
  const timeline = "path" in video ? await parseVideoTimeline(video.path) : undefined;
  if (timeline === undefined) return video;
  if (isCounted || seekNumbers(timeline) === undefined) {
    return { ...video, frames: timeline.times.length };
  }
  return {
    problem: "The video has dropped frames, so only SLEAP finds the pictures of these labels",
  };
}

/** A file name is not enough: the recording of another trial may have it too. */
function videoOfLabels(
  { package: labels, request_facts: request }: SubmittedFiles,
  named: string,
): FileGroup["files"][number] | undefined {
  const wanted = resolve(dirname(labels), named).normalize();
  return request?.videos.files.find(({ path }) => resolve(path).normalize() === wanted);
}

async function ifUnchanged(path: string, fingerprint: string | undefined): Promise<PlayedVideo> {
  if (await pathKind(path) !== "file") return { problem: `The video is no longer at ${path}` };
  return await fingerprintFile(path) === fingerprint
    ? { path }
    : { problem: `${path} is not the video that was submitted` };
}

function unplayable(path: string): PlayedVideo {
  return { problem: `Browsers cannot play ${extname(path) || "such"} files` };
}
