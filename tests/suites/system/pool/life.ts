/** Scenarios of a pool's life cycle: refused, pending, paused, restarted, and keeping results. */

import { equal, match } from "node:assert/strict";
import type { Line, Program } from "../../../../lib/demo/lab/program.ts";
import { HANG_MS } from "../harness/condition.ts";
import { eventsOf, type PoolLab } from "./pool_lab.ts";

/** Slurm refuses the test submission, and the pool reports Slurm's error. */
export async function refusedSubmission(lab: PoolLab): Promise<Line> {
  const { stderr } = (await lab.exit(lab.startPool({}, "--partition=no-such"), 2)).text;
  match(stderr, /invalid partition/i);
  return { said: stderr.trim() };
}

/**
 * A job waits in an empty room, `why` shows Slurm's estimate, and stopping the pool cancels its
 * worker.
 */
export async function pendingWorker(lab: PoolLab): Promise<Line> {
  const pool = await lab.pool({}, "--begin=now+1hour");
  const args = ["labels.pkg.slp", "--config=centroid.yaml", "--time=9h", "--no-failover"];
  const { stderr } = (await lab.exit(lab.run("train", ...args), 6)).text;
  match(stderr, /slurm limits jobs to 7h 34m/);
  // The same training may wait if it can resume.
  const why = await whyOnce(
    lab,
    lab.train({ time: "9h" }),
    /1 worker pending in Slurm, about .*\d\d:\d\d/,
  );
  equal((await lab.jobs()).length, 1);
  equal(await lab.slurm("squeue", "--noheader", "--format=%C"), "4", "the CPUs of a worker");
  equal((await pool.end(HANG_MS)).code, 0);
  equal((await lab.jobs()).length, 0);
  return { why };
}

/** The pool pauses after three workers exit before joining, and `why` shows their error. */
export async function failingStarts(lab: PoolLab): Promise<Line> {
  const pool = await lab.pool({}, "--export=ALL,SLEAP_RTC_CONFIG=/no/such.toml");
  const why = await whyOnce(
    lab,
    lab.train(),
    /paused: 3 starts failed, the last with .*such\.toml/,
  );
  equal(eventsOf(pool, "pool_submitted").length, 3);
  return { why };
}

/** The pool is killed and the laptop closed during a training. Its results outlive the worker. */
export async function overnightTraining(lab: PoolLab): Promise<Line> {
  const first = await lab.pool();
  const train = lab.train();
  const jobId = String((await lab.event(train, "started"))["job_id"]);
  const [timeLeft = ""] =
    /Minimum time left.*/.exec((await lab.exit(lab.run("discover"))).text.stdout) ??
      [];
  match(timeLeft, /slurm-1 7h/);
  await train.end();
  first.signal("SIGKILL");
  await first.end();
  const second = await lab.pool();
  await lab.event(second, "pool_started");
  await lab.release();
  await lab.emptied();
  const follow = await lab.exit(lab.run("follow", jobId, "--json"));
  equal(eventsOf(follow, "saved").length, 1);
  await lab.exit(lab.run("results", jobId, "--output", "again"));
  equal(eventsOf(second, "pool_submitted").length, 0);
  return { discover: timeLeft };
}

/** While two laptops are away, one job finishes and one moves and finishes. Neither needs a GPU again. */
export async function absentLaptops(lab: PoolLab): Promise<Line> {
  const pool = await lab.pool();
  const moving = lab.train();
  const jobId = String((await lab.event(pool, "job_kept"))["job_id"]);
  const [first] = await lab.jobs();
  const sleeping = lab.train({ reattach: "3600" });
  await lab.event(sleeping, "epoch");
  sleeping.signal("SIGSTOP");
  await moving.end();
  await lab.slurm("scancel", String(first?.id));
  await lab.until("a third worker", () => eventsOf(pool, "pool_started").length === 3);
  await lab.release();
  await lab.emptied();
  sleeping.signal("SIGCONT");
  await lab.exit(sleeping);
  const { stdout } = (await lab.exit(lab.run("follow", jobId))).text;
  equal(eventsOf(pool, "pool_submitted").length, 3);
  return { said: stdout.trim() };
}

async function whyOnce(lab: PoolLab, train: Program, pattern: RegExp): Promise<string> {
  const jobId = String((await lab.event(train, "waiting", pattern))["job_id"]);
  const { stdout } = (await lab.exit(lab.run("why", jobId))).text;
  match(stdout, pattern);
  return stdout.trim();
}
