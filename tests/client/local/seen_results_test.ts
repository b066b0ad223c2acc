/** Tests the memory of where a job's results were seen. */

import { deepEqual } from "node:assert/strict";
import { SeenResults } from "../../../lib/client/local/seen_results.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("twenty overlapping calls for the tasks of one job all count", () =>
  withFolder(async (folder) => {
    const job = jobIdSchema.parse("job-abcdefghijkl");
    const tasks = Array.from({ length: 20 }, (_, at) => taskIdIn(job, at + 1));
    const seen = new SeenResults(folder);
    await Promise.all(tasks.map((task) => seen.add(new Map([[task, { predictions: task }]]))));
    deepEqual(Object.keys(seen.read(job)), tasks);
  }));
