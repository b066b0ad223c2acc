/** Finds the traces that proofreading may have left in a labels file, without reading its poses. */

import { hasRows } from "./label_table.ts";
import { withLabelsFile } from "./labels_file.ts";

/** @throws {LabelsRefused} If the file cannot be read. */
export async function readProofreading(
  path: string,
): Promise<{ readonly hasTracks: boolean; readonly hasLabels: boolean }> {
  return await withLabelsFile(path, "r", (file) => ({
    hasTracks: hasRows(file, "tracks_json"),
    hasLabels: hasRows(file, "points"),
  }));
}
