/** Decides whether a video is tracked, and by which runs. `--resume`, `--replace` and a watch all ask here. */

import { isJobId, type JobId } from "../../../base/id.ts";
import { isTrackerOnly, type StudyJob } from "./job_record.ts";
import { isForeign, predictionsOf } from "./runs.ts";
import type { DecidedStudy, StudyRecording } from "./study.ts";
import { wasReplaced } from "./verdict.ts";

/** What follows a video's name in its later results: after `--replace`, or for a watch's next recording. */
const LATER_NAME = /(\.retracked(-\d+)?|\.\d{6}_\d{6}(-\d+)?)+$/;
const ENDING = ".predictions.slp";

/** The poses that one run has made of a video. */
export interface Tracking {
  /** Where its predictions belong. If no record says so, the file that has its poses. */
  readonly predictions: string;
  readonly job: StudyJob | undefined;
  /** Absent if all its files have gone. */
  readonly file: string | undefined;
  /** Whether its recording has only the poses of other software. */
  readonly isTakenOver: boolean;
  /** Whether its predictions were changed in their place, or cannot be compared. */
  readonly isEdited: boolean;
  /** The run that `--replace` may set aside. Absent if it has corrections, or that is unknown. */
  readonly replaceable: JobId | undefined;
}

/** Returns the trackings of a recording. Those that `--replace` has set aside are none. */
export function trackingsOf({ runs, files, verdict }: StudyRecording): Tracking[] {
  const isUnknown = verdict.type === "unreadable";
  const isInDoubt = isUnknown || verdict.type === "lost" && verdict.isCorrected;
  const isTakenOver = runs.every((run) => isForeign(run) || isTrackerOnly(run.job));
  return runs.filter((run) => !wasReplaced(run)).flatMap((run) => {
    const recorded = predictionsOf(run);
    const inPlace = files.find(({ path }) => path === recorded);
    const own = files.filter((one) => one.run === run);
    const file = (inPlace ?? own.find(({ isAside }) => !isAside))?.path ??
      (isUnknown ? recorded : undefined);
    const predictions = recorded ?? file;
    if (predictions === undefined) return [];
    const isEdited = inPlace
      ? !run.results.some(({ sha256 }) => sha256 === inPlace.sha256)
      : isUnknown;
    const isKept = !recorded || isEdited || isInDoubt || own.some(({ isCorrected }) => isCorrected);
    const id = run.job?.job_id ?? "";
    const replaceable = !isKept && isJobId(id) ? id : undefined;
    return { predictions, job: run.job, file, isTakenOver, isEdited, replaceable };
  });
}

/** Returns `day1/a` for `day1/a.predictions.slp`, and `undefined` for a name that no batch gives. */
export function stemOf(predictions: string): string | undefined {
  return predictions.endsWith(ENDING) ? predictions.slice(0, -ENDING.length) : undefined;
}

/** Returns `day1/a` for `day1/a.retracked` too. */
export function usualStem(stem: string): string {
  return stem.replace(LATER_NAME, "");
}

/** Returns whether predictions have the name of the video whose results begin with `stem`. */
export function isNamedAfter(
  stem: string,
  { predictions }: Pick<Tracking, "predictions">,
): boolean {
  const own = stemOf(predictions) ?? "";
  return own.startsWith(stem) && usualStem(own.slice(stem.length)) === "";
}

/**
 * Returns a function that finds the recordings of a video with that content. A copy is a video of its
 * own while the original exists, unless the original's predictions have the name that its own would get.
 */
export function videoRecordings(
  { recordings, scan }: DecidedStudy,
): (video: { path: string; fingerprint: string; stem: string }) => StudyRecording[] {
  const index = new Map<string, StudyRecording[]>();
  for (const recording of recordings) {
    const { video: { place, fingerprint = "" }, runs } = recording;
    const stems = runs.flatMap((run) => stemOf(predictionsOf(run) ?? "") ?? []);
    for (const key of [place ?? fingerprint, ...stems, ...stems.map(usualStem)]) {
      index.getOrInsert(key, []).push(recording);
    }
  }
  return ({ path, fingerprint, stem }) => {
    const having = (...keys: string[]) =>
      [...new Set(keys.flatMap((key) => index.get(key) ?? []))].filter(({ video }) =>
        fingerprint === (scan.videos.get(video.place ?? "") ?? video.fingerprint)
      );
    const own = having(path, stem);
    // The scan has not found a video that has moved far from its results.
    return own.length > 0 ? own : having(fingerprint);
  };
}
