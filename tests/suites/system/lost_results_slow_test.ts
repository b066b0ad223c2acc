/** Tests finished jobs whose results a worker has lost before their download. */

import assert from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { DAY_MS } from "../../../lib/base/time.ts";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import { parentJobId } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { HANDED_OVER } from "../../../lib/worker/handover_report.ts";
import { FRAMES_CHECKPOINT_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { lacks } from "../../requirements.ts";
import { fullSizeTest, sampled, sized } from "../../support/test_size.ts";
import { eventually, HANG_MS, LONG_HANG_MS } from "./harness/condition.ts";
import {
  cameHome,
  copyFolder,
  inHeldTraining,
  killMachine,
  onLaptop,
  pathExists,
  released,
  runFolder,
  said,
} from "./harness/failover_scene.ts";
import { configFor } from "./harness/models.ts";
import {
  holdPaced,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "./harness/paced_sleap_nn.ts";
import { processesOf } from "./harness/process_table.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { assertWhole, trained } from "./harness/training_outcome.ts";
import { WorkerClocks } from "./lab_day/clocks.ts";
import { zeroFill } from "./lab_day/machines.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "harness/animals.py");

function folderOf(stage: Stage, { peerId }: LabWorker): string {
  return join(stage.folder, "home", "workers", peerId);
}

async function erase(stage: Stage, worker: LabWorker): Promise<void> {
  killMachine(stage, worker);
  await worker.program.exited(HANG_MS);
  await Deno.remove(folderOf(stage, worker), { recursive: true });
}

async function wipe(stage: Stage, worker: LabWorker, name: string): Promise<void> {
  await erase(stage, worker);
  const trainer = [...await slowTrainer(stage), "--untried"];
  const [successor] = await stage.lab.addWorkers([{ name, trainer, gpuMemoryMb: 23_000 }]);
  assert.equal(successor?.peerId, worker.peerId);
}

async function shownState(stage: Stage, jobId: string): Promise<unknown> {
  const why = onLaptop(stage, "why", jobId);
  await endsWith(why, 0);
  return why.lines.at(-1)?.["state"];
}

async function heardOfSuccess(stage: Stage, jobId: string): Promise<void> {
  const hasHeard = async () => {
    const state = await shownState(stage, jobId);
    assert.notEqual(state, "failed");
    return state === "succeeded" || undefined;
  };
  await eventually("the laptop to hear of the success", hasHeard, LONG_HANG_MS);
}

/** Trains on the room's only worker. The laptop knows of the success, but has not downloaded it. */
async function finishedOnOne(stage: Stage) {
  const letEnd = await holdTrainings(stage);
  const worker = await stage.worker("a", [...await slowTrainer(stage), "--untried"]);
  const job = [await stage.package(), ...await slowTraining(stage, 12)];
  const train = onLaptop(stage, "train", ...job, "--output", stage.results);
  const jobId = String((await said(train, "started"))["job_id"]);
  train.signal("SIGKILL");
  await letEnd();
  await heardOfSuccess(stage, jobId);
  await released(copyFolder(stage, jobId, worker));
  return { worker, jobId };
}

Deno.test("e2e: a finished job runs again if its only result fails its checksum", () =>
  onStage("auto", async (stage) => {
    const { worker, jobId } = await finishedOnOne(stage);
    await zeroFill(globSync(join(runFolder(stage, worker, jobId), "output", "**", "*.csv")));
    const result = await cameHome(onLaptop(stage, "follow", jobId));
    assert.equal(result.resumed.run, 2);
    await assertWhole(stage, result);
  }));

for (const loss of sampled(["its folder", "the result's files"], 2)) {
  const lose = (stage: Stage, worker: LabWorker, name: string, jobId: string) =>
    loss === "its folder"
      ? wipe(stage, worker, name)
      : Deno.remove(join(runFolder(stage, worker, jobId), "output"), { recursive: true });

  Deno.test(`e2e: a finished job runs again if its only worker loses ${loss}`, () =>
    onStage("auto", async (stage) => {
      const { worker, jobId } = await finishedOnOne(stage);
      await lose(stage, worker, "a", jobId);
      assert.equal(await shownState(stage, jobId), "queued");
      const result = await cameHome(onLaptop(stage, "follow", jobId));
      assert.equal(result.resumed.run, 2);
      await assertWhole(stage, result);
    }));

  Deno.test(`e2e: drain copies a result again to a backup that has lost ${loss}`, () =>
    onStage("auto", async (stage) => {
      const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
      const copy = join(runFolder(stage, second, jobId), "output");
      await pathExists(join(copyFolder(stage, jobId, second), "inputs"), true);
      train.signal("SIGKILL");
      await letEnd();
      await pathExists(copy, true);
      for (const worker of [first, second]) await released(copyFolder(stage, jobId, worker));
      await lose(stage, second, "b", jobId);

      await eventually("the all-clear", async () => {
        const drain = stage.lab.start(["drain", "--folder", folderOf(stage, first)]);
        return (await endsWith(drain, 0)).stdout.includes(HANDED_OVER) || undefined;
      }, HANG_MS);
      assert.ok(existsSync(copy));
      killMachine(stage, first);
      await first.program.exited(HANG_MS);
      const follow = onLaptop(stage, "follow", jobId);
      await assertWhole(stage, trained(await endsWith(follow, 0)));
      assert.ok(follow.lines.every(({ resumed }) => resumed === undefined), "it has run once");
    }));
}

fullSizeTest({
  name: "e2e: a job whose results were lost can be cancelled, and does not run again",
}, () =>
  onStage("auto", async (stage) => {
    const { worker, jobId } = await finishedOnOne(stage);
    await wipe(stage, worker, "a");
    await endsWith(onLaptop(stage, "cancel", jobId), 0);
    const follow = onLaptop(stage, "follow", jobId);
    await endsWith(follow, 1);
    assert.ok(!follow.lines.some(({ event }) => event === "started"));
    assert.equal(await shownState(stage, jobId), "cancelled");
  }));

const BATCH = ["a.mp4", "b.mp4"];
for (const names of sized([BATCH], [["a.mp4"], BATCH])) {
  Deno.test(`e2e: the background download of ${names} fails if the results were lost long ago`, () =>
    onStage("auto", async (stage) => {
      const scene = await trackerScene(stage, names, 1);
      await Deno.writeTextFile(scene.hold, "");
      const worker = await stage.worker("a", scene.trainer);
      const notify = ["--notify", 'touch "notified-$SLEAP_RTC_STATUS"'];
      const track = ["track", ...scene.videos, "--model", scene.model, "--detach", ...notify];
      const home = join(stage.folder, "laptop");
      const clocks = new WorkerClocks(stage.folder);
      const run = (...args: string[]) =>
        endsWith(stage.lab.start(args, { SLEAP_RTC_HOME: home, ...clocks.variables }), 0);
      const jobId = (await run(...track, "--output", stage.results)).stdout.trim();
      // While they are paused, `why` starts no others.
      const downloaders = processesOf(home);
      for (const { pid } of downloaders) Deno.kill(pid, "SIGSTOP");
      await Deno.remove(scene.hold);
      await heardOfSuccess(stage, jobId);
      await erase(stage, worker);
      await stage.worker("a", scene.trainer);
      clocks.advance(8 * DAY_MS);

      for (const { pid } of downloaders) Deno.kill(pid, "SIGKILL");
      const isIdle = () => processesOf(home).length === 0 || undefined;
      await eventually("the downloader's end", isIdle, HANG_MS);
      await run("jobs");
      await eventually("the end of the restarted downloader", isIdle, HANG_MS);
      assert.deepEqual(globSync("notified-*", { cwd: stage.folder }), ["notified-failed"]);
      await run("rerun", jobId, "--failed");
      assert.equal(globSync("**/*predictions.slp", { cwd: stage.results }).length, names.length);
    }));
}

fullSizeTest({
  name: "e2e: a damaged shard is predicted again, and the other is not",
  ignore: lacks("sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    const program = await installPacedSleapNn(stage.folder, PYTHON);
    const trainer = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
    const worker = await stage.worker("a", trainer);
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "1", "100");
    const job = ["clip1.mp4", "--model", await pacedModel(stage.folder, 1e9), "--shards", "2"];
    const track = onLaptop(stage, "track", ...job, "--output", stage.results);
    const jobs = join(folderOf(stage, worker), "jobs");
    // The merge starts only after the second shard, which takes seconds.
    const verdict = await eventually(
      "the first shard's result",
      () => globSync(join(jobs, "*", "verdict.json"))[0],
      LONG_HANG_MS,
    );
    await zeroFill([join(dirname(verdict), "output", FRAMES_CHECKPOINT_NAME)]);
    await endsWith(track, 0, LONG_HANG_MS);
    assert.ok(existsSync(join(stage.results, "predictions.slp")));
    const repeated = globSync("*t?run*", { cwd: jobs }).map((name) => name.replace(/run2.*/, ""));
    assert.deepEqual(repeated, [basename(dirname(verdict))]);
  }));

Deno.test(
  "e2e: finished shards, a batch and a pair with its prediction run again after all workers are wiped",
  {
    ignore: lacks("sleap-io"),
  },
  () =>
    onStage("auto", async (stage) => {
      const program = await installPacedSleapNn(stage.folder, PYTHON);
      const trainer = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
      let workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
      await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "3", "100");
      const model = await pacedModel(stage.folder, 1e9);
      const configs = ["centroid", "centered_instance"].flatMap((head) => {
        const path = join(stage.folder, `${head}.yaml`);
        Deno.writeTextFileSync(path, configFor(head, { epochs: 1, steps: 1 }));
        return ["--config", path];
      });
      const jobs = {
        shards: ["track", "clip1.mp4", "--model", model, "--shards", "2"],
        batch: ["track", "clip1.mp4", "clip2.mp4", "clip3.mp4", "--model", model],
        pair: ["train", await stage.package(), ...configs, "--predict"],
      };
      for (const [name, args] of Object.entries(jobs)) {
        const held = holdPaced(program);
        const submit = onLaptop(stage, ...args, "--output", name);
        const jobId = parentJobId(jobIdSchema.parse((await said(submit, "started"))["job_id"]));
        const stems = name === "batch" ? ["clip1.", "clip2.", "clip3."] : [""];
        if (name === "batch") {
          const handovers = () => submit.lines.filter(({ event }) => event === "handed_over");
          await eventually("the last handover", () => handovers()[2], HANG_MS);
        }
        submit.signal("SIGKILL");
        held[Symbol.dispose]();
        await heardOfSuccess(stage, `${jobId}t3`);
        for (const worker of workers) await erase(stage, worker);
        workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
        assert.equal(await shownState(stage, `${jobId}t3`), "queued");
        await endsWith(onLaptop(stage, "follow", jobId), 0, LONG_HANG_MS);
        for (const stem of stems) {
          assert.ok(existsSync(join(stage.folder, name, `${stem}predictions.slp`)), name);
        }
      }
    }),
);
