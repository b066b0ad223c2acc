/** What is said when a worker is to leave. */

import { equal } from "node:assert/strict";
import { isJobId } from "../../../lib/base/id.ts";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import { type Leaving, leavingText } from "../../../lib/runtime/jobs/leaving.ts";

const JOB = "job-abcdefghijkl";
if (!isJobId(JOB)) throw new Error("Expected a job id");

const cases: [Leaving, string][] = [
  [
    { job: "ends", drainMs: Infinity },
    `The worker takes no more jobs and waits for ${JOB}, until it is done, however long that takes; a second Ctrl-C ends the job now`,
  ],
  [
    { job: "ends", drainMs: 90 * MINUTE_MS },
    `The worker takes no more jobs and waits for ${JOB}, for 1h 30m at most; a second Ctrl-C ends the job now`,
  ],
  [{ job: "ends", drainMs: 0 }, `The worker leaves, and ends ${JOB}`],
  [
    { job: "stays" },
    `The worker leaves, and ${JOB} runs on: started again, the worker takes it up`,
  ],
];
for (const [leaving, text] of cases) {
  Deno.test(`whoever stops a worker hears: ${text}`, () => {
    equal(leavingText(leaving, [JOB]), text);
    equal(leavingText(leaving, []), "The worker leaves its room");
  });
}
