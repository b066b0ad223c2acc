/** Tests how the sleap-nn entry script handles a stop request, with stub modules for Lightning. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { findExecutable } from "../../../lib/os/executable.ts";
import { programArgs } from "../../../lib/sleap/runner/python_entry.ts";
import { until, withFolder } from "../../support/condition.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { Trainer } from "./trainer_scene.ts";

const PYTHON = await findExecutable("python3", (name) => Deno.env.get(name));

/**
 * As in Lightning 2.6, each trainer has a `should_stop` attribute that is checked after each batch.
 */
const LIGHTNING = `
class Trainer:
    fit = None
    def __init__(self):
        self.should_stop = False
`;
/**
 * Like sleap-nn 0.0.5, 0.2.0 and 0.3.5, this evaluates the model after `should_stop`, but not after
 * SIGINT.
 */
const SLEAP_NN = `
import sys, time
def cli():
    from lightning.pytorch import Trainer
    trainer = Trainer()
    print("training", *sys.argv, flush=True)
    while not trainer.should_stop:
        time.sleep(0.02)
    print("metrics", flush=True)
`;

const WITH_LIGHTNING = {
  "lightning/pytorch/__init__.py": LIGHTNING,
  "lightning/pytorch/callbacks.py":
    "class ModelCheckpoint:\n    on_fit_end = load_state_dict = None\n",
  "sleap_nn/cli.py": SLEAP_NN,
};

const runs: [what: string, modules: Record<string, string>, command: string, heard: string[]][] = [
  [
    "a training evaluates its model",
    WITH_LIGHTNING,
    "train",
    ["training sleap-nn train", "metrics"],
  ],
  [
    "predictions end at once",
    WITH_LIGHTNING,
    "track",
    ["training sleap-nn track"],
  ],
  [
    "a training without Lightning ends at once",
    {
      "sleap_nn/cli.py": SLEAP_NN.replace(
        "from lightning.pytorch import Trainer",
        LIGHTNING.trim().replaceAll("\n", "\n    "),
      ),
    },
    "train",
    ["training sleap-nn train"],
  ],
];
for (const [what, modules, command, heard] of runs) {
  Deno.test({
    name: `asked to stop, ${what}`,
    ignore: PYTHON === undefined || Deno.build.os === "windows",
    fn: () =>
      withFolder(async (folder) => {
        const packages = join(folder, "packages");
        for (const [name, text] of Object.entries(modules)) {
          await Deno.mkdir(join(packages, name, ".."), { recursive: true });
          await Deno.writeTextFile(join(packages, name), text);
        }
        const [, entry = ""] = programArgs("sleap_nn_entry");
        const set = { ...PYTHON_SOURCES, ENTRY: entry, PYTHONPATH: packages };
        const trainer = await Trainer.start(
          folder,
          `exec "${PYTHON}" -c "$ENTRY" ${command}`,
          { inherit: ["PATH", "HOME"], set },
        );
        // The stubs lack most of what the program patches, and it says so.
        const printed = () => trainer.stdout.filter((line) => !line.startsWith("[patch_skipped]"));
        await until("a training", () => printed().length > 0);
        await trainer.process.end("stop");
        const { exitCode } = await trainer.exited();
        deepEqual([printed(), exitCode === 0], [heard, heard.length === 2]);
      }),
  });
}
