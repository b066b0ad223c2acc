/** Tests that the room finishes submitted jobs without the laptop. */

import { deepEqual, doesNotMatch, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { HANDED_OVER } from "../../../lib/worker/handover_report.ts";
import { eventually, HANG_MS, waitFor } from "./harness/condition.ts";
import { killMachine, runFolder } from "./harness/failover_scene.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { computersOfOnePerson, Workload, workloadSize } from "./harness/workload.ts";

Deno.test("e2e: jobs outlive their laptop, a restart of every machine and the loss of a worker", () =>
  onStage("auto", async (stage) => {
    const workload = await Workload.create(stage, workloadSize());
    const startWorkers = () =>
      stage.workers(["a", "b"].map((name) => ({ name, trainer: workload.trainer })));
    const workers = await startWorkers();
    const [laptop, desktop] = await computersOfOnePerson(stage);
    const jobs = await workload.submitAndVanish(laptop, 2);

    await workload.advanceTo(0.25);
    const finishedEarly = workload.runs("finished");
    for (const worker of workers) killMachine(stage, worker);
    await stage.lab.restartServer();
    const restarted = await startWorkers();

    await workload.advanceTo(0.5);
    const lost = restarted.find(({ peerId }) => peerId === jobs.batchKeeper);
    ok(lost !== undefined);
    killMachine(stage, lost);
    await Deno.remove(join(stage.folder, "home", "workers", lost.peerId), { recursive: true });

    await workload.advanceTo(1);
    await workload.assertFetchedOnce(desktop, jobs);
    // The newest results may not have been recorded when the power failed.
    const settled = finishedEarly.slice(0, -workers.length);
    const repeated = workload.runs("finished").filter((name) => settled.includes(name));
    deepEqual(repeated, settled);
  }));

Deno.test("e2e: after a power cut, drain reports a result that its keeper has never fetched", () =>
  onStage("auto", async (stage) => {
    const workload = await Workload.create(stage, { trainings: 0, videos: 2 });
    const trainer = [...workload.trainer, "--untried"];
    // A worker with a time limit runs the tasks of a batch, but is not chosen to keep them.
    const temporary = { name: "borrowed", trainer: [...trainer, "--time-limit", "12h"] };
    const [keeper, borrowed] = await stage.workers([{ name: "desk", trainer }, temporary]);
    ok(keeper !== undefined && borrowed !== undefined);
    const [laptop] = await computersOfOnePerson(stage);
    const { batch } = await workload.submitAndVanish(laptop, 1);
    await workload.awaitStarts(2);
    const folder = join(stage.folder, "home", "workers", borrowed.peerId);
    const journal = join(folder, "tasks", `${batch}.jsonl`);
    ok(!existsSync(journal));
    const [run] = Deno.readDirSync(runFolder(stage, borrowed, ""));
    ok(run !== undefined);
    const state = join(runFolder(stage, borrowed, run.name), "failover.json");
    await waitFor("the saved state of the run", () => existsSync(state));

    killMachine(stage, keeper);
    await keeper.program.status;
    await workload.release();
    await waitFor(
      "the result in the journal",
      async () => existsSync(journal) && (await Deno.readTextFile(journal)).includes("succeeded"),
    );

    let worker = borrowed;
    // The power can also fail between the end of the run and its entry in the journal.
    for (const isJournaled of [true, false]) {
      killMachine(stage, worker);
      await worker.program.status;
      if (!isJournaled) await Deno.remove(journal);
      const [restarted] = await stage.lab.addWorkers([{ ...temporary, gpuMemoryMb: 23_000 }]);
      ok(restarted !== undefined);
      worker = restarted;
      const report = await eventually("the worker's answer to drain", async () => {
        const { stdout } = await endsWith(stage.lab.start(["drain", "--folder", folder]), 0);
        return stdout.includes("has not answered") ? undefined : stdout;
      }, HANG_MS);
      match(report, new RegExp(`No worker that stays has a copy of the results of ${batch}\\.`));
      doesNotMatch(report, new RegExp(HANDED_OVER));
    }
  }));
