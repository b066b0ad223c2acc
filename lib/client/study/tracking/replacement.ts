/**
 * Sets a video's earlier predictions aside once its new ones are downloaded, just before those are moved
 * into place. A job that fails, is cancelled or is stopped therefore leaves the study as it was.
 */

import { dirname, join, resolve } from "node:path";
import { errorMessage } from "../../../base/error_message.ts";
import { Failure } from "../../../base/failure.ts";
import { pathExistsSync } from "../../../os/disk/existence.ts";
import { namesIn } from "../../../os/folder_content.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import { jobOfRunId } from "../../../protocol/job/run.ts";
import { parentJobId } from "../../../protocol/job/task.ts";
import type { ResultFolder } from "../../../results/result_folder.ts";
import { borrowResultReader } from "../../../sleap/labels/result_reader.ts";
import {
  isPartialPredictions,
  isPredictionsFile,
  provenancePathOf,
} from "../../../sleap/runner/result_files.ts";
import type { KnownPredictions } from "../../local/known_predictions.ts";
import { replacedFolderOf, setResultsAside } from "./replaced_results.ts";
import { VideoPlace } from "../../local/video_place.ts";
import type { SubmittedTask } from "../../../results/submission_record.ts";
import { isReplaceable } from "./video_trackings.ts";

/** Returns whether the predictions at a video's place are those that its task replaces. */
export async function awaitsReplacement(
  place: VideoPlace,
  entry: SubmittedTask | undefined,
): Promise<boolean> {
  if (entry?.replaces === undefined || entry.stem !== place.stem) return false;
  const maker = await place.maker();
  return entry.replaces.some(({ run }) => jobOfRunId(run) === maker);
}

/**
 * Sets aside what a task's submission has listed, unless it was proofread since. A download to another
 * folder than the task's own replaces nothing.
 *
 * @param folder Has all `results` in its staging folder.
 * @throws {Failure} If the earlier results cannot be read or moved.
 */
export async function replaceEarlier(
  { id, stem, output_folder, replaces = [] }: SubmittedTask,
  { folder, results }: { readonly folder: ResultFolder; readonly results: Manifest },
  known: KnownPredictions,
): Promise<void> {
  const arrived = folder.arranged(results).files
    .find(({ path }) => isPredictionsFile(path) && !isPartialPredictions(path));
  if (arrived === undefined || folder.path !== resolve(output_folder)) return;
  const wanted = stem === undefined
    ? join(folder.path, arrived.path)
    : new VideoPlace(stem).predictions;
  for (const { path, run } of replaces) {
    const earlier = resolve(output_folder, path);
    try {
      if (pathExistsSync(earlier)) {
        if (await hasUnrecordedNeighbour(earlier) && !await isReplaceable(earlier, known)) continue;
        const staged = join(folder.files, arrived.path);
        if (earlier !== wanted && await haveOtherParts(earlier, staged)) continue;
      }
      await setResultsAside(earlier, run);
    } catch (cause) {
      throw new Failure(
        "no_place",
        `Cannot move ${earlier} to ${replacedFolderOf(earlier)}: ${errorMessage(cause)}. ` +
          `Fix that, and run \`sleap-rtc results ${parentJobId(id)}\`.`,
        { cause },
      );
    }
  }
}

/** Save As leaves such a file. Without one, a large batch need not read its study for each video. */
async function hasUnrecordedNeighbour(predictions: string): Promise<boolean> {
  const names = new Set(await namesIn(dirname(predictions)));
  return names.values().some((name) => /\.slp$/i.test(name) && !names.has(provenancePathOf(name)));
}

/** An animal and its arena are separate recordings of one video, and neither replaces the other. */
async function haveOtherParts(one: string, other: string): Promise<boolean> {
  await using reader = borrowResultReader();
  const { bodyParts: first } = await reader.labels.outline(one);
  const { bodyParts: second } = await reader.labels.outline(other);
  return first.length > 0 && second.length > 0 && !first.some((part) => second.includes(part));
}
