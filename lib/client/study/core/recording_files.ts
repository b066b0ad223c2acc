/** Lists the files of one recording with their poses, and everything about them that is unknown. */

import { isPredictionsFile } from "../../../sleap/runner/result_files.ts";
import type { RecordedCopy } from "./copy_links.ts";
import { type Decision, type Inventory, remembered, type Unreadable } from "./inventory.ts";
import { inputOf } from "./job_record.ts";
import type { PathRules } from "./path_rules.ts";
import { spellingKey } from "./path_spelling.ts";
import { areRelated, framesApart, haveOtherParts, originOf, poseDigest } from "./pose_files.ts";
import {
  correctionOf,
  folderFault,
  isPreferred,
  linkedFolders,
  provenanceFault,
  type Rejection,
  rejectionOf,
} from "./record_lookup.ts";
import { judgeSavedFiles } from "./saved_files.ts";
import { isListed } from "./study_folders.ts";
import { CORRECTION_ENDING, type CorrectionRecord } from "./study_records.ts";
import type { Tracking } from "./tracking.ts";
import type { Version } from "./version_choice.ts";

/** Where a file of a recording comes from. */
interface Descent {
  readonly tracking: Tracking;
  /** The copy that it is, or was saved from. */
  readonly copy: RecordedCopy | undefined;
}

/** A file of a recording that can be read. */
export interface ReadVersion extends Version, Descent {
  readonly sha256: string;
  /** Whether it may be a correction or not, so that only the user can make it count. */
  readonly isDoubtful: boolean;
}

/** A file that has been read, but not yet compared with the others. */
type ReadFile = Omit<ReadVersion, "ancestors" | "basis" | "isDoubtful">;

/** All that decides which file of a recording counts. */
export interface RecordingFiles {
  /** Every path that belongs to it, whether its file is present, absent or unknown. */
  readonly members: readonly string[];
  readonly versions: readonly ReadVersion[];
  /** Maps the digests of its present and earlier files to those of their poses. */
  readonly poses: ReadonlyMap<string | undefined, string>;
  /** The marks beside its files, with absolute paths. */
  readonly corrections: ReadonlyMap<string, CorrectionRecord>;
  readonly rejections: readonly Rejection[];
  readonly unreadable: readonly Unreadable[];
}

export function* listFiles(
  inventory: Inventory,
  trackings: readonly Tracking[],
): Decision<RecordingFiles> {
  const members = membersOf(inventory, trackings);
  const doubtful = new Set<string>();
  const faults: (Unreadable | undefined)[] = [];
  for (const tracking of trackings) {
    faults.push(yield* trackingFault(inventory, tracking));
    const kinds = yield* judgeSavedFiles(inventory, tracking);
    for (const [path, kind] of kinds) {
      if (kind === "derived") members.delete(path);
      if (kind === "doubtful") doubtful.add(path);
    }
  }
  const { corrections, rejections } = yield* followRecords(inventory, members);
  const poses = new Map<string | undefined, string>();
  for (const { record: { base, sha256 } } of trackings.flatMap(({ copies }) => copies)) {
    if (base !== undefined) poses.set(base.sha256, base.poses).set(sha256, base.poses);
  }
  const certain = new Set(poses.values());
  const read: ReadFile[] = [];
  for (const [path, { tracking, copy }] of members) {
    faults.push(yield* fileFault(inventory, path));
    const sha256 = yield* inventory.ifPresent("sha256", path);
    if (sha256 === undefined) continue;
    if (!poses.has(sha256)) {
      // Predictions that are a recording's only file have nothing to be compared with.
      const isAlone = members.size === 1 && !copy && corrections.size + rejections.length === 0;
      const isOfNoStudy = isAlone && !tracking.downloaded && !inventory.isThorough;
      const damage = sha256 !== tracking.downloaded && !isOfNoStudy &&
        (yield* inventory.ifUnknown("signature", path));
      if (damage) {
        faults.push(damage);
        continue;
      }
      if (!isAlone) poses.set(sha256, (yield* poseDigest(inventory, path)) ?? sha256);
    }
    const version = { path, sha256, poses: poses.get(sha256) ?? sha256, tracking, copy };
    if (!doubtful.has(path)) certain.add(version.poses);
    if (yield* isPreferred(inventory, path)) read.unshift(version);
    else read.push(version);
  }
  const versions: ReadVersion[] = [];
  for (const version of read) {
    const isDoubtful = !certain.has(version.poses);
    const standsAlone = isDoubtful || isTrackerInput(version.tracking, trackings) ||
      (yield* isOfOtherPredictions(inventory, version));
    const own = version.tracking.downloaded ?? version.tracking.predictions ?? "";
    const copy = (yield* bypassesCopy(inventory, version, read)) ? undefined : version.copy;
    versions.push({
      ...version,
      ancestors: ancestorsOf({ path: version.path, copy }, trackings, inventory.paths),
      isDoubtful,
      basis: standsAlone ? undefined : poses.get(own) ?? own,
    });
  }
  const unreadable = [...new Set(faults)].filter((fault) => fault !== undefined);
  return { members: [...members.keys()], versions, poses, corrections, rejections, unreadable };
}

