/** Checks with a real sleap-nn, in the default sandbox, which weights a training loads and keeps. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { createServer } from "node:net";
import { basename, join } from "node:path";
import { z } from "zod";
import { EXIT } from "../../../../lib/cli/terminal/exit_code.ts";
import { lacks } from "../../../requirements.ts";
import { IS_FULL } from "../../../support/test_size.ts";
import { LONG_HANG_MS } from "../harness/condition.ts";
import { configFor } from "../harness/models.ts";
import { SleapNnLab } from "../harness/sleap_nn_lab.ts";

Deno.env.set("OMP_NUM_THREADS", "1");

const PRINT_EPOCHS = "import sys, torch; " +
  "print([torch.load(path, weights_only=False)['epoch'] for path in sys.argv[1:]])";
/** Adds what sleap-nn saves without our hook, and what its earliest versions saved. Edges have a nested type. */
const SAVE_SETTINGS = `import os, sys, torch
from omegaconf import OmegaConf
from sleap_nn.config.model_config import PAFConfig
from sleap_nn.config.training_job_config import verify_training_cfg
path = sys.argv[1]
config = verify_training_cfg(OmegaConf.load(os.path.dirname(path) + "/training_config.yaml"))
checkpoint = torch.load(path)
checkpoint["lr_schedulers"][0]["min_lrs"] = [config.trainer_config.lr_scheduler.reduce_lr_on_plateau.min_lr]
checkpoint["config"] = OmegaConf.structured(PAFConfig(edges=[["head", "tail"]]))
torch.save(checkpoint, path)`;
const CONVNEXT = `data_config: { preprocessing: { ensure_rgb: true } }
model_config:
  backbone_config: { convnext: { pre_trained_weights: ConvNeXt_Tiny_Weights, output_stride: 4 } }
  head_configs: { single_instance: { confmaps: { sigma: 2.5, output_stride: 4 } } }
trainer_config: { min_train_steps_per_epoch: 1, train_steps_per_epoch: 1, max_epochs: 1 }
`;

Deno.test("sleap-nn: best.ckpt is the best of several, and predicts even with saved settings", {
  ignore: lacks("sleap-nn"),
}, async () => {
  await using lab = await SleapNnLab.open();
  await lab.addWorkers("gpu");
  const { config, labels } = await lab.training("single_instance");
  const text = configFor("single_instance", { epochs: 3, steps: 10 });
  // sleap-nn would save this list as an object, which neither its evaluation nor the download accepts.
  const schedule = "  lr_scheduler: { reduce_lr_on_plateau: { min_lr: [1.0e-8] } }\n";
  await Deno.writeTextFile(
    config,
    `${text}  seed: 1\n  model_ckpt: { save_top_k: 3 }\n${schedule}`,
  );
  await lab.remote("train", labels, "--config", config, "--output", "out", "--run-name", "kept");
  const [log = ""] = readdirSync(lab.path("out"), { recursive: true, encoding: "utf8" })
    .filter((path) => basename(path) === "training_log.csv");
  const [header = [], ...rows] = (await Deno.readTextFile(lab.path("out", log))).trim().split("\n")
    .map((line) => line.split(","));
  const column = header.findIndex((name) => /^val[/_]loss$/.test(name));
  const losses = rows.slice(-3).map((row) => Number(row[column]));
  const bestEpoch = losses.indexOf(Math.min(...losses));
  ok(bestEpoch > 0, `Lightning itself names the first epoch best.ckpt: ${losses}`);
  const files = ["best", "best-v1", "best-v2"].map((name) =>
    join("out", log, "..", `${name}.ckpt`)
  );
  const epochs = z.array(z.int()).parse(
    JSON.parse(await lab.runPython("-c", PRINT_EPOCHS, ...files)),
  );
  equal(epochs[0], bestEpoch);
  deepEqual(epochs.toSorted(), [0, 1, 2]);

  const [best = ""] = files;
  await lab.runPython("-c", SAVE_SETTINGS, best);
  const model = join(best, "..");
  await lab.remote("track", "animals.mp4", "--model", model, "--frames", "0-3");
  const publishing = lab.lab.start(["models", "publish", model, "--as", "kept"]);
  equal((await publishing.exited(LONG_HANG_MS)).code, EXIT.usage);
  match(publishing.text.stderr, /would import "omegaconf/);
  const manual = await Deno.readTextFile(
    new URL("../../../../docs/training.md", import.meta.url),
  );
  const [, snippet = ""] = /```python\n(import torch[^`]+)```/.exec(manual) ?? [];
  await lab.runPython("-c", snippet.replaceAll("best.ckpt", best));
  await lab.remote("models", "publish", model, "--as", "kept");
});

Deno.test("sleap-nn: the error names missing pretrained weights, and a folder that works", {
  ignore: lacks("sleap-nn"),
}, async () => {
  await using lab = await SleapNnLab.open();
  // A proxy that hangs up keeps the worker off the internet.
  await using proxy = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  const { port } = z.object({ port: z.int() }).parse(proxy.address());
  const worker = lab.lab.start(
    ["worker", "--json", "--gpu-memory=0", "--drain-timeout=0", "--untried"]
      .concat("--runner", "sleap-nn", "--sleap-nn", lab.sleapNn),
    { HOME: lab.path("home"), https_proxy: `http://127.0.0.1:${port}`, OMP_NUM_THREADS: "1" },
  );
  await worker.line(({ event }) => event === "ready", "its ready line", LONG_HANG_MS);
  await Deno.writeTextFile(lab.path("convnext.yaml"), CONVNEXT);
  const run = async (...args: string[]) => {
    const program = lab.lab.start(args);
    const { success } = await program.exited(LONG_HANG_MS);
    return { success, lastLine: program.text.stderr.trim().split("\n").at(-1) ?? "" };
  };
  const train = ["train", "one.pkg.slp", "--config", "convnext.yaml"];
  const { lastLine } = await run(...train);
  const [, name = "", folder = ""] =
    /https:\S+\/(convnext_tiny-\w+\.pth) .* put it in (\S+) on the worker/.exec(lastLine) ?? [];
  equal(folder, lab.path("home", ".cache", "torch", "hub", "checkpoints"), lastLine);
  // This network has 28 million weights.
  if (!IS_FULL) return;

  // sleap-nn accepts weights for any subset of the layers.
  await Deno.mkdir(folder, { recursive: true });
  await lab.runPython("-c", "import sys, torch; torch.save({}, sys.argv[1])", join(folder, name));
  const trained = await run(...train);
  ok(trained.success, trained.lastLine);

  await Deno.remove(join(folder, name));
  const tracked = await run("track", "animals.mp4", "--model", "latest");
  ok(tracked.lastLine.includes(name) && tracked.lastLine.includes(folder), tracked.lastLine);
});
