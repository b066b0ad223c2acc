/** Tests that a lab keeps working after the folder in which it was started is removed. */

import { ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { Program } from "../../../lib/demo/lab/program.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { said } from "./harness/failover_scene.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { BIN } from "./harness/tested_program.ts";

Deno.test("a worker and a watch outlive their start folder, and keep their relative paths", {
  ignore: Deno.build.os === "windows",
}, () =>
  onStage("auto", async (stage) => {
    const { model, trainer } = await trackerScene(stage, [], 5);
    const cwd = join(stage.folder, "download");
    await Deno.mkdir(cwd);
    await using running = new AsyncDisposableStack();
    const start = (...args: string[]) =>
      running.adopt(
        new Program({ args: [...args, "--json"], env: stage.lab.environment, cwd, bin: BIN }),
        async (program) => void await program.end(),
      );
    const offers = [...trainer, "--runner", "demo", "--untried", "--gpu-memory", "0"];
    await said(start("worker", "--folder", "../box", ...offers), "ready");
    const watched = ["../videos", "--output", "../out", "--watch", "--settle", "1"];
    const watch = start("track", "--model", model, ...watched);
    await eventually("the watch", () => /Watching/.test(watch.text.stderr) || undefined, HANG_MS);
    await Deno.remove(cwd);

    await endsWith(stage.train(await stage.package(), ["--runner", "demo", "--epochs", "1"]), 0);
    await Deno.writeTextFile(join(stage.folder, "videos", "a.mp4"), "a");
    await said(watch, "predicted");
    ok(existsSync(join(stage.folder, "out", "a.predictions.slp")));
    ok(existsSync(join(stage.folder, "box", "jobs")));
  }));
