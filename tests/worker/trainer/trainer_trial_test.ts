/**
 * Tests the trainer self-test with shell scripts: what counts as working, and how failures are
 * explained.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  writePredictions,
  writeSamplePackage,
} from "../../../lib/sleap/labels/sample/label_writer.ts";
import { runnerCalled } from "../../../lib/sleap/runner/registry.ts";
import { Sandbox } from "../../../lib/worker/trainer/sandbox.ts";
import { tryTrainer } from "../../../lib/worker/trainer/trainer_trial.ts";
import { lacks } from "../../requirements.ts";
import { until, withFolder } from "../../support/condition.ts";
import { PROBE_FILES, pythonWith } from "./python_stand_in.ts";

const FINDS_OUTPUT = `for word in "$@"; do case "$word" in
    ++trainer_config.ckpt_dir=*) output=\${word#*=} ;; esac; done`;
const SAVES = `${FINDS_OUTPUT}; mkdir "$output/trial"; echo weights > "$output/trial/best.ckpt"`;
const NO_KERNEL = "torch.AcceleratorError: CUDA error: no kernel image is available for execution";

const trainers: [what: string, script: string, hasGpu: boolean, wanted: RegExp][] = [
  ["it names its device", "echo 'Training on cuda:0 accelerator' >&2", true, /^works cuda:0$/],
  ["it does not name its device", "echo well", true, /^works undefined$/],
  ["no GPU is offered", "echo 'Training on cpu accelerator'", false, /^works cpu$/],
  ["it fails after saving a model", `${SAVES}; exit 1`, false, /^works undefined$/],
  [
    "its PyTorch does not see the GPU",
    "echo 'Training on cpu accelerator'",
    true,
    /^fails PyTorch cannot find the GPU .*sleap-rtc trainer install/,
  ],
  [
    "its PyTorch has no kernels for the GPU",
    `echo '${NO_KERNEL}' >&2; echo 'Compile with TORCH_USE_CUDA_DSA' >&2; exit 1`,
    true,
    /^fails no kernel image .* for execution: this PyTorch build does not support the GPU/,
  ],
  [
    "its error may be the self-test's fault",
    "echo 'Input config:'; echo 'ValueError: unknown key sigma' >&2; exit 1",
    true,
    /^works undefined, ValueError: unknown key sigma$/,
  ],
  [
    "a wrapper lacks the shell function `module`",
    "no_such_module load sleap; exec no_such_sleap_nn",
    false,
    /^fails .*no_such_sleap_nn.* not found: sleap-nn does not start; .*worker\.pass_variables/,
  ],
  [
    "it fails before its start-up output",
    "echo 'OSError: [WinError 10106] The service provider could not be loaded' >&2; exit 1",
    false,
    /^fails OSError: \[WinError 10106\].*: sleap-nn does not start/,
  ],
  [
    "others have filled the GPU",
    "echo 'RuntimeError: CUDA error: out of memory' >&2; exit 1",
    true,
    /^works undefined, RuntimeError: CUDA error: out of memory$/,
  ],
  [
    "it exited without an error message",
    "exit 3",
    false,
    /^fails it exited without an error message$/,
  ],
];
for (const [what, script, hasGpu, wanted] of trainers) {
  Deno.test({
    name: `trainer self-test: ${what}`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withFolder(async (home) => {
        const result = await tryTrainer(await trialOf(home, script, hasGpu));
        const detail = result.state === "works"
          ? [result.device ?? "undefined", result.lastError ?? []].flat().join(", ")
          : result.reason;
        match(`${result.state} ${detail}`, wanted);
        equal(existsSync(join(home, "trial")), false);
      }),
  });
}

Deno.test("a trainer that cannot be started fails", () =>
  withFolder(async (home) => {
    const options = await trialOf(home, "", false);
    const executables = {
      ...options.executables,
      programs: { "sleap-nn": { path: join(home, "gone") } },
    };
    equal((await tryTrainer({ ...options, executables })).state, "fails");
  }));

Deno.test({
  name: "a missing interpreter is reported as such, not as a missing trainer",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (home) => {
      const options = await trialOf(home, "", false);
      const python = join(home, "bin", "python");
      await Deno.writeTextFile(
        options.executables.programs["sleap-nn"].path,
        `#!${python}\nimport sleap_nn\n`,
      );
      const result = await tryTrainer(options);
      const reason = result.state === "fails" ? result.reason : "";
      match(reason, /sleap-nn needs the interpreter .*python, which does not exist/);
    }),
});

Deno.test({
  name: "a trainer that hangs is ended, with what it has started",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (home) => {
      const late = await trialOf(home, "sleep 60 & sleep 60", false);
      deepEqual(await tryTrainer({ ...late, limitMs: 100 }), {
        state: "fails",
        reason: "the self-test timed out",
      });
      const ended = new AbortController();
      const trial = tryTrainer({ ...late, ended: ended.signal });
      await until("the trial", () => existsSync(join(home, "trial", "config.yaml")));
      ended.abort();
      ok(await trial);
    }),
});

Deno.test("a trainer gets the variables that its worker passes, and no others", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (home) => {
    const options = await trialOf(home, '[ "$TRIAL_MODULE_PATH" = /apps ] || exit 127', false);
    const executables = { ...options.executables, passedVariables: ["TRIAL_MODULE_*"] };
    Deno.env.set("TRIAL_MODULE_PATH", "/apps");
    try {
      equal((await tryTrainer(options)).state, "fails");
      equal((await tryTrainer({ ...options, executables })).state, "works");
    } finally {
      Deno.env.delete("TRIAL_MODULE_PATH");
    }
  }));

Deno.test("the self-test distinguishes a sandbox fault from a driver fault", {
  ignore: lacks("bwrap", "user namespaces"),
}, () =>
  withFolder(async (home) => {
    const bin = join(home, "bin");
    const libraries = join(home, "spack");
    for (const folder of [bin, libraries]) await Deno.mkdir(folder);
    await Deno.writeTextFile(join(libraries, "libhdf5.so"), "");
    // The sandbox shows the paths that a script spells out, but cannot know those in an RPATH.
    const loads = `[ -e "\${0%/bin/*}"/sp*ck/libhdf5.so ] ||
      { echo 'ImportError: libhdf5.so: cannot open shared object file' >&2; exit 1; }`;
    const reasonOf = async (script: string, paths: string[]) => {
      const sandbox = await sandboxWith(paths);
      const result = await tryTrainer({ ...await trialOf(bin, script, true), sandbox });
      return result.state === "fails" ? result.reason : result.state;
    };
    match(await reasonOf(loads, []), /^libhdf5.so: .*only inside the sandbox.*sandbox_paths/);
    equal(await reasonOf(loads, [libraries]), "works");
    match(
      await reasonOf(`${loads}; echo 'RuntimeError: CUDA unknown error' >&2; exit 1`, []),
      /^CUDA unknown error: the GPU is not responding/,
    );
  }));

/** Returns a sleap-nn that trains, and whose predictions run `fault` only in a fork. */
const breaksInForks = (fault: string) => `
import os, pathlib, shutil, sys
importer = os.getpid()
def cli():
    output = next(word.split("=")[1] for word in sys.argv if "ckpt_dir=" in word)
    os.mkdir(output + "/trial")
    pathlib.Path(output, "trial/best.ckpt").touch()
    print("[shortcut_off] sparse_targets: it differs", file=sys.stderr)
def run_order(order, options):
    if os.getpid() != importer:
        os.stat(order.models[0] + "/best.ckpt")
        ${fault}
    shutil.copy(pathlib.Path(__file__).with_name("poses.slp"), order.predictions)
`;

