/** Asks a study which predictions a video already has, and which of them `--replace` may set aside. */

import { resolve } from "node:path";
import type { JobId } from "../../base/id.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { jobIdSchema } from "../../protocol/name/name.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { predictionsOf } from "../study/core/runs.ts";
import type { StudyRecording } from "../study/core/study.ts";
import { StudyDisk } from "../study/study_disk.ts";
import { markedHome, maySearch, wholeTree } from "../study/study_folders.ts";
import { guessHome } from "../study/study_home.ts";
import { readStudy } from "../study/study_scan.ts";
import { StudyState } from "../study/study_state.ts";

/** The predictions that one run has made of a video. */
export type EarlierTracking =
  /** Its file is as it was downloaded, and no other file has corrections of it. */
  | { readonly type: "untouched"; readonly predictions: string; readonly run: JobId }
  /** It has corrections, or an unreadable file or a missing record leaves that unknown. */
  | { readonly type: "kept"; readonly predictions: string; readonly run: JobId | undefined };

/** The folder that new results go to. */
export interface Destination {
  readonly folder: string;
  /** The folder around a default destination, which may not exist yet. */
  readonly parent?: string | undefined;
}

/**
 * Returns the trackings in the studies that new results will belong to, by the paths of their videos.
 *
 * @throws {UsageError} If a study has too many folders.
 */
export async function findEarlierTrackings(
  destinations: readonly Destination[],
  known: KnownPredictions,
  signal: AbortSignal,
): Promise<Map<string, EarlierTracking[]>> {
  await using disk = new StudyDisk(known, { signal });
  const homes = new Set<string>();
  const videos = new Map<string, string>();
  const trackings: EarlierTracking[] = [];
  for (const { folder, parent } of destinations) {
    if (homes.values().some((home) => isWithin(home, folder))) continue;
    const start = resolve(parent !== undefined && await maySearch(disk, parent) ? parent : folder);
    const home = await markedHome(disk, start) ?? await guessHome(disk, start) ?? start;
    const tree = await wholeTree(disk, home);
    homes.add(home);
    for (
      const recording of (await readStudy(disk, { home, tree }, { isThorough: true })).recordings
    ) {
      const { video } = recording;
      for (const tracking of trackingsOf(recording)) {
        if (video.place === undefined || videos.has(tracking.predictions)) continue;
        videos.set(tracking.predictions, video.place);
        trackings.push(tracking);
      }
    }
  }
  return Map.groupBy(trackings, ({ predictions }) => videos.get(predictions) ?? "");
}

/** Returns whether predictions are still untouched. It reads the folders around them. */
export async function isUntouched(predictions: string, known: KnownPredictions): Promise<boolean> {
  await using study = new StudyState(known);
  return trackingsOf(await study.recording(predictions))
    .some((one) => one.predictions === predictions && one.type === "untouched");
}

function trackingsOf({ runs, files, verdict }: StudyRecording): EarlierTracking[] {
  const isInDoubt = verdict.type === "unreadable" || verdict.type === "lost" && verdict.isCorrected;
  return runs.flatMap((own): EarlierTracking[] => {
    const predictions = predictionsOf(own);
    if (predictions === undefined) return [];
    const run = jobIdSchema.safeParse(own.job?.job_id).data;
    const isEdited = files.some(({ path, sha256, isCorrected, run: { key, results } }) =>
      path === predictions
        ? !results.some((one) => one.sha256 === sha256)
        : isCorrected && key === own.key
    );
    return run !== undefined && !isEdited && !isInDoubt
      ? [{ type: "untouched", predictions, run }]
      : [{ type: "kept", predictions, run }];
  });
}
