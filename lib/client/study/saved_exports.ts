/** Finds the exports that jobs and `export` have made of a recording, and judges each by its content. */

import { basename, dirname, join, resolve } from "node:path";
import { readProvenance, trackingRecord } from "../../results/provenance.ts";
import type { VideoExport } from "../../sleap/quality/core/proofreading.ts";
import {
  EXPORT_FORMATS,
  EXPORT_REVISION,
  type ExportFormat,
  exportFormatOf,
} from "../../sleap/runner/prediction_export.ts";
import { isExportedFile, isQualityFile, isWarningsFile } from "../../sleap/runner/result_files.ts";
import { ExportPlace } from "../local/export_place.ts";
import { tableName, TABLES_FOLDER } from "./core/file_names.ts";
import { downloadedDigest, inputOf, type SavedExport, type StudyJob } from "./core/job_record.ts";
import type { TableRecord } from "./core/ledger.ts";
import {
  counts,
  currentOf,
  type ExportNames,
  type PlacedExport,
  type RecordingView,
} from "./core/recording_state.ts";
import { recordedPaths } from "./core/runs.ts";
import type { DecidedStudy } from "./core/study.ts";
import { ifPresent, type StudyDisk } from "./study_disk.ts";

/** Reads which exports of one file earlier jobs have saved, without looking at the rest of its study. */
export async function readSavedExports(place: ExportPlace): Promise<SavedExport[]> {
  const own = await readProvenance(place.record);
  return savedExports(place, own, await trackingRecord(place.predictions));
}

/**
 * Returns the files that belong to a place, the newest first. Only these may be replaced.
 *
 * @param tracked The record of the job that has made the exported file.
 */
function savedExports(
  place: ExportNames,
  own: StudyJob | undefined,
  tracked: StudyJob | undefined,
): SavedExport[] {
  const resultsOf = (record: StudyJob | undefined, input_sha256: string) => {
    const { results = [], export_revision } = record ?? {};
    return results.map((file) => ({
      ...file,
      input_sha256,
      ...export_revision && { export_revision },
    }));
  };
  const downloaded = downloadedDigest(tracked, basename(place.predictions));
  const withPredictions = downloaded && place.isBesideSource ? resultsOf(tracked, downloaded) : [];
  return [
    ...resultsOf(own, inputOf(own)?.sha256 ?? ""),
    ...own?.earlier_exports ?? [],
    ...withPredictions.filter(({ path }) => isExportedFile(path)),
  ].filter(({ path }) =>
    place.mayOwn(path) && [isExportedFile, isQualityFile, isWarningsFile].some((is) => is(path))
  );
}

/**
 * Returns the exports that jobs have saved. One that cannot be read is neither current nor missing, and
 * is not listed.
 *
 * @param further Places besides those that the records name.
 */
export async function judgeExports(
  disk: StudyDisk,
  view: RecordingView,
  further: readonly ExportNames[] = [],
): Promise<PlacedExport[]> {
  const byPlace = new Map<ExportNames, SavedExport[]>();
  for (const place of [...await placesOf(disk, view), ...further]) {
    const isListed = (await disk.names(dirname(place.record))).files.has(basename(place.record));
    const own = isListed ? await ifPresent(disk.provenance(place.record)) : undefined;
    const tracked = view.runs.flatMap(({ results }) => results)
      .find(({ path, state }) => path === place.predictions && state === "current")?.job;
    if (own === undefined && !tracked?.results.some(({ path }) => isExportedFile(path))) continue;
    byPlace.set(
      place,
      savedExports(place, own, tracked).filter(({ path }) => isExportedFile(path)),
    );
  }
  const all = [...byPlace.values()].flat();
  const outdated = new Set<SavedExport>();
  for (const one of all) if (await isOutdated(disk, one, view)) outdated.add(one);
  const exports = new Map<string, PlacedExport>();
  for (const [place, saved] of byPlace) {
    for (const one of saved) {
      const recorded = join(dirname(place.stem), one.path);
      const hasFormat = ({ path }: SavedExport) =>
        exportFormatOf(path) === exportFormatOf(one.path);
      const isNewest = saved.find(hasFormat)?.input_sha256 === one.input_sha256;
      // An export gets another name if an edited file has the usual one.
      for (const file of [recorded, place.usualPathOf(recorded)]) {
        const digest = await disk.sha256(file);
        if (exports.has(file) || digest.state === "unknown") continue;
        if (digest.state === "absent") {
          if (file !== recorded || !isNewest) continue;
          exports.set(file, { file, state: "missing", place, input: undefined, isOutdated: false });
          continue;
        }
        // A sync or a person may have put another of the video's tables here.
        const same = [...saved, ...all].filter((it) => it.sha256 === digest.value && hasFormat(it));
        const made = same.find(({ path }) => path === basename(file)) ?? same[0];
        const state = exportState(one, same, { view, outdated });
        const isOutdated = made !== undefined && outdated.has(made);
        exports.set(file, { file, state, place, input: made?.input_sha256, isOutdated });
      }
    }
  }
  return [...exports.values()];
}

