/**
 * Decides which file of a recording counts. A version gives way only by one of four rules:
 *
 * 1. The user has decided against it, with `--use`, `--drop` or `track --replace`.
 * 2. It is unchanged predictions, and an edited file has the same origin.
 * 3. It is the unchanged input of a tracker, and has no tracks from an earlier job.
 * 4. It is an unchanged proofreading copy, and corrections have been saved over its source.
 *
 * Any other version stops the export, and so does a single one in an unexpected place. A case that nobody
 * has thought of therefore costs a question, and not a wrong table. Dates play no part.
 */

import { addsPoses, sharePoses } from "../../../sleap/labels/core/pose_signature.ts";
import { inputOf } from "./job_record.ts";
import type { StudyEntry } from "./ledger.ts";
import type { RunGroup } from "./recordings.ts";
import { isForeign, type PoseRun, predictionsOf, recordedPaths } from "./runs.ts";
import type { PoseFile, Scan, SeenCorrection, Unreadable } from "./scan.ts";

/** One file of a recording. */
export interface Version extends PoseFile {
  readonly run: PoseRun;
  /** Whether it is known to differ from the predictions. */
  readonly isCorrected: boolean;
  /** Whether it is where corrections are made, so that it is neither a backup nor a script's output. */
  readonly isExpected: boolean;
  readonly isAside: boolean;
}

export type FileVerdict =
  | { readonly type: "counts"; readonly file: Version }
  /** A single version is a question too, if it is unexpected. */
  | { readonly type: "conflict"; readonly versions: readonly Version[] }
  | Loss
  | { readonly type: "unreadable"; readonly fault: Unreadable };

/** The file that has counted has gone, or the recording has no file left. */
export interface Loss {
  readonly type: "lost";
  readonly path: string;
  readonly sha256: string | undefined;
  readonly isCorrected: boolean;
  /** The version that would count instead. */
  readonly left: Version | undefined;
}

/** What the verdicts of one study have in common. */
export interface Evidence {
  readonly scan: Scan;
  readonly aside: ReadonlySet<string>;
  /** Absolute paths. */
  readonly droppedFolders: readonly string[];
  /** By the file that each has superseded. */
  readonly seen: ReadonlyMap<string, readonly SeenCorrection[]>;
}

/**
 * Returns the forms in which the ledger lists a version that the user has decided against. They name its
 * run, because the results of different videos may be equal.
 */
export function asideKeys(
  { origin, jobId }: Pick<PoseRun, "origin" | "jobId">,
  { poses, sha256 }: Pick<PoseFile, "poses" | "sha256">,
): string[] {
  return [...new Set([poses, sha256])].map((digest) => `${origin ?? jobId ?? ""} ${digest}`);
}

/** Returns the files of a recording. Of those with equal poses, the first is the one that counts. */
export function versionsOf({ runs, last }: RunGroup, evidence: Evidence): Version[] {
  const { scan: { paths, home }, aside, droppedFolders } = evidence;
  const untouched = new Set(runs.flatMap((run) => [...run.untouched]));
  const source = last && paths.resolve(home, last.entry.source);
  const chosen = runs.flatMap(({ known }) =>
    known?.chosen ? paths.resolve(home, known.chosen) : []
  );
  const versions = runs.flatMap((run) => {
    const places = recordedPaths(run);
    if (run.known?.chosen) places.push(paths.resolve(home, run.known.chosen));
    if (source && last.entry.run === run.key) places.push(source);
    // A file beside one that was taken over may be an earlier version of that.
    const originals = isForeign(run) ? run.copies.map(({ path }) => path) : places;
    const written = new Set([...run.untouched, ...run.copies.map((one) => one.record.base?.poses)]);
    // Nothing shows what the job of a colleague has saved.
    const mayCompare = (run.results.length > 0 ? run.untouched : untouched).size > 0;
    return run.files.map((file): Version => {
      const { path, poses, sha256, sample } = file;
      // SLEAP makes a label of each pose that a proofreader moves or adds. A script does not.
      const keepsPoses = sharePoses(sample, run.sample) &&
        (file.hasLabels || !addsPoses(sample, run.sample));
      const isExpected = written.has(poses) || written.has(sha256) || places.includes(path) ||
        last !== undefined && hasPosesOf(last.entry, { ...file, run }) ||
        keepsPoses && originals.some((place) => paths.dirname(place) === paths.dirname(path));
      return {
        ...file,
        run,
        isCorrected: mayCompare && !untouched.has(poses) && !untouched.has(sha256),
        isExpected,
        isAside: asideKeys(run, file).some((key) => aside.has(key)) ||
          !isExpected && droppedFolders.some((folder) => paths.isWithin(folder, path)),
      };
    });
  });
  const preferred = [...chosen, source, ...runs.map(predictionsOf), ...runs.flatMap(recordedPaths)];
  // A review may replace its unedited copy, so a table rests on the file that was copied.
  const rankOf = (file: Version) =>
    copiedFrom(file) && !chosen.includes(file.path)
      ? preferred.length + 1
      : [...preferred, file.path].indexOf(file.path);
  return versions.sort((one, other) => rankOf(one) - rankOf(other));
}

