/** Writes the user's answers, `--use` and `--drop`, into the ledger. No answer changes a file. */

import { UsageError } from "../../../base/usage_error.ts";
import { isPoseFile } from "../../study/core/file_names.ts";
import type { KnownRun, StudyLedger } from "../../study/core/ledger.ts";
import { isForeign, type PoseRun } from "../../study/core/runs.ts";
import { isInside, type Unreadable } from "../../study/core/scan.ts";
import {
  type DecidedStudy,
  decideStudy,
  dropKey,
  type Outlier,
  type StudyRecording,
} from "../../study/core/study.ts";
import {
  asideKeys,
  copiedFrom,
  type Version,
  withoutSuperseded,
} from "../../study/core/verdict.ts";
import { missingCopies, missingPaths, proposedPairs, straysOf } from "./open_questions.ts";
import { listRows, type RecordingRow, withHeldNames } from "./table_rows.ts";
import type { UntrackedVideo } from "./untracked_videos.ts";

/** Why a value of `--use` cannot be accepted. */
export type RefusedChoice =
  | { readonly type: "nothing"; readonly path: string }
  | { readonly type: "no_video"; readonly path: string }
  | { readonly type: "twice"; readonly path: string; readonly other: string }
  | { readonly type: "unreadable"; readonly fault: Unreadable };

export type Choices =
  /** `overruled` has the files whose corrections no longer count. */
  | { readonly type: "chosen"; readonly study: DecidedStudy; readonly overruled: readonly string[] }
  | RefusedChoice;

/** Returns a copy of the ledger that knows every run and review, whatever becomes of their records. */
export function updatedLedger(study: DecidedStudy): StudyLedger {
  const { ledger, scan, recordings, outliers } = study;
  const next = { ...structuredClone(ledger), review_folders: reviewFolders(study) };
  const results = outliers.map(({ run }) => run)
    .filter((run) => run.results.some(({ path }) => isInside(scan, path)));
  for (const run of [...recordings.flatMap(({ runs }) => runs), ...results]) remember(next, run);
  return next;
}

/** A folder stays in the ledger while it is away, and for as long as it has a version of a recording. */
function reviewFolders({ ledger, scan, recordings }: DecidedStudy): Record<string, string> {
  const { paths, home, folders, folderRecords } = scan;
  const away = Object.entries(ledger.review_folders ?? {})
    .filter(([, folder]) => !folderRecords.has(paths.resolve(home, folder)));
  const all = Object.fromEntries(away);
  const used = recordings.flatMap(({ runs, files }) => [
    ...runs.flatMap(({ copies }) => copies.map(({ folder }) => folder)),
    ...files.map(({ path }) => paths.dirname(path)),
  ]);
  for (const folder of new Set(used)) {
    const id = folderRecords.get(folder)?.id;
    if (id !== undefined && !folders.has(folder)) all[id] = paths.recordedPath(home, folder);
  }
  return all;
}

function remember(ledger: StudyLedger, run: PoseRun): KnownRun {
  const { key, jobId: job, origin, scope, video } = run;
  const digests = { untouched: [...run.untouched].sort(), sample: [...run.sample] };
  return ledger.runs[key] = { ...ledger.runs[key], job, origin, scope, video, ...digests };
}

/** Accepts the videos that were proposed for runs, and chooses no version. */
export function withConfirmedVideos(
  study: DecidedStudy,
  confirmed: readonly Outlier[],
): DecidedStudy {
  const ledger = updatedLedger(study);
  confirmVideos(ledger, confirmed);
  return withTakenOver(decideStudy(study.scan, ledger));
}

function confirmVideos(ledger: StudyLedger, confirmed: readonly Outlier[]): void {
  for (const { run, video } of confirmed) {
    remember(ledger, run).video = { path: video.path, fingerprint: video.fingerprint };
  }
}

/** Takes over each new recording of foreign poses that has only one version. */
function withTakenOver(study: DecidedStudy): DecidedStudy {
  const ledger = updatedLedger(study);
  for (const recording of study.recordings) {
    const [file, ...others] = recording.files.filter(({ isAside }) => !isAside);
    const isOnly = file && others.every(({ poses }) => poses === file.poses);
    if (isOnly) takeOver(ledger, recording, file);
  }
  return decideStudy(study.scan, ledger);
}

/** The first version that counts stands for the predictions, if no job has recorded those. */
function takeOver(ledger: StudyLedger, { runs, last }: StudyRecording, file: Version): void {
  if (last || runs.some((run) => !isForeign(run) || run.untouched.size > 0)) return;
  remember(ledger, file.run).untouched = [file.sha256, file.poses].sort();
}

/**
 * Makes the named files count, or in the named folders one file of each recording.
 *
 * A folder answers one kind of question: which version counts, or else which video its files are of. So
 * nobody accepts a video by following the advice for a conflict.
 *
 * @param use Absolute paths.
 */
