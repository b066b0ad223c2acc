/** Tests a published model with real processes. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { readProvenance } from "../../../lib/results/provenance.ts";
import { HANG_MS } from "./harness/condition.ts";
import { copyFolder, onLaptop, pathExists, said } from "./harness/failover_scene.ts";
import { predictedPoints } from "./harness/predicted_points.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const modelSchema = z.object({
  id: z.string(),
  name: z.string(),
  labelled_frames: z.number(),
  published: z.object({ copies: z.number(), state: z.string() }),
});

Deno.test("e2e: a colleague uses a published model, which outlives a worker, until it is withdrawn", () =>
  onStage("auto", async (stage) => {
    const at = (...names: string[]) => join(stage.folder, ...names);
    // A worker with a time limit keeps no models.
    const [, first, second] = await stage.workers([
      { name: "brief", trainer: ["--runner", "demo", "--time-limit", "1h"] },
      { name: "a" },
      {
        name: "b",
      },
    ]);
    assert.ok(first && second);
    const person = (env: Record<string, string>) => (code: number, line: string) =>
      endsWith(stage.lab.start(line.split(" "), env), code, HANG_MS);
    const owner = person({});
    const { invite } = z.object({ invite: z.string() })
      .parse(JSON.parse((await owner(0, "invite --for bob --role user --json")).stdout));
    const bob = person({ SLEAP_RTC_INVITE: invite, SLEAP_RTC_HOME: at("bob") });
    const file = await stage.package(6);
    for (const name of ["a.pkg.slp", "b.pkg.slp"]) await Deno.copyFile(file, at(name));

    await owner(0, "train a.pkg.slp --runner demo --epochs 2");
    const direct = await owner(0, "track a.pkg.slp --runner demo --model latest --output direct");
    assert.match(direct.stderr, /latest is the demo model/);
    // Publishing needs only the folder, and no record of its job.
    await Deno.remove(at("home", "jobs"), { recursive: true });
    const { stdout } = await owner(0, "models publish latest --as animal-v1 --json");
    const { model } = z.object({ model: modelSchema }).parse(JSON.parse(stdout));
    assert.deepEqual([model.labelled_frames, model.published], [6, {
      copies: 2,
      state: "available",
    }]);
    await Deno.remove(at("models"), { recursive: true });

    await Deno.mkdir(at("other"));
    await Deno.writeTextFile(at("other", "best_model.json"), "{}");
    const [single, taken, refused, jobs] = await Promise.all([
      bob(0, "track a.pkg.slp --runner demo --model animal-v1 --worker brief --output single"),
      bob(2, "models publish other --as animal-v1"),
      bob(6, "models withdraw animal-v1"),
      owner(0, "jobs --json"),
      owner(0, "clean"),
      bob(0, "models get animal-v1"),
    ]);
    assert.match(single.stderr, /Model animal-v1 \(demo\), published by/);
    assert.match(taken.stderr, /belongs to another model/);
    assert.doesNotMatch(taken.stderr, /Uploading/);
    assert.match(refused.stderr, /the room's owner can withdraw/);
    assert.ok(!jobs.stdout.includes(`"job_id":"${model.id}"`), jobs.stdout);
    const expected = await predictedPoints(at("direct", "predictions.slp"));
    assert.deepEqual(await predictedPoints(at("single", "predictions.slp")), expected);
    assert.equal(
      (await readProvenance(at("single", "provenance.json")))?.request.model_name,
      "animal-v1",
    );

    const [again] = await Promise.all([
      bob(0, "models publish models/animal-v1 --as animal-v1 --json"),
      bob(0, "models get animal-v1"),
      bob(2, "models get animal-v1 --output other"),
    ]);
    assert.ok(again.stdout.includes(model.id), "the download has the published files");
    assert.equal(await Deno.readTextFile(at("other", "best_model.json")), "{}");
    await Deno.remove(at("models"), { recursive: true });

    // One keeper is lost for good, and the other restarts.
    await Promise.all([first.program.end(), second.program.end()]);
    await stage.lab.addWorkers([{ name: "b", gpuMemoryMb: 1_000 }]);
    await stage.lab.listed(
      stage.lab.workers.filter((worker) => worker !== first && worker !== second),
      HANG_MS,
      new AbortController().signal,
      { mayServerAnswer: false },
    );
    await bob(0, "track a.pkg.slp b.pkg.slp --runner demo --model animal-v1 --output batch");
    assert.match((await bob(0, "models")).stdout, /^animal-v1 .* demo +6 .* on 1 worker/m);

    // Its last keeper is drained: first beside a worker that cannot store models, then beside one that can.
    const [status, alone] = await Promise.all([bob(0, "status"), owner(0, "drain --name b")]);
    assert.match(status.stdout, /^Copies +only b has the model animal-v1/m);
    assert.match(alone.stdout, /No worker that stays has a copy of the model animal-v1/);
    await stage.lab.addWorkers([{ name: "c", gpuMemoryMb: 1_000 }]);
    const heir = stage.lab.workers.at(-1);
    await pathExists(join(copyFolder(stage, model.id, heir), "inputs"), true);
    const { stdout: drained } = await owner(0, "drain --name b --json");
    assert.deepEqual(JSON.parse(drained).handover, { is_copying: false, only_here: [] });

    await owner(0, "models withdraw animal-v1");
    const [gone, listed] = await Promise.all([
      bob(3, "track a.pkg.slp --runner demo --model animal-v1"),
      bob(0, "models"),
      bob(2, "models publish other --as animal-v1"),
    ]);
    assert.doesNotMatch(listed.stdout, /animal-v1/);
    assert.match(gone.stderr, /animal-v1 was withdrawn/);
    const inputs = join(copyFolder(stage, model.id, second), "inputs");
    await pathExists(inputs, false);
  }));

Deno.test("e2e: a laptop finds its published model on a worker that has joined since it submitted", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, ["flies.mp4"], 1);
    const trainer = [...scene.trainer, "--untried"];
    const first = await stage.worker("a", trainer);
    const publishing = onLaptop(stage, "models", "publish", scene.model, "--as", "mice");
    const { model } = z.object({ model: modelSchema.pick({ id: true }) })
      .parse(JSON.parse((await endsWith(publishing, 0)).stdout));
    await Deno.writeTextFile(scene.hold, "");
    const options = ["--model", "mice", "--failover-after", "3", "--output", stage.results];
    const track = onLaptop(stage, "track", ...scene.videos, ...options);
    const jobId = String((await said(track, "started"))["job_id"]);

    // While the laptop sleeps, its worker loses the job, passes the model on, and leaves.
    track.signal("SIGSTOP");
    await first.program.end();
    const home = join(stage.folder, "home", "workers", first.peerId);
    for (const path of ["jobs", join("copies", jobId), join("tasks", `${jobId}.jsonl`)]) {
      await Deno.remove(join(home, path), { recursive: true });
    }
    await Deno.remove(scene.hold);
    await stage.lab.addWorkers(["a", "b"].map((name) => ({ name, gpuMemoryMb: 1_000, trainer })));
    const [restarted, heir] = stage.lab.workers.slice(-2);
    assert.ok(restarted && heir);
    await pathExists(join(copyFolder(stage, model.id, heir), "inputs"), true);
    restarted.program.signal("SIGTERM");
    await restarted.program.exited(HANG_MS);
    track.signal("SIGCONT");
    await endsWith(track, 0);
    await pathExists(join(stage.results, "predictions.slp"), true);
  }));
