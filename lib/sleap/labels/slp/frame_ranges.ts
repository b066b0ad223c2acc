/** Checks that the frames of an `.slp` file in format 3 account for its instances. */

import type { File } from "h5wasm/node";
import { damaged } from "./hdf5_number.ts";
import { LabelTable } from "./label_table.ts";

/**
 * Each column has its own place in the file. If an interrupted copy leaves zeros in one of them, the
 * rows still look valid, and their frames seem to have no animals. sleap-io refuses such a file too.
 *
 * @throws {LabelsDamaged} If the frames' ranges of instances do not ascend to the end of that table.
 */
export function requireOrderedRanges(file: File): void {
  const frames = LabelTable.open(file, "frames");
  if (!frames?.isColumnar || frames.rows === 0) return;
  const instances = LabelTable.open(file, "instances", Infinity);
  if (!instances?.isColumnar) return;
  let reached = 0;
  let isOrdered = true;
  for (const [starts = [], ends = []] of frames.slices("instance_id_start", "instance_id_end")) {
    for (let row = 0; row < starts.length; row++) {
      const start = starts[row] ?? NaN;
      const end = ends[row] ?? NaN;
      isOrdered &&= reached <= start && start <= end;
      reached = end;
    }
  }
  if (!isOrdered || reached !== instances.rows) throw damaged("its frames do not fit its poses");
}
