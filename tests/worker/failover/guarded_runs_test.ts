/** Tests which run claims a worker publishes when more jobs have ended than it can list. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { claimsAbout } from "../../../lib/protocol/job/run_claim.ts";
import { GuardedRun } from "../../../lib/worker/failover/guarded_run.ts";
import { GuardedRuns } from "../../../lib/worker/failover/guarded_runs.ts";
import { jobOf } from "../../mesh/queued.ts";
import { MOVING_SPEC, OWNER } from "../../protocol/job/mandate_scene.ts";
import { START_DATE_MS } from "../../support/clocks.ts";
import { withFolder } from "../../support/condition.ts";
import { ADA } from "../core/slot/slot_scene.ts";

type Ending = "job_cancelled" | "job_failed" | "job_lost";

/** A worker with several GPUs that has started the job `long`. */
function scene() {
  let time = 0;
  const clock = { now: () => instant(time), wallMs: () => START_DATE_MS + time++ };
  const runs = new GuardedRuns({ self: ADA, folder: "unused", clock });
  const mandateOf = (name: string) => ({ ...MOVING_SPEC.run.mandate, job_id: jobOf(name) });
  const start = (name: string) => {
    const run = { ...MOVING_SPEC.run, number: 2, mandate: mandateOf(name) };
    const job = { jobId: jobOf(name), spec: { ...MOVING_SPEC, run }, owner: { client_id: OWNER } };
    runs.observe({ type: "run", ...job, slots: [0], reported: undefined });
  };
  const end = (name: string, type: Ending) => {
    const stamp = { job_id: jobOf(name), attempt: 2, sequence: 1, duration_ms: 1 };
    const event = { type, ...stamp, reason: "", exit_code: 1 };
    runs.observe({ type: "note", event, reported: undefined });
  };
  start("long");
  return {
    end,
    runOthers(ending: Ending) {
      for (let count = 0; count < 20; count++) {
        start(`short${count}`);
        end(`short${count}`, ending);
      }
    },
    claimed() {
      const metadata = { tags: [], properties: { runs: runs.claims } };
      const worker = { peer_id: ADA, alive: true, status: "available", metadata } as const;
      return claimsAbout(mandateOf("long"), worker).map(({ state }) => state);
    },
  };
}

for (const [ending, state] of [["job_cancelled", "closed"], ["job_failed", "ended"]] as const) {
  Deno.test(`the room hears of ${ending} for a long job that many short ones have overtaken`, () => {
    const { end, runOthers, claimed } = scene();
    runOthers(ending);
    deepEqual(claimed(), ["running"]);
    end("long", ending);
    deepEqual(claimed(), [state]);
  });
}

Deno.test("a lost run stays listed however many jobs have ended since", () => {
  const { end, runOthers, claimed } = scene();
  end("long", "job_lost");
  runOthers("job_failed");
  deepEqual(claimed(), ["lost"]);
});

Deno.test("a run's final state is written after a failed attempt", () =>
  withFolder(async (jobs) => {
    const folder = new JobFolder(jobs, jobOf("long"));
    const run = GuardedRun.begin(ADA, folder, MOVING_SPEC, 0);
    run.onEvent({
      type: "job_cancelled",
      job_id: folder.jobId,
      attempt: 1,
      sequence: 1,
      duration_ms: 1,
    });
    await rejects(run.sync(false), Deno.errors.NotFound);
    await folder.create(MOVING_SPEC, { client_id: OWNER }, { files: [] });
    await run.sync(false);
    equal((await GuardedRun.load(ADA, folder))?.state, "closed");
    await rejects(Deno.stat(folder.checkpoints), Deno.errors.NotFound);
  }));
