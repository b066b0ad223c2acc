/** Finds the pose files that may be a version of a recording, although no record makes them one. */

import type { Decision, Inventory } from "../../study/core/inventory.ts";
import { inputOf, type RecordedInput } from "../../study/core/job_record.ts";
import { isPoseFile } from "../../study/core/pose_files.ts";
import { ignoringFolder } from "../../study/core/saved_files.ts";
import { lacksVideo, type SurveyedStudy } from "../../study/core/study_survey.ts";
import { filesOf } from "../../study/core/tracking.ts";
import { unlinkedFiles } from "../../study/core/unlinked_files.ts";

/** It stops the export until the user takes it with `--use`, or leaves it out with `--drop`. */
export interface StrayFile {
  readonly path: string;
  /** The digest of its poses. */
  readonly poses: string;
  /** The widest folder around it that can be dropped. */
  readonly folder: string | undefined;
  /** Whether the user has dropped a folder around it. */
  readonly isIgnored: boolean;
  /** Whether it has only a part of its video, so that it cannot be taken. */
  readonly isPartial: boolean;
}

export function* findStrayFiles(inventory: Inventory, study: SurveyedStudy): Decision<StrayFile[]> {
  const { paths } = inventory;
  const partial = yield* editedPartials(inventory, study);
  const unlinked = (yield* unlinkedFiles(inventory, study)).union(partial);
  if (unlinked.size === 0) return [];
  const inputs = replacedInputs(study);
  const used = foldersInUse(inventory, study);
  const strays: StrayFile[] = [];
  for (const path of [...unlinked].sort()) {
    if (yield* isAmong(inventory, inputs, path)) continue;
    const signature = yield* inventory.ifPresent("signature", path);
    strays.push({
      path,
      poses: signature?.digest ?? (yield* inventory.ifPresent("sha256", path)) ?? path,
      folder: paths.ancestorsOf(paths.dirname(path)).findLast((folder) => !used.has(folder)),
      isIgnored: (yield* ignoringFolder(inventory, path)) !== undefined,
      isPartial: partial.has(path),
    });
  }
  return strays;
}

/** The results of a stopped job get no table, but somebody may have proofread them. */
function* editedPartials(inventory: Inventory, study: SurveyedStudy): Decision<Set<string>> {
  const edited = new Set<string>();
  for (const { tracking } of study.stopped) {
    for (const file of filesOf(tracking)) {
      const sha256 = yield* inventory.ifPresent("sha256", file);
      if (sha256 && tracking.downloaded && sha256 !== tracking.downloaded) edited.add(file);
    }
  }
  return edited;
}

/** Returns those of `folders` that have stray or doubtful files, and nothing that a table comes from. */
export function* droppableFolders(
  inventory: Inventory,
  study: SurveyedStudy,
  folders: readonly string[],
): Decision<string[]> {
  const used = foldersInUse(inventory, study);
  const files = [
    ...yield* findStrayFiles(inventory, study),
    ...study.recordings.flatMap(({ state }) => state.files),
  ];
  return folders.filter((folder) =>
    !used.has(folder) && study.folders.includes(folder) &&
    files.some(({ path }) => inventory.paths.isWithin(folder, path))
  );
}

function foldersInUse(
  { paths }: Inventory,
  { home, recordings, videos }: SurveyedStudy,
): Set<string> {
  const files = recordings.flatMap(({ state }) =>
    state.files.filter(({ isDoubtful }) => !isDoubtful)
  );
  return new Set([home, ...videos, ...files.map(({ path }) => path)].flatMap(paths.ancestorsOf));
}

/** Returns the pose files that were tracked, if their results are still there and have not lost to others. */
export function replacedInputs(study: SurveyedStudy): RecordedInput[] {
  return study.recordings.filter((one) => !lacksVideo(one, study)).flatMap(
    ({ state: { files, file } }) => {
      const current = files.find(({ path }) => path === file);
      return files.filter((one) => current ? one.tracking === current.tracking : !one.isRejected)
        .filter((one) => one.path === one.tracking.predictions)
        .flatMap(({ tracking }) => inputOf(tracking.provenance) ?? [])
        .filter(({ path }) => isPoseFile(path));
    },
  );
}

/** Returns whether a job has read exactly this file. A later edit of it is in no table. */
export function* isAmong(
  inventory: Inventory,
  inputs: readonly RecordedInput[],
  file: string,
): Decision<boolean> {
  for (const { sha256, fingerprint } of inputs) {
    // A fingerprint begins with the size, so a large package is not read for nothing.
    if ((yield* inventory.ifPresent("file", file))?.bytes !== parseInt(fingerprint)) continue;
    const found = yield* inventory.ifPresent(sha256 === null ? "fingerprint" : "sha256", file);
    if (found === (sha256 ?? fingerprint)) return true;
  }
  return false;
}
