/** Tests that a cursor gives the right rows while it reuses the memory of its pages. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { withLabelsFile } from "../../../../lib/sleap/labels/slp/labels_file.ts";
import { RowCursor } from "../../../../lib/sleap/labels/slp/row_cursor.ts";
import { withFolder } from "../../../support/condition.ts";
import { writeTables } from "../label_tables.ts";

const ROWS = [...Array(40_000).keys()];
const JUMPS = ROWS.slice(0, 200).map((step) => step * 7_919 % ROWS.length);

for (const layout of ["fields", "columns"] as const) {
  Deno.test(`a long table of ${layout} is read forwards, backwards and in jumps`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "long.slp");
      const points = { x: ROWS, y: ROWS.map((row) => 2 * row) };
      await writeTables(path, { videos: [], tables: { points }, layouts: { points: layout } });
      await withLabelsFile(path, "r", (file) => {
        const cursor = new RowCursor(file, "points", ["y", "x"]);
        const wrong = [...ROWS, ...ROWS.toReversed(), ...JUMPS].filter((row) => {
          cursor.seek(row);
          return cursor.value(0) !== 2 * row || cursor.value(1) !== row;
        });
        deepEqual(wrong, []);
      });
    }));
}
