/** Tests the placeholders for the videos of a batch that this computer does not know. */

import { deepEqual } from "node:assert/strict";
import { placeholderViews } from "../../../lib/client/follow/batch_delivery.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";

const BATCH = jobIdSchema.parse("job-batch0000000");

/** The numbers of the known tasks, the size of the batch, and the names of the placeholders. */
const CASES: readonly [number[], number, string[]][] = [
  [[1, 2, 3], 3, []],
  [[1, 2], 3, ["video 3 of 3"]],
  [[2, 3], 3, ["video 1 of 3"]],
  [[1, 4], 5, ["video 2 of 5", "video 3 of 5", "video 5 of 5"]],
];

Deno.test("the unknown videos of a batch are named by their own numbers", () => {
  for (const [numbers, size, names] of CASES) {
    const known = numbers.map((number) => taskIdIn(BATCH, number));
    deepEqual(placeholderViews(known, size).map(({ name }) => name), names);
  }
});
