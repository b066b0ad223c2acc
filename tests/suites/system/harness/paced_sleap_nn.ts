/** Installs the stand-in of `paced_sleap_nn.py`, on top of a Python that has sleap-nn. */

import { ok } from "node:assert/strict";
import { cp } from "node:fs/promises";
import { dirname, join } from "node:path";
import { configFor } from "./models.ts";
import { PYTHON_SOURCES } from "../../../support/python_sources.ts";
import SOURCE from "./paced_sleap_nn.py" with { type: "text" };

const TORCH = `import numpy as np

class Tensor(np.ndarray):
    def numpy(self):
        return np.asarray(self)

    def isfinite(self):
        return np.isfinite(self)

    def flatten(self, start):
        return self.reshape(*self.shape[:start], -1)

def from_numpy(array):
    return array.view(Tensor)

get_num_threads, set_num_threads = lambda: 1, lambda _count: None
load = serialization = None
`;

/** The parts of sleap-nn that are used as they are. They compute nothing with PyTorch. */
const REAL_PARTS = [
  "__init__.py",
  "cli.py",
  "system_info.py",
  "data/providers.py",
  "inference/ops/filters.py",
  "inference/postprocessing.py",
  "inference/provenance.py",
  "inference/providers.py",
  "inference/run.py",
  "inference/tracking.py",
  "tracking/mot",
  "tracking/utils.py",
];

/** Follows the real `cli.py`, whose options and checks then apply. */
const COMMANDS = `
from sleap_nn import paced

predict.callback, train.callback = paced.predict, paced.train
_resolve_device = lambda device: "cuda" if device == "auto" else device
`;

/** Runs Python to completion, and returns its stdout. */
export async function pythonOutput(python: string, ...args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(python, { env: PYTHON_SOURCES, args })
    .output();
  ok(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

/** Copies the video `from` to `to` with dropped frames. */
export async function dropFrames(python: string, from: string, to: string): Promise<void> {
  await pythonOutput(python, join(import.meta.dirname ?? ".", "dropped_frames.py"), from, to);
}

/** Creates the environment `folder/name`, and returns its sleap-nn. */
export async function installPacedSleapNn(
  folder: string,
  base: string,
  version = "0.3.5",
  name = "paced",
): Promise<string> {
  const { python, packages, basePackages } = await layerEnvironment(join(folder, name), base);
  const real = (part: string) => join(basePackages, "sleap_nn", part);
  for (const part of REAL_PARTS) {
    await cp(real(part), join(packages, "sleap_nn", part), { recursive: true });
  }
  const files = {
    "sleap_nn/__init__.py": `${await Deno.readTextFile(real("__init__.py"))}
__version__ = "${version}"\n`,
    "sleap_nn/cli.py": await Deno.readTextFile(real("cli.py")) + COMMANDS,
    "sleap_nn/paced.py": SOURCE,
    "sleap_nn/evaluation.py": "load_metrics = None\n",
    "sleap_nn/export/cli.py": "from click import Command\nexport = Command('export')\n",
    "sleap_nn/inference/filters.py": "FilterConfig = dict\n",
    "sleap_nn/inference/loaders.py": "",
    "sleap_nn/inference/outputs.py": "from sleap_nn.paced import Outputs\n",
    "sleap_nn/inference/predictor.py": "from sleap_nn.paced import Predictor\n",
    "sleap_nn/tracking/tracker.py": "from sleap_nn.paced import Tracker\n" +
      "connect_single_breaks = None\nvalidate_appearance_config = lambda **_options: None\n",
    [`sleap_nn-${version}.dist-info/METADATA`]: "",
    // These hide the real packages, whose import takes many seconds.
    ...Object.fromEntries(
      ["lightning/__init__", "pytorch_lightning", "wandb"].map((
        name,
      ) => [`${name}.py`, ""]),
    ),
    "torch.py": TORCH,
    "lightning/pytorch/callbacks.py": "class ModelCheckpoint: on_fit_end = None\n",
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(join(packages, name)), { recursive: true });
    await Deno.writeTextFile(join(packages, name), text);
  }
  // A job's sandbox cannot write the bytecode.
  await pythonOutput(python, "-m", "compileall", "-q", packages);
  return await writeSleapNnProgram(python);
}

/** Creates the environment `venv`, whose own packages hide those of the Python `base`. */
export async function layerEnvironment(
  venv: string,
  base: string,
): Promise<Record<"python" | "packages" | "basePackages", string>> {
  const python = join(venv, "bin", "python");
  await pythonOutput(base, "-m", "venv", "--without-pip", venv);
  const packagesOf = async (one: string) =>
    (await pythonOutput(one, "-c", "import site; print(site.getsitepackages()[0])")).trim();
  const packages = await packagesOf(python);
  const basePackages = await packagesOf(base);
  await Deno.writeTextFile(join(packages, "base.pth"), basePackages);
  return { python, packages, basePackages };
}

/** Writes the `sleap-nn` command of an environment, and returns its path. */
export async function writeSleapNnProgram(python: string): Promise<string> {
  const program = join(dirname(python), "sleap-nn");
  await Deno.writeTextFile(program, `#!${python}\nfrom sleap_nn.cli import cli\ncli()\n`, {
    mode: 0o755,
  });
  return program;
}

/** Makes the stand-in `program` track at that rate. */
export function paceTracking(program: string, framesPerSecond: number): Promise<void> {
  const path = join(dirname(dirname(program)), "tracking_rate");
  return Deno.writeTextFile(path, String(framesPerSecond));
}

/** Makes the tracker of the stand-in `program` die unless its worker has reserved memory for it. */
export function starveTracking(program: string): Promise<void> {
  return Deno.writeTextFile(join(dirname(dirname(program)), "hungry"), "");
}

/**
 * Pauses the stand-in `program`, or only one `step` of it, until the result is disposed of. With `pace`,
 * it continues at five batches a second.
 */
export function holdPaced(program: string, step?: "training" | "tracking" | "pace"): Disposable {
  const held = join(dirname(dirname(program)), step === undefined ? "held" : `held_${step}`);
  Deno.writeTextFileSync(held, "");
  return { [Symbol.dispose]: () => Deno.removeSync(held) };
}

/** Writes a model that predicts at `framesPerSecond`, and returns its folder. */
export async function pacedModel(folder: string, framesPerSecond: number): Promise<string> {
  const model = join(folder, "paced-model");
  await Deno.mkdir(model);
  await Deno.writeTextFile(join(model, "best.ckpt"), String(framesPerSecond));
  const config = configFor("bottomup", { epochs: 1, steps: 1 });
  await Deno.writeTextFile(join(model, "training_config.yaml"), config);
  return model;
}
