/** Tests the memory that the stages after a prediction ask for. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { GRANTS_VARIABLE, memoryRequestIn } from "../../../lib/sleap/runner/memory_request.ts";
import { runnerJobOf } from "../../../lib/sleap/runner/registry.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { EXECUTABLES } from "./runner_scene.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
/** Ten hours with two animals of 13 body parts. Rows that are never written take no space. */
const WRITE_LENGTHS = `import h5py, sys
with h5py.File(sys.argv[1], "w") as file:
    for name, rows in {"frames": 1, "instances": 2, "points": 0, "pred_points": 26}.items():
        file.create_dataset(name, (rows * 1_080_000,), "u1")`;

Deno.test("a stage that loads a long recording waits for memory by its size", {
  ignore: lacks("sleap-io"),
}, () =>
  withFolder(async (folder) => {
    await pythonOutput(PYTHON, "-c", WRITE_LENGTHS, join(folder, "predictions.slp"));
    await Deno.writeTextFile(join(folder, "names.json"), "[]");
    const job = runnerJobOf({
      kind: "track",
      runner: "sleap-nn",
      run_name: "run",
      package: "a.mp4",
      models: ["model"],
      export: ["nwb"],
      restore_source_videos: true,
    });
    const stages = job.stages(
      { inputOf: (path) => path, output: folder, texts: folder, names: join(folder, "names.json") },
      { ...EXECUTABLES, programs: { "sleap-nn": { path: "", python: PYTHON, version: "0.3.5" } } },
    );
    const asked: Record<string, number | undefined> = {};
    for (const { title, command } of stages.slice(1)) {
      await using child = new Deno.Command(PYTHON, {
        args: [...command.args],
        env: { ...PYTHON_SOURCES, [GRANTS_VARIABLE]: folder },
        stdout: "piped",
      }).spawn();
      let text = "";
      for await (const chunk of child.stdout.pipeThrough(new TextDecoderStream())) {
        if ((text += chunk).endsWith("\n")) break;
      }
      asked[title] = memoryRequestIn(text.trim())?.bytes;
    }
    deepEqual(asked, {
      "Restoring the video paths": 18_792_000_000,
      "Writing nwb": 18_792_000_000,
      "Measuring the quality": 1_036_800_000,
    });
  }));
