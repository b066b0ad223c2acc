/**
 * Tests the supervisor that lets a trainer outlive its worker, and records its end for the next
 * one.
 */

import { deepEqual, equal } from "node:assert/strict";
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { RunFolder } from "../../../lib/files/jobs/run_folder.ts";
import { identifyProcess, isPidReused, isSafeToSignal } from "../../../lib/os/process_identity.ts";
import { runPlanOf } from "../../../lib/worker/trainer/job_process.ts";
import { superviseTrainer } from "../../../lib/worker/trainer/trainer_supervisor.ts";
import { until } from "../../support/condition.ts";
import { supervisorEnded } from "../../support/supervisor_end.ts";
import { isAlive, SHELL, test, Trainer } from "./trainer_scene.ts";

const WAITS = "while [ ! -e go ]; do sleep 0.02; done";

test("a trainer outlives its worker, and the next worker gets the remaining output", async (folder) => {
  const first = await Trainer.start(
    folder,
    `mkdir output; log=output/training_log.csv; echo epoch,train_loss > $log; echo 0,0.5 >> $log
    echo one; ${WAITS}; echo two; echo 1,0.4 >> $log; exit 4`,
  );
  await until("a line and a row", () => first.stdout.length === 1 && first.epochs.length === 1);
  const { reported: told } = first.process;
  first.process.leave();
  equal(await first.ended, undefined);
  // A worker that leaves as it reattaches must not wait for the trainer. A taken seat delays it.
  const seat = await new RunFolder(join(folder, "run")).follow();
  const brief = Trainer.adopt(folder, told);
  brief.process.leave();
  await new Promise((resolve) => setTimeout(resolve, 50));
  seat?.[Symbol.dispose]();
  equal(await brief.ended, undefined);
  const second = Trainer.adopt(folder, told);
  await Deno.writeTextFile(join(folder, "go"), "");
  deepEqual(await second.exited(), { exitCode: 4, signal: null });
  deepEqual([second.stdout, second.epochs], [["two"], [1]]);
  await supervisorEnded(join(folder, "run"));
});

test("a trainer that ends while no worker runs has its output reported before its end", async (folder) => {
  const first = await Trainer.start(folder, `echo one; ${WAITS}; echo two; kill -9 $$`);
  await until("a line", () => first.stdout.length === 1);
  first.process.leave();
  await first.ended;
  await Deno.writeTextFile(join(folder, "go"), "");
  await until("its end", () => existsSync(join(folder, "run", "end.json")));
  const second = Trainer.adopt(folder, first.process.reported);
  deepEqual(await second.exited(), { exitCode: 137, signal: "SIGKILL" });
  deepEqual(second.stdout, ["two"]);
  await supervisorEnded(join(folder, "run"));
});

test("a restarted worker can cancel an adopted trainer", async (folder) => {
  const first = await Trainer.start(folder, "echo $$; exec sleep 300");
  await until("a line", () => first.stdout.length === 1);
  first.process.leave();
  await first.ended;
  const second = Trainer.adopt(folder, first.process.reported);
  await second.process.end("cancel");
  equal((await second.exited()).signal, "SIGTERM");
  await supervisorEnded(join(folder, "run"));
  equal(isAlive(Number(first.stdout[0])), false);
});

test("a supervisor that is killed loses the run, and its trainer ends", async (folder) => {
  const trainer = await Trainer.start(folder, "sleep 300 & echo $!; wait");
  await until("a line", () => trainer.stdout.length === 1);
  const supervisor = await new RunFolder(join(folder, "run")).supervisor();
  Deno.kill(supervisor?.pid ?? 0, "SIGKILL");
  const end = await trainer.ended;
  deepEqual(end, { type: "lost", reason: "The trainer's supervisor process was killed" });
  equal(isAlive(Number(trainer.stdout[0])), false);
  const again = Trainer.adopt(folder, trainer.process.reported);
  deepEqual(await again.ended, end);
});

test("a supervisor defers SIGTERM while a worker follows it, however often it is sent", async (folder) => {
  const trainer = await Trainer.start(
    folder,
    "trap 'sleep 0.3; exit 6' TERM; echo up; while [ ! -e go ]; do sleep 0.02; done; echo on; sleep 300 & wait",
  );
  await until("a line", () => trainer.stdout.length === 1);
  const run = new RunFolder(join(folder, "run"));
  const supervisor = (await run.supervisor())?.pid ?? 0;
  Deno.kill(supervisor, "SIGTERM");
  Deno.kill(supervisor, "SIGTERM");
  // Wait for many of the supervisor's polls. The trainer must keep running.
  await new Promise((resolve) => setTimeout(resolve, 500));
  await Deno.writeTextFile(join(folder, "go"), "");
  await until("the next line", () => trainer.stdout.length === 2);
  equal(await run.stopRequest(), undefined);
  // With no worker following, the supervisor ends the trainer and records that.
  trainer.process.leave();
  await trainer.ended;
  await until("its end", () => existsSync(join(run.path, "end.json")));
  const later = Trainer.adopt(folder, trainer.process.reported);
  equal((await later.exited()).exitCode, 6);
  equal(await run.stopRequest(), "quit");
  await supervisorEnded(run.path);
});

test("a trainer that gets SIGTERM together with its supervisor counts as stopped, not failed", async (folder) => {
  const trainer = await Trainer.start(folder, "echo up; exec sleep 300");
  await until("a line", () => trainer.stdout.length === 1);
  const run = new RunFolder(join(folder, "run"));
  Deno.kill((await run.supervisor())?.pid ?? 0, "SIGTERM");
  Deno.kill((await run.trainer())?.pid ?? 0, "SIGTERM");
  equal((await trainer.exited()).signal, "SIGTERM");
  equal(await run.stopRequest(), "quit");
});

