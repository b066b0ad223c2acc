/** Tests that each program that computes requires its GPUs, and that its device is recognized. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { deviceIn } from "../../../lib/sleap/runner/job_device.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import type { Executables } from "../../../lib/sleap/runner/runner_command.ts";
import { stagesOf } from "../../../lib/sleap/runner/stage_command.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { EXECUTABLES, PATHS, SLEAP_NN } from "./runner_scene.ts";

Deno.test("the device is read from sleap-nn's output", () => {
  const lines = [
    "2026-01-31 14:25:01 | Training on cuda:0 accelerator",
    "14:25:01 | Loaded inference model | type=centroid | nodes=2 | device=cpu | batch_size=4",
    "Shards were predicted on cuda",
    "  trainer_accelerator: cpu",
  ];
  deepEqual(lines.map(deviceIn), ["cuda", "cpu", "cuda", undefined]);
});

/** Stand-ins, whose hardware is in the variable MACHINE: `mps`, or the number of CUDA devices. */
const PACKAGES = {
  "torch.py": `
import os
from types import SimpleNamespace as Module
machine = os.environ["MACHINE"]
def init():
    if machine in ("0", "mps"):
        raise RuntimeError("Found no NVIDIA driver\\non your system")
backends = Module(mps=Module(is_available=lambda: machine == "mps"))
cuda = Module(init=init, is_available=lambda: True, device_count=lambda: int(machine))
`,
  "sleap_nn/cli.py": "def cli(): print('computed')",
  "sleap_nn/inference/predictor.py": "def apply_tracking(): pass",
  "sleap_nn/inference/tracking.py": "def apply_tracking(): pass",
};
const TRACK = { kind: "track", run_name: "a", runner: "sleap-nn", package: "a.h5", models: ["m"] };
const TRACKED = { ...TRACK, options: { tracking: true } };
const ONE = { gpuUuids: ["GPU-a"] };
const NO_DRIVER = /\nRuntimeError: PyTorch cannot use the job's GPU: Found no NVIDIA driver on/;
const COMPUTED = /^((Scoring pose by pose:|\[patch_skipped\]) .*\n)*computed\n$/;
const configured = (data: string) => ({ ...SLEAP_NN, config_content: `data_config: { ${data} }` });

const runs: [string, JobSpec, Partial<Executables>, machine: string, RegExp][] = [
  ["a training without a driver", SLEAP_NN, ONE, "0", NO_DRIVER],
  ["a prediction without a driver", TRACK, ONE, "0", NO_DRIVER],
  ["tracking without a driver", TRACKED, ONE, "0", NO_DRIVER],
  ["a shard without a driver", { ...TRACK, shards: 2, shard: 0 }, ONE, "0", NO_DRIVER],
  ["--gpu-memory without a driver", TRACK, { hasUnlistedGpu: true }, "0", NO_DRIVER],
  ["one GPU of two", { ...SLEAP_NN, gpus: 2 }, { gpuUuids: ["a", "b"] }, "1", /finds 1 of 2/],
  ["a working GPU", TRACK, ONE, "1", COMPUTED],
  ["Apple's GPU", TRACK, { hasUnlistedGpu: true }, "mps", COMPUTED],
  ["a worker without a GPU", SLEAP_NN, { hidesGpus: true }, "0", COMPUTED],
  ["tracking existing predictions", { ...TRACKED, models: [] }, ONE, "0", COMPUTED],
  // The stand-in lacks what these two fixes patch.
  ["colour", configured("preprocessing: { ensure_rgb: true }"), ONE, "1", /lack .* grey pictures/],
  ["empty frames", configured("use_negative_frames: true"), ONE, "1", /lack .* marked as empty/],
];
for (const [what, spec, given, machine, wanted] of runs) {
  Deno.test(
    `required GPUs: ${what}`,
    { ignore: lacks("python") },
    () =>
      withFolder(async (folder) => {
        await Deno.mkdir(join(folder, "sleap_nn/inference"), { recursive: true });
        const job = runnerJobOf(spec);
        const texts = job.texts.map(({ name, text }) => [name, text] as const);
        for (const [name, text] of [...Object.entries(PACKAGES), ...texts]) {
          await Deno.writeTextFile(join(folder, name), text);
        }
        const programs = { "sleap-nn": { path: "sleap-nn", python: "python3", version: "0.3.5" } };
        const executables = { ...EXECUTABLES, programs, ...given };
        const [stage] = stagesOf(job, { ...PATHS, texts: folder }, executables);
        const { success, stdout, stderr } = await new Deno.Command("python3", {
          args: [...stage?.command.args ?? []],
          env: {
            ...stage?.command.environment.set,
            ...PYTHON_SOURCES,
            PYTHONPATH: folder,
            MACHINE: machine,
          },
        }).output();
        match(new TextDecoder().decode(success ? stdout : stderr), wanted);
        equal(success, wanted === COMPUTED);
      }),
  );
}
