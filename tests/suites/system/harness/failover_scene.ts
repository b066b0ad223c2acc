/**
 * Sets up a room in which a training loses its worker. The laptop has its own key, as in a real
 * lab.
 */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { LabWorker } from "../../../../lib/demo/lab/lab.ts";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import { JobCopy } from "../../../../lib/keeper/job_copy.ts";
import { resumptionSchema, runIdOf } from "../../../../lib/protocol/job/run.ts";
import { eventually, HANG_MS, LONG_HANG_MS } from "./condition.ts";
import { processesOf } from "./process_table.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./slow_trainer.ts";
import { endsWith, type Stage } from "./stage.ts";
import { type Trained, trained } from "./training_outcome.ts";

const resumedSchema = resumptionSchema.extend({ run: z.int() });

/** Starts a command on the laptop. */
export function onLaptop(stage: Stage, ...args: string[]): Program {
  return stage.lab.start([...args, "--json"], { SLEAP_RTC_HOME: join(stage.folder, "laptop") });
}

/** Waits until `program` prints the event `name`, and returns it. */
export function said(program: Program, name: string): ReturnType<Program["line"]> {
  return program.line(({ event }) => event === name, name, HANG_MS);
}

/** A training that has started on `first`, in a room with `second`. */
export interface Scene {
  readonly first: LabWorker;
  readonly second: LabWorker;
  readonly train: Program;
  readonly jobId: string;
}

/** Starts two workers with `trainer`, and `train` with `args` on the first. */
export async function inTraining(
  stage: Stage,
  trainer: readonly string[],
  args: readonly string[],
  gpu: { gpuMemoryMb?: 0 } = {},
): Promise<Scene> {
  const [first, second] = await stage.workers(
    ["a", "b"].map((name) => ({ name, trainer, ...gpu })),
  );
  assert.ok(first !== undefined && second !== undefined);
  const soon = ["--worker", "a", "--failover-after", "3", "--reattach", "1"];
  const train = onLaptop(stage, "train", ...args, ...soon, "--output", stage.results);
  return { first, second, train, jobId: String((await said(train, "started"))["job_id"]) };
}

/**
 * Like `inTraining`, with the slow trainer held until `letEnd`. Epochs 11 and 12 are in no
 * checkpoint.
 */
export async function inHeldTraining(stage: Stage): Promise<Scene & { letEnd(): Promise<void> }> {
  const trainer = [...await slowTrainer(stage), "--untried"];
  const letEnd = await holdTrainings(stage);
  const args = [await stage.package(), ...await slowTraining(stage, 12)];
  return { ...await inTraining(stage, trainer, args), letEnd };
}

/** Returns the folder of a job's copy on `keeper`, or by default on the laptop. */
export function copyFolder(stage: Stage, jobId: string, keeper?: LabWorker): string {
  const home = keeper ? join("home", "workers", keeper.peerId) : join("laptop", "jobs");
  return join(stage.folder, home, "copies", jobId);
}

/** Waits until the copy in `folder` has checkpoints of that many epochs. */
export async function copied(folder: string, epochs: number): Promise<void> {
  const has = async () => ((await JobCopy.load(folder))?.resumption.epochs ?? -1) >= epochs;
  await eventually(
    `epoch ${epochs} in ${folder}`,
    async () => await has() || undefined,
    LONG_HANG_MS,
  );
}

/**
 * Waits until the copy in `folder` is up to date with a held training: 12 epochs, 10 of them
 * checkpointed.
 */
export async function caughtUp(folder: string): Promise<void> {
  await copied(folder, 10);
  const has = async () => (await JobCopy.load(folder))?.info.epochs === 12 || undefined;
  await eventually(`the last epoch in ${folder}`, has, HANG_MS);
}

/** Waits until `path` exists, or until it does not. */
export async function pathExists(path: string, exists: boolean): Promise<void> {
  const what = `${exists ? "" : "no "}${path}`;
  await eventually(what, () => existsSync(path) === exists || undefined, HANG_MS);
}

/** Waits until the copy in `folder` has neither inputs nor checkpoints. */
export async function released(folder: string): Promise<void> {
  for (const name of ["inputs", "held"]) await pathExists(join(folder, name), false);
}

/** The folder of a run on `worker`. */
export function runFolder(stage: Stage, worker: LabWorker, runId: string): string {
  return join(stage.folder, "home", "workers", worker.peerId, "jobs", runId);
}

/** The folder of a job's second run on `worker`. */
export async function secondRunFolder(
  stage: Stage,
  worker: LabWorker,
  jobId: string,
): Promise<string> {
  const copy = await JobCopy.load(copyFolder(stage, jobId));
  assert.ok(copy !== undefined);
  return runFolder(stage, worker, runIdOf(copy.mandate, 2));
}

/** Simulates a power failure: kills the worker, its supervisors and its trainers. */
export function killMachine(stage: Stage, worker: LabWorker): void {
  worker.program.signal("SIGKILL");
  for (const { pid } of processesOf(runFolder(stage, worker, ""))) {
    try {
      Deno.kill(pid, "SIGKILL");
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }
}

/**
 * Waits until `command` has downloaded the results. Returns them with the point at which their run
 * resumed.
 */
export async function cameHome(
  command: Program,
): Promise<Trained & { resumed: z.infer<typeof resumedSchema> }> {
  const job = trained(await endsWith(command, 0, LONG_HANG_MS));
  const started = command.lines.findLast(({ event }) => event === "started");
  return { ...job, resumed: resumedSchema.parse(started?.["resumed"]) };
}