const FORK_FAULTS: [what: string, code: string, reason: string][] = [
  [
    "fails",
    'raise RuntimeError("CUDA error: initialization error")',
    "CUDA error: initialization error",
  ],
  [
    "survives a crash",
    'print("[shortcut_crash] The tracker was killed, probably for lack of memory. It runs again alone.")',
    "The tracker was killed",
  ],
];
for (const [what, code, reason] of FORK_FAULTS) {
  Deno.test(`a prediction that ${what} only in a fork turns off the warm fork`, {
    ignore: lacks("python", "bwrap", "user namespaces"),
  }, () =>
    withFolder(async (home) => {
      const { python, packages } = await pythonWith(home, {
        ...PROBE_FILES,
        "sleap_nn/cli.py": breaksInForks(code),
        // The self-test's model takes colour, which needs a fix.
        "sleap_nn/training/model_trainer.py":
          "class ModelTrainer: _verify_model_input_channels = 0",
      });
      const sample = { frames: 1, seed: 1, width: 64, height: 64 };
      const labels = join(home, "a.pkg.slp");
      await writeSamplePackage(labels, sample);
      // These points say that the network has seen frame 0.
      const points = [[0, 0], [0, 0], [8, 8]] as const;
      await writePredictions(labels, join(packages, "sleap_nn/poses.slp"), [{ frame: 0, points }]);
      const options = await trialOf(home, "", false);
      const programs = { "sleap-nn": { ...options.executables.programs["sleap-nn"], python } };
      const result = await tryTrainer({
        ...options,
        executables: { ...options.executables, programs },
        sandbox: await sandboxWith([]),
      });
      deepEqual(result.state === "works" ? result.shortcutFaults : result.reason, [
        { shortcut: "sparse_targets", reason: "it differs" },
        { shortcut: "warm_fork", reason },
      ]);
      equal(existsSync(options.folder), false);
    }));
}

