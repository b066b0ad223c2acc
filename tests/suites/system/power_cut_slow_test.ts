/** Tests jobs after a power cut has damaged a worker's unflushed files, or a checkpoint. */

import { deepEqual, doesNotMatch, ok } from "node:assert/strict";
import { existsSync, globSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { sampled } from "../../support/test_size.ts";
import { waitFor } from "./harness/condition.ts";
import {
  cameHome,
  caughtUp,
  copyFolder,
  inHeldTraining,
  killMachine,
  onLaptop,
  pathExists,
  secondRunFolder,
} from "./harness/failover_scene.ts";
import { onStage } from "./harness/stage.ts";
import { assertWhole } from "./harness/training_outcome.ts";
import { computersOfOnePerson, Workload } from "./harness/workload.ts";
import { zeroFill } from "./lab_day/machines.ts";

/** How the files are lost, and which of them happen to have reached the disk. */
const LOSSES = [
  { state: "empty", lose: (path: string) => Deno.truncateSync(path), survivors: /events\.jsonl$/ },
  {
    state: "cut short",
    lose: (path: string) => Deno.truncateSync(path, Math.floor(Deno.statSync(path).size / 2)),
    survivors: /\/failover\.json$/,
  },
  { state: "missing", lose: (path: string) => Deno.removeSync(path), survivors: /^$/ },
  {
    state: "full of zeros",
    lose: (path: string) => Deno.writeFileSync(path, new Uint8Array(Deno.statSync(path).size)),
    survivors: /\/(events\.jsonl|(job|spec|inputs)\.json)$/,
  },
];

/** The files that docs/dev/runs.md does not list as flushed. */
function unflushedFiles(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => {
      const [kind, id = "", name = ""] = relative(folder, path).split("/");
      if (kind === "copies") return name === "released";
      // A run that its owner has started shares its inputs with the task's copy.
      if (kind !== "jobs" || Deno.statSync(path).nlink !== 1) return false;
      const hasEnded = existsSync(join(folder, kind, id, "verdict.json"));
      return !hasEnded || !["events.jsonl", "output"].includes(name);
    });
}

for (const { state, lose, survivors } of sampled(LOSSES, 3)) {
  Deno.test(`e2e: a batch ends whole if a power cut leaves unflushed files ${state}`, () =>
    onStage("auto", async (stage) => {
      const workload = await Workload.create(stage, { trainings: 0, videos: 5 });
      const start = () =>
        stage.workers([{ name: "a", trainer: [...workload.trainer, "--untried"] }]);
      const [worker] = await start();
      ok(worker !== undefined);
      const [laptop, desktop] = await computersOfOnePerson(stage);
      const jobs = await workload.submitAndVanish(laptop, 1);
      const folder = join(stage.folder, "home", "workers", worker.peerId);
      const journal = join(folder, "tasks", `${jobs.batch}.jsonl`);
      const lines = () => Deno.readTextFileSync(journal).split("\n");
      const isEnd = (line: string) => line.includes('"succeeded"');
      await workload.advanceTo(0.5);
      await workload.awaitStarts(4);
      await waitFor("three recorded results", () => lines().filter(isEnd).length >= 3);

      killMachine(stage, worker);
      await worker.program.status;
      for (const path of unflushedFiles(folder)) {
        if (survivors.test(path)) continue;
        const { mtime } = Deno.statSync(path);
        lose(path);
        // Unlike a write, a power cut does not advance a file's time.
        if (mtime && existsSync(path)) Deno.utimeSync(path, mtime, mtime);
      }
      await Deno.writeTextFile(journal, lines().filter((line) => !isEnd(line)).join("\n"));
      const [restarted] = await start();

      await workload.advanceTo(1);
      await workload.assertFetchedOnce(desktop, jobs);
      deepEqual(workload.runs("finished").toSorted(), workload.videos);
      doesNotMatch(restarted?.program.text.stderr ?? "", /Cannot read|cannot be read/);
    }));
}

Deno.test("e2e: a training starts again if the only copy of its checkpoint is full of zeros", () =>
  onStage("auto", async (stage) => {
    const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
    const backup = copyFolder(stage, jobId, second);
    await caughtUp(backup);
    train.signal("SIGKILL");
    await zeroFill(globSync(join(backup, "held", "*")));
    killMachine(stage, first);
    await letEnd();
    await pathExists(join(await secondRunFolder(stage, second, jobId), "verdict.json"), true);

    const job = await cameHome(onLaptop(stage, "follow", jobId));
    deepEqual([job.resumed.run, job.resumed.epochs, job.epochs], [2, 0, 12]);
    await assertWhole(stage, job);
  }));
