/** Reads what a pose file records about its skeleton and its video, without reading any pose. */

import { z } from "zod";
import { withLabelsFile } from "./training_package/labels_file.ts";
import { skeletonsOf } from "./training_package/skeleton_list.ts";
import { videoEntries } from "./training_package/video_list.ts";

export interface PoseOutline {
  /** The body parts of all skeletons, each once. */
  readonly bodyParts: string[];
  /** The frame rate of the first video. */
  readonly fps: number | null;
  /** The length of the first video. SLEAP 1.4 and older do not record it. */
  readonly videoFrames: number | null;
}

/** @throws {LabelsRefused} If the file is damaged. */
export async function readOutline(path: string): Promise<PoseOutline> {
  return await withLabelsFile(path, "r", (file) => {
    const backend = videoEntries(file, path)[0]?.backend;
    const [frames] = [backend?.["shape"]].flat();
    return {
      bodyParts: [...new Set(skeletonsOf(file)?.flat())],
      fps: z.number().positive().safeParse(backend?.["fps"]).data ?? null,
      videoFrames: z.int().positive().safeParse(frames).data ?? null,
    };
  });
}
