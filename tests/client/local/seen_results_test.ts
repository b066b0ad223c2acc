/** Tests the memory of where a job's results were seen. */

import { deepEqual } from "node:assert/strict";
import { saveSightings, taskNotesIn } from "../../../lib/client/local/seen_results.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("two commands add to one job's sightings, and a new download keeps the corrections", () =>
  withFolder((folder) => {
    const job = jobIdSchema.parse("job-abcdefghijkl");
    const first = taskIdIn(job, 1);
    const second = taskIdIn(job, 2);
    const one = new JobRecords(folder);
    const other = new JobRecords(folder);
    const corrected = { predictions: "/a.slp", corrected: { file: "/fixed.slp" } };
    saveSightings(one, new Map([[first, corrected]]));
    saveSightings(other, new Map([[second, { predictions: "/b.slp" }]]));
    saveSightings(other, new Map([[first, { predictions: "/again/a.slp" }]]));
    deepEqual([first, second].map((task) => taskNotesIn(one)(task)?.sighting), [corrected, {
      predictions: "/b.slp",
    }]);
  }));
