/** Formats poses as the lines of sleap-io's CSV file. */

import { nameCell } from "../../../../text/csv.ts";
import { compareCodePoints, pythonFloat } from "./python_text.ts";
import { POINT_VALUES, type TablePose, type TableShape } from "./table_pose.ts";

export class PoseCsv {
  readonly header: string;
  readonly #trackCells: readonly string[];
  /** The position in a pose's points of each column. */
  readonly #order: readonly number[];

  constructor({ skeleton: { parts }, tracks }: TableShape) {
    const columns = parts.flatMap((part) => POINT_VALUES.map((value) => `${part}.${value}`))
      .map((name, at) => ({ name, at }))
      .sort((first, second) => compareCodePoints(first.name, second.name));
    const names = ["track", "frame_idx", "instance.score", ...columns.map(({ name }) => name)];
    this.header = `${names.map(nameCell).join(",")}\n`;
    // A row needs no track, and scripts know the poses without one by their empty cell.
    this.#trackCells = tracks.map(({ name, isUntracked }) => isUntracked ? "" : nameCell(name));
    this.#order = columns.map(({ at }) => at);
  }

  line({ slot, frame, score, points }: TablePose): string {
    const numbers = [score];
    for (const at of this.#order) numbers.push(points[at] ?? NaN);
    return `${this.#trackCells[slot] ?? ""},${frame},${numberCells(numbers)}\n`;
  }
}

function numberCells(numbers: readonly number[]): string {
  // JSON formats a row more than twice as fast as its numbers one by one.
  if (numbers.every(isLikeJson)) return JSON.stringify(numbers).slice(1, -1).replaceAll("null", "");
  return numbers.map((value) => Number.isNaN(value) ? "" : pythonFloat(value)).join(",");
}

/** Python writes whole, tiny and infinite numbers differently. */
function isLikeJson(value: number): boolean {
  return Number.isNaN(value) || Math.abs(value) >= 1e-4 && Math.trunc(value) !== value;
}
