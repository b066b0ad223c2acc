/** Tests that each kind of prediction requires its GPUs, and that tracking alone does not. */

import { globSync } from "node:fs";
import { join } from "node:path";
import { lacks } from "../../requirements.ts";
import {
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "../../suites/system/harness/paced_sleap_nn.ts";
import { withFolder } from "../../support/condition.ts";
import { checkRun, type DeviceRun, NO_DRIVER, ONE_GPU, TORCH_DEVICES } from "./device_scene.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "../../suites/system/harness/animals.py");

const TRACK = {
  kind: "track",
  run_name: "a",
  runner: "sleap-nn",
  package: "clip1.mp4",
  models: ["paced-model"],
};
const TRACKED = { ...TRACK, options: { tracking: true } };

const runs: DeviceRun[] = [
  ["a short video without a driver", { ...TRACK, frames: "0-9" }, ONE_GPU, "0", NO_DRIVER],
  ["a followed video without a driver", TRACKED, ONE_GPU, "0", NO_DRIVER],
  ["a shard without a driver", { ...TRACK, shards: 2, shard: 0 }, ONE_GPU, "0", NO_DRIVER],
  ["a working GPU", TRACK, ONE_GPU, "1"],
  ["existing predictions", { ...TRACKED, package: "a.slp", models: [] }, ONE_GPU, "0"],
];

Deno.test(
  "a prediction's GPUs",
  { ignore: lacks("sleap-io") },
  (test) =>
    withFolder(async (folder) => {
      const program = await installPacedSleapNn(folder, PYTHON);
      await pythonOutput(PYTHON, ANIMALS, "clips", folder, "1", "1000");
      const model = await pacedModel(folder, 1e9);
      const inputs = ["--data_path", join(folder, "clip1.mp4"), "--model_paths", model];
      await pythonOutput(program, "predict", ...inputs, "-o", join(folder, "a.slp"));
      const [torch = ""] = globSync(join(program, "../../lib/*/site-packages/torch.py"));
      await Deno.writeTextFile(torch, TORCH_DEVICES, { append: true });
      for (const run of runs) {
        await test.step(run[0], async () => {
          await checkRun(folder, join(program, "..", "python"), run);
        });
      }
    }),
);
