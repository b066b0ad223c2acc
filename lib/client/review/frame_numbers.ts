/** Decides under which numbers SLEAP shows the pictures that a prediction has counted in a video. */

import { videoPattern } from "../../base/video_type.ts";
import { probeSync } from "../../os/disk/probe.ts";
import { gapFillingCommand } from "../../sleap/labels/conversion_advice.ts";
import { seekNumbers } from "../../sleap/labels/review/seek_numbers.ts";
import { readTimeline } from "../../sleap/labels/videos/frame_timeline.ts";

const MOVIE = videoPattern("movie");

export type FrameNumbers =
  | { readonly type: "same" }
  /** `numberOf` gives `undefined` for a frame that SLEAP does not reach reliably. */
  | { readonly type: "shifted"; numberOf(counted: number): number | undefined }
  /** `reason` has whole sentences, and ends with the next step. */
  | { readonly type: "absent" | "unknown"; readonly reason: string };

/** @param isShort Whether the prediction has read fewer frames than the video's header claims. */
export async function frameNumbers(video: string, isShort: boolean): Promise<FrameNumbers> {
  if (!MOVIE.test(video)) return { type: "same" };
  const found = probeSync(video);
  if (found.state !== "present") {
    const problem = found.state === "absent" ? "is not here" : `cannot be read (${found.reason})`;
    const reason =
      `${video} ${problem}, so its frame numbers cannot be checked. Restore it, or open ` +
      "the predictions in SLEAP, locate the video and save.";
    return { type: found.state, reason };
  }
  const timeline = await readTimeline(video);
  const numberOf = timeline && seekNumbers(timeline);
  if (timeline === undefined ? isShort : numberOf && timeline.hasErraticSeeks) {
    return { type: "unknown", reason: droppedFramesReason(video) };
  }
  return numberOf === undefined ? { type: "same" } : { type: "shifted", numberOf };
}

/** Returns why a video with dropped frames cannot be reviewed, and what to do. */
export function droppedFramesReason(video: string): string {
  return `${video} lacks some frames, so SLEAP may show poses on other pictures. Fill the gaps with ` +
    `\`${gapFillingCommand(video)}\`, and track that video.`;
}
