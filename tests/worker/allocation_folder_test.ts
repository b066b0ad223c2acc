/** Tests what is removed from the folder of a Slurm allocation, and when. */

import { deepEqual } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { DAY_MS } from "../../lib/base/time.ts";
import { recordClock } from "../../lib/files/jobs/clock_file.ts";
import { dropScratch, withEndedAllocation } from "../../lib/worker/allocation_folder.ts";
import { holdWorkerFolder } from "../../lib/worker/worker_folder.ts";
import { withFolder } from "../support/condition.ts";
import { storeJob } from "./jobs/stored_job.ts";

interface Situation {
  /** How long ago the worker last recorded the time. */
  readonly days: number;
  readonly name?: string;
  readonly hasResult?: boolean;
  readonly isLocked?: boolean;
  readonly isConfirmed?: boolean;
}

/** Makes the folder of a worker that was killed during a job, and returns a list of what it has. */
async function killedWorker(folder: string): Promise<() => string[]> {
  using _worker = await holdWorkerFolder(folder, 0);
  await recordClock(folder, Date.now(), SILENT_LOG);
  storeJob(folder, "job-running0", { end: null });
  await Deno.mkdir(join(folder, "bytecode"));
  await Deno.writeTextFile(join(folder, "bytecode", "torch.pyc"), "code");
  return () => ["bytecode", "jobs"].filter((name) => existsSync(join(folder, name)));
}

const ALL = ["bytecode", "jobs"];
const situations: [string, Situation, left: string[]][] = [
  ["a worker whose lock only its own node sees", { days: 0.5 }, ALL],
  ["a worker that has ended", { days: 2 }, ["jobs"]],
  ["jobs that have expired", { days: 91 }, []],
  ["a result that nobody has downloaded", { days: 4_000, hasResult: true }, ["jobs"]],
  ["a worker that holds its lock", { days: 91, isLocked: true }, ALL],
  ["a date that nobody confirms", { days: 91, isConfirmed: false }, ALL],
  ["a folder that is used again", { days: 91, name: "mine" }, ALL],
];
for (const [what, situation, left] of situations) {
  Deno.test(`an allocation's folder is cleaned with regard to ${what}`, () =>
    withFolder(async (home) => {
      const { days, name = "4101", hasResult, isLocked, isConfirmed = true } = situation;
      const folder = join(home, "slurm", name);
      const content = await killedWorker(folder);
      if (hasResult) storeJob(folder, "job-unfetched");
      using _lock = isLocked ? await holdWorkerFolder(folder, 0) : undefined;
      const time = {
        nowMs: Date.now() + days * DAY_MS,
        isConfirmed: () => Promise.resolve(isConfirmed),
      };
      for (const { remove } of await withEndedAllocation(folder, [], time)) await remove?.();
      deepEqual(content(), left);
    }));
}

Deno.test("a worker that ends keeps its jobs", () =>
  withFolder(async (folder) => {
    const content = await killedWorker(folder);
    await dropScratch(folder, SILENT_LOG);
    deepEqual(content(), ["jobs"]);
  }));

const USER_FILES = [
  "bytecode/notes/list.txt",
  "cache/features.npy",
  "jobs/job-20260807/table.csv",
  "jobs/submit.sh",
  "parts/head.csv",
  "tracks/predictions.slp",
  "trial/0/cage.mp4",
  "warm",
  "weights.csv",
];
for (const files of [USER_FILES, []]) {
  Deno.test(`an expired allocation's folder keeps just its ${files.length} other files`, () =>
    withFolder(async (home) => {
      const folder = join(home, "slurm", "4101");
      await killedWorker(folder);
      await Deno.mkdir(join(folder, "trial"));
      const digest = "a".repeat(64);
      for (const file of [...files, `cache/${digest}`, `parts/${digest}.part`]) {
        await Deno.mkdir(dirname(join(folder, file)), { recursive: true });
        await Deno.writeTextFile(join(folder, file), "data");
      }
      await dropScratch(folder, SILENT_LOG);
      const time = { nowMs: Date.now() + 91 * DAY_MS, isConfirmed: () => Promise.resolve(true) };
      for (const { remove } of await withEndedAllocation(folder, [], time)) await remove?.();
      const left = readdirSync(home, { recursive: true, withFileTypes: true })
        .flatMap((entry) => entry.isFile() ? join(entry.parentPath, entry.name) : []);
      deepEqual(left.sort(), files.map((file) => join(folder, file)));
      deepEqual(existsSync(folder), files.length > 0);
    }));
}
