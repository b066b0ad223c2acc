/** Decides under which numbers SLEAP shows the pictures that a prediction has counted in a video. */

import { videoPattern } from "../../base/video_type.ts";
import { probeSync } from "../../os/disk/probe.ts";
import { gapFillingCommand } from "../../sleap/labels/conversion_advice.ts";
import { seekNumbers } from "../../sleap/labels/review/seek_numbers.ts";
import { readTimeline } from "../../sleap/labels/videos/frame_timeline.ts";
import type { RecordingView } from "../study/core/recording_state.ts";
import { frameTimesOf } from "../study/saved_times.ts";

const MOVIE = videoPattern("movie");
/** sleap-io finds a frame of a Norpix sequence by its position, and never by its time. */
const READ_BY_POSITION = /\.seq$/i;

export type FrameNumbers =
  | { readonly type: "same" }
  /** `numberOf` gives `undefined` for a frame that SLEAP does not reach reliably. */
  | { readonly type: "shifted"; numberOf(counted: number): number | undefined }
  /** `reason` has whole sentences, and ends with the next step. */
  | { readonly type: "absent" | "unknown"; readonly reason: string };

export async function frameNumbers(video: string): Promise<FrameNumbers> {
  if (!MOVIE.test(video) || READ_BY_POSITION.test(video)) return { type: "same" };
  const found = probeSync(video);
  if (found.state !== "present") {
    const problem = found.state === "absent" ? "is not here" : `cannot be read (${found.reason})`;
    const reason =
      `${video} ${problem}, so its frame numbers cannot be checked. Restore it, or open ` +
      "the predictions in SLEAP, locate the video and save.";
    return { type: found.state, reason };
  }
  const timeline = await readTimeline(video);
  // The header's length proves nothing: that of an MP4 file counts only the frames that it has.
  if (timeline === undefined) {
    const reason = `${video} has no readable frame times, so SLEAP may show poses on other ` +
      `pictures. Convert it with \`${gapFillingCommand(video)}\`, and track that video.`;
    return { type: "unknown", reason };
  }
  const numberOf = seekNumbers(timeline);
  if (numberOf && timeline.hasErraticSeeks) {
    return { type: "unknown", reason: droppedFramesReason(video) };
  }
  return numberOf === undefined ? { type: "same" } : { type: "shifted", numberOf };
}

/** Returns why a video with dropped frames cannot be reviewed, and what to do. */
export function droppedFramesReason(video: string): string {
  return `${video} lacks some frames, so SLEAP may show poses on other pictures. Fill the gaps with ` +
    `\`${gapFillingCommand(video)}\`, and track that video.`;
}

/**
 * Returns whether the times that `export` has saved prove that a recording's video has no dropped
 * frames. Each frame must then be nearest to the time that its number implies.
 */
export async function hasEvenSavedTimes(
  { last, run }: RecordingView,
  home: string,
): Promise<boolean> {
  const { clock, fingerprint } = last?.entry ?? {};
  if (!clock || fingerprint === undefined || fingerprint !== run.video?.fingerprint) return false;
  const timeOf = await frameTimesOf(clock, home);
  for (let frame = 0; frame < clock.frames; frame++) {
    if (Math.round(timeOf(frame) * clock.rate) !== frame) return false;
  }
  return true;
}