/** A PyTorch that finds its GPU, and has loaded parts of two versions of cuBLAS. */
const MIXED_CUDA = `
from types import SimpleNamespace as Module
backends = Module(mps=Module(is_available=lambda: False))
cuda = Module(init=lambda: None, is_available=lambda: True, device_count=lambda: 1)
float32 = float16 = None
class ones:
    def __init__(self, *shape, **options): pass
    def __matmul__(self, other): raise RuntimeError("CUDA error: CUBLAS_STATUS_INVALID_VALUE")
`;

Deno.test(
  "the self-test fails if the GPU cannot multiply matrices",
  { ignore: lacks("python") },
  () =>
    withFolder(async (home) => {
      const packages = { "sleap_nn/cli.py": "def cli(): pass", "torch.py": MIXED_CUDA };
      const { python } = await pythonWith(home, packages);
      const options = await trialOf(home, "", true);
      const programs = { "sleap-nn": { ...options.executables.programs["sleap-nn"], python } };
      const executables = { ...options.executables, programs, gpuUuids: ["GPU-a"] };
      const result = await tryTrainer({ ...options, executables });
      match(result.state === "fails" ? result.reason : "", /^CUBLAS_STATUS_.*LD_LIBRARY_PATH/);
    }),
);

function sandboxWith(paths: string[]): Promise<Sandbox> {
  return Sandbox.open((name) => Deno.env.get(name), {
    self: [],
    commands: undefined,
    paths,
    secrets: { folders: [], files: [] },
  });
}

async function trialOf(home: string, script: string, hasGpu: boolean) {
  const runner = runnerCalled("sleap-nn");
  if (runner?.trial === undefined) throw new Error("Expected a runner that can be tried, got none");
  const path = join(home, "sleap-nn");
  await Deno.writeTextFile(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return {
    folder: join(home, "trial"),
    runner,
    spec: runner.trial,
    executables: {
      programs: { "sleap-nn": { path } },
      self: { executable: "none", leading: [] },
    },
    hasGpu,
    ended: new AbortController().signal,
  };
}
