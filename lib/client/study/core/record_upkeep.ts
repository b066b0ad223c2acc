/** Decides what to record about recordings, so that it still holds after their files are moved away. */

import type { JobId } from "../../../base/id.ts";
import type { Decision, Inventory, SeenResult } from "./inventory.ts";
import { taskOf, videoFingerprint } from "./job_record.ts";
import { poseDigest } from "./pose_files.ts";
import { correctionOf, folderRecordOf } from "./record_lookup.ts";
import type { PoseFile, RecordingState, RecordingVersions } from "./recording_state.ts";
import { isListed } from "./study_folders.ts";
import {
  type CopyRecord,
  type CorrectionRecord,
  type FolderRecord,
  isWorkPlace,
} from "./study_records.ts";
import type { Tracking } from "./tracking.ts";

/** It is applied to the record as it is on the disk then, because another command may have changed it. */
export interface RecordChange {
  readonly folder: string;
  apply(record: FolderRecord): void;
}

export interface Upkeep {
  readonly changes: RecordChange[];
  /** The marks that change, by the file beside them. `undefined` removes one. */
  readonly marks: Map<string, CorrectionRecord | undefined>;
}

/** The records of a recording with an unknown file stay as they are. */
export function* planUpkeep(
  inventory: Inventory,
  recordings: readonly RecordingState[],
): Decision<Upkeep> {
  const upkeep: Upkeep = { changes: [], marks: new Map() };
  for (const recording of recordings.filter(({ unreadable }) => unreadable.length === 0)) {
    upkeep.changes.push(...yield* exportLinks(inventory, recording));
    for (const tracking of recording.trackings) {
      upkeep.changes.push(...yield* copyLinks(inventory, recording, tracking));
    }
    for (const [file, mark] of yield* wantedMarks(inventory, recording)) {
      const old = yield* correctionOf(inventory, file);
      if (JSON.stringify(mark) !== JSON.stringify(old)) upkeep.marks.set(file, mark);
    }
  }
  return upkeep;
}

/** Returns what lets this computer's jobs find their results after a move, and know of corrections. */
export function sightingsOf(recordings: readonly RecordingVersions[]): Map<JobId, SeenResult> {
  const sightings = new Map<JobId, SeenResult>();
  for (const recording of recordings) {
    const { superseded, unreadable, isInDoubt } = recording;
    if (superseded.length + unreadable.length > 0 || isInDoubt) continue;
    const edited = contendersOf(recording).find(({ isCorrected }) => isCorrected);
    const corrected = edited &&
      { file: edited.path, ...recording.state !== "conflict" && { sha256: edited.sha256 } };
    for (const { predictions, provenance } of recording.trackings) {
      const task = taskOf(provenance);
      if (task && predictions) sightings.set(task, { predictions, ...corrected && { corrected } });
    }
  }
  return sightings;
}

/**
 * Describes the origin of a copy for the record of `folder`.
 *
 * @param base The file that the copy was made from, if that is known.
 */
export function* describeCopy(
  inventory: Inventory,
  { predictions, provenance, downloaded }: Pick<Tracking, "provenance" | "downloaded"> & {
    readonly predictions: string;
  },
  { folder, base }: { readonly folder: string; readonly base: PoseFile | undefined },
): Decision<CopyRecord> {
  const { paths } = inventory;
  return {
    source: paths.recordedPath(folder, predictions),
    run: provenance?.job_id,
    video: videoFingerprint(provenance),
    origin_sha256: downloaded,
    base: base && {
      file: paths.recordedPath(folder, base.path),
      sha256: base.sha256,
      poses: (yield* poseDigest(inventory, base.path)) ?? base.sha256,
      sample: (yield* inventory.ifPresent("signature", base.path))?.sample ?? [],
      ancestors: [...new Set(base.ancestors)],
      is_corrected: base.isCorrected,
    },
  };
}