export function judge(
  group: RunGroup,
  versions: readonly Version[],
  evidence: Evidence,
): FileVerdict {
  const offered = versions.filter(({ isAside }) => !isAside);
  const live = withoutSuperseded(offered);
  const file = live.find(({ isExpected }) => isExpected);
  if (live.length === 0) return lossOfAll(group, versions, evidence);
  if (file === undefined) {
    const edited = new Set(live.map(({ run }) => run));
    return conflictOf(offered.filter(({ run }) => edited.has(run)));
  }
  if (live.some(({ poses }) => poses !== file.poses)) return conflictOf(live);
  const loss = lostSource(group, versions, evidence) ?? lostCorrection(group, versions, evidence);
  return loss ? { type: "lost", ...loss, left: file } : { type: "counts", file };
}

function conflictOf(versions: readonly Version[]): FileVerdict {
  const byPoses = Map.groupBy(versions, ({ poses }) => poses);
  const different = [...byPoses.values()].flatMap((equal) => {
    const expected = equal.filter(({ isExpected }) => isExpected);
    return expected.find((one) => !copiedFrom(one)) ?? expected[0] ?? equal.slice(0, 1);
  });
  return { type: "conflict", versions: different };
}

/** Applies the rules. Only a file that nobody has changed ever gives way without a question. */
export function withoutSuperseded(versions: readonly Version[]): readonly Version[] {
  let left = versions;
  for (const isSuperseded of [isReplaced, isTrackerInput, isOutdatedCopy, isOutdatedByEdit]) {
    const gone = new Set(left.filter((one) => isSuperseded(one, left)).map(({ poses }) => poses));
    const rest = left.filter(({ poses }) => !gone.has(poses));
    // Two rules must not remove each other's winners.
    if (rest.length > 0) left = rest;
  }
  return left;
}

export function wasReplaced({ results }: PoseRun): boolean {
  return results.some(({ state }) => state === "replaced") &&
    !results.some(({ state }) => state === "current");
}

/** Rule 1. An unchanged proofreading copy outlasts the predictions that `--replace` has set aside. */
function isReplaced(file: Version, all: readonly Version[]): boolean {
  const equal = all.filter(({ poses }) => poses === file.poses);
  return equal.every(({ run, isCorrected }) => !isCorrected && wasReplaced(run));
}

/** Rule 2. */
function isOutdatedByEdit({ run, poses, isCorrected }: Version, all: readonly Version[]): boolean {
  const edited = all.filter((other) => other.isCorrected).map((other) => other.run);
  return !isCorrected && edited.some((other) => other === run || other.untouched.has(poses));
}

