/** Finds the exports that jobs have saved of a recording's files, and judges each by its content. */

import type { VideoExport } from "../../../sleap/quality/core/proofreading.ts";
import { exportFormatOf } from "../../../sleap/runner/prediction_export.ts";
import {
  isExportedFile,
  isQualityFile,
  isWarningsFile,
} from "../../../sleap/runner/result_files.ts";
import { mayLackPoses } from "./export_revision.ts";
import type { Decision, Inventory } from "./inventory.ts";
import { downloadedDigest, inputOf, type SavedExport, type StudyJob } from "./job_record.ts";
import type { ExportNames } from "./path_rules.ts";
import { folderRecordOf, provenanceAt, provenanceOf } from "./record_lookup.ts";
import type { Version } from "./version_choice.ts";

/** An export of one of a recording's files. */
export interface PlacedExport extends VideoExport {
  readonly place: ExportNames;
  /** The digest of the file that it shows. Absent unless a job has saved exactly these bytes. */
  readonly input: string | undefined;
  /** Whether it may be wrong even for that file. */
  readonly isOutdated: boolean;
}

/** Tells what is known about the version of a recording that had a digest. */
export interface InputJudge {
  /** The paths of the recording's files, whether or not they still exist. */
  readonly members: readonly string[];
  /** The version that counts. */
  readonly current: Version | undefined;
  counts(sha256: string): boolean;
  /** `undefined` if no record shows what the predictions were. */
  isCorrected(sha256: string): boolean | undefined;
}

/** Returns the files that belong to a place, the newest first. Only these may be replaced. */
export function savedExports(
  place: ExportNames,
  { own, tracked, downloaded }: {
    readonly own: StudyJob | undefined;
    /** The record of the job that has made the exported file, and that file's first digest. */
    readonly tracked: StudyJob | undefined;
    readonly downloaded: string | undefined;
  },
): SavedExport[] {
  const resultsOf = (record: StudyJob | undefined, input_sha256: string) => {
    const { results = [], export_revision } = record ?? {};
    return results.map((file) => ({
      ...file,
      input_sha256,
      ...export_revision && { export_revision },
    }));
  };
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
 * Returns the exports of one recording. One that cannot be read is neither current nor missing, and is
 * not listed.
 *
 * @param further Places besides those that the records name.
 */
export function* judgeExports(
  inventory: Inventory,
  judge: InputJudge,
  further: readonly ExportNames[] = [],
): Decision<PlacedExport[]> {
  const { paths } = inventory;
  const byPlace = new Map<ExportNames, SavedExport[]>();
  for (const place of [...yield* placesOf(inventory, judge.members), ...further]) {
    const own = yield* provenanceAt(inventory, place.record);
    const tracked = yield* provenanceOf(inventory, place.predictions);
    if (own === undefined && !tracked?.results.some(({ path }) => isExportedFile(path))) continue;
    const downloaded = downloadedDigest(tracked, paths.basename(place.predictions));
    const saved = savedExports(place, { own, tracked, downloaded });
    byPlace.set(place, saved.filter(({ path }) => isExportedFile(path)));
  }
  const all = [...byPlace.values()].flat();
  const outdated = yield* outdatedAmong(inventory, all, judge);
  const exports = new Map<string, PlacedExport>();
  for (const [place, saved] of byPlace) {
    for (const one of saved) {
      const recorded = paths.join(paths.dirname(place.stem), one.path);
      const hasFormat = ({ path }: SavedExport) =>
        exportFormatOf(path) === exportFormatOf(one.path);
      const isNewest = saved.find(hasFormat)?.input_sha256 === one.input_sha256;
      // An export gets another name if an edited file has the usual one.
      for (const file of [recorded, place.usualPathOf(recorded)]) {
        const digest = yield* inventory.fact("sha256", file);
        if (exports.has(file) || digest.state === "unknown") continue;
        if (digest.state === "absent") {
          if (file !== recorded || !isNewest) continue;
          exports.set(file, { file, state: "missing", place, input: undefined, isOutdated: false });
          continue;
        }
        // A sync or a person may have put another of the video's tables here.
        const same = [...saved, ...all].filter((it) => it.sha256 === digest.value && hasFormat(it));
        const made = same.find(({ path }) => path === paths.basename(file)) ?? same[0];
        const state = exportState(one, same, { judge, outdated });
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
  { judge, outdated }: { readonly judge: InputJudge; readonly outdated: ReadonlySet<SavedExport> },
): VideoExport["state"] {
  const counting = same.filter(({ input_sha256 }) => judge.counts(input_sha256));
  if (counting.length > 0) {
    return counting.every((one) => outdated.has(one)) ? "outdated" : "current";
  }
  return same.length === 0 && judge.counts(saved.input_sha256) ? "changed" : "stale";
}

function* placesOf(inventory: Inventory, files: readonly string[]): Decision<ExportNames[]> {
  const { paths } = inventory;
  const places: ExportNames[] = [];
  for (const file of files) {
    const folder = paths.dirname(file);
    const stems = (yield* folderRecordOf(inventory, folder)).exports[paths.basename(file)] ?? [];
    places.push(
      paths.exportPlace(file),
      ...inventory.exportPlaces.get(file) ?? [],
      ...stems.map((stem) => paths.exportPlace(file, paths.resolve(folder, stem))),
    );
  }
  return places;
}

function* outdatedAmong(
  inventory: Inventory,
  saved: readonly SavedExport[],
  { current, counts, isCorrected }: InputJudge,
): Decision<Set<SavedExport>> {
  const outdated = new Set<SavedExport>();
  for (const one of saved) {
    const { path, input_sha256, export_revision: revision = 0 } = one;
    const format = exportFormatOf(path);
    // Even predictions have labels if their input had some.
    const hasLabels = revision === 0 && current &&
      (yield* inventory.ifPresent("outline", current.path))?.hasLabels;
    // Only labels could spoil a CSV table, but an edit of the tracks could spoil an analysis file.
    const isSpoilt = revision === 0 &&
      (format === "nwb" || hasLabels || (isCorrected(input_sha256) ?? format !== "csv"));
    const source = counts(input_sha256) ? current : undefined;
    if (isSpoilt || (yield* mayLackPoses(inventory, { format, revision }, source))) {
      outdated.add(one);
    }
  }
  return outdated;
}
