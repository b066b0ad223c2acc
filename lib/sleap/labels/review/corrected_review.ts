/** Recognizes a project that `review` has written, and finds the frames that are only half corrected. */

import { LabelTable } from "../training_package/label_table.ts";
import { withLabelsFile } from "../training_package/labels_file.ts";
import { storedMetadata } from "../training_package/skeleton_list.ts";
import { reviewMarkSchema } from "./review_source.ts";

/**
 * Returns how many labelled frames have more predicted than labelled animals, or `undefined` if the
 * labels are no review. SLEAP keeps a prediction after it was corrected.
 */
export async function halfCorrectedFrames(path: string): Promise<number | undefined> {
  return await withLabelsFile(path, "r", (file) => {
    if (!reviewMarkSchema.safeParse(storedMetadata(file)).success) return undefined;
    const table = LabelTable.open(file, "instances");
    const frames = new Map<number, { user: number; predicted: number }>();
    for (const [ids = [], types = []] of table?.slices("frame_id", "instance_type") ?? []) {
      ids.forEach((id, row) => {
        const animals = frames.getOrInsert(id, { user: 0, predicted: 0 });
        animals[types[row] === 1 ? "predicted" : "user"]++;
      });
    }
    return [...frames.values()].filter(({ user, predicted }) => user > 0 && predicted > user)
      .length;
  });
}
