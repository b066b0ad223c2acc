/** Tests jobs that run as several parts: shards of a video, the models of a pair, and sweeps. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { Line, Program } from "../../../lib/demo/lab/program.ts";
import { lacks } from "../../requirements.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { killMachine, onLaptop, said } from "./harness/failover_scene.ts";
import { configFor } from "./harness/models.ts";
import {
  dropFrames,
  holdPaced,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "harness/animals.py");
const doneSchema = z.looseObject({
  id: z.string(),
  files: z.array(z.object({ path: z.string() })),
});
const rowsSchema = z.array(z.looseObject({ state: z.string(), worker: z.string().nullable() }));

async function openRoom(stage: Stage, ...names: string[]) {
  const program = await installPacedSleapNn(stage.folder, PYTHON);
  const trainer = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
  return { program, workers: await stage.workers(names.map((name) => ({ name, trainer }))) };
}

async function ended(command: Program, code = 0): Promise<Line> {
  await endsWith(command, code, HANG_MS);
  return command.lines.at(-1) ?? {};
}

/** Waits until two tasks of a job run at once. */
async function twoRunning(stage: Stage, jobId: string): Promise<void> {
  await eventually("two running tasks", async () => {
    const rows = rowsSchema.parse((await ended(onLaptop(stage, "jobs", jobId)))["jobs"]);
    return rows.filter(({ state }) => state === "running").length >= 2 || undefined;
  }, HANG_MS);
}

Deno.test("e2e: shards give the file of one run, although frames were dropped and a worker dies", {
  ignore: lacks("sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const { program, workers } = await openRoom(stage, "a", "b");
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "1", "150");
    await dropFrames(PYTHON, path("clip1.mp4"), path("my clip.mp4"));
    const model = await pacedModel(stage.folder, 1e9);
    const options = ["--data_path", path("my clip.mp4"), "--model_paths", model, "--tracking"];
    await pythonOutput(program, "predict", ...options, "-o", path("direct.slp"));

    const held = holdPaced(program);
    const job = [path("my clip.mp4"), "--model", model, "--tracking", "--export", "csv"];
    const how = ["--shards", "3", "--failover-after", "2", "--output", stage.results];
    const track = onLaptop(stage, "track", ...job, ...how);
    const jobId = String((await said(track, "started"))["job_id"]);
    await twoRunning(stage, jobId);
    await eventually("a second keeper of the merge", async () => {
      const { keepers } = await ended(onLaptop(stage, "why", `${jobId}t4`));
      return z.array(z.string()).parse(keepers).length === 2 || undefined;
    }, HANG_MS);
    assert.ok(workers[1] !== undefined);
    killMachine(stage, workers[1]);
    held[Symbol.dispose]();

    const done = doneSchema.parse((await ended(track))["job"]);
    assert.equal(done.id, jobId);
    assert.deepEqual(done.files.map(({ path }) => path), ["predictions.csv", "predictions.slp"]);
    const merged = join(stage.results, "predictions.slp");
    const [direct, sharded] = JSON.parse(
      await pythonOutput(PYTHON, ANIMALS, "dump", path("direct.slp"), merged),
    );
    assert.equal(direct.length, 150);
    assert.deepEqual(sharded, direct);
    const found = z.array(z.object({ instances: z.array(z.object({ track: z.string() })) }))
      .parse(direct).map(({ instances }) => instances).filter(({ length }) => length > 0);
    const sizes = found.map(({ length }) => length).toSorted();
    assert.partialDeepStrictEqual(done, {
      frames: found.length,
      animals_per_frame: sizes[Math.floor(sizes.length / 2)],
      tracks: new Set(found.flat().map(({ track }) => track)).size,
      missing_parts: [],
      quality: [{ video: "my clip.mp4", frames_read: 150, unmeasured: null }],
    });
    const info = "import sleap_io as s, sys; l = s.load_slp(sys.argv[1]); " +
      "print(l.video.filename, [shard['frames'] for shard in l.provenance['shards']])";
    assert.equal(
      await pythonOutput(PYTHON, "-c", info, merged),
      `${path("my clip.mp4")} [[0, 47], [48, 99], [100, 149]]\n`,
    );
    const [row] = rowsSchema.parse((await ended(onLaptop(stage, "jobs")))["jobs"]);
    assert.deepEqual([row?.state, row?.["downloaded"]], ["succeeded", true]);
  }));

Deno.test("e2e: the models of a pair train at once, and a sweep ranks its runs", {
  ignore: lacks("sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    const { program } = await openRoom(stage, "a", "b");
    const labels = await stage.package();
    const configs: string[] = [];
    for (const head of ["centroid", "centered_instance"]) {
      configs.push("--config", join(stage.folder, `${head}.yaml`));
      await Deno.writeTextFile(configs.at(-1) ?? "", configFor(head, { epochs: 1, steps: 1 }));
    }

    const held = holdPaced(program);
    const train = onLaptop(stage, "train", labels, ...configs, "--predict", "--output", "pair");
    const jobId = String((await said(train, "started"))["job_id"]);
    await twoRunning(stage, jobId);
    const after = onLaptop(stage, "track", labels, "--after", jobId, "--output", "after");
    await said(after, "handed_over");
    held[Symbol.dispose]();
    const pair = doneSchema.parse((await ended(train))["job"]);
    assert.deepEqual([pair.id, pair["folder"]], [jobId, join(stage.folder, "pair")]);
    assert.deepEqual(pair.files.map(({ path }) => path).filter((path) => /ckpt|slp/.test(path)), [
      "animal.1.centroid/best.ckpt",
      "animal.2.centered_instance/best.ckpt",
      "predictions.slp",
    ]);
    const events = train.lines.map(({ event }) => event);
    for (const once of ["started", "trained", "saved", "done"]) {
      assert.equal(events.filter((event) => event === once).length, 1, once);
    }
    assert.ok(events.includes("handed_over"));
    assert.ok(events.lastIndexOf("handed_over") < events.indexOf("started"), String(events));
    await ended(after);
    const again = doneSchema.parse((await ended(onLaptop(stage, "results", jobId)))["job"]);
    assert.deepEqual(again.files, pair.files);
    const centroid = join(stage.folder, "pair", "animal.1.centroid");
    const lone = onLaptop(stage, "track", labels, "--model", centroid, "--dry-run");
    await ended(lone);
    assert.match(lone.text.stderr, /centroid is a centroid model, which finds animals but no body/);

    const key = "trainer_config.optimizer.lr";
    const swept = [...configs.slice(2), "--sweep", `${key}=0.1,0.9,0.01`, "--run-name", "lr"];
    const sweep = onLaptop(stage, "train", labels, ...swept);
    assert.match(String((await ended(sweep, 1))["message"]), /^1 of 3 runs have no model/);
    const runs = z.array(z.looseObject({ setting: z.string() }))
      .parse((await said(sweep, "ranked"))["runs"]);
    const models = join(stage.folder, "models");
    assert.deepEqual(runs.map(({ setting, rank, map, folder }) => [setting, rank, map, folder]), [
      [`${key}=0.01`, 1, 1, join(models, "lr.3.centered_instance.n=4")],
      [`${key}=0.1`, 2, 0.5, join(models, "lr.1.centered_instance.n=4")],
      [`${key}=0.9`, null, null, null],
    ]);
    assert.ok(existsSync(join(models, "lr.sweep.csv")));
  }));
