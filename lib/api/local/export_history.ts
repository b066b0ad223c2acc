/** Finds the exports that jobs have saved for a file, and the version of the file that each shows. */

import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { type Provenance, readProvenance, trackingRecord } from "../../client/job/provenance.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { isExportedFile, isQualityFile, isWarningsFile } from "../../sleap/runner/result_files.ts";
import { exportedInput, type ExportPlace } from "./export_place.ts";

/** A file as a job has saved it. Its path is a name in the folder of the place. */
export type SavedExport = NonNullable<Provenance["earlier_exports"]>[number];

/** Returns the files that belong to a place. Only these may be replaced, and only if unedited. */
export async function savedExports(place: ExportPlace): Promise<SavedExport[]> {
  const record = await readProvenance(place.record);
  const input_sha256 = exportedInput(record)?.sha256 ?? "";
  const all = [
    ...record?.results.map((file) => ({ ...file, input_sha256 })) ?? [],
    ...record?.earlier_exports ?? [],
    ...place.isBesideSource ? await trackedExports(place.predictions) : [],
  ];
  return all.filter(({ path }) =>
    place.mayOwn(path) &&
    [isExportedFile, isQualityFile, isWarningsFile].some((is) => is(path))
  );
}

/** Returns the exports of the job that has made the predictions. */
async function trackedExports(predictions: string): Promise<SavedExport[]> {
  const record = await trackingRecord(predictions);
  const source = record?.results.find(({ path }) => path === basename(predictions));
  if (record === undefined || source === undefined) return [];
  return record.results.filter(({ path }) => isExportedFile(path))
    .map((file) => ({ ...file, input_sha256: source.sha256 }));
}

/** Returns whether a saved file still exists in `folder`. */
export function isExportPresent(folder: string, { path }: Pick<SavedExport, "path">): boolean {
  return existsSync(join(folder, path));
}

/** Returns whether a file is exactly as it was saved. */
export async function isExportUnedited(folder: string, saved: SavedExport): Promise<boolean> {
  const path = join(folder, saved.path);
  const info = await infoIfPresent(path);
  return info?.isFile === true && info.size === saved.bytes &&
    (await digestFile(path)).sha256 === saved.sha256;
}
