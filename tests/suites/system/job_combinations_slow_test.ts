/**
 * Tests pairs and batches with `stop`, `cancel`, second terminals, damaged files and lost folders.
 */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { z } from "zod";
import { trackingRecord } from "../../../lib/results/provenance.ts";
import type { Line, Program } from "../../../lib/demo/lab/program.ts";
import { freeBytes } from "../../../lib/os/disk_space.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { fullSizeTest, sampled } from "../../support/test_size.ts";
import { pairTrainer } from "../../web/pair_trainer.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { noisyPackage } from "./harness/copy_trainer.ts";
import {
  cameHome,
  copyFolder,
  killMachine,
  onLaptop,
  pathExists,
  released,
  runFolder,
  said,
} from "./harness/failover_scene.ts";
import { processesOf } from "./harness/process_table.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
const modelSchema = z.object({
  event: z.literal("model"),
  name: z.string(),
  state: z.string(),
  worker: z.string().nullable(),
  epochs: z.int(),
  epochs_max: z.int().nullable(),
});
const jobSchema = z.looseObject({ files: z.array(z.object({ path: z.string() })) });
const rowsSchema = z.array(z.looseObject({ job_id: z.string(), state: z.string() }));

async function lastLine(command: Program, code = 0): Promise<Line> {
  await endsWith(command, code, HANG_MS);
  return command.lines.at(-1) ?? {};
}

/** Returns the model folders among a command's results. */
async function savedModels(command: Program) {
  const job = jobSchema.parse((await lastLine(command))["job"]);
  const checkpoints = job.files.filter(({ path }) => path.endsWith("best.ckpt"));
  const models = checkpoints.map(({ path }) =>
    basename(dirname(join(String(job["folder"]), path)))
  );
  return { job, types: models.map((name) => /centroid|centered_instance/.exec(name)?.[0]) };
}

function reached(command: Program, name: string, epochs: number) {
  const isThere = (line: Line) =>
    line["event"] === "model" && line["name"] === name && line["epochs"] === epochs;
  return command.line(isThere, `epoch ${epochs} of ${name}`, HANG_MS);
}

function lastOfEachModel({ lines }: Program) {
  const models = lines.flatMap((line) => modelSchema.safeParse(line).data ?? []);
  return [...new Map(models.map((model) => [model.name, model])).values()];
}

async function startPair(stage: Stage, names: readonly string[]) {
  const pair = await pairTrainer(stage);
  await stage.workers(names.map((name) => ({ name, trainer: pair.trainer })));
  const args = [await stage.package(), ...pair.configs.centroid, ...pair.configs.centered_instance];
  return { pair, train: (...more: string[]) => onLaptop(stage, "train", ...args, ...more) };
}

async function jobIdOf(command: Program, event = "started"): Promise<string> {
  return String((await said(command, event))["job_id"]);
}

/** Detaches a job, and switches its laptop's background process off. */
async function detachAndLeave(command: Program): Promise<string> {
  const { job_id, pid } = await lastLine(command);
  Deno.kill(z.int().parse(pid), "SIGKILL");
  return String(job_id);
}

/** The next command restarts the background process, which needs the room to finish its download. */
async function backgroundEnded(stage: Stage): Promise<void> {
  const isIdle = () => processesOf(join(stage.folder, "laptop")).length === 0 || undefined;
  await eventually("the end of the background process", isIdle, HANG_MS);
}

Deno.test("a pair on one worker: stop names the missing model, and stop --model continues", () =>
  onStage("auto", async (stage) => {
    const { pair, train } = await startPair(stage, ["a"]);
    await pair.hold("centroid");
    const stopped = train();
    const jobId = await jobIdOf(stopped);
    await reached(stopped, "centroid", 3);
    const command = `sleap-rtc rerun ${jobId} --model centered_instance`;
    const missing = { missing_models: ["centered_instance"], train_missing: command };
    assert.partialDeepStrictEqual((await lastLine(onLaptop(stage, "stop", jobId)))["job"], missing);
    const half = await savedModels(stopped);
    assert.deepEqual(half.types, ["centroid"]);
    assert.partialDeepStrictEqual(half.job, missing);
    assert.deepEqual(lastOfEachModel(stopped).map(({ state }) => state), [
      "succeeded",
      "cancelled",
    ]);
    assert.partialDeepStrictEqual(await lastLine(onLaptop(stage, "why", jobId)), missing);
    assert.partialDeepStrictEqual(
      (await lastLine(onLaptop(stage, "results", jobId)))["job"],
      missing,
    );
    const rest = await savedModels(onLaptop(stage, ...command.split(" ").slice(1)));
    assert.deepEqual([rest.types, rest.job["epochs"]], [["centered_instance"], 6]);

    const continued = train("--output", "both");
    const secondId = await jobIdOf(continued);
    await reached(continued, "centroid", 3);
    const unknown = await lastLine(onLaptop(stage, "stop", secondId, "--model", "pose"), 2);
    assert.match(String(unknown["message"]), /1 \(centroid\), 2 \(centered_instance\)/);
    await lastLine(onLaptop(stage, "stop", secondId, "--model", "centroid"));
    const whole = await savedModels(continued);
    assert.deepEqual(whole.types, ["centroid", "centered_instance"]);
    assert.equal(whole.job["missing_models"], undefined);
    const totals = lastOfEachModel(continued).map(({ epochs, epochs_max }) => [epochs, epochs_max]);
    assert.deepEqual(totals, [[3, 4], [6, 6]]);
  }));

