/**
 * How the pictures that labels are of come to a worker that does not see them: the videos themselves,
 * or a package of the frames that are needed, whichever is smaller. Sends nothing.
 */

import { formatDuration, MINUTE_MS } from "../../base/time.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import type { InputFile } from "../../runtime/inputs/input_bundle.ts";
import { inputNameOf } from "../../runtime/inputs/path_resolution.ts";
import { findVideos } from "../../runtime/inputs/video_search.ts";
import type { EmbeddedFrames } from "../../runtime/trainer/frame_embedding.ts";
import { EXIT } from "../terminal/exit_code.ts";
import { Mistake } from "../terminal/mistake.ts";
import { count, formatBytes } from "../view/amount.ts";
import { embeddedJob } from "./embedded_job.ts";
import { bytesOf, type FoundLabels, type FoundVideo, type JobLabels } from "./found_labels.ts";
import {
  type BringOptions,
  type PreparedJob,
  type SentJob,
  VIDEO_FILES_MAX,
} from "./input_option.ts";

/** Inputs of so many bytes are sent as they are. Higher: more is sent; lower: more waits for Python. */
const SMALL_BYTES = 20e6;
/** For taking frames out. Higher: a video that hangs is told later; lower: thousands of frames of a slow disk fail. */
const PACKING_MS = 30 * MINUTE_MS;
/**
 * What a home sends in a millisecond: taking frames out of many short videos may last longer than sending
 * them. Higher: fewer packages are made; lower: more waits for Python.
 */
const SENT_BYTES_A_MS = 1_000;
/** From here on it is worth somebody's time to install what sends less. */
const LARGE_BYTES = 1e9;

/**
 * What brings the videos of a job's labels along; `undefined` where no more than `sent` of them are on
 * this machine.
 *
 * @param options.frames The frames that the job needs, where those can be told.
 * @param options.sent How many videos come along anyhow.
 * @param options.moved Where videos are said to be on this machine.
 */
export async function videoBringer(
  job: SentJob,
  labels: readonly JobLabels[],
  { frames, sent, moved }: {
    readonly frames: EmbeddedFrames | undefined;
    readonly sent: number;
    readonly moved?: readonly PathMap[];
  },
): Promise<PreparedJob["bringVideos"]> {
  const found: FoundLabels[] = [];
  for (const { input, videos } of labels) {
    const places = await findVideos(input.local, videos, moved);
    found.push({ input, videos: videos.map((video, index) => ({ ...video, at: places[index] })) });
  }
  const outside = found.flatMap((each) => each.videos).filter(({ files }) => files.length > 0);
  // Labels to validate on are often of the same videos.
  const videos = [...new Map(outside.map((video) => [video.files[0], video])).values()];
  if (videos.filter(({ at }) => at !== undefined).length <= sent) return undefined;
  return (options) => bring(job, { labels: found, videos, frames }, options);
}

async function bring(
  job: SentJob,
  { labels, videos, frames }: {
    readonly labels: readonly FoundLabels[];
    readonly videos: readonly FoundVideo[];
    readonly frames: EmbeddedFrames | undefined;
  },
  options: BringOptions,
): Promise<SentJob & AsyncDisposable> {
  const files = filesOf(videos);
  const videoBytes = await bytesOf(files);
  // A package leaves predictions out, too.
  const bytes = videoBytes + await bytesOf(labels.map(({ input }) => input));
  const here = videos.filter(({ at }) => at !== undefined);
  const what = `${count(here.length, "video")} of ${formatBytes(videoBytes)}`;
  const isWhole = here.length === videos.length && files.length <= VIDEO_FILES_MAX;
  const objections: string[] = [];
  if (frames !== undefined && !(isWhole && bytes <= SMALL_BYTES)) {
    const limitMs = isWhole ? Math.min(PACKING_MS, bytes / SENT_BYTES_A_MS) : PACKING_MS;
    const atMost = formatDuration(limitMs);
    options.tell(`Taking the frames that are needed out of ${what}, for ${atMost} at most`);
    const packed = await embeddedJob(job, labels, frames, { ...options, limitMs });
    if ("objection" in packed) {
      const isWorthSaying = packed.hasFailed || !isWhole || bytes >= LARGE_BYTES;
      if (isWorthSaying) objections.push(packed.objection);
    } else if (!isWhole || packed.bytes < bytes) {
      options.tell(`Sending these frames alone: ${formatBytes(packed.bytes)}`);
      return packed;
    } else await packed[Symbol.asyncDispose]();
  }
  if (files.length > VIDEO_FILES_MAX) {
    const [advice = "export a training package (.pkg.slp), which has its frames inside"] =
      objections;
    throw new Mistake(
      `Expected videos of at most ${VIDEO_FILES_MAX} files, got ${files.length}; ${advice}`,
      { exitCode: EXIT.badInput },
    );
  }
  for (const objection of objections) options.tell(objection);
  options.tell(`Sending ${what} along`);
  return {
    ...job,
    others: [...files, ...job.others],
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

/** The files of those videos that are here, each under a name of its own. */
function filesOf(videos: readonly FoundVideo[]): InputFile[] {
  const files = new Map<string, InputFile>();
  for (const { files: names, at = [] } of videos) {
    for (const [index, local] of at.entries()) {
      const path = inputNameOf(names[index] ?? "");
      files.set(path, { path, local });
    }
  }
  return [...files.values()];
}