/** Lists the recorded files first, because the first of several equal files counts. */
function membersOf({ paths }: Inventory, trackings: readonly Tracking[]): Map<string, Descent> {
  const members = new Map<string, Descent>();
  for (const tracking of trackings) {
    const { predictions, copies, taken } = tracking;
    if (predictions) members.set(predictions, { tracking, copy: undefined });
    for (const copy of copies) members.set(copy.path, { tracking, copy });
    for (const path of taken) members.delete(path);
  }
  for (const tracking of trackings) {
    for (const path of tracking.saved) {
      const copy = tracking.copies.find((one) => paths.dirname(one.path) === paths.dirname(path));
      members.set(path, { tracking, copy });
    }
  }
  return members;
}

/**
 * Returns the members' marks and rejections. It adds the files that those name to `members`, if they
 * have the same predictions or cannot be read, because no search may have found them.
 */
function* followRecords(
  inventory: Inventory,
  members: Map<string, Descent>,
): Decision<Pick<RecordingFiles, "corrections" | "rejections">> {
  const { paths } = inventory;
  const corrections = new Map<string, CorrectionRecord>();
  const rejections: Rejection[] = [];
  /** Returns whether the record applies. Version 0.5.0 let files with other body parts compete. */
  function* follow(path: string, named: string, tracking: Tracking): Decision<boolean> {
    if (members.has(named)) return true;
    if (yield* haveOtherParts(inventory, named, path)) return false;
    const belongs = (yield* inventory.ifUnknown("signature", named)) ||
      (yield* areRelated(inventory, named, path));
    if (belongs) members.set(named, { tracking, copy: undefined });
    return true;
  }
  for (const [path, { tracking }] of members) {
    const mark = yield* correctionOf(inventory, path);
    if (mark !== undefined) {
      const corrected_in = paths.resolve(paths.dirname(path), mark.corrected_in);
      if (yield* follow(path, corrected_in, tracking)) {
        corrections.set(path, { ...mark, corrected_in });
      }
    }
    const rejection = yield* rejectionOf(inventory, path);
    if (rejection && (yield* follow(path, rejection.chosen, tracking))) rejections.push(rejection);
  }
  return { corrections, rejections };
}

/** Returns what hides a file, its neighbours or the records about it. */
function* fileFault(inventory: Inventory, path: string): Decision<Unreadable | undefined> {
  const fault = (yield* folderFault(inventory, inventory.paths.dirname(path))) ??
    (yield* inventory.ifUnknown("sha256", path));
  if (fault || !(yield* isListed(inventory, path + CORRECTION_ENDING))) return fault;
  return yield* inventory.ifUnknown("correction", path + CORRECTION_ENDING);
}