fullSizeTest({
  name: "a pair on two workers: both models report at once, and one model alone is a failure",
}, () =>
  onStage("auto", async (stage) => {
    const { pair, train } = await startPair(stage, ["a", "b"]);
    const release = await pair.hold("centroid");
    await pair.hold("centered_instance");
    const followed = train();
    const jobId = await jobIdOf(followed);
    await Promise.all([
      reached(followed, "centroid", 3),
      reached(followed, "centered_instance", 3),
    ]);
    const models = lastOfEachModel(followed);
    assert.deepEqual(models.map(({ state, epochs_max }) => [state, epochs_max]), [["running", 4], [
      "running",
      6,
    ]]);
    assert.equal(new Set(models.map(({ worker }) => worker)).size, 2);
    await lastLine(onLaptop(stage, "cancel", `${jobId}t2`));
    await release();
    const advice = new RegExp(`saved in .*centroid.*rerun ${jobId} --model centered_instance$`);
    assert.match(String((await lastLine(followed, 1))["message"]), advice);
    assert.match(String((await lastLine(onLaptop(stage, "results", jobId), 1))["message"]), advice);

    await pair.hold("centroid");
    const detachedId = await detachAndLeave(train("--detach", "--output", "both"));
    const later = onLaptop(stage, "follow", detachedId);
    await Promise.all([reached(later, "centroid", 3), reached(later, "centered_instance", 3)]);
    const stop = async (model: string) => {
      const laptop = { SLEAP_RTC_HOME: join(stage.folder, "laptop") };
      const command = stage.lab.start(["stop", detachedId, "--model", model], laptop);
      return (await endsWith(command, 0, HANG_MS)).stdout;
    };
    assert.match(await stop("2"), /The rest of job-\w+ continues/);
    assert.match(await stop("centroid"), /No other model is left to train/);
    assert.deepEqual((await savedModels(later)).types, ["centroid", "centered_instance"]);
    await backgroundEnded(stage);
  }));

Deno.test("a batch that two terminals follow succeeds in both", () =>
  onStage("auto", async (stage) => {
    const names = ["1", "2", "3", "4"].map((number) => `trial${number}`);
    const scene = await trackerScene(stage, names.map((name) => `${name}.mp4`), 10);
    await stage.worker("a", scene.trainer);
    const first = onLaptop(
      stage,
      "track",
      ...scene.videos,
      "--model",
      scene.model,
      "--output",
      "out",
    );
    const second = onLaptop(stage, "follow", await jobIdOf(first, "submitted"));
    const done = {
      event: "done",
      ok: true,
      videos: 4,
      animals: 12,
      frames: 12,
      animals_per_frame: 1,
      animals_per_frame_max: 1,
      tracks: 0,
      missing_parts: [],
    };
    assert.deepEqual([await lastLine(first), await lastLine(second)], [done, done]);
    assert.deepEqual(
      (await namesIn(join(stage.folder, "out"))).toSorted(),
      names.flatMap((
        name,
      ) => [`${name}.predictions.slp`, `${name}.predictions.slp.provenance.json`]),
    );
  }));

Deno.test("a batch whose submitter was killed is cancelled, not succeeded, after --resume", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(
      stage,
      ["1", "2", "3", "4", "5", "6"].map((n) => `t${n}.mp4`),
      1,
    );
    const worker = await stage.worker("a", scene.trainer);
    const track = ["track", ...scene.videos, "--model", scene.model, "--output", "out"];
    const killed = onLaptop(stage, ...track);
    const jobId = await jobIdOf(killed, "submitted");
    // The next video waits for the first one's upload, which a paused worker does not take.
    worker.program.signal("SIGSTOP");
    killed.signal("SIGKILL");
    await killed.exited(HANG_MS);
    worker.program.signal("SIGCONT");
    assert.equal((await lastLine(onLaptop(stage, ...track, "--resume")))["videos"], 6);
    const rows = rowsSchema.parse((await lastLine(onLaptop(stage, "jobs")))["jobs"]);
    assert.deepEqual(rows.map(({ job_id, state }) => [job_id === jobId, state]), [
      [false, "succeeded"],
      [true, "cancelled"],
    ]);
    assert.equal((await scene.predictedOn()).length, 6);
  }));

