/** Trains and tracks with the real sleap-nn on the CPU, and compares with sleap-nn run directly. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Program } from "../../../lib/demo/lab/program.ts";
import { isPreview, liveModelSchema } from "../../../lib/protocol/job/live_folder.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { lacks } from "../../requirements.ts";
import { LONG_HANG_MS } from "./harness/condition.ts";
import { configFor } from "./harness/models.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { trained } from "./harness/training_outcome.ts";

const SLEAP_NN = Deno.env.get("SLEAP_NN") ?? "";
const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const COMPARE = fileURLToPath(new URL("../../python/compare_results.py", import.meta.url));
const CONFIG = `${configFor("bottomup", { epochs: 3, steps: 40 })}  seed: 1
  visualize_preds_during_training: true
data_config: { use_augmentations_train: false }
`;

// A seeded training is reproducible only on the same device with the same number of threads.
Deno.env.set("OMP_NUM_THREADS", "1");
Deno.env.set("CUDA_VISIBLE_DEVICES", "");

/** sleap-nn's own log has each training loss in the next row, and lacks the last. */
async function assertLosses(stdout: string, log: string): Promise<void> {
  const rows = (await Deno.readTextFile(log)).trim().split("\n").slice(1)
    .map((row) => row.split(",").map(Number));
  const epochs = stdout.trim().split("\n").map((line) => JSON.parse(line))
    .filter(({ event }) => event === "epoch");
  const last = epochs.at(-1).train_loss;
  ok(last > 0 && last !== rows[2]?.[1]);
  deepEqual(
    epochs.map(({ epoch, train_loss, val_loss }) => [epoch, train_loss, val_loss]),
    [0, 1, 2].map((epoch) => [epoch, rows[epoch + 1]?.[1] ?? last, rows[epoch]?.[2]]),
  );
}

async function assertLive(folder: string): Promise<void> {
  const model = liveModelSchema.parse(JSON.parse(await Deno.readTextFile(join(folder, "1.json"))));
  deepEqual([model.previews, model.batches.at(-1)?.epoch], [[0, 1, 2], 2]);
  equal(model.batches.at(-1)?.batch, 39);
  for (const name of ["1.train.0000.png", "1.validation.0002.png"]) {
    ok(isPreview(await Deno.readFile(join(folder, name))), name);
  }
}

Deno.test("e2e: train and track give the same results as sleap-nn run directly", {
  ignore: lacks("sleap-nn", "sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    // The stage stops leftover processes whose environment names its folder.
    const env = { TMPDIR: stage.folder };
    const run = (bin: string, ...args: string[]) =>
      endsWith(new Program({ bin, args, env, cwd: stage.folder }), 0, LONG_HANG_MS);
    const labels = "flies.pkg.slp";
    const video = "flies.mp4";
    for (const name of [labels, video]) {
      await Deno.copyFile(fixture(name), join(stage.folder, name));
    }
    await Deno.writeTextFile(join(stage.folder, "config.yaml"), CONFIG);

    const trainer = ["--runner", "sleap-nn", "--sleap-nn", SLEAP_NN, "--untried"];
    await stage.workers([{ name: "cpu", trainer, gpuMemoryMb: 0 }]);
    const training = await endsWith(stage.train(labels, ["--config=config.yaml"]), 0, LONG_HANG_MS);
    const job = trained(training);
    const checkpoint = job.files.find(({ path }) => path.endsWith("best.ckpt"));
    ok(checkpoint, "The results have no best.ckpt");
    const model = dirname(join(job.folder, checkpoint.path));
    await assertLive(join(stage.folder, "home", "workers", job.worker, "jobs", job.id, "live"));
    await assertLosses(training.stdout, join(model, "training_log.csv"));
    const track = ["track", video, "--model", model, "--tracking", "--output", "tracks"];
    await endsWith(stage.lab.start(track), 0, LONG_HANG_MS);

    await run(
      SLEAP_NN,
      ...["train", "--config-name", "config", "--config-dir", "."],
      `++data_config.train_labels_path=[${labels}]`,
      ...["save_ckpt=true", "ckpt_dir=.", "run_name=direct"].map((it) => `++trainer_config.${it}`),
    );
    await run(SLEAP_NN, "predict", "-i", video, "-m", "direct", "--tracking", "-o", "direct.slp");

    const results = [
      model,
      "tracks/predictions.slp",
      "direct",
      "direct.slp",
      JSON.stringify(job.metrics),
    ];
    equal((await run(PYTHON, COMPARE, ...results)).stdout, "3 epochs, 8 frames, 2 tracks\n");
  }));
