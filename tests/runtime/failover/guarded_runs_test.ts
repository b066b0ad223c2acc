/** What a keeper concludes from the claims of a worker that ends more jobs than it can list. */

import { equal, rejects } from "node:assert/strict";
import { HOUR_MS } from "../../../lib/base/time.ts";
import { Standby } from "../../../lib/job/failover/standby.ts";
import { CLAIMS, tagOf } from "../../../lib/protocol/job/run_claim.ts";
import { GuardedRuns } from "../../../lib/runtime/failover/guarded_runs.ts";
import { ADA, BOB } from "../../job/slot/slot_scene.ts";
import { jobOf } from "../../mesh/queued.ts";
import { MOVING_SPEC, OWNER } from "../../protocol/job/mandate_scene.ts";
import { JobFolder } from "../../../lib/runtime/jobs/job_folder.ts";
import { GuardedRun } from "../../../lib/runtime/failover/guarded_run.ts";
import { withFolder } from "../condition.ts";

type Ending = "job_cancelled" | "job_failed" | "job_lost";

/** A worker with several GPUs that has started the job `long`, and that job's keeper. */
function scene() {
  let time = 0;
  const clock = { now: () => time, wallMs: () => time++ };
  const runs = new GuardedRuns({ self: ADA, folder: "unused", clock });
  const mandateOf = (name: string) => ({ ...MOVING_SPEC.run.mandate, job_id: jobOf(name) });
  const memory = { run: { number: 2, tag: tagOf(ADA) }, is_done: false };
  const keeper = new Standby({ self: BOB, mandate: mandateOf("long"), memory });
  const start = (name: string) => {
    const run = { ...MOVING_SPEC.run, number: 2, mandate: mandateOf(name) };
    const job = { jobId: jobOf(name), spec: { ...MOVING_SPEC, run }, owner: { client_id: OWNER } };
    runs.observe({ type: "run", ...job, slots: [0], told: undefined });
  };
  const end = (name: string, type: Ending) => {
    const stamp = { job_id: jobOf(name), attempt: 2, sequence: 1, duration_ms: 1 };
    const event = { type, ...stamp, reason: "", exit_code: 1 };
    runs.observe({ type: "note", event, told: undefined });
  };
  start("long");
  return {
    runs,
    keeper,
    end,
    runOthers(ending: Ending) {
      for (let count = 0; count < 20; count++) {
        start(`short${count}`);
        end(`short${count}`, ending);
      }
    },
    /** What the keeper does once it has seen `claims` for an hour. */
    decide(claims = runs.claims, alive = true) {
      const metadata = { tags: [], properties: { [CLAIMS]: claims } };
      const workers = [{ peer_id: ADA, alive, status: "available", metadata } as const];
      keeper.step(workers, time);
      return keeper.step(workers, time += HOUR_MS).type;
    },
  };
}

for (const ending of ["job_cancelled", "job_failed"] as const) {
  Deno.test(`a keeper hears of ${ending} for a long job that many short ones have overtaken`, () => {
    const { end, runOthers, decide } = scene();
    runOthers(ending);
    end("long", ending);
    equal(decide(), "drop");
  });

  Deno.test(`a keeper that has missed ${ending} restarts the job only if its owner asks`, () => {
    const { keeper, end, runOthers, decide } = scene();
    end("long", ending);
    runOthers(ending);
    equal(decide(), "wait");
    keeper.want();
    equal(decide(), "restart");
  });
}

Deno.test("a lost run is restarted however many jobs have ended since", () => {
  const { end, runOthers, decide } = scene();
  end("long", "job_lost");
  runOthers("job_failed");
  equal(decide(), "restart");
});

Deno.test("a run is restarted whose worker comes back with an empty disk", () => {
  equal(scene().decide([]), "restart");
});

Deno.test("a run whose claim arrives late is still restarted when its worker dies", () => {
  const [earlier, { decide }] = [scene(), scene()];
  earlier.end("long", "job_cancelled");
  earlier.runOthers("job_cancelled");
  equal(decide(earlier.runs.claims), "wait");
  decide();
  equal(decide(undefined, false), "restart");
});

Deno.test("a run's final state is written after a failed attempt", () =>
  withFolder(async (jobs) => {
    const folder = new JobFolder(jobs, jobOf("long"));
    const run = GuardedRun.begin(ADA, folder, MOVING_SPEC, 0);
    run.hear({
      type: "job_cancelled",
      job_id: folder.jobId,
      attempt: 1,
      sequence: 1,
      duration_ms: 1,
    });
    await rejects(run.sync(), Deno.errors.NotFound);
    await folder.create(MOVING_SPEC, { client_id: OWNER }, { files: [] });
    await run.sync();
    equal((await GuardedRun.load(ADA, folder))?.guard.memory.state, "closed");
    await rejects(Deno.stat(folder.checkpoints), Deno.errors.NotFound);
  }));
