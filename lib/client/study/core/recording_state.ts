/** Describes a recording as `results`, `review`, the dashboard and both APIs show it. */

import type { Proofreading, VideoExport } from "../../../sleap/quality/core/proofreading.ts";
import { foreignPathOf, parentOf } from "../../../sleap/runner/foreign_path.ts";
import { inputOf, type StudyJob } from "./job_record.ts";
import { type PoseRun, predictionsOf, recordedPaths } from "./runs.ts";
import type { DecidedStudy, StudyRecording } from "./study.ts";
import type { Version } from "./verdict.ts";

/** The names of one `.slp` file's exports in one folder. */
export interface ExportNames {
  /** The file that is exported. */
  readonly predictions: string;
  /** The common prefix of the exports' paths. */
  readonly stem: string;
  /** The path of their provenance record. */
  readonly record: string;
  readonly isBesideSource: boolean;
  usualPathOf(path: string): string;
  mayOwn(name: string): boolean;
}

/** An export that a job has saved of one of a recording's files. */
export interface PlacedExport extends VideoExport {
  readonly place: ExportNames;
  /** The digest of the file that it shows. Absent unless a job has saved exactly these bytes. */
  readonly input: string | undefined;
  /** Whether it may be wrong even for that file. */
  readonly isOutdated: boolean;
}

/** A recording, seen from one of its files. */
export interface RecordingView
  extends StudyRecording, Pick<Proofreading, "state" | "file" | "versions"> {
  /** The run of that file, its job, and where its predictions belong. */
  readonly run: PoseRun;
  readonly provenance: StudyJob | undefined;
  readonly predictions: string | undefined;
}

export interface RecordingState extends RecordingView {
  /** Those that `track` has saved. */
  readonly exports: readonly PlacedExport[];
  /** Those that `export` has written. */
  readonly tables: readonly VideoExport[];
}

/** Returns a function that finds the recording and the run of a file, or of a recorded path. */
export function recordingFinder(
  { recordings, outliers }: DecidedStudy,
): (path: string) => RecordingView | undefined {
  const owners = new Map<string, { recording: StudyRecording; run: PoseRun }>();
  for (const pathsOf of [recordedPaths, ({ files }: PoseRun) => files.map(({ path }) => path)]) {
    for (const recording of [...recordings, ...outliers]) {
      for (const run of recording.runs) {
        for (const path of pathsOf(run)) owners.set(path, { recording, run });
      }
    }
  }
  return (path) => {
    const owner = owners.get(path);
    return owner && recordingViewOf(owner.recording, owner.run, path);
  };
}

export function recordingViewOf(
  recording: StudyRecording,
  run: PoseRun,
  path?: string,
): RecordingView {
  const isResult = run.results.some((one) => one.path === path && one.state === "current");
  const predictions = isResult ? path : predictionsOf(run);
  return { ...recording, ...stateOf(recording, run), run, provenance: run.job, predictions };
}

function stateOf(
  { verdict, files, runs }: StudyRecording,
  run: PoseRun,
): Pick<Proofreading, "state" | "file" | "versions"> {
  const counting = ({ path, isCorrected }: Version) => {
    const isRecorded = runs.some(({ untouched }) => untouched.size > 0);
    const state = isCorrected ? "corrected" : isRecorded ? "untouched" : "unrecorded";
    return { state, file: path, versions: [] } as const;
  };
  switch (verdict.type) {
    case "counts":
      return counting(verdict.file);
    case "conflict": {
      const [only, other] = files;
      // A file that no job has made stands for itself, although an export would ask about its video.
      if (only && !other && !run.video && !run.job) return counting(only);
      return { state: "conflict", file: null, versions: verdict.versions.map(({ path }) => path) };
    }
    case "lost":
      if (verdict.isCorrected) return { state: "corrected", file: null, versions: [verdict.path] };
      // Predictions that have gone concern only the table that was made from them.
      return verdict.left
        ? counting(verdict.left)
        : { state: "unrecorded", file: null, versions: [] };
    case "unreadable":
      return { state: "unrecorded", file: null, versions: [] };
    default:
      return verdict satisfies never;
  }
}

/**
 * People compare models by tracking a video twice, so each job's results stand for themselves until a
 * file is corrected or chosen.
 */
export function jobResultOf(view: RecordingView, study: DecidedStudy): RecordingView {
  const { verdict, files, runs, run, predictions } = view;
  const isPlain = (verdict.type === "conflict" || verdict.type === "counts") &&
    !files.some(({ isCorrected, isAside }) => isCorrected || isAside);
  return isPlain && runs.length > 1
    ? recordingViewOf(study.judgeAlone(view, run), run, predictions)
    : view;
}

/** Returns the version that counts. */
export function currentOf({ files, file }: RecordingView): Version | undefined {
  return files.find(({ path }) => path === file);
}

/** Returns whether the file that had this digest has the poses that count, or that are missed. */
export function counts(view: RecordingView, sha256: string): boolean {
  const { files, runs, verdict } = view;
  const current = currentOf(view);
  if (current === undefined) return verdict.type === "lost" && verdict.sha256 === sha256;
  const copied = runs.flatMap(({ copies }) => copies).map(({ record }) => record)
    .find(({ base, sha256: own }) => own === sha256 || base?.sha256 === sha256);
  const poses = files.find((one) => one.sha256 === sha256)?.poses ?? copied?.base?.poses;
  return poses === current.poses || !current.isCorrected && current.run.untouched.has(sha256);
}

/**
 * Returns whether a file is a review's copy that nobody has edited, and a new one would be better.
 *
 * @param hasSuggestions Whether a new copy would get some.
 */
export function isStaleCopy(view: RecordingView, path: string, hasSuggestions = false): boolean {
  const copy = view.files.find((one) => one.path === path);
  const { record } = copy?.run.copies.find(({ record }) => record.base?.poses === copy.poses) ?? {};
  if (copy === undefined || record === undefined || view.file === null) return false;
  // After Save As, the folder has the current poses under another name.
  const folder = parentOf(path);
  return !view.files.some((one) => parentOf(one.path) === folder && counts(view, one.sha256)) ||
    hasSuggestions && record.is_unsearched === true && record.sha256 === copy.sha256;
}

/** Returns the part of a recording's state that programs get. */
export function proofreadingOf(recording: RecordingState): Proofreading {
  const { state, file, versions, exports, tables, verdict, run } = recording;
  const input = run.copies.length > 0 ? inputOf(run.job) : undefined;
  return {
    state,
    file,
    versions,
    exports: [...exports.map(({ file, state }) => ({ file, state })), ...tables],
    ...input && { recording: foreignPathOf(input.path).parts.slice(-2).join("/") },
    ...verdict.type === "unreadable" && { unreadable: [verdict.fault.path] },
  };
}
