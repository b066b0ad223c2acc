/** Tests the message that a worker prints when it is asked to exit. */

import { equal } from "node:assert/strict";
import { isJobId } from "../../../lib/base/id.ts";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import { shutdownMessage, type ShutdownPolicy } from "../../../lib/worker/jobs/shutdown_policy.ts";

const JOB = "job-abcdefghijkl";
if (!isJobId(JOB)) throw new Error("Expected a job id");

const cases: [ShutdownPolicy, string][] = [
  [
    { job: "ends", drainMs: Infinity },
    `The worker no longer accepts jobs and will wait for ${JOB} until it is done. ` +
    "Press Ctrl-C again to stop the job now.",
  ],
  [
    { job: "ends", drainMs: 90 * MINUTE_MS },
    `The worker no longer accepts jobs and will wait for ${JOB} for up to 1h 30m. ` +
    "Press Ctrl-C again to stop the job now.",
  ],
  [{ job: "ends", drainMs: 0 }, `The worker is exiting and stopping ${JOB}`],
  [
    { job: "stays" },
    `The worker is exiting while ${JOB} still runs. Restart the worker to reattach to it.`,
  ],
];
for (const [leaving, text] of cases) {
  Deno.test(`a stopping worker prints: ${text}`, () => {
    equal(shutdownMessage(leaving, [JOB]), text);
    equal(shutdownMessage(leaving, []), "The worker is leaving the room");
  });
}
