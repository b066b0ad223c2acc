/**
 * Tests the move of a job to another worker. See also `failover_training_slow_test.ts`.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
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
import { onStage } from "./harness/stage.ts";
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
