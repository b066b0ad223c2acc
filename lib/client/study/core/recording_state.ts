/**
 * Decides which of a recording's files counts, and whether each export was made from it. Every command,
 * both APIs and the dashboard use this decision.
 *
 * - Content identifies a recording and a file. A path only says where to look, and a date decides nothing.
 * - Of two trackings or corrected versions that differ, neither counts, unless the user has chosen one,
 *   or a record shows that one was copied from the other.
 * - A file that may be a correction or not counts only once the user has chosen it.
 * - No file counts while one that could compete, or a record about it, is unknown.
 * - An export is current only if it has the bytes that were made from the poses that count.
 */

import { parentJobId } from "../../../protocol/job/task.ts";
import type { Proofreading, VideoExport } from "../../../sleap/quality/core/proofreading.ts";
import { foreignPathOf } from "../../../sleap/runner/foreign_path.ts";
import { type Decision, type Inventory, remembered, type Unreadable } from "./inventory.ts";
import { inputOf, taskOf } from "./job_record.ts";
import { listFiles, type ReadVersion, type RecordingFiles } from "./recording_files.ts";
import { judgeTables } from "./study_tables.ts";
import { recordedFilesOf, type Tracking } from "./tracking.ts";
import { ownedAround, trackingsOf } from "./tracking_lookup.ts";
import { chooseVersion, type Version } from "./version_choice.ts";
import { type InputJudge, judgeExports, type PlacedExport } from "./video_exports.ts";
import { provenanceOf } from "./record_lookup.ts";

/** An `.slp` file of a recording that can be read. */
export interface PoseFile extends ReadVersion {
  /** Whether it is known to differ from the predictions. */
  readonly isCorrected: boolean;
  /** Whether it has the poses that count. */
  readonly counts: boolean;
  /** Whether the user has chosen another version. */
  readonly isRejected: boolean;
}

/** Which file of a recording counts. As a `Tracking`, it is the first of its trackings. */
export interface RecordingVersions
  extends Pick<Proofreading, "state" | "file" | "versions">, Omit<Tracking, "saved" | "taken"> {
  /** Whether only doubtful files cause its conflict. */
  readonly isInDoubt: boolean;
  readonly trackings: readonly Tracking[];
  readonly files: readonly PoseFile[];
  /** The files that would count, had the corrected or chosen one not been moved away. */
  readonly superseded: readonly string[];
  /** The files and folders that could change the decision. */
  readonly unreadable: readonly Unreadable[];
  readonly judge: InputJudge;
}

/** Everything that a study's folders say about one recording. */
export interface RecordingState extends RecordingVersions {
  /** Those that `track` has saved. */
  readonly exports: readonly PlacedExport[];
  /** Those that `export` has written. */
  readonly tables: readonly VideoExport[];
}

/** A corrected or chosen file that has left the study. */
interface LostFile {
  readonly file: string;
  readonly sha256?: string | undefined;
}

type Verdict =
  | { readonly type: "counts"; readonly state: Proofreading["state"]; readonly version: Version }
  | { readonly type: "conflict"; readonly versions: readonly Version[]; readonly isDoubt: boolean }
  | { readonly type: "lost"; readonly lost: LostFile; readonly superseded: readonly Version[] }
  /** It has no file, or an unknown one could decide. */
  | { readonly type: "undecided"; readonly state: Proofreading["state"] };

/** Returns the state of the recording that a file belongs to, whichever of its versions that is. */
export const recordingOf = remembered(
  function* (inventory, file: string): Decision<RecordingState> {
    const trackings = yield* trackingsOf(inventory, file);
    return yield* withExports(inventory, yield* judgeVersions(inventory, trackings));
  },
);

/**
 * Like {@linkcode recordingOf}, for the results of one job. People compare models by tracking a video
 * twice, and each job's results stand for themselves until a file is corrected or chosen, or one command
 * exports both.
 */
export const jobResultOf = remembered(
  function* (inventory, file: string): Decision<RecordingState> {
    const [own, ...others] = yield* trackingsOf(inventory, file);
    const areBothExported = others.flatMap(recordedFilesOf)
      .some((path) => inventory.exportPlaces.has(path));
    if (own === undefined || others.length === 0 || areBothExported) {
      return yield* recordingOf(inventory, file);
    }
    const alone = yield* judgeVersions(inventory, [own]);
    let arePlain = isPlain(alone);
    for (const other of others) arePlain &&= isPlain(yield* judgeVersions(inventory, [other]));
    return yield* arePlain ? withExports(inventory, alone) : recordingOf(inventory, file);
  },
);

function isPlain({ state, files, unreadable }: RecordingVersions): boolean {
  return (state === "untouched" || state === "unrecorded") && unreadable.length === 0 &&
    !files.some(({ isRejected }) => isRejected);
}

export function* judgeVersions(
  inventory: Inventory,
  trackings: readonly Tracking[],
): Decision<RecordingVersions> {
  const files = yield* listFiles(inventory, trackings);
  const posesOf = (sha256: string) => files.poses.get(sha256) ?? sha256;
  const uncorrected = new Set(trackings.flatMap(uncorrectedDigests).map(posesOf));
  const verdict = reachVerdict(files, uncorrected, yield* correctionSeen(inventory, files));
  const current = verdict.type === "counts" ? verdict.version : undefined;
  const lost = verdict.type === "lost" ? verdict.lost : undefined;
  const judge: InputJudge = {
    members: lost ? [...new Set([...files.members, lost.file])] : files.members,
    current,
    counts: (sha256) => sha256 === lost?.sha256 || posesOf(sha256) === current?.poses,
    isCorrected: (sha256) => uncorrected.size === 0 ? undefined : !uncorrected.has(posesOf(sha256)),
  };
  const [first] = trackings;
  return {
    ...describeVerdict(verdict),
    isInDoubt: verdict.type === "conflict" && verdict.isDoubt,
    predictions: first?.predictions,
    provenance: first?.provenance,
    downloaded: first?.downloaded,
    copies: first?.copies ?? [],
    trackings,
    files: files.versions.map((version) => ({
      ...version,
      counts: judge.counts(version.sha256),
      isCorrected: judge.isCorrected(version.sha256) === true,
      isRejected: isRejected(version, files),
    })),
    unreadable: files.unreadable,
    judge,
  };
}

