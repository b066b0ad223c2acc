/** Finds the videos of predictions as `train` finds those of labels, so that a review follows a move. */

import { resolve } from "node:path";
import type { RequestInfo } from "../../results/provenance.ts";
import type { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { isLabels } from "../../sleap/labels/slp/signature.ts";
import { findLocalVideos } from "../../sleap/labels/videos/local_videos.ts";
import { StudyState } from "../study/study_state.ts";

/**
 * Returns the absolute paths of the videos that are not where `file` says, by their positions in its list.
 * A video that has only a guess is left out, so SLEAP will ask for it.
 *
 * @param request The job that made the predictions. Its record of each video's content confirms a move.
 * @param study Must have been opened with `findsVideos`. It knows a recording's video under any name.
 * @throws {LabelsRefused} If the file is unreadable.
 */
export async function findMovedVideos(
  file: string,
  request: RequestInfo | undefined,
  { labels, study }: { readonly labels: ForeignLabels; readonly study: StudyState },
): Promise<Map<number, readonly string[]>> {
  // The reader of the poses says what is wrong with such a file.
  if (!await isLabels(file)) return new Map();
  const [listed = []] = await labels.listVideos([file]);
  const { video: { place }, run } = await study.recording(file);
  const [only, other] = listed;
  const isProven = run.scope === "video" && run.video?.fingerprint !== undefined;
  if (place && isProven && only?.files.length === 1 && other === undefined) {
    return new Map(only.files[0] === place ? [] : [[only.index, [place]]]);
  }
  const recorded = new Map(
    [...request?.inputs.files ?? [], ...request?.videos.files ?? []]
      .map(({ path, fingerprint }) => [path, fingerprint]),
  );
  const references = listed.map((video) => ({
    ...video,
    labelsPath: resolve(file),
    scope: 0,
    isNeeded: true,
    fingerprints: video.files.some((path) => recorded.has(path)) ? recorded : undefined,
  }));
  const found = await findLocalVideos(references, {}, labels);
  return new Map(
    found.flatMap(({ index, files, match }) =>
      match && match.paths.join() !== files.join() ? [[index, match.paths]] : []
    ),
  );
}
