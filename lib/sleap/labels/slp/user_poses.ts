/** Reads the poses that a person has labelled, from only those rows that frames refer to. */

import type { File } from "h5wasm/node";
import { USER_INSTANCE } from "../core/pose_columns.ts";
import { LabelTable, TABLE_ROWS_MAX } from "./label_table.ts";
import { LabelsRefused } from "./refusal.ts";

/** Labelled poses in a file. Higher: a damaged file takes longer, and more memory, to refuse. */
const POSES_MAX = 2_000_000;
/** Rows per read, and the most animals of a frame or points of an animal. Higher: more memory. */
const PAGE_ROWS = 65_536;
/** Pages in memory. SLEAP writes rows in the order of their frames, which needs only one. */
const PAGES_MAX = 32;

/** One labelled animal. The arrays have an entry for each body part. */
export interface UserPose {
  readonly track: number;
  readonly xs: Float64Array;
  readonly ys: Float64Array;
  /** Any number but 0 is true. */
  readonly visible: Float64Array;
}

/**
 * Returns a function that yields the labelled poses among a frame's instances. It throws
 * {@linkcode LabelsRefused} if the tables are not as SLEAP writes them.
 */
export function userPoseReader(file: File): (start: number, end: number) => Generator<UserPose> {
  const columns = ["instance_type", "track", "point_id_start", "point_id_end"];
  const instancesAt = rangeReader(file, "instances", columns);
  const pointsAt = rangeReader(file, "points", ["x", "y", "visible"]);
  const none = new Float64Array();
  let poses = 0;
  return function* (start, end) {
    const [types = none, tracks = none, starts = none, ends = none] = instancesAt(start, end);
    for (let at = 0; at < types.length; at++) {
      if (types[at] !== USER_INSTANCE) continue;
      if (++poses > POSES_MAX) {
        throw new LabelsRefused(
          `${file.filename} has more than ${POSES_MAX} labelled animals. Train on a part of it.`,
        );
      }
      const [xs = none, ys = none, visible = none] = pointsAt(starts[at] ?? 0, ends[at] ?? 0);
      yield { track: tracks[at] ?? -1, xs, ys, visible };
    }
  };
}

/** Returns a function that gives the columns of the existing rows in a range, or none if it is empty. */
function rangeReader(
  file: File,
  name: string,
  columns: readonly string[],
): (start: number, end: number) => Float64Array[] {
  const table = LabelTable.open(file, name);
  if (table === undefined) return () => [];
  const pages = new Map<number, Float64Array[]>();
  // Valid ranges do not overlap, so each row is loaded once and returned once.
  let rowsLeft = 2 * (TABLE_ROWS_MAX + PAGE_ROWS);
  const spend = (rows: number) => {
    if (rows <= PAGE_ROWS && (rowsLeft -= rows) >= 0) return;
    throw new LabelsRefused(
      `${file.filename} is damaged: its frames refer to too many ${name}. Save it again in SLEAP.`,
    );
  };
  const load = (from: number, to: number) => {
    spend(to - from);
    const loaded = columns.map(() => new Float64Array(to - from));
    let offset = 0;
    for (const slice of table.slicesBetween([from, to], ...columns)) {
      slice.forEach((values, column) => loaded[column]?.set(values, offset));
      offset += slice[0]?.length ?? 0;
    }
    return loaded;
  };
  return (start, end) => {
    const from = Math.max(0, Math.trunc(start));
    const to = Math.min(Math.trunc(end), table.rows);
    if (!(from < to)) return [];
    const first = from - from % PAGE_ROWS;
    if (to > first + PAGE_ROWS) return load(from, to);
    spend(to - from);
    if (pages.size === PAGES_MAX && !pages.has(first)) pages.clear();
    const page = pages.get(first) ?? load(first, Math.min(first + PAGE_ROWS, table.rows));
    pages.set(first, page);
    return page.map((values) => values.subarray(from - first, to - first));
  };
}