export function* withExports(
  inventory: Inventory,
  versions: RecordingVersions,
): Decision<RecordingState> {
  return {
    ...versions,
    exports: yield* judgeExports(inventory, versions.judge),
    tables: yield* judgeTables(inventory, versions.judge, versions.trackings),
  };
}

/** @param seen A correction that this computer has seen elsewhere. */
function reachVerdict(
  files: RecordingFiles,
  uncorrected: ReadonlySet<string>,
  seen: LostFile | undefined,
): Verdict {
  const { versions, corrections, rejections: [rejection] } = files;
  if (files.unreadable.length > 0) {
    return { type: "undecided", state: corrections.size > 0 ? "corrected" : "unrecorded" };
  }
  const candidates = versions.filter((version) => !isRejected(version, files));
  const { state, chosen } = chooseVersion(candidates, uncorrected);
  if (state === "conflict" || chosen.some(({ isDoubtful }) => isDoubtful)) {
    const certain = candidates.filter(({ isDoubtful }) => !isDoubtful);
    const isDoubt = chooseVersion(certain, uncorrected).state !== "conflict";
    return { type: "conflict", versions: chosen, isDoubt };
  }
  const [version] = chosen;
  if (version === undefined) {
    if (versions.length === 0 || !rejection) return { type: "undecided", state: "unrecorded" };
    return { type: "lost", lost: { file: rejection.chosen }, superseded: versions };
  }
  const correctionOf = (one: Version) => lostCorrection(one, files) ?? seen;
  const superseded = candidates.filter((one) => one.poses === version.poses && correctionOf(one));
  const [lost] = superseded.map(correctionOf);
  return lost ? { type: "lost", lost, superseded } : { type: "counts", state, version };
}

function describeVerdict(
  verdict: Verdict,
): Pick<RecordingVersions, "state" | "file" | "versions" | "superseded"> {
  const pathsOf = (versions: readonly Version[]) => versions.map(({ path }) => path);
  switch (verdict.type) {
    case "counts":
      return { state: verdict.state, file: verdict.version.path, versions: [], superseded: [] };
    case "conflict":
      return { state: "conflict", file: null, versions: pathsOf(verdict.versions), superseded: [] };
    case "lost":
      return {
        state: "corrected",
        file: null,
        versions: [verdict.lost.file],
        superseded: pathsOf(verdict.superseded),
      };
    case "undecided":
      return { state: verdict.state, file: null, versions: [], superseded: [] };
    default:
      return verdict satisfies never;
  }
}

function isRejected({ path, poses }: Version, { rejections }: RecordingFiles): boolean {
  return rejections.some((one) => one.poses === poses) &&
    !rejections.some(({ chosen }) => chosen === path);
}

/** Returns the file with a version's corrections, if that is no longer among the recording's files. */
function lostCorrection({ path, poses }: Version, files: RecordingFiles): LostFile | undefined {
  const mark = files.corrections.get(path);
  if (mark?.poses !== poses) return undefined;
  const corrected = files.versions.find((one) => one.path === mark.corrected_in);
  if (corrected && !corrected.copy?.record.lacks_corrections) return undefined;
  return { file: mark.corrected_in, sha256: mark.sha256 };
}

/** Predictions that were downloaded once more have no record of what happened to the first ones. */
function* correctionSeen(
  inventory: Inventory,
  { members, versions: [only], corrections }: RecordingFiles,
): Decision<LostFile | undefined> {
  if (members.length > 1 || corrections.size > 0 || only === undefined) return undefined;
  const task = taskOf(only.tracking.provenance);
  if (task === undefined || only.sha256 !== only.tracking.downloaded) return undefined;
  const seen = (yield* inventory.ifPresent("seenResults", parentJobId(task)))?.[task];
  if (!seen?.corrected || seen.predictions === only.path) return undefined;
  // A copy of the video within the study is another recording, with corrections of its own.
  if ((yield* ownedAround(inventory, only.path)).ownerOf.has(seen.predictions)) return undefined;
  // A file that is now the result of another task was not a correction of this one.
  const maker = taskOf(yield* provenanceOf(inventory, seen.corrected.file));
  return maker === undefined || maker === task ? seen.corrected : undefined;
}

/** Returns the digests of a tracking's files that are known to have had no corrections. */
function uncorrectedDigests({ downloaded, copies }: Tracking): string[] {
  const copied = copies.flatMap(({ record: { base, origin_sha256 } }) => [
    origin_sha256,
    base?.is_corrected === false ? base.sha256 : undefined,
  ]);
  return [downloaded, ...copied].filter((sha256) => sha256 !== undefined);
}

/** Returns the part of a recording's state that programs get. */
export function proofreadingOf(recording: RecordingState): Proofreading {
  const { state, file, versions, exports, tables, unreadable } = recording;
  const input = recording.copies.length > 0 ? inputOf(recording.provenance) : undefined;
  return {
    state,
    file,
    versions,
    exports: [...exports.map(({ file, state }) => ({ file, state })), ...tables],
    ...input && { recording: foreignPathOf(input.path).parts.slice(-2).join("/") },
    ...unreadable.length > 0 && { unreadable: unreadable.map(({ path }) => path) },
  };
}
