/**
 * Finds the videos that were submitted for a study, and have no predictions in it. A video counts even
 * if it cannot be found, because its disk may only be unplugged.
 */

import type { JobId } from "../../../base/id.ts";
import type { ReadResult } from "../../../base/read_result.ts";
import { foreignPathOf, nameOf, sharedTail } from "../../../sleap/runner/foreign_path.ts";
import type { LocalState } from "../../local/core/local_state.ts";
import { isPoseFile } from "../../study/core/file_names.ts";
import { inputOf, type StudyJob } from "../../study/core/job_record.ts";
import type { LocatedVideo } from "../../study/core/recordings.ts";
import type { DecidedStudy, StudyRecording } from "../../study/core/study.ts";

/** A video that this computer has submitted, and whose task has no results in the study. */
export interface SubmittedVideo {
  readonly path: string;
  readonly fingerprint: string | undefined;
  readonly job: JobId;
  readonly isBatch: boolean;
  /** In the form that a provenance record has, which sorts by time. */
  readonly submittedAt: string;
  readonly videoState: ReadResult<unknown>["state"];
  /** Whether the folder for its results has gone. */
  readonly isFolderGone: boolean;
  /** Absent if that folder cannot be read. It may well have the results. */
  readonly progress: Pick<LocalState, "state" | "download"> | undefined;
}

/** A video without predictions. */
export interface UntrackedVideo {
  readonly video: LocatedVideo;
  readonly kind: "failed" | "unfinished" | "stopped" | "undelivered";
  /** The job that was to track it, if it was submitted from this computer. */
  readonly job: string | undefined;
}

/**
 * Why a task's results are not missed: another task has tracked its video or a repaired version, or the
 * user has cancelled it, or has removed its results from the study. Results in an unknown folder are
 * hidden, and the export reports that folder.
 */
type Exemption = "tracked" | "cancelled" | "removed" | "hidden";

interface Fate extends Omit<UntrackedVideo, "kind"> {
  readonly kind: UntrackedVideo["kind"] | Exemption;
}

/** The videos of a study's recordings. */
interface TrackedIndex {
  /** The paths of those that were found, and the fingerprints of the others. */
  readonly identities: Set<string | undefined>;
  readonly contents: Set<string | undefined>;
  readonly contentAt: Map<string, string>;
  /** The records of their trackings, by their paths without an extension. */
  readonly recordsAt: Map<string, (StudyJob | undefined)[]>;
}

/**
 * This computer's jobs know of unfinished videos. On another one, the quality tables show the failed ones.
 *
 * @param submitted The latest first.
 */
export function findUntrackedVideos(
  study: DecidedStudy,
  submitted: readonly SubmittedVideo[],
): UntrackedVideo[] {
  const stopped = study.outliers.filter(({ reason, run }) => reason === "partial" && run.job);
  if (submitted.length + stopped.length + study.scan.failedVideos.length === 0) return [];
  const index = indexVideos(study.recordings);
  const fates = fatesOf(submitted, index);
  const partial = new Map<string, UntrackedVideo>();
  for (const { video, run } of stopped) {
    const { place, path, fingerprint } = video;
    const isTracked = fingerprint
      ? index.contents.has(fingerprint)
      : index.identities.has(place ?? path);
    if (!isTracked) partial.set(path, { video, kind: "stopped", job: run.jobId });
  }
  const known = fates.flatMap(({ kind, video }) => kind === "removed" ? [] : video.path);
  const failed = amongQualityTables(study, [...known, ...partial.keys()]);
  // The job of partial results has succeeded, but has lost nothing. A later job may complete them.
  const missed = fates.filter(isMissed)
    .filter(({ kind, video }) => kind !== "undelivered" || !partial.has(video.path));
  for (const { video } of missed) partial.delete(video.path);
  return [...missed, ...partial.values(), ...failed];
}

function isMissed(one: Fate): one is UntrackedVideo {
  return one.kind === "failed" || one.kind === "unfinished" || one.kind === "undelivered";
}

function fatesOf(submitted: readonly SubmittedVideo[], index: TrackedIndex): Fate[] {
  const fates = new Map<string, Fate[]>();
  for (const one of submitted) {
    const { path, fingerprint, job } = one;
    const later = fates.get(path) ?? [];
    if (later.some(({ video }) => video.fingerprint === fingerprint)) continue;
    const match = matchVideo(one, index);
    const isReplaced = match === "replaced" || later.length > 0;
    // A later job on this path stands for the video even if it has no result, unless it was cancelled.
    const isRepaired = match === "replaced" || later.some(({ kind }) => kind !== "cancelled");
    const video = { path, place: isReplaced ? undefined : path, fingerprint };
    const kind = match === "same" ? "tracked" : absenceOf(one, { isReplaced, isRepaired });
    fates.set(path, [...later, { video, kind, job }]);
  }
  return [...fates.values()].flat();
}

