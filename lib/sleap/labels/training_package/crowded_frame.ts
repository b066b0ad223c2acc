/** Finds a frame of an `.slp` file in which a person has labelled several animals. */

import type { File } from "h5wasm/node";
import { LabelTable, rowsOf } from "./label_table.ts";

/** sleap-io's `InstanceType.USER`. */
const USER = 0;

/** A frame with several animals. */
export interface CrowdedFrame {
  /** Counted from 0. */
  readonly frame: number;
  readonly animals: number;
}

/**
 * Returns the first such frame. As in sleap-nn, predictions and instances without a visible point do
 * not count.
 *
 * @throws {LabelsRefused} If the tables are not as SLEAP writes them.
 */
export function findCrowdedFrame(file: File): CrowdedFrame | undefined {
  const visible = runningCount(file, "points", ["visible"], ([isVisible]) => isVisible !== 0);
  const animals = runningCount(
    file,
    "instances",
    ["instance_type", "point_id_start", "point_id_end"],
    ([type, start = 0, end = 0]) => type === USER && visible(start, end) > 0,
  );
  const columns = ["frame_idx", "instance_id_start", "instance_id_end"];
  for (const [frame = 0, start = 0, end = 0] of rowsOf(LabelTable.open(file, "frames"), columns)) {
    if (animals(start, end) > 1) return { frame, animals: animals(start, end) };
  }
  return undefined;
}

/** Returns a function that counts the matching rows within a range of a table. */
function runningCount(
  file: File,
  name: string,
  columns: readonly string[],
  matches: (row: readonly number[]) => boolean,
): (start: number, end: number) => number {
  const table = LabelTable.open(file, name);
  const before = new Uint32Array((table?.rows ?? 0) + 1);
  let [index, count] = [0, 0];
  for (const row of rowsOf(table, columns)) before[++index] = count += Number(matches(row));
  return (start, end) => (before[end] ?? 0) - (before[start] ?? 0);
}
