/** Orders the rows of a long table that is usually sorted, apart from a few appended rows. */

/**
 * Returns the rows by their keys, and those with equal keys in their stored order.
 *
 * A sort takes about 30 bytes for each row. So only the rows after the sorted start are sorted, and
 * then merged with it.
 */
export function orderRows(rows: number, keyOf: (row: number) => number): Uint32Array {
  let sorted = Math.min(1, rows);
  while (sorted < rows && keyOf(sorted - 1) <= keyOf(sorted)) sorted++;
  const keys = new Float64Array(rows - sorted).map((_, at) => keyOf(sorted + at));
  const appended = new Uint32Array(keys.length).map((_, at) => at)
    .sort((first, second) => (keys[first] ?? 0) - (keys[second] ?? 0));

  const order = new Uint32Array(rows);
  let filled = 0;
  let row = 0;
  for (const at of appended) {
    while (row < sorted && keyOf(row) <= (keys[at] ?? 0)) order[filled++] = row++;
    order[filled++] = sorted + at;
  }
  while (row < sorted) order[filled++] = row++;
  return order;
}
