/** Reads whether labels are a project that `review` has written, and which frames are half corrected. */

import { isPose, PREDICTED_INSTANCE } from "../core/pose_columns.ts";
import { videoIndexMapper } from "../slp/label_count.ts";
import { LabelTable, rowsOf } from "../slp/label_table.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import { storedMetadata } from "../slp/skeleton_list.ts";
import { videosIn } from "../slp/video_list.ts";
import { type FramePoses, halfCorrected } from "./core/half_correction.ts";
import { reviewMarkSchema } from "./review_source.ts";

const FRAME_COLUMNS = ["video", "frame_idx", "instance_id_start", "instance_id_end"];

/** How far the predictions of a labels file have been corrected. */
export interface Corrections {
  readonly isReview: boolean;
  readonly halfCorrected: readonly {
    /** The first file of the video, or its position in the list if it is embedded. */
    readonly video: string | number;
    readonly frame: number;
  }[];
}

export async function readCorrections(path: string): Promise<Corrections> {
  return await withLabelsFile(path, "r", (file) => {
    const isReview = reviewMarkSchema.safeParse(storedMetadata(file)).success;
    const poses = LabelTable.open(file, "instances");
    const table = LabelTable.open(file, "frames");
    if (!poses?.rows || !table?.rows) return { isReview, halfCorrected: [] };
    const kinds = poseKinds(poses);
    const frames: (FramePoses & { readonly id: number; readonly frame: number })[] = [];
    for (const [id = 0, frame = 0, start = 0, end = 0] of rowsOf(table, FRAME_COLUMNS)) {
      const own = kinds.slice(start, end).filter((kind) => kind !== "skipped");
      const predicted = own.filter((kind) => kind === "predicted").length;
      const corrected = own.filter((kind) => kind === "corrected").length;
      const labelled = own.length - predicted;
      if (labelled > 0) frames.push({ id, frame, labelled, predicted, corrected });
    }
    const videos = videosIn(file, path);
    const indexOf = videoIndexMapper(table, videos.map(({ dataset }) => dataset));
    const videoOf = (id: number) => videos[indexOf(id)]?.files[0] ?? indexOf(id);
    const found = halfCorrected(frames, isReview);
    return {
      isReview,
      halfCorrected: found.map(({ id, frame }) => ({ video: videoOf(id), frame })),
    };
  });
}

function poseKinds(poses: LabelTable): ("predicted" | "corrected" | "drawn" | "skipped")[] {
  return Array.from(rowsOf(poses, ["instance_type", "from_predicted"]), ([type, source = -1]) => {
    if (!isPose(type)) return "skipped";
    if (type === PREDICTED_INSTANCE) return "predicted";
    return source >= 0 ? "corrected" : "drawn";
  });
}
