/** Formats poses as the lines of sleap-io's CSV file. */

import { compareCodePoints, pythonFloat } from "./python_text.ts";
import { POINT_VALUES, type TablePose } from "./table_pose.ts";

export class PoseCsv {
  readonly header: string;
  readonly #trackCells: readonly string[];
  /** The position in a pose's points of each column. */
  readonly #order: readonly number[];

  constructor(parts: readonly string[], tracks: readonly string[]) {
    const columns = parts.flatMap((part) => POINT_VALUES.map((value) => `${part}.${value}`))
      .map((name, at) => ({ name, at }))
      .sort((first, second) => compareCodePoints(first.name, second.name));
    const names = ["track", "frame_idx", "instance.score", ...columns.map(({ name }) => name)];
    this.header = `${names.map(textCell).join(",")}\n`;
    this.#trackCells = tracks.map(textCell);
    this.#order = columns.map(({ at }) => at);
  }

  line({ track, frame, score, points }: TablePose): string {
    let line = `${this.#trackCells[track] ?? ""},${frame},${numberCell(score)}`;
    for (const at of this.#order) line += `,${numberCell(points[at] ?? NaN)}`;
    return `${line}\n`;
  }
}

function textCell(text: string): string {
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

function numberCell(value: number): string {
  return Number.isNaN(value) ? "" : pythonFloat(value);
}
