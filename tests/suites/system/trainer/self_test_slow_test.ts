/** Runs the self-test with the real sleap-nn, also after changes that a later sleap-io could make. */

import { deepEqual, match } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../../lib/base/log.ts";
import { openSandbox } from "../../../../lib/cli/option/sandbox_option.ts";
import { selfCommand } from "../../../../lib/os/self_command.ts";
import { Config } from "../../../../lib/settings/config.ts";
import { sleapNn } from "../../../../lib/sleap/runner/sleap_nn.ts";
import { type TrialResult, tryTrainer } from "../../../../lib/worker/trainer/trainer_trial.ts";
import { installedPackage } from "../../../../lib/worker/trainer/trainer_version.ts";
import { lacks } from "../../../requirements.ts";
import { withFolder } from "../../../support/condition.ts";
import { fullSizeTest } from "../../../support/test_size.ts";
import { layerEnvironment } from "../harness/paced_sleap_nn.ts";

const SLEAP_NN = Deno.env.get("SLEAP_NN") ?? "";
const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const options = { ignore: lacks("sleap-nn", "sleap-io") };

// More threads are slower on shared cores.
Deno.env.set("OMP_NUM_THREADS", "1");

async function selfTest(folder: string, python: string, isSandboxed = false): Promise<TrialResult> {
  const context = { env: (name: string) => Deno.env.get(name), log: SILENT_LOG };
  const places = { self: [], commands: undefined, secrets: { folders: [], files: [] } };
  const trainer = { path: SLEAP_NN, python, ...await installedPackage(SLEAP_NN, "sleap-nn") };
  if (sleapNn.trial === undefined) throw new Error("The sleap-nn runner has no self-test");
  return await tryTrainer({
    sandbox: isSandboxed
      ? (await openSandbox(new Config([]), { ...context, runners: [] }, places)).sandbox
      : undefined,
    runner: sleapNn,
    spec: sleapNn.trial,
    folder: join(folder, "trial"),
    executables: { programs: { "sleap-nn": trainer }, hidesGpus: true, self: selfCommand() },
    hasGpu: false,
    ended: new AbortController().signal,
  });
}

/** Returns the result in an environment whose Python runs `change` at its start. */
function selfTestAfter(change: string): Promise<string> {
  return withFolder(async (folder) => {
    const { python, packages } = await layerEnvironment(join(folder, "venv"), PYTHON);
    await Deno.writeTextFile(join(packages, "change.py"), change);
    await Deno.writeTextFile(join(packages, "change.pth"), "import change");
    return JSON.stringify(await selfTest(folder, python));
  });
}

// In the short form, the next test checks this too, and the strict CUDA device does so in the sandbox.
fullSizeTest(
  { name: "self-test: all patches fit the tested packages", ...options },
  () =>
    withFolder(async (folder) => {
      deepEqual(await selfTest(folder, PYTHON, true), { state: "works", device: "cpu" });
    }),
);

Deno.test("self-test: rounding like a GPU's turns no shortcut off", options, async () => {
  // Four times the error of TF32, and another one in each call.
  const result = await selfTestAfter(`
import os
if "SLEAP_RTC_PYTHON_PACKAGE" in os.environ:
    import numpy, torch
    plain = torch.nn.Conv2d.forward
    def forward(layer, x):
        return plain(layer, x * x.new_tensor(numpy.random.default_rng().uniform(0.998, 1.002, x.shape)))
    torch.nn.Conv2d.forward = forward
`);
  deepEqual(JSON.parse(result), { state: "works", device: "cpu" });
});

fullSizeTest({
  name: "self-test: a video reader without the patched method is an error",
  ...options,
}, async () => {
  const result = await selfTestAfter(`
from sleap_io.io.video_reading import MediaVideo, VideoBackend
del MediaVideo._read_frames, VideoBackend._read_frames
`);
  match(result, /"lastError":"AttributeError: .*_read_frames.* \(in a prediction\)"/);
});