/** Rule 3. */
function isTrackerInput({ run, sha256 }: Version, all: readonly Version[]): boolean {
  const readers = all.filter((other) => inputOf(other.run.job)?.sha256 === sha256);
  // A trainer that writes no origin gives its input and its result the same run.
  if (run.jobId === undefined || readers.some((other) => other.run === run)) {
    return readers.length > 0;
  }
  const isUntracked = run.untouched.has(sha256) && run.job !== undefined &&
    run.job.request.options["tracking"] !== true;
  return readers.length > 0 && isUntracked;
}

/** Rule 4. */
function isOutdatedCopy({ run, poses }: Version, all: readonly Version[]): boolean {
  return all.filter((one) => one.poses === poses).every((equal) => {
    const source = all.find(({ path }) => path === copiedFrom(equal));
    return source?.run === run && source.isCorrected && source.poses !== poses;
  });
}

/** Returns the file from which `review` has made a copy, as long as the copy is unchanged. */
export function copiedFrom({ run, path, poses }: Version): string | undefined {
  const base = run.copies.find((one) => one.path === path)?.record.base;
  return base?.poses === poses ? base.file : undefined;
}

/** Returns whether a file has the poses of an earlier one, of which only the bytes may be known. */
export function hasPosesOf(
  earlier: Pick<StudyEntry, "poses" | "sha256">,
  { poses, sha256, run: { untouched } }: Pick<Version, "poses" | "sha256" | "run">,
): boolean {
  return poses === earlier.poses || sha256 === earlier.sha256 ||
    untouched.has(earlier.sha256) && untouched.has(poses);
}

/**
 * Returns whether the user has given up the poses of an entry, by saving an edit over its file or with
 * `--replace`. A new download or review that takes the file's name is no such decision.
 */
export function isOverwritten(
  { runs, last }: RunGroup,
  versions: readonly Version[],
  { paths, home }: Scan,
): boolean {
  const run = runs.find(({ key }) => key === last?.entry.run);
  if (last === undefined || run === undefined) return false;
  if (wasReplaced(run) && !last.entry.corrected) return true;
  const source = paths.resolve(home, last.entry.source);
  const file = versions.find(({ path }) => path === source);
  return file?.run === run && !run.untouched.has(file.poses) &&
    !run.copies.some(({ record }) => record.sha256 === file.sha256);
}

type LostFile = Omit<Loss, "type" | "left">;

/** Predictions may be tracked again in their place. Anything else behind a table is missed. */
function lostSource(
  group: RunGroup,
  versions: readonly Version[],
  { scan }: Evidence,
): LostFile | undefined {
  const entry = group.last?.entry;
  if (entry === undefined || versions.some((one) => hasPosesOf(entry, one))) return undefined;
  const path = scan.paths.resolve(scan.home, entry.source);
  const isRetracked = !entry.corrected &&
    versions.some((one) => one.path === path && one.path === predictionsOf(one.run));
  const isGivenUp = entry.is_overruled || isOverwritten(group, versions, scan);
  if (isRetracked || isGivenUp) return undefined;
  return { path, sha256: entry.sha256, isCorrected: entry.corrected };
}

/** A correction that `review` or `results` has seen is missed like one that has had a table. */
function lostCorrection(
  { runs }: RunGroup,
  versions: readonly Version[],
  { seen }: Evidence,
): LostFile | undefined {
  if (runs.some(({ known }) => known?.chosen) || versions.some((one) => one.isCorrected)) {
    return undefined;
  }
  const [correction] = versions.flatMap(({ path, poses }) =>
    seen.get(path)?.filter((one) => (one.poses ?? poses) === poses) ?? []
  );
  return correction && { path: correction.file, sha256: correction.sha256, isCorrected: true };
}

function lossOfAll({ runs, last }: RunGroup, [left]: readonly Version[], { scan }: Evidence): Loss {
  const [chosen] = runs.flatMap(({ known }) => known?.chosen ?? []);
  const path = last?.entry.source ?? chosen ?? runs.flatMap(recordedPaths)[0] ?? left?.path ?? "";
  return {
    type: "lost",
    path: scan.paths.resolve(scan.home, path),
    sha256: last?.entry.sha256,
    isCorrected: last?.entry.corrected === true || chosen !== undefined,
    left,
  };
}
