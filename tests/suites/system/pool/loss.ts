/** Scenarios in which Slurm takes a worker away in the middle of a training. */

import { equal, ok } from "node:assert/strict";
import type { Line, Program } from "../../../../lib/demo/lab/program.ts";
import { type Resumption, resumptionSchema } from "../../../../lib/protocol/job/run.ts";
import { EPOCHS, eventsOf, type PoolLab, type SlurmJob } from "./pool_lab.ts";

const TRAININGS = 10;

/** How a worker is lost. */
export interface Loss {
  readonly flags?: Record<string, string>;
  readonly sbatch?: readonly string[];
  /** Ends the worker's Slurm job. By default the time limit does. */
  readonly strike?: (job: SlurmJob, pool: Program) => Promise<unknown>;
}

/** One training loses its only worker, and resumes on the next. */
export async function loseWorker(
  lab: PoolLab,
  { flags, sbatch = [], strike }: Loss,
): Promise<Line> {
  const pool = await lab.pool(flags, ...sbatch);
  const train = lab.train();
  await lab.event(train, "epoch", /"epoch":20/);
  await lab.event(pool, "job_kept");
  const [job] = await lab.jobs();
  ok(job);
  const struckAt = performance.now();
  await strike?.(job, pool);
  const resumed = await resumption(lab, [train]);
  const resumed_after_s = Math.round((performance.now() - struckAt) / 1_000);
  return { resumed, resumed_after_s, ...await finish(lab, pool, [train]) };
}

/** Ten trainings grow a pool, and outlast a preemption and a rolling update of the servers. */
export async function tenTrainings(
  lab: PoolLab,
  { partition, roll }: { readonly partition: string; roll(): Promise<readonly Line[]> },
): Promise<Line> {
  const pool = await lab.pool({}, `--partition=${partition}`);
  const trains = Array.from({ length: TRAININGS }, () => lab.train());
  await lab.until("four trainings to run", () => eventsOf(pool, "job_kept").length >= 4);
  await lab.until("all to be queued", () => trains.every(({ lines }) => lines.length > 0));
  const jobs = await lab.jobs();
  equal(jobs.length, 4);
  ok(jobs[0]);
  await lab.preempt(jobs[0]);
  const servers_restarted = (await roll()).length;
  await lab.event(pool, "peer_left");
  const finished = await finish(lab, pool, trains);
  return {
    workers: jobs.length,
    servers_restarted,
    resumed: await resumption(lab, trains),
    ...finished,
  };
}

/**
 * Waits until a training resumes from a checkpoint, and returns the resumption that its client
 * reported.
 */
async function resumption(lab: PoolLab, trains: readonly Program[]): Promise<Resumption> {
  const starts = () => trains.flatMap((train) => eventsOf(train, "started"));
  const start = await lab.until("a second run", () => starts().find((line) => "resumed" in line));
  const resumed = resumptionSchema.parse(start["resumed"]);
  ok(resumed.epochs > 0, "Expected it to resume, but it started over");
  return resumed;
}

/** Lets the trainings finish, and checks that each model is downloaded and no Slurm job remains. */
async function finish(lab: PoolLab, pool: Program, trains: readonly Program[]): Promise<Line> {
  await lab.release();
  for (const train of trains) {
    const [saved] = eventsOf(await lab.exit(train), "saved");
    ok((await Deno.stat(`${saved?.["folder"]}/best.ckpt`)).size > 0);
    const log = await Deno.readTextFile(`${saved?.["folder"]}/training_log.csv`);
    equal(log.match(/^\d+,/gm)?.length, EPOCHS);
  }
  await lab.emptied();
  equal(eventsOf(pool, "pool_start_failed").length, 0);
  const submitted = eventsOf(pool, "pool_submitted").length;
  return { models: trains.length, submitted, left_in_slurm: (await lab.jobs()).length };
}
