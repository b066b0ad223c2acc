/** Tests the quality table of a batch, before and after its download, and of a watch. */

import assert from "node:assert/strict";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { lacks } from "../../requirements.ts";
import { blankFrames } from "./harness/blank_frames.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { said } from "./harness/failover_scene.ts";
import { installPacedSleapNn, pacedModel, pythonOutput } from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const source = (path: string) => fileURLToPath(new URL(path, import.meta.url));

Deno.test("e2e: a batch has a quality table on its worker, and after a later download", {
  ignore: lacks("sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const program = await installPacedSleapNn(stage.folder, PYTHON);
    await stage.worker("gpu", ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"]);
    await pythonOutput(PYTHON, source("harness/animals.py"), "clips", stage.folder, "2", "30");
    await blankFrames(PYTHON, path("clip2.mp4"), 10, 19);
    await Deno.writeTextFile(path("broken.mp4"), "no video");
    const videos = ["clip1.mp4", "clip2.mp4", "broken.mp4"];

    const deno = ["run", "--quiet", "-A", "--config", source("../../../deno.json")];
    const model = await pacedModel(stage.folder, 1e9);
    const script = [source("harness/quality_program.ts"), model];
    const submitter = stage.lab.start(
      [...deno, ...script, ...videos],
      {},
      undefined,
      Deno.execPath(),
    );
    const { id, rows } = JSON.parse((await endsWith(submitter, 0, HANG_MS)).stdout);
    const blank = { kind: "blank", ranges: [[10, 19]] };
    assert.partialDeepStrictEqual(rows, [
      { video: "clip1.mp4", taskId: `${id}t1`, figures: { framesExpected: 30, framesRead: 30 } },
      { video: "clip2.mp4", flags: [blank] },
      { video: "broken.mp4", flags: [{ kind: "no_predictions" }] },
    ]);
    assert.equal(rows[0].predictions, undefined);

    // The results are still only on the worker.
    const jobs = await endsWith(stage.lab.start(["jobs"]), 0, HANG_MS);
    assert.match(jobs.stdout, /2\/3 done, 1 failed, 1 flagged/);
    const tasks = await endsWith(stage.lab.start(["jobs", id]), 0, HANG_MS);
    assert.deepEqual(tasks.stdout.match(/t\d(?= +done, flagged)/g), ["t2"]);

    const results = stage.lab.start(["results", id]);
    assert.notEqual((await results.exited(HANG_MS)).code, 0);
    assert.match(results.text.stdout, /^clip2\.mp4 .* blank /m);
    const table = path("predictions/quality.csv");
    assert.match(
      results.text.stderr,
      /^Check clip2\.mp4: the picture is blank in 10 frames \(frames 10-19\)/m,
    );
    assert.ok(
      results.text.stderr.includes(`table in ${relative(stage.folder, table)}`),
      results.text.stderr,
    );
    const lines = (await Deno.readTextFile(table)).trimEnd().split("\r\n");
    assert.deepEqual(lines.map((line) => line.split(",")[0]), [
      "video",
      ...videos.map((name) => `"${name}"`),
    ]);
    assert.deepEqual(lines.map((line) => line.includes("blank")), [false, false, true, false]);

    const again = stage.lab.start(["results", id, "--json"]);
    await again.exited(HANG_MS);
    assert.partialDeepStrictEqual(again.lines.find(({ event }) => event === "quality"), {
      file: table,
      videos: [{
        video: "clip2.mp4",
        file: path("predictions/clip2.predictions.slp"),
        flags: [blank],
      }],
    });

    await Deno.remove(path("broken.mp4"));
    await Deno.copyFile(path("clip2.mp4"), path("late.mp4"));
    const watch = (...more: string[]) =>
      stage.lab.start(["track", ".", "--model", model, "--watch", "--settle", "1", ...more]);
    const watcher = watch();
    const verdict = () =>
      watcher.text.stderr.includes(`table in ${relative(stage.folder, table)}`) || undefined;
    await eventually("the watch's verdict", verdict, HANG_MS);
    await watcher.end();
    assert.match(watcher.text.stderr, /^Check .*late\.mp4: the picture is blank/m);
    assert.match(await Deno.readTextFile(table), /clip1\.mp4.*late\.mp4[^\n]*blank/s);

    // A watch that ends between two videos of a batch still owes the row of the first.
    const names = ["next1.mp4", "next2.mp4"];
    for (const name of names) await Deno.copyFile(path("clip1.mp4"), path(name));
    const killed = watch("--json");
    await said(killed, "predicted");
    killed.signal("SIGKILL");
    await killed.status;
    const next = watch();
    const listed = () => Deno.readTextFileSync(table).match(/next\d\.mp4/g)?.toSorted() ?? [];
    await eventually("both rows", () => listed().length >= 2 || undefined, HANG_MS);
    await next.end();
    assert.deepEqual(listed(), names);
  }));
