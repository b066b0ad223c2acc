/** Tests that `stop` delivers the models of a detached sweep or pair. */

import { deepEqual, equal } from "node:assert/strict";
import { globSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import { backgroundEnds } from "./harness/background.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { configFor } from "./harness/models.ts";
import { processesOf } from "./harness/process_table.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";

Deno.test("e2e: a detached sweep delivers its runs after `stop`, and after `results` for its last run", () =>
  onStage("auto", async (stage) => {
    const trainer = [...await slowTrainer(stage), "--untried"];
    const workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
    const release = await holdTrainings(stage);
    const laptop = { SLEAP_RTC_HOME: join(stage.folder, "laptop") };
    const run = async (...args: string[]) =>
      (await endsWith(stage.lab.start(args, laptop), 0)).stdout.trim();
    const train = ["train", await stage.package(), ...await slowTraining(stage, 1), "--detach"];
    const models = (folder: string) =>
      readdirSync(join(stage.folder, folder), { recursive: true }).map(String)
        .filter((path) => path.endsWith("best.ckpt")).length;

    const stopped = await run(...train, "--sweep", "batch-size=1,2,4", "--output", "stopped");
    const hasModel = ({ peerId }: LabWorker) => models(join("home", "workers", peerId)) > 0;
    await eventually("two trainings", () => workers.every(hasModel) || undefined, HANG_MS);
    await run("stop", stopped);
    await backgroundEnds(stage);
    equal(models("stopped"), 2);

    const whole = await run(...train, "--sweep", "batch-size=1,2", "--output", "whole");
    for (const { pid } of processesOf(laptop.SLEAP_RTC_HOME)) Deno.kill(pid, "SIGKILL");
    await release();
    await eventually("the second run's results", async () => {
      const results = stage.lab.start(["results", `${whole}t2`, "--output", "second"], laptop);
      return (await results.exited(HANG_MS)).success || undefined;
    }, HANG_MS);
    await run("jobs");
    await backgroundEnds(stage);
    deepEqual([models("second"), models("whole")], [1, 2]);
  }));

Deno.test("e2e: `stop` ends both models of a pair that trains on two workers, and delivers them", () =>
  onStage("auto", async (stage) => {
    const trainer = [...await slowTrainer(stage), "--untried"];
    const workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
    await holdTrainings(stage);
    const laptop = { SLEAP_RTC_HOME: join(stage.folder, "laptop") };
    const configs: string[] = [];
    for (const head of ["centroid", "centered_instance"]) {
      const path = join(stage.folder, `${head}.yaml`);
      await Deno.writeTextFile(path, configFor(head, { epochs: 1, steps: 1 }));
      configs.push("--config", path);
    }
    const args = [await stage.package(), ...configs, "--predict", "--detach", "--output", "pair"];
    const { stdout } = await endsWith(stage.lab.start(["train", ...args], laptop), 0);
    const models = (...folder: string[]) => globSync(join(stage.folder, ...folder, "**/best.ckpt"));
    const hasModel = ({ peerId }: LabWorker) => models("home", "workers", peerId).length > 0;
    await eventually("two trainings", () => workers.every(hasModel) || undefined, HANG_MS);
    await endsWith(stage.lab.start(["stop", stdout.trim()], laptop), 0);
    await backgroundEnds(stage);
    deepEqual(models("pair").map((path) => basename(dirname(path))).toSorted(), [
      "animal.1.centroid",
      "animal.2.centered_instance",
    ]);
  }));
