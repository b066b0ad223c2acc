/** Decides which version the user means with `--use`, and how the records keep that choice. */

import type { Decision, Inventory } from "./inventory.ts";
import type { PathRules } from "./path_rules.ts";
import { correctionOf, isPreferred, rejectionOf } from "./record_lookup.ts";
import { describeCopy, type RecordChange, type Upkeep } from "./record_upkeep.ts";
import type { PoseFile, RecordingVersions } from "./recording_state.ts";
import { describeResult } from "./result_search.ts";
import { ignoringFolder } from "./saved_files.ts";
import type { Tracking } from "./tracking.ts";
import { chooseVersion } from "./version_choice.ts";

/** The predictions in a folder stand for their corrections too, wherever those are. */
export function versionIn(
  paths: PathRules,
  folder: string,
  { files, file }: RecordingVersions,
): PoseFile | undefined {
  const isTrackedIn = ({ tracking: { predictions }, basis }: PoseFile) =>
    basis !== undefined && predictions !== undefined && paths.isWithin(folder, predictions);
  const own = files.filter((one) => paths.isWithin(folder, one.path) || isTrackedIn(one));
  const equal = own.filter(({ counts }) => counts);
  if (equal.length > 0) {
    // Two models may find the same poses, and the index names the one that was chosen.
    const current = files.find(({ path }) => path === file)?.tracking;
    return equal.some(({ tracking }) => tracking === current) ? undefined : equal[0];
  }
  if (file !== null && !files.some(({ isRejected }) => isRejected)) return undefined;
  const uncorrected = new Set(own.flatMap(({ poses, isCorrected }) => isCorrected ? [] : poses));
  const { state, chosen: [version] } = chooseVersion(own, uncorrected);
  // A whole folder is not reason enough to give up corrections that were moved away.
  const isAbandoning = file === null && files.length === own.length && !version?.isRejected &&
    !version?.isDoubtful;
  return state === "conflict" || isAbandoning ? undefined : version;
}

/** Rejects every other version, and removes the marks of corrections, which the choice replaces. */
export function* planSelection(
  inventory: Inventory,
  selected: ReadonlyMap<RecordingVersions, PoseFile>,
): Decision<Upkeep> {
  const { paths } = inventory;
  const { changes, marks }: Upkeep = { changes: [], marks: new Map() };
  for (const [{ files, judge }, chosen] of selected) {
    const hasTwin = files.some((one) =>
      one.poses === chosen.poses && one.tracking !== chosen.tracking
    );
    for (const path of judge.members) {
      const folder = paths.dirname(path);
      const name = paths.basename(path);
      const change = (apply: RecordChange["apply"]) => changes.push({ folder, apply });
      const poses = files.find((one) => one.path === path)?.poses;
      if (poses !== undefined && poses !== chosen.poses) {
        const rejection = { poses, chosen: paths.recordedPath(folder, chosen.path) };
        change((record) => void ((record.rejected ??= {})[name] = rejection));
      } else if (yield* rejectionOf(inventory, path)) {
        change(({ rejected }) => void delete rejected?.[name]);
      }
      const prefers = hasTwin && path === chosen.path;
      if (prefers !== (yield* isPreferred(inventory, path))) {
        change((record) => {
          const others = record.preferred?.filter((one) => one !== name) ?? [];
          record.preferred = prefers ? [...others, name] : others;
        });
      }
      if (yield* correctionOf(inventory, path)) marks.set(path, undefined);
    }
    if (chosen.isDoubtful) {
      changes.push(...yield* planAdoption(inventory, chosen.path, chosen.tracking));
    }
  }
  return { changes, marks };
}

/**
 * Records a file as a copy, so that it stays a version however it is edited.
 *
 * @param tracking Its tracking. If it has none, the one that has the file itself as its predictions.
 */
export function* planAdoption(
  inventory: Inventory,
  file: string,
  tracking: Tracking,
): Decision<RecordChange[]> {
  const { paths } = inventory;
  const folder = paths.dirname(file);
  const { predictions = file, copies: [sibling] } = tracking;
  const own = yield* describeCopy(inventory, { ...tracking, predictions }, {
    folder,
    base: undefined,
  });
  const result = yield* describeResult(inventory, tracking);
  const record = {
    ...own,
    run: own.run ?? sibling?.record.run,
    video: own.video ?? (typeof result === "string" ? undefined : result.video.fingerprint),
  };
  const changes: RecordChange[] = [
    { folder, apply: ({ copies }) => void (copies[paths.basename(file)] = record) },
  ];
  const ignored = yield* ignoringFolder(inventory, file);
  if (ignored) changes.push({ folder: ignored, apply: (record) => void delete record.is_ignored });
  return changes;
}
