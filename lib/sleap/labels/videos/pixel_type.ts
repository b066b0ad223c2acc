/** Reads the type of the pixels of an HDF5 or TIFF recording from its header. */

import { Dataset } from "h5wasm/node";
import { withLabelsFile } from "../slp/labels_file.ts";
import { LabelsRefused } from "../slp/refusal.ts";
import { isLabels } from "../slp/signature.ts";
import { readTiffLayout } from "./tiff_layout.ts";

/** HDF5's class of floating-point numbers. */
const FLOAT = 1;

/** Returns whether the pixels are known to be floats or signed integers. */
export async function hasSignedPixels(path: string): Promise<boolean> {
  if (!await isLabels(path)) return (await readTiffLayout(path, 1))?.isSigned === true;
  try {
    return await withLabelsFile(path, "r", (file) =>
      file.paths().some((name) => {
        const data = file.get(name);
        return data instanceof Dataset && data.shape?.length === 4 &&
          (data.metadata.type === FLOAT || data.metadata.signed);
      }));
  } catch (error) {
    if (error instanceof LabelsRefused) return false;
    throw error;
  }
}