/** @param same The exports that had the bytes which are now at the path of `saved`. */
function exportState(
  saved: SavedExport,
  same: readonly SavedExport[],
  { view, outdated }: { readonly view: RecordingView; readonly outdated: ReadonlySet<SavedExport> },
): VideoExport["state"] {
  const counting = same.filter(({ input_sha256 }) => counts(view, input_sha256));
  if (counting.length > 0) {
    return counting.every((one) => outdated.has(one)) ? "outdated" : "current";
  }
  return same.length === 0 && counts(view, saved.input_sha256) ? "changed" : "stale";
}

async function placesOf(disk: StudyDisk, view: RecordingView): Promise<ExportNames[]> {
  const { runs, files, versions } = view;
  const paths = [...runs.flatMap(recordedPaths), ...files.map(({ path }) => path), ...versions];
  const places: ExportNames[] = [];
  for (const file of new Set(paths)) {
    const stems = (await ifPresent(disk.folderRecord(dirname(file))))?.exports[basename(file)] ??
      [];
    places.push(
      new ExportPlace(file),
      ...stems.map((stem) => new ExportPlace(file, resolve(dirname(file), stem))),
    );
  }
  return places;
}

/** Returns whether an earlier release's export may be wrong even for the file that it was made from. */
async function isOutdated(
  disk: StudyDisk,
  { path, input_sha256, export_revision: revision = 0 }: SavedExport,
  view: RecordingView,
): Promise<boolean> {
  const format = exportFormatOf(path);
  const current = currentOf(view);
  if (revision === 0) {
    // Even predictions have labels if their input had some.
    const hasLabels = current && (await ifPresent(disk.outline(current.path)))?.hasLabels;
    const known = view.runs.filter(({ untouched }) => untouched.size > 0);
    const isUntouched = known.some(({ untouched }) => untouched.has(input_sha256)) ||
      current?.isCorrected === false && counts(view, input_sha256);
    // Only labels could spoil a CSV table, but an edit of the tracks could spoil an analysis file.
    const isEdited = known.length > 0 ? !isUntouched : format !== "csv";
    if (hasLabels || isEdited) return true;
  }
  const source = counts(view, input_sha256) ? current?.path : undefined;
  return await mayBeWrong(disk, { format, revision }, source);
}

/**
 * An earlier release's NWB file gives the time of its export as the start of the session. Its other
 * exports can lack only unusual poses, and otherwise stay current, so that an upgrade needs no worker.
 *
 * @param source The file that has the export's poses. If it is unknown or unreadable, they may lack.
 */
async function mayBeWrong(
  disk: StudyDisk,
  { format, revision }: { readonly format: ExportFormat | undefined; readonly revision: number },
  source: string | undefined,
): Promise<boolean> {
  if (revision >= EXPORT_REVISION || format === "csv") return false;
  if (format === "nwb") return true;
  const lossy = source === undefined ? undefined : await ifPresent(disk.lossyFormats(source));
  return lossy?.some((one) => one === format) ?? true;
}

/**
 * Returns whether a pose file is known to give no export in a format. A job's `export_skipped` does
 * not prove that, because a stopped job reports the same code.
 */
export async function hasNothingToExport(
  disk: StudyDisk,
  path: string,
  format: ExportFormat,
): Promise<boolean> {
  if (format === "csv") return false;
  if (format !== "nwb") return (await ifPresent(disk.outline(path)))?.frames === 0;
  const count = await ifPresent(disk.count(path));
  return count?.animals === 0 && !count.hasLabels;
}

/** Returns the state of a table of `export` that nobody has edited. */
export async function tableState(
  disk: StudyDisk,
  table: TableRecord & { readonly format: ExportFormat },
  view: RecordingView,
): Promise<VideoExport["state"]> {
  const current = currentOf(view);
  if (table.poses !== current?.poses && !counts(view, table.input)) return "stale";
  return await mayBeWrong(disk, table, current?.path) ? "outdated" : "current";
}

/** Returns the tables that `export` has written under a recording's name. */
export async function judgeTables(
  disk: StudyDisk,
  view: RecordingView,
  { ledger, scan: { home } }: Pick<DecidedStudy, "ledger" | "scan">,
  name: string | undefined,
): Promise<VideoExport[]> {
  const judged: VideoExport[] = [];
  for (const format of EXPORT_FORMATS) {
    const path = tableName(name ?? "", format);
    const table = ledger.tables[path];
    const file = join(home, TABLES_FOLDER, path);
    const sha256 = table && await ifPresent(disk.sha256(file));
    if (table === undefined || sha256 === undefined) continue;
    const isEdited = sha256 !== table.sha256;
    const state = isEdited ? "changed" : await tableState(disk, { ...table, format }, view);
    judged.push({ file, state, table: `${TABLES_FOLDER}/${path}` });
  }
  return judged;
}
