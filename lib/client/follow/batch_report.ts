/** Ends a batch: saves its quality table, and warns of files and exports that no longer count. */

import { basename } from "node:path";
import type { JobId } from "../../base/id.ts";
import { shownPath } from "../../os/shown_path.ts";
import {
  EXPORT_FORMATS,
  type ExportFormat,
  exportFormatOf,
} from "../../sleap/runner/prediction_export.ts";
import { skippedExports } from "../../sleap/runner/warning_outcome.ts";
import { exportPathsIn, ExportPlace } from "../local/export_place.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { downloadedDigest } from "../study/core/job_record.ts";
import { isWorkPlace } from "../study/core/file_names.ts";
import { proofreadingOf } from "../study/core/recording_state.ts";
import { refinementWarning } from "../study/refinement_warning.ts";
import { hasNothingToExport } from "../study/saved_exports.ts";
import type { StudyDisk } from "../study/study_disk.ts";
import { StudyState } from "../study/study_state.ts";
import { updateRecords } from "../study/study_upkeep.ts";
import { mixedModelWarning, type ReportedVideo, studyWarning } from "../study/study_warnings.ts";
import type { BatchQuality } from "../view/follow_result.ts";
import type { BatchVideoView } from "../view/job_event.ts";
import { saveBatchQuality, type TableOptions, type VideoAtPlace } from "./batch_quality.ts";

interface BatchVideos {
  readonly videos: readonly BatchVideoView[];
  /** The place of each of `videos`. */
  readonly placed: readonly VideoAtPlace[];
  /** All videos of the table. */
  readonly all: readonly VideoAtPlace[];
}

/** Returns the videos with their warnings, and exported files also with their exports. */
export async function reportBatch(
  id: JobId,
  { videos, placed, all }: BatchVideos,
  options: TableOptions & { readonly known: KnownPredictions },
): Promise<{ videos: BatchVideoView[]; quality: BatchQuality }> {
  // `export` reports on the whole study, once it has moved these files into place.
  if (all.some(({ place }) => isWorkPlace(place.stem))) {
    return { videos: [...videos], quality: { rows: [], file: undefined } };
  }
  const exportPlaces = all.flatMap(({ place }) => place instanceof ExportPlace ? place : []);
  await using study = new StudyState(options.known, { exportPlaces });
  const finished = all.filter(({ results }) => results !== undefined);
  for (const { place, results } of finished) {
    if (results?.record) study.disk.addProvenance(place.record, results.record);
  }
  const reported = new Map<string, ReportedVideo>();
  for (const { place: { stem, predictions: file }, results } of finished) {
    reported.set(stem, { file, video: await study.video(file), record: results?.record });
  }
  const rows = all.map((one) => withState(one, reported.get(one.place.stem)));
  const quality = await saveBatchQuality(id, rows, { ...options, state: study });
  const list = [...reported.values()];
  const changed = list.map(({ video }) => video).filter(({ state, files, run: { copies } }) =>
    exportPlaces.length > 0 || state !== "untouched" || files.length + copies.length > 1
  );
  const models = list.map(({ file, video: { provenance } }) => ({
    name: shownPath(file),
    model: provenance?.request.models.files ?? [],
  }));
  const mixed = [mixedModelWarning(models), await refinementWarning(study, list)];
  for (const warning of [...await updateRecords(options.known, changed), ...mixed]) {
    if (warning !== undefined) options.log.write("warning", warning);
  }
  const unwritten = new Map<string, ExportFormat[]>();
  for (const [at, { place }] of placed.entries()) {
    const own = reported.get(place.stem);
    const video = videos[at];
    if (own && video) unwritten.set(place.stem, await unwrittenFormats(video, own, study.disk));
  }
  return {
    quality,
    videos: videos.map((video, at) => {
      const { place, results } = placed[at] ?? {};
      if (place === undefined || results === undefined) return video;
      const own = reported.get(place.stem);
      const warning = own && studyWarning(own);
      const formats = unwritten.get(place.stem) ?? [];
      return {
        ...video,
        ...formats.length > 0 && { unwritten: formats },
        ...place instanceof ExportPlace && { exports: exportPathsIn(results) },
        ...warning && { studyWarning: warning, warnings: [...video.warnings ?? [], warning] },
      };
    }),
  };
}

/** Returns the formats that a job has skipped although it had something to export, until they exist. */
async function unwrittenFormats(
  { warnings = [], outcomes }: BatchVideoView,
  { file, video, record }: ReportedVideo,
  disk: StudyDisk,
): Promise<ExportFormat[]> {
  if (record === undefined || skippedExports(warnings, outcomes).length === 0) return [];
  const requested = [record.request.options["export"]].flat();
  const later = [...video.exports, ...video.tables].filter(({ state }) => state !== "missing");
  const written = [...record.results.map(({ path }) => path), ...later.map(({ file }) => file)]
    .map(exportFormatOf);
  const formats: ExportFormat[] = [];
  for (const format of EXPORT_FORMATS) {
    if (!requested.includes(format) || written.includes(format)) continue;
    if (!await hasNothingToExport(disk, file, format)) formats.push(format);
  }
  return formats;
}

function withState(row: VideoAtPlace, reported: ReportedVideo | undefined): VideoAtPlace {
  if (reported === undefined) return row;
  const { video, file, record } = reported;
  const downloaded = downloadedDigest(record, basename(file));
  return {
    ...row,
    input: { ...row.input, proofreading: proofreadingOf(video) },
    isEditedSince: downloaded !== undefined &&
      video.files.some(({ path, sha256 }) => path === file && sha256 !== downloaded),
  };
}
