/** Tests that results and reviews cover a whole study while it grows and is edited. */

import { deepEqual, equal, match } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { lacks } from "../../requirements.ts";
import { LONG_HANG_MS } from "./harness/condition.ts";
import { installPacedSleapNn, pacedModel, pythonOutput } from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = fileURLToPath(new URL("harness/animals.py", import.meta.url));

Deno.test("e2e: every job of a resumed study reports on all its videos", {
  ignore: lacks("sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const program = await installPacedSleapNn(stage.folder, PYTHON);
    await stage.worker("gpu", ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"]);
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "2", "30");
    const run = async (...args: string[]) => {
      const command = stage.lab.start(args);
      return { ...await endsWith(command, 0, LONG_HANG_MS), lines: command.lines };
    };
    const track = ["track", ".", "--model", await pacedModel(stage.folder, 1e9), "--json"];
    const first = (await run(...track)).lines.find(({ event }) => event === "submitted");
    await Deno.copyFile(path("clip1.mp4"), path("clip0.mp4"));
    await run(...track, "--resume", "--detach");
    match((await run("follow")).stdout, /^clip0\.mp4 .*^clip1\.mp4 .*^Done: 3 videos/ms);
    const { lines } = await run("results", String(first?.["job_id"]), "--json");
    equal(lines.filter(({ event }) => event === "predicted").length, 3);
    const earlier = (await run(...track, "--resume")).lines.at(-1)?.["earlier_job_id"];
    match((await run("review", String(earlier), "--output", "r.slp")).stdout, /from 3 videos/);
    deepEqual(readdirSync(path("predictions")).filter((name) => name.endsWith(".csv")), [
      "quality.csv",
    ]);
    const table = await Deno.readTextFile(path("predictions/quality.csv"));
    // Each row names its video, its predictions and the file that counts.
    deepEqual(
      table.trim().split("\n").slice(1).map((row) => row.match(/clip\d[\w.]+/g)),
      [0, 1, 2].map((
        n,
      ) => [`clip${n}.mp4`, `clip${n}.predictions.slp`, `clip${n}.predictions.slp`]),
    );

    await run(...track.with(1, "clip1.mp4"), "--output", "one");
    await Deno.writeTextFile(path("one/predictions.slp"), "an edit", { append: true });
    match((await run("review", "--output", "edited.slp")).stdout, /from 1 video/);
  }));
