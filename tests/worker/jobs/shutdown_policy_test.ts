/** Tests what a worker prints when it is asked to exit, and for how long it hands over. */

import { deepEqual, equal } from "node:assert/strict";
import { isJobId } from "../../../lib/base/id.ts";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import {
  handoverLimits,
  shutdownMessage,
  type ShutdownPolicy,
} from "../../../lib/worker/jobs/shutdown_policy.ts";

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

Deno.test("a handover ends before Slurm or a service manager kills the worker", () => {
  const seconds = (policy: ShutdownPolicy, drainedS: number, isBusy: boolean) =>
    Object.values(handoverLimits(policy, { drainedMs: 1_000 * drainedS, isBusy }))
      .map((ms) => ms / 1_000);
  deepEqual(seconds({ job: "stays" }, 0, true), [25, 0]);
  deepEqual(seconds({ job: "ends", drainMs: 0 }, 0, true), [15, 15]);
  deepEqual(seconds({ job: "ends", drainMs: 15_000 }, 14, false), [25, 25]);
  deepEqual(seconds({ job: "ends", drainMs: 60_000 }, 60, true), [60, 60]);
  deepEqual(seconds({ job: "ends", drainMs: Infinity }, 100, false), [700, 115]);
});
