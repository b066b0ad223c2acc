/**
 * Tests the transfer of jobs and files between workers. See also `failover_training_slow_test.ts`.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { noise } from "../../files/transfer/transfer_scene.ts";
import { HANG_MS } from "./harness/condition.ts";
import {
  cameHome,
  caughtUp,
  copyFolder,
  inHeldTraining,
  killMachine,
  onLaptop,
  pathExists,
  released,
  secondRunFolder,
} from "./harness/failover_scene.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { assertWhole } from "./harness/training_outcome.ts";

Deno.test("e2e: the machine dies while the laptop is closed, and the job is finished elsewhere", () =>
  onStage("auto", async (stage) => {
    const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
    await train.line(({ epoch }) => epoch === 11, "its last epoch", HANG_MS);
    train.signal("SIGKILL");
    await caughtUp(copyFolder(stage, jobId, second));
    killMachine(stage, first);
    await letEnd();
    await pathExists(join(await secondRunFolder(stage, second, jobId), "verdict.json"), true);

    const job = await cameHome(onLaptop(stage, "follow", jobId));
    assert.deepEqual([job.worker, job.epochs, job.first_loss], [second.peerId, 12, 0.9]);
    const { run, epochs, epochs_lost } = job.resumed;
    assert.deepEqual({ run, epochs, epochs_lost }, { run: 2, epochs: 10, epochs_lost: 2 });
    await assertWhole(stage, job);
    await released(copyFolder(stage, jobId, second));
    await pathExists(copyFolder(stage, jobId), false);
  }));

Deno.test("e2e: a package that another worker has is copied from there, not from the laptop", () =>
  onStage("auto", async (stage) => {
    const [first] = await stage.workers([{ name: "a" }, { name: "b" }]);
    const file = await stage.package();
    const frames = noise(1_000_000);
    for (let count = 0; count < 51; count++) await Deno.writeFile(file, frames, { append: true });
    const { size } = await Deno.stat(file);
    const trainOn = async (worker: string) => {
      const args = ["--runner", "demo", "--epochs", "1", "--worker", worker, "--output", worker];
      const train = onLaptop(stage, "train", file, ...args);
      await endsWith(train, 0, HANG_MS);
      const last = (name: string) => train.lines.findLast(({ event }) => event === name) ?? {};
      return [last("uploaded")["bytes"], last("gathered")["bytes"], last("gathered")["from"]];
    };
    assert.deepEqual(await trainOn("a"), [size, undefined, undefined]);
    assert.deepEqual(await trainOn("b"), [0, size, first?.peerId]);
  }));
