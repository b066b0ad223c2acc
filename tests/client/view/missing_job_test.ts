/** Tests the error for a job to which no worker gives access. */

import { deepEqual } from "node:assert/strict";
import { missingJobFailure, type WorkerRefusal } from "../../../lib/client/view/missing_job.ts";
import { peer } from "../../mesh/peers.ts";
import { jobOf } from "../../mesh/queued.ts";

function denial(name: string): WorkerRefusal {
  return { worker: peer(name), kind: "job_refused", text: "Not here" };
}

function silence(name: string): WorkerRefusal {
  return { worker: peer(name), kind: "worker_lost", text: "No answer" };
}

const DENIALS = [denial("w1"), denial("w2")];

for (
  const [name, refusals, owner, ...expected] of [
    [
      "another computer's",
      DENIALS,
      "@ann",
      "no_worker",
      "job-0000000a belongs to someone else. Only the computer ann can download it.",
    ],
    [
      "another person's",
      [denial("w1")],
      "ann",
      "job_refused",
      "job-0000000a belongs to someone else. Only ann can download it.",
    ],
    [
      "denied by all workers",
      DENIALS,
      undefined,
      "no_worker",
      "Cannot find job-0000000a. w1 and w2: Not here",
    ],
    [
      "denied by the only worker",
      [denial("w1")],
      undefined,
      "job_refused",
      "Cannot find job-0000000a. w1: Not here",
    ],
    [
      "perhaps on a silent worker",
      [denial("w1"), silence("w2"), silence("w3")],
      undefined,
      "no_worker",
      "Cannot find job-0000000a. w1: Not here; w2 and w3: No answer",
    ],
    [
      "no workers",
      [],
      undefined,
      "no_worker",
      "Cannot find job-0000000a. No worker is responding",
    ],
  ] as const
) {
  Deno.test(`a missing job: ${name}`, () => {
    const { kind, message } = missingJobFailure(jobOf("a"), refusals, owner);
    deepEqual([kind, message], expected);
  });
}
