/** Tests passing long and oversized frame selections to sleap-nn. */

import { equal, fail, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { sleapNn } from "../../../lib/sleap/runner/sleap_nn.ts";
import { lacks } from "../../requirements.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";
import { withFolder } from "../../support/condition.ts";
import { EXECUTABLES, PATHS } from "./runner_scene.ts";

const PRINT_FRAMES = `import json, sys
from sleap_rtc_worker.prediction.settings import Settings
from sleap_rtc_worker.stage.stage_order import PredictionOrder
print(*Settings(PredictionOrder(**json.loads(sys.argv[1])), sys.argv[2:]).frames, sep=",")`;

function tracking(frames: string) {
  return {
    kind: "track",
    runner: "sleap-nn",
    package: "a.mp4",
    run_name: "a",
    models: ["m"],
    frames,
  };
}

Deno.test("an oversized selection is refused with the reason", () => {
  match(sleapNn.faultOf(tracking("0-999999999")) ?? "", /selects 1000000000 frames/);
});

Deno.test({
  name: "a selection longer than a command line reaches the prediction completely",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      const singles = Array.from({ length: 20_000 }, (_, index) => 50_000 + 2 * index);
      const spec = tracking(`${singles},0-40000`);
      const executables = {
        ...EXECUTABLES,
        programs: { "sleap-nn": { path: "sleap-nn", python: "python3" } },
      };
      const job = sleapNn.jobOf(spec);
      equal(job.refusal(executables), undefined);
      for (const { name, text } of job.texts) await Deno.writeTextFile(join(folder, name), text);
      const commands = job.stages({ ...PATHS, texts: folder }, executables).map(({ command }) =>
        command
      );
      ok(commands.every(({ args }) => args.join(" ").length < 32_000));
      const [{ args: [, , ...order] } = fail("The job has no stage")] = commands;
      equal(
        await pythonOutput(Deno.env.get("SLEAP_PYTHON") ?? "", "-Bc", PRINT_FRAMES, ...order),
        `${[...Array(40_001).keys(), ...singles]}\n`,
      );
    }),
});
