/** Tests planning an installation from a stand-in for `nvidia-smi`. */

import { equal, match, throws } from "node:assert/strict";
import { join } from "node:path";
import { errorMessage } from "../../../lib/base/error_message.ts";
import {
  describeTrainerPlan,
  planTrainer,
  type TrainerRequest,
  wheelSystem,
} from "../../../lib/worker/install/trainer_plan.ts";
import { withFolder } from "../../support/condition.ts";

const MIXED = `case "$*" in
*compute_cap*) echo "0, 580.95, 6.1, GTX 1080"; echo "1, 580.95, 8.9, RTX 4090" ;;
*memory.total*) echo "0, GPU-old, 580.95, 8000, 0, 8000, 0, GTX 1080"
  echo "1, GPU-new, 580.95, 24000, 0, 24000, 0, RTX 4090" ;;
esac`;
const NO_FIELD = `case "$*" in *compute_cap*) echo "not a valid field"; exit 2 ;; esac; ${MIXED}`;
const BROKEN = "echo 'Driver/library version mismatch'; exit 18";

const cases: [what: string, smi: string, TrainerRequest, wanted: RegExp, visible?: string][] = [
  ["all GPUs", MIXED, {}, /cu126 build for GTX 1080 and RTX 4090 with driver 580.95 .* GPU-new$/],
  ["--gpu", MIXED, { gpus: [1] }, /^sleap-nn 0.3.5 .*cu132 build for RTX 4090 .*about 8.0 GB/],
  ["CUDA_VISIBLE_DEVICES", MIXED, {}, /cu126 build for GTX 1080 with .* GPU-old$/, "0"],
  ["hidden GPUs", MIXED, {}, /cpu build for training without a GPU .* undefined$/, ""],
  ["a missing GPU", MIXED, { gpus: [2] }, /^Cannot find GPU 2/],
  ["no GPU", "exit 6", {}, /cpu build .*2.5 GB on disk, or 8.0 GB without/],
  ["an old driver", NO_FIELD, {}, /^Cannot read the GPUs' compute capability.*--build/],
  ["a named build", NO_FIELD, { build: "cu128" }, /cu128 build \(about .* GPU-new$/],
  ["a broken driver", BROKEN, {}, /^The NVIDIA driver cannot list its GPUs.*--build cpu/],
  ["a broken driver and the CPU", BROKEN, { build: "cpu" }, /cpu build .* undefined$/],
  ["another system's build", MIXED, { build: "mps" }, /^PyTorch has no mps build/],
  ["a version that is a package", MIXED, { version: "0.3.5 evil" }, /^Cannot install sleap-nn/],
  ["a version that is too old", MIXED, { version: "0.3.4" }, /Give 0.3.5 or a later release/],
];
Deno.test("trainer plan: Apple Silicon needs macOS 14, whose kernel is Darwin 23", () => {
  const mac = { os: "darwin", arch: "aarch64" };
  throws(() => wheelSystem({ ...mac, release: "22.6.0" }), /PyTorch needs macOS 14 or newer/);
  equal(wheelSystem({ ...mac, release: "23.0.0" }), "darwin-aarch64");
  equal(wheelSystem({ os: "linux", arch: "aarch64", release: "6.1.0" }), "linux-aarch64");
});

for (const [what, smi, request, wanted, visible] of cases) {
  Deno.test(`trainer plan: ${what}`, {
    ignore: Deno.build.os !== "linux" || Deno.build.arch !== "x86_64",
  }, () =>
    withFolder(async (folder) => {
      await Deno.writeTextFile(join(folder, "nvidia-smi"), `#!/bin/sh\n${smi}\n`, { mode: 0o755 });
      const env = (name: string) => name === "CUDA_VISIBLE_DEVICES" ? visible : undefined;
      const options = { env, libraries: [join(folder, "none")], smiFolders: [folder] };
      const text = await planTrainer(request, options)
        .then((plan) => `${describeTrainerPlan(plan)} ${plan.testGpu}`, errorMessage);
      match(text, wanted);
    }));
}