test("a trainer counts as stopped even if its supervisor gets SIGTERM just after it exits", async (folder) => {
  const environment = { inherit: ["PATH"], set: {} };
  // Repeat, because the abort can reach the supervisor at any of its steps.
  for (let round = 0; round < 10; round++) {
    const run = new RunFolder(join(folder, `${round}`));
    const command = { executable: SHELL, args: ["-c", "exec sleep 300"], environment };
    await run.create(await runPlanOf(command, folder, 0));
    const asked = new AbortController();
    const supervised = superviseTrainer(run, asked.signal);
    await until("a trainer", () => existsSync(join(run.path, "trainer.json")));
    const { pid } = await run.trainer() ?? { pid: 0 };
    Deno.kill(pid, "SIGTERM");
    await until("the trainer's end", () => !isAlive(pid));
    asked.abort();
    await supervised;
    equal(await run.stopRequest(), "quit");
  }
});

test("a reused PID is not mistaken for our trainer", async (folder) => {
  const bystander = new Deno.Command("sleep", { args: ["300"], detached: true }).spawn();
  try {
    const now = await identifyProcess(bystander.pid);
    equal(await isSafeToSignal(now), Deno.build.os === "linux");
    equal(await isPidReused(now), false);
    equal(await isPidReused({ ...now, boot_id: "another" }), true);
    equal(await isPidReused({ ...now, start_ticks: (now.start_ticks ?? 0) + 1 }), true);
    const run = new RunFolder(join(folder, "run"));
    await run.create(
      await runPlanOf(
        { executable: SHELL, args: [], environment: { inherit: [], set: {} } },
        folder,
        0,
      ),
    );
    await run.writeProcess("trainer", { ...now, start_ticks: (now.start_ticks ?? 0) + 1 });
    equal((await Trainer.adopt(folder, { outputBytes: 0, rows: 0 }).ended)?.type, "lost");
    equal(isAlive(bystander.pid), true);
    await Deno.remove(join(run.path, "end.json"));
    await run.writeProcess("trainer", { ...now, boot_id: "another" });
    deepEqual(await Trainer.adopt(folder, { outputBytes: 0, rows: 0 }).ended, {
      type: "lost",
      reason: "The worker's computer restarted during the job",
    });
    equal(isAlive(bystander.pid), true);
  } finally {
    bystander.kill("SIGKILL");
    await bystander.status;
  }
});

test("a trainer that ignores the stop request is terminated", async (folder) => {
  const run = new RunFolder(join(folder, "run"));
  const environment = { inherit: ["PATH"], set: {} };
  const deaf = "trap '' INT; echo ready; while :; do sleep 0.02; done";
  await run.create(
    await runPlanOf({ executable: SHELL, args: ["-c", deaf], environment }, folder, 0),
  );
  const supervised = superviseTrainer(run, new AbortController().signal, 1);
  await until("a trainer that is ready", () => Deno.readTextFileSync(run.output) !== "");
  await run.writeStopRequest("stop");
  await supervised;
  const end = await run.end();
  equal(end?.type === "exited" && end.signal, "SIGTERM");
  equal(await run.stopRequest(), "stop");
});

/** Runs a trainer that writes one result, and calls `onFlush` when that file is flushed. */
async function superviseFlush(folder: string, onFlush: (run: RunFolder) => void) {
  const run = new RunFolder(join(folder, "run"));
  const environment = { inherit: ["PATH"], set: {} };
  const args = ["-c", "mkdir output; echo weights > output/best.ckpt"];
  const results = join(folder, "output");
  await run.create({
    ...await runPlanOf({ executable: SHELL, args, environment }, folder, 0),
    results,
  });
  const { syncData } = Deno.FsFile.prototype;
  Deno.FsFile.prototype.syncData = function () {
    const result = statSync(join(results, "best.ckpt"), { throwIfNoEntry: false });
    if (this.statSync().ino === result?.ino) onFlush(run);
    return syncData.call(this);
  };
  try {
    await superviseTrainer(run, new AbortController().signal);
  } finally {
    Deno.FsFile.prototype.syncData = syncData;
  }
  return await run.end();
}

test("the results are flushed before a good exit is recorded", async (folder) => {
  const hadEnded: boolean[] = [];
  const end = await superviseFlush(folder, ({ path }) => {
    hadEnded.push(existsSync(join(path, "end.json")));
  });
  deepEqual([hadEnded, end?.type], [[false], "exited"]);
});

test("a good exit does not count if the results cannot be flushed", async (folder) => {
  const end = await superviseFlush(folder, () => {
    throw new Error("Input/output error");
  });
  const reason = "Cannot save the trainer's results: Input/output error";
  deepEqual(end, { type: "broken", reason });
});

test("a supervisor that comes after the end was written starts nothing", async (folder) => {
  const run = new RunFolder(join(folder, "run"));
  const environment = { inherit: ["PATH"], set: {} };
  await run.create(
    await runPlanOf({ executable: SHELL, args: ["-c", "touch ran"], environment }, folder, 0),
  );
  await run.writeEnd({ type: "lost", reason: "The worker came first" });
  await superviseTrainer(run, new AbortController().signal);
  equal(existsSync(join(folder, "ran")), false);
});