export function withChoices(before: DecidedStudy, use: readonly string[]): Choices {
  const { scan } = before;
  const { paths, home } = scan;
  const filesIn = (path: string, { files }: Pick<StudyRecording, "files">) =>
    files.filter((file) => paths.isWithin(path, file.path));
  const confirming = updatedLedger(before);
  const asked = listRows(before, []).rows;
  const pairs = proposedPairs(before);
  const choosing = new Set(use.filter((path) => !isPoseFile(path)));
  for (const path of use) {
    const hasPairs = pairs.some(({ file }) => paths.isWithin(path, file.path));
    const isChoice = !isPoseFile(path) && before.recordings.some((one) => {
      const file = meantIn(filesIn(path, one), one);
      return file !== undefined && (file.isAside && !hasPairs || one.verdict.type !== "counts");
    });
    if (hasPairs && !isChoice) choosing.delete(path);
    const strays = before.outliers.filter((one) => filesIn(path, one).length > 0);
    const confirmed = isChoice ? [] : strays.filter(({ mayConfirm }) => mayConfirm);
    const rows = asked.filter(({ recording }) => recording && filesIn(path, recording).length > 0);
    if (confirmed.length === 0 && !before.recordings.some((one) => filesIn(path, one).length > 0)) {
      const lacksVideo = strays.some(({ reason }) => reason === "unlinked");
      return { type: lacksVideo ? "no_video" : "nothing", path };
    }
    confirmVideos(confirming, confirmed);
    for (const { recording, problem } of isChoice || confirmed.length > 0 ? [] : rows) {
      if (problem?.type !== "video_replaced") continue;
      for (const run of recording?.runs ?? []) {
        remember(confirming, run).accepted = scan.videos.get(problem.video);
      }
    }
  }
  const study = withTakenOver(decideStudy(scan, confirming));
  const ledger = updatedLedger(study);
  const overruled: string[] = [];
  for (const recording of study.recordings) {
    const { files, runs, verdict, last } = recording;
    const named = use.flatMap((path) => files.find((file) => file.path === path) ?? []);
    const meant = [...choosing].flatMap((path) =>
      meantIn(filesIn(path, recording), recording) ?? []
    );
    const [file, ...others] = named.length > 0 ? named : meant;
    if (file === undefined) continue;
    // A choice would forget the corrections in a file that the user cannot look at.
    if (verdict.type === "unreadable") return { type: "unreadable", fault: verdict.fault };
    const other = others.find(({ poses }) => poses !== file.poses);
    if (other !== undefined) return { type: "twice", path: file.path, other: other.path };
    // A whole folder is not reason enough to give up corrections that have gone.
    if (named.length === 0 && verdict.type === "lost" && verdict.isCorrected) continue;
    const losers = files.filter(({ poses }) => poses !== file.poses);
    setAside(ledger, losers, files.filter((one) => !losers.includes(one)));
    overruled.push(
      ...losers.filter((one) => one.isCorrected && !one.isAside).map(({ path }) => path),
    );
    for (const run of runs) {
      remember(ledger, run).chosen = run === file.run
        ? paths.recordedPath(home, file.path)
        : undefined;
    }
    takeOver(ledger, recording, file);
    if (last && (named.length > 0 || !last.entry.corrected)) giveUpSource(ledger, recording);
    if (named.length > 0) dropCopies(ledger, study, { recording });
  }
  return { type: "chosen", study: decideStudy(scan, ledger), overruled };
}

/** The predictions in a folder stand for their corrections too, wherever those are. */
function meantIn(
  named: readonly Version[],
  { files, verdict }: StudyRecording,
): Version | undefined {
  const runs = new Set(named.map(({ run }) => run));
  const family = files.filter((one) => named.includes(one) || one.isExpected && runs.has(one.run));
  const edited = named.filter((one) => !copiedFrom(one));
  const file = [family, named, edited].map(withoutSuperseded)
    .find((live) => new Set(live.map(({ poses }) => poses)).size === 1)?.[0];
  if (file === undefined || verdict.type !== "counts" || file.isAside) return file;
  // Nothing is in question. Two models may find the same poses, however, and the index names one.
  const isRival = file.poses === verdict.file.poses && !runs.has(verdict.file.run);
  return isRival ? file : undefined;
}

function setAside(
  ledger: StudyLedger,
  losers: readonly Version[],
  winners: readonly Version[] = [],
) {
  const keysOf = (files: readonly Version[]) =>
    new Set(files.flatMap((file) => asideKeys(file.run, file)));
  // Only the bytes of unchanged predictions may have been read, but an earlier choice names their poses.
  const equals = winners.filter(({ run, sha256 }) => run.untouched.has(sha256))
    .flatMap((file) => [...file.run.untouched].map((poses) => ({ ...file, poses })));
  const aside = new Set(ledger.aside).union(keysOf(losers));
  ledger.aside = [...aside.difference(keysOf([...winners, ...equals]))];
}

