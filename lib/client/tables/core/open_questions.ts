/** Finds what stops an export, although it is the problem of no single recording. */

import { inputOf } from "../../study/core/job_record.ts";
import {
  isInside,
  type Missing,
  type RecordedCopy,
  type Scan,
  type Unreadable,
} from "../../study/core/scan.ts";
import { type DecidedStudy, isDropped, type Outlier } from "../../study/core/study.ts";
import type { Version } from "../../study/core/verdict.ts";
import type { RecordingRow } from "./table_rows.ts";

/** A file whose poses are in no table, and belong to no recording. */
export interface Stray {
  readonly file: Version;
  readonly outlier: Outlier;
}

export interface OpenQuestions {
  readonly strays: readonly Stray[];
  /** The proofreading copies and their folders that have gone. They may have had corrections. */
  readonly missing: readonly Missing[];
  readonly faults: readonly Unreadable[];
}

export function openQuestions(study: DecidedStudy, rows: readonly RecordingRow[]): OpenQuestions {
  const { scan, ledger, faults } = study;
  const missing = missingPaths(study, rows).filter((one) => !isDropped(one, scan, ledger));
  return { strays: straysOf(study).filter(({ file }) => !file.isAside), missing, faults };
}

export function hasOpenQuestions({ strays, missing, faults }: OpenQuestions): boolean {
  return strays.length + missing.length + faults.length > 0;
}

/** Returns the files whose video the user only has to confirm. */
export function proposedPairs(study: DecidedStudy): Stray[] {
  return straysOf(study).filter(({ file, outlier }) => outlier.mayConfirm && !file.isAside);
}

/** Includes those that the user has dropped. */
export function straysOf({ scan, recordings, outliers }: DecidedStudy): Stray[] {
  const { dirname } = scan.paths;
  const results = [...recordings, ...outliers.filter(({ reason }) => reason === "unlinked")]
    .flatMap(({ files }) => files.filter(({ isAside }) => !isAside));
  const inputs = new Set(results.map(({ run }) => inputOf(run.job)?.sha256));
  const isStray = ({ path, sha256, isCorrected }: Version, { reason, run }: Outlier) => {
    // The result of a tracker stands for its unchanged input.
    if (reason === "unlinked") return !inputs.has(sha256);
    // The results of a stopped job get no table, but somebody may have proofread them.
    if (reason === "partial") return isCorrected || !run.jobId && run.results.length === 0;
    // The other study reads only the folders of copies that its own records name.
    return reason === "other_study" &&
      !run.copies.some((one) => dirname(one.path) === dirname(path) && isLinked(one, scan));
  };
  // The copies of a review may lie anywhere.
  const isOwn = (file: Version) =>
    [file, ...file.run.results].some(({ path }) => isInside(scan, path));
  return outliers.flatMap((outlier) =>
    outlier.files.filter((file) => file.run === outlier.run && isOwn(file))
      .filter((file) => isStray(file, outlier))
      .map((file) => ({ file, outlier }))
  ).sort((one, other) => one.file.path < other.file.path ? -1 : 1);
}

function isLinked({ folder, record }: RecordedCopy, { paths, folderRecords }: Scan): boolean {
  const source = paths.dirname(record.source);
  const links = folderRecords.get(source)?.copy_folders ?? [];
  return links.some((link) => paths.resolve(source, link) === folder);
}

/** Includes those that the user has dropped. */
export function missingPaths({ scan }: DecidedStudy, rows: readonly RecordingRow[]): Missing[] {
  return [...scan.missingFolders, ...rows.flatMap(missingCopies)];
}

export function missingCopies({ recording }: Pick<RecordingRow, "recording">): Missing[] {
  if (recording === undefined || recording.verdict.type === "unreadable") return [];
  const { runs, files } = recording;
  // A record without a base is of a file that the user has only chosen.
  return runs.flatMap(({ copies }) => copies)
    .filter(({ path, record }) => record.base && !files.some((file) => file.path === path))
    .map(({ path, record }) => ({ path, id: record.sha256 ?? "" }));
}
