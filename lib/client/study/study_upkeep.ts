/** Records what a command has found in a study, so that it still holds after files are moved away. */

import { basename, dirname } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { replaceText } from "../../remote/run/staging_file.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import type { Sighting } from "../local/seen_results.ts";
import { videoFingerprint } from "./copy_links.ts";
import { renewStudyColumns } from "./study_columns.ts";
import { downloadedDigest, taskOf } from "./study_folders.ts";
import {
  type CopyRecord,
  CORRECTION_ENDING,
  type CorrectionRecord,
  type FolderRecord,
  isWorkPlace,
  recordedPath,
} from "./study_records.ts";
import type { Family, StudyState, VideoFile, VideoState } from "./study_state.ts";

/** A change to the record of a folder. */
type RecordChange = readonly [folder: string, change: (record: FolderRecord) => void];

/** Updates the videos' records and quality tables. Returns warnings, because a study may also be read-only. */
export async function updateRecords(
  study: StudyState,
  videos: readonly VideoState[],
): Promise<string[]> {
  const failures: string[] = [];
  const failed = (error: unknown) =>
    void failures.push(`Cannot record what has been proofread: ${errorMessage(error)}`);
  const changes: RecordChange[] = [];
  for (const video of videos) {
    changes.push(...exportLinks(study, video));
    for (const family of video.families) changes.push(...await copyLinks(study, video, family));
    await recordCorrections(study, video).catch(failed);
  }
  for (const [folder, own] of Map.groupBy(changes, ([folder]) => folder)) {
    if (study.folders.problems.has(folder)) continue;
    await study.folders.update(folder, (record) => own.forEach(([, change]) => change(record)))
      .catch(failed);
  }
  await renewStudyColumns(videos).catch(failed);
  await recordSightings(study, videos).catch(failed);
  return [...study.folders.problems.values(), ...failures.slice(0, 1)];
}

/**
 * Describes the origin of a copy for the record of `folder`.
 *
 * @param base The file that the copy was made from, if that is known.
 */
export async function describeCopy(
  { contents }: StudyState,
  { predictions, tracking }: Family & { readonly predictions: string },
  { folder, base }: { readonly folder: string; readonly base: VideoFile | undefined },
): Promise<CopyRecord> {
  return {
    source: recordedPath(folder, predictions),
    run: tracking?.job_id,
    video: videoFingerprint(tracking),
    origin_sha256: downloadedDigest(tracking, predictions),
    base: base && {
      file: recordedPath(folder, base.path),
      sha256: base.sha256,
      poses: await contents.poses(base.path) ?? base.sha256,
      sample: (await contents.signature(base.path))?.sample ?? [],
      ancestors: [...new Set(base.ancestors)],
      is_corrected: base.isCorrected,
    },
  };
}

/** Lets this computer's jobs find their results after a move, and know of their corrections. */
export async function recordSightings(
  { seen }: StudyState,
  videos: readonly VideoState[],
): Promise<void> {
  const sightings = new Map<JobId, Sighting>();
  for (const { families, files, state, file, versions, superseded } of videos) {
    const edited = files.find((one) =>
      one.isCorrected && (one.path === file || versions.includes(one.path))
    );
    const corrected = edited &&
      { file: edited.path, ...state !== "conflict" && { sha256: edited.sha256 } };
    for (const { predictions, tracking } of superseded.length > 0 ? [] : families) {
      const task = taskOf(tracking);
      if (task && predictions) sightings.set(task, { predictions, ...corrected && { corrected } });
    }
  }
  await seen.add(sightings);
}

function exportLinks(study: StudyState, { tracking, copies, exports }: VideoState): RecordChange[] {
  const changes: RecordChange[] = [];
  for (const { place } of tracking || copies.length > 0 ? exports : []) {
    if (place.isBesideSource || isWorkPlace(place.stem) || !study.folders.has(place.predictions)) {
      continue;
    }
    const [folder, name] = [dirname(place.predictions), basename(place.predictions)];
    changes.push([
      folder,
      ({ exports }) => addOnce(exports[name] ??= [], recordedPath(folder, place.stem)),
    ]);
  }
  return changes;
}

async function copyLinks(
  study: StudyState,
  { files }: VideoState,
  family: Family,
): Promise<RecordChange[]> {
  const [{ predictions, copies }, changes] = [family, new Array<RecordChange>()];
  if (predictions === undefined) return changes;
  for (const copy of copies) {
    const [{ path, folder, record }, home] = [copy, dirname(predictions)];
    if ((await study.links.sourceOf(copy) ?? predictions) !== predictions) continue;
    const link = recordedPath(home, folder);
    changes.push([home, ({ copy_folders }) => addOnce(copy_folders, link)]);
    const source = recordedPath(folder, predictions);
    if (source === record.source) continue;
    // The predictions were moved, or version 0.3.0 has recorded only their absolute path.
    const base = record.base?.file === record.source
      ? { ...record.base, file: source }
      : record.base;
    const isUndescribed = record.run === undefined && base === undefined &&
      !files.some((file) => file.path === path && file.tracking === undefined);
    const untouched = files.find((file) => file.path === predictions && !file.isCorrected);
    const renewed = isUndescribed
      ? await describeCopy(study, { ...family, predictions }, { folder, base: untouched })
      : { ...record, source, base };
    changes.push([folder, ({ copies }) => void (copies[recordedPath(folder, path)] = renewed)]);
  }
  return changes;
}

/** Marks each file whose corrections are in another file, and removes the marks that no longer apply. */
async function recordCorrections({ folders }: StudyState, video: VideoState): Promise<void> {
  const { state, file, versions, files, superseded } = video;
  if (superseded.length > 0) return;
  const chosen = files.filter(({ path }) => path === file || versions.includes(path));
  const corrected = chosen.find(({ isCorrected }) => isCorrected);
  for (const { path, poses } of files) {
    const wanted: CorrectionRecord | undefined = corrected && chosen.every((one) =>
        one.poses !== poses
      )
      ? {
        format: 1,
        poses,
        corrected_in: recordedPath(dirname(path), corrected.path),
        ...state !== "conflict" && { sha256: corrected.sha256 },
      }
      : undefined;
    if (JSON.stringify(wanted) === JSON.stringify(folders.correction(path))) continue;
    if (wanted === undefined) await removeIfPresent(path + CORRECTION_ENDING);
    else await replaceText(path + CORRECTION_ENDING, `${JSON.stringify(wanted, null, 2)}\n`);
  }
}

function addOnce(list: string[], item: string): void {
  if (!list.includes(item)) list.push(item);
}
