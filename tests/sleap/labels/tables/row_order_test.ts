/** Compares the order of a table's rows with a plain sort. */

import { deepEqual } from "node:assert/strict";
import { orderRows } from "../../../../lib/sleap/labels/tables/core/row_order.ts";

Deno.test("every table of up to five rows gets the order of a stable sort", () => {
  for (let rows = 0; rows <= 5; rows++) {
    for (let table = 0; table < rows ** rows; table++) {
      // The keys are the digits of the table's number.
      const keyOf = (row: number) => Math.floor(table / rows ** row) % rows;
      const expected = [...Array(rows).keys()].sort((one, other) => keyOf(one) - keyOf(other));
      deepEqual([...orderRows(rows, keyOf)], expected);
    }
  }
});
