/** Finds a frame of an `.slp` file in which a person has labelled several animals. */

import type { File } from "h5wasm/node";
import { LabelTable, rowsOf } from "./label_table.ts";
import { userPoseReader } from "./user_poses.ts";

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
  const posesAt = userPoseReader(file);
  const columns = ["frame_idx", "instance_id_start", "instance_id_end"];
  for (const [frame = 0, start = 0, end = 0] of rowsOf(LabelTable.open(file, "frames"), columns)) {
    let animals = 0;
    for (const { visible } of posesAt(start, end)) animals += Number(visible.some(Boolean));
    if (animals > 1) return { frame, animals };
  }
  return undefined;
}
