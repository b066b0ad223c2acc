/**
 * Tests that the self-test leaves bytecode and a font list that sandboxed jobs can read but not
 * change.
 */

import { deepEqual, equal } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { sleapNn } from "../../../lib/sleap/runner/sleap_nn.ts";
import { Sandbox } from "../../../lib/worker/trainer/sandbox.ts";
import { tryTrainer } from "../../../lib/worker/trainer/trainer_trial.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { pythonWith } from "./python_stand_in.ts";

const FILES = {
  "matplotlib/font_manager.py": `
import os
os.makedirs(os.environ["MPLCONFIGDIR"])
for name in "fontlist-v390.json", "private":
    open(os.path.join(os.environ["MPLCONFIGDIR"], name), "w").close()
`,
  "sleap_nn/__init__.py": "",
  // The self-test's model takes colour, which needs a fix.
  "sleap_nn/training/model_trainer.py": "class ModelTrainer: _verify_model_input_channels = 0",
  "sleap_nn/cli.py": `
import os
def cli():
    fonts = os.environ["MPLCONFIGDIR"]
    assert os.listdir(fonts) == ["fontlist-v390.json"], "fonts"
    assert os.access(fonts, os.W_OK), "Matplotlib ignores a read-only folder"
    from sleap_rtc_worker.stage import quick_exit
    for path in __cached__, quick_exit.__cached__, quick_exit.__file__, fonts + "/fontlist-v390.json":
        assert os.path.exists(path) and not os.access(path, os.W_OK), path
`,
};
/** The stand-in lacks the other names that a training patches. */
const NO_TRAINER_CLASS = "The installed packages lack " +
  "sleap_nn.training.model_trainer:ModelTrainer.get_model_trainer_from_config, " +
  "so a training decodes a frame at every step";
/** Permissions do not apply to root, so this makes Python believe that it cannot write. */
const READ_ONLY = {
  "read_only.pth": "import os; os.getcwd() == '/' and setattr(os, 'access', lambda *_: False)",
};

for (const isReadOnly of [false, true]) {
  Deno.test(
    `jobs get caches for an installation that is ${isReadOnly ? "read-only" : "writable"}`,
    {
      ignore: lacks("python", "bwrap", "user namespaces"),
    },
    () =>
      withFolder(async (folder) => {
        const { python } = await pythonWith(folder, { ...FILES, ...(isReadOnly && READ_ONLY) });
        const worker = join(folder, "worker");
        const bytecodeFolder = join(worker, "bytecode");
        await Deno.mkdir(worker);
        const sandbox = await Sandbox.open((name) => Deno.env.get(name), {
          self: [],
          commands: undefined,
          secrets: { folders: [worker], files: [] },
        });
        const { trial: spec } = sleapNn;
        if (spec === undefined) throw new Error("sleap-nn has no self-test");
        const before = Deno.env.get("MPLCONFIGDIR");
        Deno.env.set("MPLCONFIGDIR", join(folder, "fonts"));
        try {
          const result = await tryTrainer({
            runner: sleapNn,
            spec,
            folder: join(worker, "trial"),
            executables: {
              programs: { "sleap-nn": { path: python, python } },
              self: { executable: "none", leading: [] },
            },
            sandbox,
            workerFolder: worker,
            bytecodeFolder,
            hasGpu: false,
            ended: new AbortController().signal,
          });
          deepEqual(result, { state: "works", device: undefined, notice: NO_TRAINER_CLASS });
          equal(existsSync(bytecodeFolder), isReadOnly);
        } finally {
          if (before === undefined) Deno.env.delete("MPLCONFIGDIR");
          else Deno.env.set("MPLCONFIGDIR", before);
        }
      }),
  );
}