/** Returns what hides a tracking's predictions, its record or its copies. */
function* trackingFault(
  inventory: Inventory,
  { predictions, provenance, copies }: Tracking,
): Decision<Unreadable | undefined> {
  const { paths } = inventory;
  for (const copy of copies) {
    if (predictions && (copy.record.run ?? provenance?.job_id) === provenance?.job_id) continue;
    const source = paths.resolve(copy.folder, copy.record.source);
    const fault = (yield* inventory.ifUnknown("listing", paths.dirname(source))) ??
      (yield* provenanceFault(inventory, source));
    if (fault !== undefined) return fault;
  }
  if (predictions === undefined) return undefined;
  const fault = yield* copyFolderFault(inventory, paths.dirname(predictions));
  if (fault || provenance || !isPredictionsFile(paths.basename(predictions))) return fault;
  return yield* provenanceFault(inventory, predictions);
}

const copyFolderFault = remembered(
  function* (inventory, results: string): Decision<Unreadable | undefined> {
    for (const folder of yield* linkedFolders(inventory, results)) {
      const fault = yield* folderFault(inventory, folder);
      if (fault !== undefined) return fault;
    }
    return undefined;
  },
);

/** Returns the poses that a file is known to have had, or to descend from. */
function ancestorsOf(
  { path, copy }: Pick<ReadVersion, "path" | "copy">,
  trackings: readonly Tracking[],
  paths: PathRules,
): string[] {
  return trackings.flatMap(({ predictions, copies }) =>
    copies.flatMap((other) => {
      const { base, source } = other.record;
      if (base === undefined) return [];
      const copied = base.file === source ? predictions : paths.resolve(other.folder, base.file);
      // A review records the spelling that was typed.
      const isBase = copied !== undefined && spellingKey(copied) === spellingKey(path);
      return other === copy || isBase ? [base.poses, ...base.ancestors] : [];
    })
  );
}

/**
 * Returns whether a file beside a copy of corrections may have been saved from another version instead.
 *
 *     predictions/a.slp
 *     round1/a.slp         corrected in frame 1
 *     round2/a.slp         a copy of that
 *     round2/final.slp     <- true if it differs from the predictions only in frame 2
 */
function* bypassesCopy(
  inventory: Inventory,
  { path, poses, copy }: ReadFile,
  files: readonly ReadFile[],
): Decision<boolean> {
  const base = path === copy?.path ? undefined : copy?.record.base;
  const copied = files.find((one) => one.poses === base?.poses);
  if (!base?.is_corrected || copied === undefined || poses === base.poses) return false;
  const toCopied = (yield* framesApart(inventory, path, copied.path)) ?? Infinity;
  for (const earlier of files.filter((one) => one.poses !== poses)) {
    const toEarlier = (yield* framesApart(inventory, path, earlier.path)) ?? 0;
    const corrected = (yield* framesApart(inventory, copied.path, earlier.path)) ?? 0;
    // A second swap undoes most of the first, but a file that keeps any corrected frame has continued.
    if (toEarlier < toCopied && corrected <= toCopied) return true;
  }
  return false;
}

/** Returns whether predictions without tracks were only a step towards another of the trackings. */
function isTrackerInput({ downloaded, provenance }: Tracking, all: readonly Tracking[]): boolean {
  return downloaded !== undefined && provenance?.request.options["tracking"] !== true &&
    all.some((other) => inputOf(other.provenance)?.sha256 === downloaded);
}

/** Returns whether a file comes from predictions that a later tracking has replaced. */
function* isOfOtherPredictions(
  inventory: Inventory,
  { path, copy, tracking }: Pick<ReadVersion, "path" | "copy" | "tracking">,
): Decision<boolean> {
  const { predictions, provenance, taken } = tracking;
  if (predictions === undefined || path === predictions || taken.includes(predictions)) {
    return false;
  }
  if (copy?.record.run !== undefined && copy.record.run !== provenance?.job_id) {
    return (yield* poseDigest(inventory, predictions)) !== copy.record.base?.poses;
  }
  return (yield* areRelated(inventory, path, predictions)) === false &&
    (yield* originOf(inventory, path)) !== (yield* originOf(inventory, predictions));
}
