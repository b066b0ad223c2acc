/** Loses the last result of a split job on the workers while the command saves it. The job must succeed. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { removeTree } from "../../../lib/os/folder_content.ts";
import { lacks } from "../../requirements.ts";
import { pairTrainer } from "../../web/pair_trainer.ts";
import { HANG_MS } from "./harness/condition.ts";
import { killMachine, onLaptop, pathExists, runFolder, said } from "./harness/failover_scene.ts";
import { installPacedSleapNn, pacedModel, pythonOutput } from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

const file = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const HELD = ["run", "-qA", "--config", file("../../../deno.json"), file("harness/held_saver.ts")];
const doneSchema = z.object({ files: z.array(z.object({ path: z.string() })) });

/** Starts a command that pauses before it saves `result`. */
function startHeld(stage: Stage, result: string, args: readonly string[]): Program {
  const env = {
    SLEAP_RTC_HOME: join(stage.folder, "laptop"),
    TEST_HELD_RESULT: result,
    TEST_HELD_MARK: join(stage.folder, "saving"),
  };
  const options = ["--reattach", "1", "--output", stage.results, "--json"];
  return stage.lab.start([...HELD, ...args, ...options], env, undefined, Deno.execPath());
}

/**
 * Restarts the workers without that task's results, so that it runs again and the command leaves its
 * first run. Returns the files that the command reports.
 */
async function loseResult(
  stage: Stage,
  command: Program,
  task: string,
  workers: readonly LabWorker[],
  restart: () => Promise<unknown>,
): Promise<string[]> {
  const jobId = String((await said(command, "started"))["job_id"]);
  await pathExists(join(stage.folder, "saving"), true);
  for (const worker of workers) {
    killMachine(stage, worker);
    await worker.program.status;
    await removeTree(runFolder(stage, worker, jobId + task));
  }
  await restart();
  await endsWith(command, 0, HANG_MS);
  const { files } = doneSchema.parse(command.lines.at(-1)?.["job"]);
  const paths = files.map(({ path }) => path);
  for (const path of paths) ok(existsSync(join(stage.results, path)), path);
  const why = await endsWith(onLaptop(stage, "why", jobId), 0, HANG_MS);
  equal(JSON.parse(why.stdout).downloaded, true);
  return paths;
}

Deno.test("a pair succeeds if a worker loses the second model while it is saved", () =>
  onStage("auto", async (stage) => {
    const { trainer, configs, hold } = await pairTrainer(stage);
    const start = () => stage.workers(["a", "b"].map((name) => ({ name, trainer })));
    const workers = await start();
    const letEnd = await hold("centered_instance");
    const pair = [await stage.package(), ...configs.centroid, ...configs.centered_instance];
    const train = startHeld(stage, "centered_instance", ["train", ...pair, "--run-name", "pair"]);
    await pathExists(join(stage.results, "pair.1.centroid"), true);
    await letEnd();
    const paths = await loseResult(stage, train, "t2", workers, start);
    deepEqual(paths.filter((path) => path.endsWith("best.ckpt")), [
      "pair.1.centroid/best.ckpt",
      "pair.2.centered_instance/best.ckpt",
    ]);
  }));

Deno.test("shards succeed if a worker loses their merge while it is saved", {
  ignore: lacks("sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    const python = Deno.env.get("SLEAP_PYTHON") ?? "";
    const program = await installPacedSleapNn(stage.folder, python);
    const trainer = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
    const start = () => stage.workers([{ name: "a", trainer }]);
    const workers = await start();
    await pythonOutput(python, file("harness/animals.py"), "clips", stage.folder, "1", "20");
    const job = [join(stage.folder, "clip1.mp4"), "--model", await pacedModel(stage.folder, 1e9)];
    const track = startHeld(stage, "results", ["track", ...job, "--shards", "2"]);
    deepEqual(await loseResult(stage, track, "t3", workers, start), ["predictions.slp"]);
  }));