fullSizeTest(
  { name: "a damaged result is downloaded from the other keeper" },
  () =>
    onStage("auto", async (stage) => {
      const pair = await pairTrainer(stage);
      const workers = await stage.workers(
        ["a", "b"].map((name) => ({ name, trainer: pair.trainer })),
      );
      const release = await pair.hold("centroid");
      const train = [
        "train",
        await stage.package(),
        ...pair.configs.centroid,
        "--output",
        stage.results,
      ];
      const jobId = await detachAndLeave(onLaptop(stage, ...train, "--detach"));
      await release();
      const folders = workers.map((worker) => runFolder(stage, worker, jobId));
      for (const folder of folders) await pathExists(join(folder, "verdict.json"), true);
      const original = folders.find((folder) => existsSync(join(folder, "run"))) ?? "";
      await Deno.writeFile(join(original, "output", "animal", "best.ckpt"), new Uint8Array(8));
      await lastLine(onLaptop(stage, "follow", jobId));
      assert.equal(
        await Deno.readTextFile(join(stage.results, "animal", "best.ckpt")),
        "weights\n",
      );
      await backgroundEnded(stage);
    }),
);

Deno.test("a prediction has its training repeated if the only copy of the model is damaged", () =>
  onStage("auto", async (stage) => {
    const demo = ["--runner", "demo"];
    const worker = await stage.worker("a", demo);
    const file = await stage.package(6);
    const train = onLaptop(stage, "train", file, ...demo, "--epochs", "1", "--output", "model");
    const trainingId = await jobIdOf(train);
    // A model that has been downloaded would be uploaded like any other.
    train.signal("SIGKILL");
    const folder = runFolder(stage, worker, trainingId);
    await pathExists(join(folder, "verdict.json"), true);
    await released(copyFolder(stage, trainingId, worker));
    const model = join(folder, "output", "best_model.json");
    await Deno.writeFile(model, (await Deno.readFile(model)).reverse());

    const after = ["--after", trainingId, "--output", stage.results];
    await lastLine(onLaptop(stage, "track", file, ...demo, ...after));
    assert.ok(existsSync(join(stage.results, "predictions.slp")));
    assert.equal((await cameHome(onLaptop(stage, "follow", trainingId))).resumed.run, 2);
  }));

for (const damaged of sampled(["original", "backup"], 2)) {
  Deno.test(`a prediction uses the other copy if the ${damaged} of its training's model is damaged`, () =>
    onStage("auto", async (stage) => {
      const demo = ["--runner", "demo"];
      const workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer: demo })));
      const file = await stage.package(6);
      const train = onLaptop(stage, "train", file, ...demo, "--epochs", "1", "--output", "model");
      const trainingId = await jobIdOf(train);
      train.signal("SIGKILL");
      for (const folder of workers.map((worker) => runFolder(stage, worker, trainingId))) {
        await pathExists(join(folder, "verdict.json"), true);
      }
      const folder = workers.map((worker) => runFolder(stage, worker, trainingId))
        .find((folder) => existsSync(join(folder, "run")) === (damaged === "original")) ?? "";
      const model = join(folder, "output", "best_model.json");
      await Deno.writeFile(model, (await Deno.readFile(model)).reverse());

      const after = ["--after", trainingId, "--output", stage.results];
      await lastLine(onLaptop(stage, "track", file, ...demo, ...after));
      assert.ok(existsSync(join(stage.results, "predictions.slp")));
    }));
}

fullSizeTest({
  name: "provenance describes a video's worker even if the other keeper serves its results",
}, () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, ["t1.mp4", "t2.mp4"], 1);
    const workers = await stage.workers(
      ["a", "b"].map((name) => ({ name, trainer: scene.trainer })),
    );
    await Deno.writeTextFile(scene.hold, "");
    const track = ["track", ...scene.videos, "--model", scene.model, "--output", stage.results];
    const jobId = await detachAndLeave(onLaptop(stage, ...track, "--detach"));
    await Deno.remove(scene.hold);
    const folders = workers.map((worker) => runFolder(stage, worker, `${jobId}t1`));
    for (const folder of folders) await pathExists(join(folder, "verdict.json"), true);
    const ranOn = folders.findIndex((folder) => existsSync(join(folder, "run")));
    const output = join(folders[ranOn] ?? "", "output");
    const result = (await namesIn(output)).find((name) => name.endsWith(".slp")) ?? assert.fail();
    const { size } = await Deno.stat(join(output, result));
    await Deno.writeFile(join(output, result), new Uint8Array(size));
    await lastLine(onLaptop(stage, "follow", jobId));
    const record = await trackingRecord(join(stage.results, "t1.predictions.slp"));
    assert.equal(record?.worker["worker_name"], ["a", "b"][ranOn]);
    await backgroundEnded(stage);
  }));