/** Returns the file that counts, or those in conflict. */
function contendersOf({ files, file, versions }: RecordingVersions): PoseFile[] {
  return files.filter(({ path }) => path === file || versions.includes(path));
}

function* exportLinks(
  inventory: Inventory,
  { provenance, copies, exports }: RecordingState,
): Decision<RecordChange[]> {
  const { paths } = inventory;
  const changes: RecordChange[] = [];
  for (const { place } of provenance || copies.length > 0 ? exports : []) {
    if (place.isBesideSource || isWorkPlace(place.stem)) continue;
    if (!(yield* isListed(inventory, place.predictions))) continue;
    const folder = paths.dirname(place.predictions);
    const name = paths.basename(place.predictions);
    const stem = paths.recordedPath(folder, place.stem);
    changes.push({ folder, apply: ({ exports }) => addOnce(exports[name] ??= [], stem) });
  }
  return changes;
}

function* copyLinks(
  inventory: Inventory,
  { files }: RecordingVersions,
  tracking: Tracking,
): Decision<RecordChange[]> {
  const { paths } = inventory;
  const { predictions } = tracking;
  const changes: RecordChange[] = [];
  if (predictions === undefined) return changes;
  const results = paths.dirname(predictions);
  for (const copy of tracking.copies) {
    const { path, folder, record } = copy;
    const link = paths.recordedPath(results, folder);
    const { id } = yield* folderRecordOf(inventory, folder);
    changes.push({
      folder: results,
      apply: (own) => {
        addOnce(own.copy_folders, link);
        if (id !== undefined) (own.copy_folder_ids ??= {})[link] = id;
      },
    });
    const source = paths.recordedPath(folder, predictions);
    // The copy's own predictions may only be unplugged, and its record is all that leads to them.
    const run = tracking.provenance?.job_id;
    if (source === record.source || run && record.run && run !== record.run) continue;
    // The predictions were moved, or version 0.3.0 has recorded only their absolute path.
    const base = record.base?.file === record.source
      ? { ...record.base, file: source }
      : record.base;
    const isUndescribed = record.run === undefined && base === undefined &&
      !files.some((file) => file.path === path && file.basis === undefined);
    const untouched = files.find((file) => file.path === predictions && !file.isCorrected);
    const renewed = isUndescribed
      ? yield* describeCopy(inventory, { ...tracking, predictions }, { folder, base: untouched })
      : { ...record, source, base };
    const name = paths.recordedPath(folder, path);
    changes.push({ folder, apply: ({ copies }) => void (copies[name] = renewed) });
  }
  return changes;
}

/** Marks each file whose corrections are in another file. A lost or doubtful one changes no mark. */
function* wantedMarks(
  inventory: Inventory,
  recording: RecordingVersions,
): Decision<Upkeep["marks"]> {
  const { paths } = inventory;
  const marks: Upkeep["marks"] = new Map();
  if (recording.superseded.length > 0 || recording.isInDoubt) return marks;
  const contenders = contendersOf(recording);
  const corrected = contenders.find(({ isCorrected }) => isCorrected);
  for (const { path, poses } of recording.files) {
    const old = yield* correctionOf(inventory, path);
    // The mark may be all that leads to one side of a conflict.
    if (old && recording.versions.includes(paths.resolve(paths.dirname(path), old.corrected_in))) {
      marks.set(path, { format: 1, poses: old.poses, corrected_in: old.corrected_in });
      continue;
    }
    if (corrected === undefined || contenders.some((one) => one.poses === poses)) {
      marks.set(path, undefined);
      continue;
    }
    marks.set(path, {
      format: 1,
      poses,
      corrected_in: paths.recordedPath(paths.dirname(path), corrected.path),
      ...recording.state !== "conflict" && { sha256: corrected.sha256 },
    });
  }
  return marks;
}

function addOnce(list: string[], item: string): void {
  if (!list.includes(item)) list.push(item);
}
