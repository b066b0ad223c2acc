/** Writes poses to a CSV file. */

import { closeSync, openSync, writeFileSync } from "node:fs";
import { PoseCsv } from "./core/pose_csv.ts";
import type { TablePose, TableShape } from "./core/table_pose.ts";
import type { PoseHeader } from "./pose_header.ts";

/** Characters per write. Higher: more memory; lower: more system calls. */
const PENDING_MAX = 64 * 1024;

export class CsvFile implements Disposable {
  readonly #csv: PoseCsv;
  readonly #file: number;
  #pending: string;

  constructor(path: string, shape: TableShape, { tracks: listed }: PoseHeader) {
    this.#csv = new PoseCsv(shape);
    // sleap-io writes no columns without poses. They stay if a person has deleted the poses.
    this.#pending = shape.tracks.length > 0 || listed.length > 0 ? this.#csv.header : "\n";
    this.#file = openSync(path, "w");
  }

  add(pose: TablePose): void {
    this.#pending += this.#csv.line(pose);
    if (this.#pending.length >= PENDING_MAX) this.flush();
  }

  flush(): void {
    writeFileSync(this.#file, this.#pending);
    this.#pending = "";
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }
}
