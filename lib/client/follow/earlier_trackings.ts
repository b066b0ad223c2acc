/** Asks a study which predictions a video already has, and which of them `--replace` may set aside. */

import { resolve } from "node:path";
import type { JobId } from "../../base/id.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { jobIdSchema } from "../../protocol/name/name.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import type { RecordingVersions } from "../study/core/recording_state.ts";
import { maySearch } from "../study/core/study_folders.ts";
import { surveyStudy } from "../study/core/study_survey.ts";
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
  await using study = new StudyState(known, { signal, isThorough: true });
  const homes = new Set<string>();
  const videos = new Map<string, string>();
  const trackings: EarlierTracking[] = [];
  for (const { folder, parent } of destinations) {
    if (homes.values().some((home) => isWithin(home, folder))) continue;
    const start = parent !== undefined && await study.decide(maySearch, parent) ? parent : folder;
    const { home, recordings } = await study.decide(surveyStudy, resolve(start));
    homes.add(home);
    for (const { video, state } of recordings) {
      for (const tracking of trackingsOf(state)) {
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

function trackingsOf(
  { trackings, files, superseded, unreadable }: RecordingVersions,
): EarlierTracking[] {
  return trackings.flatMap((tracking): EarlierTracking[] => {
    const { predictions, provenance, downloaded } = tracking;
    if (predictions === undefined) return [];
    const run = jobIdSchema.safeParse(provenance?.job_id).data;
    // A study gives the copies of replaced predictions to the tracking that has taken their place.
    const own = files.filter((file) => file.tracking === tracking)
      .filter(({ path, copy }) => path !== copy?.path || (copy.record.run ?? run) === run);
    const isAsDownloaded = own.every(({ path, sha256 }) =>
      path !== predictions || sha256 === downloaded
    );
    const hasCorrections = own.some(({ isCorrected }) => isCorrected) ||
      superseded.includes(predictions);
    return run !== undefined && isAsDownloaded && !hasCorrections && unreadable.length === 0
      ? [{ type: "untouched", predictions, run }]
      : [{ type: "kept", predictions, run }];
  });
}
