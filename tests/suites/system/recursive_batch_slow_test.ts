/** Tests that a recursive batch keeps its folder structure, however its results are downloaded. */

import { deepEqual, match } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { onLaptop } from "./harness/failover_scene.ts";
import { processesOf } from "./harness/process_table.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage } from "./harness/stage.ts";

Deno.test("track --recursive keeps subfolders when detached, resumed, downloaded again and rerun", () =>
  onStage("auto", async (stage) => {
    const at = (...parts: string[]) => join(stage.folder, ...parts);
    const run = (...args: string[]) => endsWith(onLaptop(stage, ...args), 0, HANG_MS);
    const saved = (folder: string) =>
      readdirSync(at(folder), { recursive: true, encoding: "utf8" })
        .flatMap((path) => /^([^.]*)\.predictions\.slp$/.exec(path)?.[1] ?? []).toSorted();
    const record = async (stem: string) => {
      await Deno.mkdir(dirname(at("study", stem)), { recursive: true });
      await Deno.writeTextFile(at("study", `${stem}.mp4`), stem);
    };
    const scene = await trackerScene(stage, [], 0);
    await stage.worker("a", [...scene.trainer, "--untried"]);
    // Neither the names nor the videos' common folder imply this structure.
    const first = ["m1/d1/side", "m1/d2/top"];
    for (const stem of first) await record(stem);
    const track = ["track", "study", "--model", scene.model, "--output", "out"];
    match((await endsWith(onLaptop(stage, ...track), 3, HANG_MS)).stderr, /Add --recursive/);

    const detached = onLaptop(stage, ...track, "--recursive", "--detach");
    await endsWith(detached, 0, HANG_MS);
    const jobId = z.string().parse(detached.lines.at(-1)?.["job_id"]);
    const isIdle = () => processesOf(at("laptop")).length === 0 || undefined;
    await eventually("the end of the background process", isIdle, HANG_MS);
    deepEqual(saved("out"), first);
    await run("results", jobId, "--output", "copy");
    deepEqual(saved("copy"), first);
    // This process has another data folder, so it knows only what the worker says.
    await endsWith(stage.lab.start(["results", jobId, "--output", "elsewhere"]), 0, HANG_MS);
    deepEqual(saved("elsewhere"), first);

    await record("m2/top");
    await run(...track, "--recursive", "--resume");
    deepEqual([saved("out"), (await scene.predictedOn()).length], [[...first, "m2/top"], 3]);
    await run("rerun", jobId);
    deepEqual(saved("out-2"), [...first, "m2/top"]);
  }));
