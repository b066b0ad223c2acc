/** Finds the exports of a video's files, and judges each by its content and by that of its input. */

import { basename, dirname, join } from "node:path";
import { type Provenance, readProvenance, trackingRecord } from "../../remote/run/provenance.ts";
import type { VideoExport } from "../../sleap/quality/core/proofreading.ts";
import { EXPORT_REVISION, exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import { isExportedFile, isQualityFile, isWarningsFile } from "../../sleap/runner/result_files.ts";
import { exportedInput, type ExportPlace } from "../local/export_place.ts";
import type { FileContents } from "./file_contents.ts";
import { downloadedDigest, type StudyFolders } from "./study_folders.ts";

/** A file as a job has saved it. Its path is a name in the folder of the place. */
export type SavedExport = NonNullable<Provenance["earlier_exports"]>[number];

/** An export of one of a video's files. */
export interface PlacedExport extends VideoExport {
  readonly place: ExportPlace;
  /** The digest of the file that it shows. Absent unless a job has saved exactly these bytes. */
  readonly input: string | undefined;
  /** Whether it may be wrong even for that file. */
  readonly isOutdated: boolean;
}

/** What is known about the version of a video that had a digest. */
export interface InputJudge {
  counts(sha256: string): boolean;
  /** `undefined` if no record shows what the predictions were. */
  isCorrected(sha256: string): boolean | undefined;
  /** Whether the version that counts has labels, as even predictions do if their input had some. */
  hasLabels(): Promise<boolean>;
}

/** Returns the files that belong to a place, the newest first. Only these may be replaced. */
export async function readSavedExports(place: ExportPlace): Promise<SavedExport[]> {
  const [own, tracking] = [
    await readProvenance(place.record),
    await trackingRecord(place.predictions),
  ];
  return savedExports(place, { own, tracking });
}

function savedExports(
  place: ExportPlace,
  { own, tracking }: Readonly<Record<"own" | "tracking", Provenance | undefined>>,
): SavedExport[] {
  const resultsOf = (record: Provenance | undefined, input_sha256 = "") => {
    const { results = [], export_revision } = record ?? {};
    return results.map((file) => ({
      ...file,
      input_sha256,
      ...export_revision && { export_revision },
    }));
  };
  const predicted = downloadedDigest(tracking, place.predictions);
  const tracked = predicted && place.isBesideSource ? resultsOf(tracking, predicted) : [];
  return [
    ...resultsOf(own, exportedInput(own)?.sha256 ?? ""),
    ...own?.earlier_exports ?? [],
    ...tracked.filter(({ path }) => isExportedFile(path)),
  ].filter(({ path }) =>
    place.mayOwn(path) && [isExportedFile, isQualityFile, isWarningsFile].some((is) => is(path))
  );
}

/** Returns the exports at all places of one video. */
export async function judgeExports(
  places: readonly ExportPlace[],
  judge: InputJudge,
  { folders, contents }: { readonly folders: StudyFolders; readonly contents: FileContents },
): Promise<PlacedExport[]> {
  const byPlace = new Map<ExportPlace, SavedExport[]>();
  for (const place of places) {
    const own = await folders.provenance(place.record);
    const tracking = await folders.tracking(place.predictions);
    if (own === undefined && !tracking?.results.some(({ path }) => isExportedFile(path))) continue;
    const saved = savedExports(place, { own, tracking });
    byPlace.set(place, saved.filter(({ path }) => isExportedFile(path)));
  }
  const isOld = ({ export_revision = 0 }: SavedExport) => export_revision < EXPORT_REVISION;
  const hasLabels = byPlace.values().some((saved) => saved.some(isOld)) && await judge.hasLabels();
  const isOutdated = (one: SavedExport) => {
    const format = exportFormatOf(one.path);
    // Only labels could spoil a CSV table, but an edit of the tracks could spoil an analysis file.
    return isOld(one) &&
      (format === "nwb" || hasLabels || (judge.isCorrected(one.input_sha256) ?? format !== "csv"));
  };
  const exports = new Map<string, PlacedExport>();
  for (const [place, saved] of byPlace) {
    for (const one of saved) {
      const recorded = join(dirname(place.stem), one.path);
      const sameFormat = ({ path }: SavedExport) =>
        exportFormatOf(path) === exportFormatOf(one.path);
      const isNewest = saved.find(sameFormat)?.input_sha256 === one.input_sha256;
      // An export gets another name if an edited file has the usual one.
      for (const file of [recorded, place.usualPathOf(recorded)]) {
        const sha256 = await contents.sha256(file);
        if (exports.has(file) || sha256 === undefined && (file !== recorded || !isNewest)) continue;
        // A sync or a person may have put another of the video's tables here.
        const same = [saved, ...byPlace.values()].flat()
          .filter((other) => other.sha256 === sha256 && sameFormat(other));
        const counting = same.filter(({ input_sha256 }) => judge.counts(input_sha256));
        const made = same.find(({ path }) => path === basename(file)) ?? same[0];
        const isEdited = made === undefined && judge.counts(one.input_sha256);
        const state = sha256 === undefined
          ? "missing"
          : counting.length > 0
          ? counting.every(isOutdated) ? "outdated" : "current"
          : isEdited
          ? "changed"
          : "stale";
        exports.set(file, {
          file,
          state,
          place,
          input: made?.input_sha256,
          isOutdated: made !== undefined && isOutdated(made),
        });
      }
    }
  }
  return [...exports.values()];
}
