/** Tests what `cancel` says about a job that was cancelled before. */

import { deepEqual, equal, match } from "node:assert/strict";
import { batchEndingReport, endingReport } from "../../lib/cli/job_end.ts";
import { newJobId } from "../../lib/os/random_ids.ts";
import { WORKER } from "../support/linked_peers.ts";

Deno.test("a second cancellation says so, and has the JSON of the first", () => {
  const job = { jobId: newJobId(), worker: WORKER.peerId };
  const repeated = { ...job, ending: { type: "repeated" } } as const;
  equal(endingReport(repeated, false), `${job.jobId} was already cancelled`);
  deepEqual(JSON.parse(endingReport(repeated, true)), {
    ok: true,
    job: { id: job.jobId, worker: job.worker, standing: "cancelled" },
  });
});

Deno.test("a second cancellation offers a batch's results only if some tasks ran", () => {
  const id = newJobId();
  const report = (cancelledBefore: number) =>
    batchEndingReport(id, { cancelled: 0, stopped: 0, finished: 3, cancelledBefore }, false);
  equal(report(3), `${id} was already cancelled`);
  match(report(2), /1 already finished, 2 already cancelled\. To download/);
  const wiped = { cancelled: 0, stopped: 0, finished: 3, cancelledBefore: 0, missing: 3 };
  match(batchEndingReport(id, wiped, false), /3 already finished$/);
});
