/** Finds the videos of predictions as `train` finds those of labels, so that a review follows a move. */

import { dirname } from "node:path";
import type { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { isLabels } from "../../sleap/labels/training_package/signature.ts";
import { findLocalVideos } from "../../sleap/labels/videos/local_videos.ts";

/**
 * Returns the absolute paths of the videos that are not where `file` says, by their positions in its list.
 *
 * @throws {LabelsRefused} If the file is unreadable.
 */
export async function findMovedVideos(
  file: string,
  labels: ForeignLabels,
): Promise<Map<number, readonly string[]>> {
  // The reader of the poses says what is wrong with such a file.
  if (!await isLabels(file)) return new Map();
  const [listed = []] = await labels.listVideos([file]);
  const references = listed.map((video) => ({
    ...video,
    folder: dirname(file),
    scope: 0,
    isNeeded: true,
  }));
  const found = await findLocalVideos(references, {}, labels);
  return new Map(
    found.flatMap(({ index, files, match }) =>
      match && match.paths.join() !== files.join() ? [[index, match.paths]] : []
    ),
  );
}
