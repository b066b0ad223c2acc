/** Tests that a training requires its GPUs, and that the device of any job is recognized. */

import { deepEqual, match } from "node:assert/strict";
import { deviceIn } from "../../../lib/sleap/runner/job_device.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { pythonWith } from "../../worker/trainer/python_stand_in.ts";
import { checkRun, type DeviceRun, NO_DRIVER, ONE_GPU, TORCH_DEVICES } from "./device_scene.ts";
import { SLEAP_NN } from "./runner_scene.ts";

Deno.test("the device is read from sleap-nn's output", () => {
  const lines = [
    "2026-01-31 14:25:01 | Training on cuda:0 accelerator",
    "14:25:01 | Loaded inference model | type=centroid | nodes=2 | device=cpu | batch_size=4",
    "Shards were predicted on cuda",
    "Reusing the loaded model on mps",
    "  trainer_accelerator: cpu",
  ];
  deepEqual(lines.map(deviceIn), ["cuda", "cpu", "cuda", "mps", undefined]);
});

const PACKAGES = {
  "torch.py": TORCH_DEVICES,
  "sleap_nn/__init__.py": '__version__ = "0.3.5"',
  "sleap_nn/cli.py": "def cli(): print('computed')",
};
const configured = (data: string) => ({ ...SLEAP_NN, config_content: `data_config: { ${data} }` });

const runs: DeviceRun[] = [
  ["no driver", SLEAP_NN, ONE_GPU, "0", NO_DRIVER],
  ["one GPU of two", { ...SLEAP_NN, gpus: 2 }, { gpuUuids: ["a", "b"] }, "1", /finds 1 of 2/],
  ["--gpu-memory without a driver", SLEAP_NN, { hasUnlistedGpu: true }, "0", NO_DRIVER],
  ["Apple's GPU", SLEAP_NN, { hasUnlistedGpu: true }, "mps"],
  ["a worker without a GPU", SLEAP_NN, { hidesGpus: true }, "0"],
  // The stand-in lacks what these two fixes patch.
  [
    "colour",
    configured("preprocessing: { ensure_rgb: true }"),
    ONE_GPU,
    "1",
    /lack .* grey pictures/,
  ],
  [
    "empty frames",
    configured("use_negative_frames: true"),
    ONE_GPU,
    "1",
    /lack .* marked as empty/,
  ],
];
for (const run of runs) {
  const [what, , , , error] = run;
  Deno.test(`a training's GPUs: ${what}`, {
    ignore: lacks("python") || Deno.build.os === "windows",
  }, () =>
    withFolder(async (folder) => {
      const { python } = await pythonWith(folder, PACKAGES);
      const printed = await checkRun(folder, python, run);
      if (error === undefined) match(printed, /^(\[patch_skipped\] .*\n)*computed\n$/);
    }));
}
