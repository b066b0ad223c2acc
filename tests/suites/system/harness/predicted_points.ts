/** Reads predictions for comparison. Equal files differ in their HDF5 timestamps. */

import assert from "node:assert/strict";
import { Dataset } from "h5wasm/node";
import { withLabelsFile } from "../../../../lib/sleap/labels/slp/labels_file.ts";

/** Returns the predicted points in a labels file, which must have some. */
export function predictedPoints(path: string): Promise<unknown> {
  return withLabelsFile(path, "r", (file) => {
    const table = file.get("pred_points");
    assert.ok(table instanceof Dataset && (table.shape?.[0] ?? 0) > 0, `${path} has no points`);
    return table.value;
  });
}
