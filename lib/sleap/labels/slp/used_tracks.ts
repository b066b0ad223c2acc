/** Finds the tracks that the labelled animals of an `.slp` file have. */

import type { File } from "h5wasm/node";
import { isPose, USER_INSTANCE } from "../core/pose_columns.ts";
import { LabelTable, rowsOf } from "./label_table.ts";
import { trackNames } from "./skeleton_list.ts";

/**
 * Returns their names in the order of the file's list of tracks, each name once.
 *
 * @param withPredicted Whether predicted animals count too.
 * @throws {LabelsRefused} If the tables are not as SLEAP writes them.
 */
export function usedTrackNames(file: File, withPredicted: boolean): string[] {
  const names = trackNames(file);
  const isUsed = new Uint8Array(names.length);
  const instances = rowsOf(LabelTable.open(file, "instances"), ["instance_type", "track"]);
  for (const [type, track = -1] of instances) {
    if (withPredicted ? isPose(type) : type === USER_INSTANCE) isUsed[track] = 1;
  }
  return [...new Set(names.flatMap((name, track) => isUsed[track] ? name ?? [] : []))];
}
