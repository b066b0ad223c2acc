/** Tests jobs whose stand-in trainer runs out of GPU memory with a batch of more than one. */

import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { readProvenance } from "../../../lib/results/provenance.ts";
import type { Line, Program } from "../../../lib/demo/lab/program.ts";
import { lacks } from "../../requirements.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { onLaptop, said } from "./harness/failover_scene.ts";
import { configFor } from "./harness/models.ts";
import {
  holdPaced,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { supervisedRuns } from "./harness/supervised_run.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "harness/animals.py");
const warnedSchema = z.object({ warnings: z.array(z.string()) });

async function ended(command: Program, code = 0): Promise<Line> {
  await endsWith(command, code, HANG_MS);
  return command.lines.at(-1) ?? {};
}

const warningsOf = (line: unknown) => warnedSchema.parse(line).warnings.join("\n");

Deno.test("e2e: jobs that run out of GPU memory continue with a smaller batch", {
  ignore: lacks("sleap-io"),
}, (test) =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const run = (...args: string[]) => onLaptop(stage, ...args);
    /** Returns the reductions in each provenance record that `pattern` matches. */
    const reductions = (pattern: string) =>
      Promise.all(
        globSync(path(pattern)).toSorted().map(async (file) =>
          (await readProvenance(file))?.batch_size_reductions
            ?.map(({ step, from, to }) => `${step} ${from} ${to}`).join()
        ),
      );
    const program = await installPacedSleapNn(stage.folder, PYTHON);
    const limitBatch = (size: number) => Deno.writeTextFile(path("paced/batch_max"), `${size}`);
    await limitBatch(1);
    const trainer = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
    const worker = await stage.worker("gpu", trainer);
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "2", "30");
    const model = ["--model", await pacedModel(stage.folder, 1e9)];
    const two = ["--batch-size", "2"];

    await test.step("a prediction, while its worker restarts", async () => {
      const held = holdPaced(program);
      const track = run("track", "clip1.mp4", ...model, "--reattach", "170", "--output", "one");
      await said(track, "started");
      await eventually("a trainer", async () => (await supervisedRuns(stage))[0], HANG_MS);
      worker.program.signal("SIGKILL");
      await worker.program.exited(HANG_MS);
      held[Symbol.dispose]();
      await stage.worker("gpu", trainer);
      const { job } = await ended(track);
      assert.match(
        warningsOf(job),
        /^The prediction ran out of GPU memory at batch size 4, .* 1\./,
      );
      const notices = track.lines.flatMap(({ text }) => /^Out of GPU.*/.exec(String(text)) ?? []);
      assert.deepEqual(notices, [
        "Out of GPU memory at batch size 4. Continuing with batch size 2.",
        "Out of GPU memory at batch size 2. Continuing with batch size 1.",
      ]);
      assert.deepEqual(await reductions("one/provenance.json"), ["The prediction 4 1"]);
    });

    await test.step("detached shards, whose export fails", async () => {
      const [packages = ""] = globSync(path("paced/lib/*/site-packages"));
      await Deno.writeTextFile(join(packages, "pynwb.py"), "raise OSError('a broken library')");
      const job = ["clip1.mp4", ...model, ...two, "--shards", "2", "--export", "nwb"];
      const { job_id: id } = await ended(run("track", ...job, "--output", "shards", "--detach"));
      for (const command of ["follow", "results"]) {
        const { message } = await ended(run(command, String(id)), 1);
        assert.match(
          String(message),
          /shards, but 1 export failed\. .*nwb .*a broken library/,
        );
      }
      await Deno.stat(path("shards/predictions.slp"));
      assert.deepEqual(await reductions("shards/provenance.json"), ["A shard 2 1"]);
    });

    await test.step("a batch", async () => {
      const track = run("track", "clip1.mp4", "clip2.mp4", ...model, ...two, "--output", "batch");
      assert.match(
        warningsOf(await ended(track)),
        /^clip1.mp4: The prediction ran out .*\nclip2.mp4: The prediction used a smaller batch/,
      );
      assert.match(warningsOf(await said(track, "predicted")), /^The prediction .*ran out/);
      assert.deepEqual(
        await reductions("batch/*.provenance.json"),
        Array(2).fill("The prediction 2 1"),
      );
    });

    const configs: string[] = [];
    for (const head of ["centroid", "centered_instance"]) {
      configs.push("--config", path(`${head}.yaml`));
      await Deno.writeTextFile(path(`${head}.yaml`), configFor(head, { epochs: 1, steps: 1 }));
    }
    const pair = ["train", await stage.package(), ...configs, "--predict"];

    await test.step("no training, unless it is asked to", async () => {
      const { message } = await ended(run(...pair, "--sequential"), 1);
      assert.match(String(message), /out of memory at batch size \d+\. Try .*--batch-size auto/);
    });

    await test.step("a pair with --batch-size auto, and its prediction", async () => {
      await ended(run(...pair, "--batch-size", "auto"));
      assert.deepEqual(
        await reductions("models/*/provenance.json"),
        Array(2).fill("The training 4 1"),
      );
      assert.deepEqual(await reductions("predictions/*.json"), ["The prediction 4 1"]);
    });

    await test.step("a prediction fails if one frame is too much", async () => {
      await limitBatch(0);
      const { message } = await ended(run("track", "clip1.mp4", ...model, ...two), 1);
      assert.match(String(message), /out of memory at batch size 1\. Try a smaller input scale/);
    });
  }));
