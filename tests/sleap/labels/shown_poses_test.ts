/** Tests which of a frame's poses are shown. */

import { deepEqual } from "node:assert/strict";
import { shownInPlace, shownPoses } from "../../../lib/sleap/labels/shown_poses.ts";

/** A prediction has only a track, and a label also a source. */
type Row = readonly [track: number, source?: number];

const cases: [what: string, rows: Row[], shown: number[]][] = [
  ["a label hides the prediction of its track", [[0], [1], [1, -1]], [0, 2]],
  ["tracks count, and not where a label came from", [[0], [1], [1, 0]], [0, 2]],
  ["without tracks, a label hides its source", [[-1], [-1], [-1, 0]], [1, 2]],
  ["an added label hides nothing", [[-1], [-1, -1]], [0, 1]],
  ["beside a track, a label without one hides nothing", [[0], [-1], [-1, 1]], [0, 1, 2]],
  ["two labels of one track are both shown", [[0], [0, 0], [0, -1]], [1, 2]],
];
for (const [what, rows, shown] of cases) {
  Deno.test(`shown poses: ${what}`, () => {
    const poses = rows.map(([track, source], id) => ({
      id,
      isLabel: source !== undefined,
      track,
      source: source ?? -1,
    }));
    deepEqual(shownPoses(poses).map(({ id }) => id), shown);
  });
}

Deno.test("shown poses: in a table, a label takes the place of its prediction", () => {
  const poses = [-1, -1, 0].map((source, id) => ({ id, isLabel: id === 2, track: -1, source }));
  deepEqual(shownInPlace(poses).map(({ id }) => id), [2, 1]);
});
