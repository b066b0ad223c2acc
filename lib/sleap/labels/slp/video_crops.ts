/**
 * Reads which part of its recording each video of an `.slp` file shows.
 *
 * sleap-io stores a crop apart from the video's entry, which still describes the whole recording, and
 * poses count from the crop's corner. So an entry alone neither identifies nor copies a video.
 */

import { Dataset, type File } from "h5wasm/node";
import { z } from "zod";
import { decodeJson } from "../../../protocol/decoding/decode.ts";
import { type VideoCrop, videoCropSchema } from "../core/video_crop.ts";
import { textsIn } from "./label_texts.ts";
import { LabelsRefused } from "./refusal.ts";

export const CROPS_NAME = "video_crops";

const cropsSchema = z.array(videoCropSchema.extend({ video: z.int() }));

/**
 * Returns the crops by the positions of their videos in the list.
 *
 * @throws {LabelsRefused} If they are damaged.
 */
export function videoCrops(file: File, path: string): Map<number, VideoCrop> {
  const stored = file.keys().includes(CROPS_NAME) ? file.get(CROPS_NAME) : null;
  if (!(stored instanceof Dataset)) return new Map();
  const crops = decodeJson(textsIn(stored)[0] ?? "[]", cropsSchema);
  if (crops.ok) return new Map(crops.value.map(({ video, ...crop }) => [video, crop]));
  throw new LabelsRefused(
    `The crops of the videos in ${path} are damaged. Save the labels again in SLEAP.`,
  );
}