Deno.test("a batch whose only keeper has lost its folder is submitted again by follow", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, ["t1.mp4", "t2.mp4", "t3.mp4"], 40);
    const worker = await stage.worker("a", scene.trainer);
    const track = ["track", ...scene.videos, "--model", scene.model, "--output", "out"];
    const jobId = await detachAndLeave(
      onLaptop(stage, ...track, "--failover-after", "5", "--detach"),
    );
    killMachine(stage, worker);
    await worker.program.exited(HANG_MS);
    await Deno.remove(dirname(runFolder(stage, worker, "")), { recursive: true });
    await stage.worker("a", scene.trainer);
    assert.equal((await lastLine(onLaptop(stage, "follow", jobId)))["videos"], 3);
    await backgroundEnded(stage);
  }));

Deno.test("follow hands over a prediction that waits for a training and that the laptop had kept", () =>
  onStage("auto", async (stage) => {
    const worker = await stage.worker("a");
    const labels = await stage.package(400);
    const demo = ["--runner", "demo"];
    const train = onLaptop(
      stage,
      "train",
      labels,
      ...demo,
      "--epochs",
      "10000",
      "--output",
      "model",
    );
    const trainingId = await jobIdOf(train);
    await said(train, "epoch");
    await pathExists(join(copyFolder(stage, trainingId, worker), "inputs"), true);
    train.signal("SIGKILL");
    // A sparse file uses up the keeper's quota.
    const ballast = copyFolder(stage, "ballast", worker);
    await Deno.writeTextFile(ballast, "");
    await Deno.truncate(ballast, await freeBytes(stage.folder));
    const other = join(stage.folder, "other.pkg.slp");
    await noisyPackage(other, 100_000);
    const track = onLaptop(stage, "track", other, ...demo, "--after", trainingId, "--detach");
    const jobId = await detachAndLeave(track);
    assert.equal(track.lines.at(-1)?.["safe"], 0);
    const obstacle = async () => (await lastLine(onLaptop(stage, "why", jobId)))["start_error"];
    assert.match(String(await obstacle()), /No space to keep another/);

    await Deno.remove(ballast);
    const follow = onLaptop(stage, "follow", jobId);
    await pathExists(join(copyFolder(stage, jobId, worker), "inputs"), true);
    const isCleared = async () => await obstacle() === null || undefined;
    await eventually("`why` to drop the refusal", isCleared, HANG_MS);
    await lastLine(onLaptop(stage, "stop", trainingId));
    await lastLine(follow);
    await backgroundEnded(stage);
  }));

fullSizeTest(
  { name: "a video that is too large for every worker fails, wherever its model is" },
  () =>
    onStage("auto", async (stage) => {
      const demo = ["--runner", "demo"];
      const worker = await stage.worker("a", [...demo, "--inputs-max", "1MB"]);
      const file = await stage.package(6);
      const huge = join(stage.folder, "huge.pkg.slp");
      await Deno.copyFile(file, huge);
      await Deno.writeFile(huge, new Uint8Array(2_000_000), { append: true });
      const track = (...args: string[]) => onLaptop(stage, "track", file, huge, ...demo, ...args);
      const endsWithoutHuge = async (command: Program) => {
        const { stdout } = await endsWith(command, 1, HANG_MS);
        assert.match(stdout, /huge\.pkg\.slp.*too large for this worker/);
        const predicted = command.lines.filter(({ event }) => event === "predicted");
        assert.deepEqual(predicted.map(({ video }) => video), [file]);
        const jobId = await jobIdOf(command, "submitted");
        const journal = join(dirname(copyFolder(stage, "", worker)), "tasks", `${jobId}.jsonl`);
        assert.match(await Deno.readTextFile(journal), /too large for this worker/);
      };
      const train = onLaptop(stage, "train", file, ...demo, "--epochs", "1", "--output", "model");
      const trainingId = await jobIdOf(train);
      // A model that has been downloaded would be uploaded like any other.
      train.signal("SIGKILL");
      await endsWithoutHuge(track("--after", trainingId, "--output", "followed"));

      const detached = await lastLine(track("--after", trainingId, "--output", "away", "--detach"));
      const why = await lastLine(onLaptop(stage, "why", String(detached["job_id"])));
      assert.match(JSON.stringify(why["failures"]), /huge\.pkg\.slp.*too large for this worker/);
      await backgroundEnded(stage);

      await lastLine(onLaptop(stage, "follow", trainingId));
      await lastLine(onLaptop(stage, "models", "publish", "model", "--as", "flies-v1"));
      await endsWithoutHuge(track("--model", "flies-v1", "--output", "published"));
      // This computer starts the task itself, so it fails last.
      await endsWithoutHuge(track("--model", "model", "--output", "local"));
    }),
);
