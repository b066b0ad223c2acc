/** Tests that `track --watch` tracks each video exactly once, whatever is restarted or away. */

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { videoNamed } from "../../client/study/study_scene.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { onLaptop, pathExists, said } from "./harness/failover_scene.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

async function watchScene(stage: Stage, names: readonly string[]) {
  const scene = await trackerScene(stage, names, 5);
  const at = (...parts: string[]) => join(stage.folder, "videos", ...parts);
  const words = ["track", "videos", "--model", scene.model, "--watch", "--settle", "1"];
  const predictions = (stem: string) => at("predictions", `${stem}.predictions.slp`);
  return {
    at,
    hold: scene.hold,
    model: scene.model,
    predictions,
    watch: (...more: string[]) => onLaptop(stage, ...words, ...more),
    worker: () => stage.worker("a", [...scene.trainer, "--untried"]),
    record: (name: string, text = name) => Deno.writeTextFile(at(name), text),
    saved: (stem: string) => pathExists(predictions(stem), true),
    runs: async () => (await scene.predictedOn()).toSorted(),
  };
}

function notes(program: Program, pattern: RegExp): Promise<unknown> {
  return eventually(String(pattern), () => pattern.test(program.text.stderr) || undefined, HANG_MS);
}

Deno.test("a watch outlasts outages of workers, the server and the share, and a bad video", () =>
  onStage("auto", async (stage) => {
    const { at, watch, worker, record, saved, runs } = await watchScene(stage, []);
    await record("x.predictions.rendered.mp4");
    await record("empty.mp4", "");
    await stage.lab.killServer();
    await Deno.rename(at(), `${at()}-away`);
    await Deno.symlink("unmounted/videos", at());
    const watcher = watch();
    await notes(watcher, /Waiting for \S+videos: it does not exist/);
    await Deno.rename(at(), `${at()}-link`);
    await Deno.rename(`${at()}-away`, at());
    await notes(watcher, /Watching videos\./);
    await Deno.rename(at(), `${at()}-away`);
    await notes(watcher, /Waiting for \S+videos: Cannot read/);
    await Deno.rename(`${at()}-away`, at());
    await record("a.mp4");
    await notes(watcher, /Will keep trying: Cannot (connect|reach)/);
    await stage.lab.restartServer();
    await notes(watcher, /Will keep trying: No suitable worker/);
    await worker();
    await said(watcher, "predicted");

    // A worker that is known by now is reached without the server.
    await stage.lab.killServer();
    await record("broken.mp4");
    await record("a.avi");
    await saved("a.avi");
    match(String((await said(watcher, "failed"))["video"]), /broken\.mp4$/);
    await notes(watcher, /Skipping .*broken\.mp4, which has failed\. To try again, run /);

    await record("a.mp4", "another recording");
    const savedCount = () => watcher.lines.filter(({ event }) => event === "predicted").length;
    await eventually("a third result", () => savedCount() === 3 || undefined, HANG_MS);
    await Deno.rename(at("a.mp4"), at("renamed.mp4"));
    await notes(watcher, /renamed\.mp4\. .* saved as .*a\.\d{6}_\d{6}\.predictions\.slp/);
    deepEqual(await runs(), ["a.avi", "a.mp4", "a.mp4", "broken.mp4"]);
    // A recording that was submitted during a pause gets another try when it is complete.
    await record("broken.mp4", "the rest of it");
    const isRepeated = async () => (await runs()).length === 5 || undefined;
    await eventually("a second run", isRepeated, HANG_MS);
    watcher.signal("SIGINT");
    await endsWith(watcher, 130, HANG_MS);
  }));

Deno.test("killed and doubled watches neither repeat nor lose a video", () =>
  onStage("auto", async (stage) => {
    const { at, watch, worker, saved, runs, predictions, hold } = await watchScene(stage, []);
    // A review reads the times of their frames.
    const record = (name: string) => Deno.writeFile(at(name), videoNamed(name));
    await record("a.mp4");
    await worker();
    await Deno.writeTextFile(hold, "");
    const killed = watch();
    const jobId = z.string().parse((await said(killed, "submitted"))["job_id"]);
    killed.signal("SIGKILL");
    await killed.status;
    await Deno.remove(hold);
    // A crash between the two records of a task leaves this: a submission without a journal.
    const submitted = join(stage.folder, "laptop", "jobs", "records");
    const [name = ""] = readdirSync(submitted);
    const text = await Deno.readTextFile(join(submitted, name));
    await Deno.writeTextFile(
      join(submitted, "job-aaaaaaaaaaaa.jsonl"),
      text.replaceAll(jobId, "job-aaaaaaaaaaaa").replaceAll(/\/a\.(?=mp4|pred)/g, "/b.")
        .replace('/a"', '/b"'),
    );
    await record("b.mp4");
    await record("c.mp4");

    const watchers = [watch(), watch()];
    for (const stem of ["a", "b", "c"]) await saved(stem);
    const review = onLaptop(stage, "review", jobId, "--output", "fixes.slp", "--frames", "2");
    await endsWith(review, 0, HANG_MS);
    equal(z.array(z.unknown()).parse(review.lines[0]?.["frames"]).length, 2);

    // Results that were collected stay collected.
    const isReported = () =>
      watchers.flatMap(({ lines }) => lines).filter(({ event }) => event === "predicted").length ===
        3 || undefined;
    await eventually("three reports", isReported, HANG_MS);
    for (const watcher of watchers) await watcher.end();
    await Deno.remove(predictions("a"));
    await record("d.mp4");
    await said(watch(), "predicted");
    deepEqual(await runs(), ["a.mp4", "b.mp4", "c.mp4", "d.mp4"]);
    equal(existsSync(predictions("a")), false);
  }));

Deno.test("a watch that loses its model names the job that it has not saved", () =>
  onStage("auto", async (stage) => {
    const { watch, worker, record, saved, runs, hold, model } = await watchScene(stage, ["a.mp4"]);
    await worker();
    await Deno.writeTextFile(hold, "");
    const watcher = watch();
    const jobId = z.string().parse((await said(watcher, "submitted"))["job_id"]);
    await eventually("a run", async () => (await runs()).find(Boolean), HANG_MS);
    await Deno.writeTextFile(join(model, "best.ckpt"), "other weights");
    await record("b.mp4");
    await endsWith(watcher, 3, HANG_MS);
    match(watcher.text.stderr, RegExp(`has changed .* run \`sleap-rtc follow ${jobId}\`\\.`));
    await Deno.remove(hold);
    await endsWith(onLaptop(stage, "follow", jobId), 0, HANG_MS);
    await saved("a");
  }));

Deno.test("a watch refuses what it cannot do before it starts", () =>
  onStage("auto", async (stage) => {
    const { watch } = await watchScene(stage, ["a.mp4"]);
    const cases = [
      [["--detach"], 2, /service install track/],
      [["--only", "user"], 2, /--watch tracks videos/],
      [["videos/a.mp4"], 3, /needs a folder/],
      [["vidoes"], 3, /needs a folder, which \S+vidoes is not/],
      [["videos/day2"], 3, /needs a folder/],
    ] as const;
    for (const [more, code, reason] of cases) {
      match((await endsWith(watch(...more), code, HANG_MS)).stdout, reason);
    }
  }));
