/** Asks the studies around a command's results which trackings its videos have. */

import { dirname, resolve } from "node:path";
import { isWithin } from "../../../os/platform/paths.ts";
import { KnownPredictions } from "../../local/known_predictions.ts";
import { type Tracking, trackingsOf } from "../core/trackings.ts";
import { StudyState } from "../study_state.ts";

/** The trackings of one video. */
export interface VideoTrackings {
  /** All that its study has. */
  readonly all: readonly Tracking[];
  /** Those that still have poses, and that a command with this destination counts as done. */
  readonly done: readonly Tracking[];
}

/** Where a command saves the results of a video. */
export interface Destination {
  /** The prefix of their usual paths. */
  readonly stem: string;
  /** The folder that the user has named. Only the results in it count, because people compare trackings. */
  readonly output: string | undefined;
}

/**
 * @param study Must have been opened with `findsVideos`.
 * @throws {UsageError} If the video cannot be read.
 */
export async function findTrackings(
  study: StudyState,
  video: string,
  { stem, output }: Destination,
): Promise<VideoTrackings> {
  // A video that has moved, or was taken over, has its poses elsewhere than in its folder for results.
  const folders = [
    dirname(stem),
    ...output === undefined ? [dirname(dirname(stem))] : [resolve(output)],
  ];
  const all = new Map<string, Tracking>();
  for (const recording of await study.recordingsOf(resolve(video), stem, folders)) {
    for (const tracking of trackingsOf(recording)) all.set(tracking.predictions, tracking);
  }
  const isDone = ({ file, predictions }: Tracking) =>
    file !== undefined && (output === undefined || isWithin(resolve(output), predictions));
  return { all: [...all.values()], done: [...all.values().filter(isDone)] };
}

/** Returns whether `--replace` may still set predictions aside. It reads the folders around them. */
export async function isReplaceable(
  predictions: string,
  known: KnownPredictions,
): Promise<boolean> {
  await using study = new StudyState(known);
  return trackingsOf(await study.recording(predictions))
    .some((one) => one.predictions === predictions && one.replaceable !== undefined);
}