function giveUpSource(ledger: StudyLedger, { last }: StudyRecording): void {
  const entry = last && ledger.recordings[last.name];
  if (entry !== undefined) entry.is_overruled = true;
}

/** A decision about a recording is also one against its copies that have gone. */
function dropCopies(
  ledger: StudyLedger,
  { scan }: DecidedStudy,
  row: Pick<RecordingRow, "recording">,
): void {
  ledger.dropped_paths.push(...missingCopies(row).map((copy) => dropKey(copy, scan)));
}

/** Returns whether a value of `--drop` names a recording or a path, or a folder above it. */
function isNamedBy(typed: string, name: string): boolean {
  const wanted = typed.replaceAll("\\", "/").replace(/^\.\/|\/$/g, "").normalize();
  const found = name.normalize();
  const isVideo = !isPoseFile(wanted) && found === wanted.replace(/\.\w+$/, "");
  return found === wanted || isVideo || found.startsWith(`${wanted}/`);
}

/** A recording that has a sound file is part of the study until that file is moved out. */
export function mayBeDropped({ recording, problem }: RecordingRow): boolean {
  return problem !== undefined && problem.type !== "unreadable" &&
    !recording?.files.some(({ isExpected, isAside }) => isExpected && !isAside);
}

/** Returns the folders without videos and jobs' results, which can be dropped with their later files. */
export function isDroppableFolder({ scan, recordings }: DecidedStudy): (folder: string) => boolean {
  const expected = recordings.flatMap(({ files }) => files.filter(({ isExpected }) => isExpected));
  const used = [...scan.videos.keys(), ...[...scan.results, ...expected].map(({ path }) => path)];
  return (folder) =>
    folder !== scan.home && scan.folders.has(folder) &&
    !used.some((path) => scan.paths.isWithin(folder, path));
}

/**
 * Leaves out the recordings, files and folders that the values name.
 *
 * @throws {UsageError} If one names nothing that can be dropped.
 */
export function withDrops(
  study: DecidedStudy,
  untracked: readonly UntrackedVideo[],
  typed: readonly string[],
): DecidedStudy {
  const { scan, recordings } = study;
  const { paths, home } = scan;
  const ledger = updatedLedger(study);
  const listed = listRows(study, untracked);
  const rows = withHeldNames(listed.rows, ({ problem }) => problem !== undefined);
  for (const text of typed) {
    const isNamed = ({ path }: { path: string }) => isNamedBy(text, paths.recordedPath(home, path));
    const path = paths.resolve(home, text);
    const named = rows.filter(({ name }) => isNamedBy(text, name));
    const gone = named.filter(mayBeDropped);
    for (const row of gone) dropRow(ledger, study, row);
    const files = [
      ...straysOf(study).map(({ file }) => file),
      ...recordings.flatMap(({ files, verdict }) =>
        files.filter((file) =>
          !file.isExpected || verdict.type === "conflict" && file.path === path
        )
      ),
    ].filter(isNamed);
    setAside(ledger, files);
    const absent = [...scan.unreadable, ...missingPaths(study, rows)].filter(isNamed);
    ledger.dropped_paths.push(...absent.map((one) => dropKey(one, scan)));
    const name = paths.recordedPath(home, path);
    // Giving up a review that has gone says nothing about the later files in its place.
    const isReview = scan.missingFolders.some((one) => one.path === path);
    const isWhole = files.length > 0 && !isReview && isDroppableFolder(study)(path);
    if (isWhole) ledger.dropped_folders.push(name);
    // A script may repeat its answers.
    const isRepeated = [...Object.keys(ledger.dropped_videos), ...ledger.dropped_folders]
      .some((one) => isNamedBy(text, one)) ||
      recordings.some(({ files }) => files.some((file) => file.isAside && isNamed(file)));
    if (gone.length + files.length + absent.length > 0 || isRepeated) continue;
    throw new UsageError(
      named.length > 0
        ? `${text} has predictions, so it cannot be dropped. Move its .slp files out of the study first.`
        : `The study has nothing to drop at ${text}. Give --drop a name that \`sleap-rtc export\` prints.`,
    );
  }
  ledger.dropped_folders = [...new Set(ledger.dropped_folders)];
  return decideStudy(scan, ledger);
}

function dropRow(ledger: StudyLedger, study: DecidedStudy, row: RecordingRow): void {
  const { name, video: { fingerprint }, recording, last, problem } = row;
  const job = problem && "job" in problem ? problem.job : undefined;
  ledger.dropped_videos[name] = { fingerprint, job };
  const entry = last && ledger.recordings[last.name];
  if (entry !== undefined) entry.is_dropped = true;
  setAside(ledger, recording?.files ?? []);
  for (const run of recording?.runs ?? []) remember(ledger, run).chosen = undefined;
  dropCopies(ledger, study, row);
}
