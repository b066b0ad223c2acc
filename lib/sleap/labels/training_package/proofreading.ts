/** Finds the traces that proofreading may have left in a labels file, without reading its poses. */

import { Dataset } from "h5wasm/node";
import { withLabelsFile } from "./labels_file.ts";

/** @throws {LabelsRefused} If the file cannot be read. */
export async function readProofreading(
  path: string,
): Promise<{ readonly hasTracks: boolean; readonly hasLabels: boolean }> {
  return await withLabelsFile(path, "r", (file) => {
    const hasRows = (name: string) => {
      const table = file.keys().includes(name) ? file.get(name) : null;
      return table instanceof Dataset && (table.shape?.[0] ?? 0) > 0;
    };
    return { hasTracks: hasRows("tracks_json"), hasLabels: hasRows("points") };
  });
}