function indexVideos(recordings: readonly StudyRecording[]): TrackedIndex {
  const index: TrackedIndex = {
    identities: new Set(),
    contents: new Set(),
    contentAt: new Map(),
    recordsAt: new Map(),
  };
  for (const recording of recordings) {
    const { video, files, runs } = recording;
    index.identities.add(video.place ?? video.fingerprint);
    index.contents.add(video.fingerprint);
    if (video.place && video.fingerprint) index.contentAt.set(video.place, video.fingerprint);
    for (const { path } of files) index.identities.add(path);
    for (const { job: provenance } of runs) {
      const input = inputOf(provenance);
      if (input && isPoseFile(input.path)) index.identities.add(input.fingerprint);
      for (const stem of videoPathsOf(recording).map(withoutExtension)) {
        index.recordsAt.set(stem, [...index.recordsAt.get(stem) ?? [], provenance]);
      }
    }
  }
  return index;
}

/** Returns how a study knows a submitted video: with the same content, or with other content in its place. */
function matchVideo(
  { path, fingerprint, submittedAt, videoState }: SubmittedVideo,
  { identities, contents, contentAt, recordsAt }: TrackedIndex,
): "same" | "replaced" | "none" {
  if (fingerprint !== undefined && contentAt.has(path) && contentAt.get(path) !== fingerprint) {
    return contents.has(fingerprint) ? "same" : "replaced";
  }
  if (identities.has(path) || identities.has(fingerprint ?? "")) return "same";
  if (videoState === "present") return "none";
  if (contents.has(fingerprint ?? "")) return "same";
  // An earlier tracking at that path may be of another video, because cameras reuse their names.
  const isTrackedSince = recordsAt.get(withoutExtension(path))
    ?.some((record) => record === undefined || record.request.submitted_at > submittedAt);
  return isTrackedSince ? "replaced" : "none";
}

function absenceOf(
  { isBatch, videoState, isFolderGone, progress }: SubmittedVideo,
  { isReplaced, isRepaired }: { readonly isReplaced: boolean; readonly isRepaired: boolean },
): Fate["kind"] {
  if (progress === undefined) return "hidden";
  const { state, download } = progress;
  if (state === "cancelled") return state;
  if (state === "queued" || state === "running" || download === "due") return "unfinished";
  // Other content in a failed video's place is its repair. An expired result was of a sound video.
  if (state === "failed" ? isRepaired : isReplaced && download !== "missing") return "tracked";
  // A user who deletes the folder of a finished batch has given it up.
  if (isBatch && isFolderGone) return "removed";
  if (state === "failed") return state;
  return download === "missing" || isBatch && videoState !== "absent" ? "undelivered" : "removed";
}

/** @param submitted The videos that this computer's own jobs account for. */
function amongQualityTables(
  { scan: { paths, failedVideos }, recordings }: DecidedStudy,
  submitted: readonly string[],
): UntrackedVideo[] {
  const tracked = recordings.flatMap(videoPathsOf);
  const known = new Set([...tracked, ...submitted]);
  const videos: UntrackedVideo[] = [];
  for (const [table, failed] of Map.groupBy(failedVideos, ({ table }) => table)) {
    const neighbours = recordings
      .filter(({ files }) => files.some(({ path }) => paths.isWithin(paths.dirname(table), path)))
      .flatMap(videoPathsOf).map((path) => foreignPathOf(path).parts);
    const isNear = (base: readonly string[]) =>
      neighbours.some((parts) => base.every((part, at) => part === parts[at]));
    for (const { typed, place } of failed) {
      // Without the video, only the end of a path that was typed elsewhere can be compared. A namesake
      // from another day differs in its beginning from the other videos of this table.
      const isKnown = place === undefined &&
        (basesOf(typed, submitted).length > 0 || basesOf(typed, tracked).some(isNear));
      if (isKnown || known.has(place ?? typed)) continue;
      known.add(place ?? typed);
      videos.push({ video: { path: typed, place }, kind: "failed", job: undefined });
    }
  }
  return videos;
}

/** Returns the folders, split into their parts, from which `typed` would name one of `paths`. */
function basesOf(typed: string, paths: readonly string[]): string[][] {
  const name = nameOf(typed);
  const tail = foreignPathOf(typed).parts.filter((part) => part !== "..");
  return paths.filter((path) => path.endsWith(name)).map((path) => foreignPathOf(path).parts)
    .filter((parts) => sharedTail(tail, parts) === tail.length)
    .map((parts) => parts.slice(0, -tail.length));
}

function videoPathsOf({ video }: StudyRecording): string[] {
  return [video.path, video.place ?? video.path];
}

function withoutExtension(path: string): string {
  return path.replace(/\.[^.\\/]*$/, "");
}
