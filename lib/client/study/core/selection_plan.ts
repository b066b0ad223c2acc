/** Decides which version the user means with `--use`, and how the records keep that choice. */

import type { Decision, Inventory } from "./inventory.ts";
import type { PathRules } from "./path_rules.ts";
import { correctionOf, rejectionOf } from "./record_lookup.ts";
import type { Upkeep } from "./record_upkeep.ts";
import type { PoseFile, RecordingVersions } from "./recording_state.ts";
import { chooseVersion } from "./version_choice.ts";

/** The predictions in a folder stand for their corrections too, wherever those are. */
export function versionIn(
  paths: PathRules,
  folder: string,
  { files, file }: RecordingVersions,
): PoseFile | undefined {
  const isTrackedIn = ({ tracking: { predictions }, origin }: PoseFile) =>
    origin !== undefined && predictions !== undefined && paths.isWithin(folder, predictions);
  const own = files.filter((one) => paths.isWithin(folder, one.path) || isTrackedIn(one));
  const hasChoice = file === null || files.some(({ isRejected }) => isRejected);
  if (!hasChoice || own.some(({ counts }) => counts)) return undefined;
  const uncorrected = new Set(own.flatMap(({ poses, isCorrected }) => isCorrected ? [] : poses));
  const { state, chosen: [version] } = chooseVersion(own, uncorrected);
  // A whole folder is not reason enough to give up corrections that were moved away.
  const isAbandoning = file === null && files.length === own.length && !version?.isRejected;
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
    for (const path of judge.members) {
      const folder = paths.dirname(path);
      const name = paths.basename(path);
      const poses = files.find((one) => one.path === path)?.poses;
      if (poses !== undefined && poses !== chosen.poses) {
        const rejection = { poses, chosen: paths.recordedPath(folder, chosen.path) };
        changes.push({
          folder,
          apply: (record) => void ((record.rejected ??= {})[name] = rejection),
        });
      } else if (yield* rejectionOf(inventory, path)) {
        changes.push({ folder, apply: ({ rejected }) => void delete rejected?.[name] });
      }
      if (yield* correctionOf(inventory, path)) marks.set(path, undefined);
    }
  }
  return { changes, marks };
}
