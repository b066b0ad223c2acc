/** Tests passing long and oversized frame selections to sleap-nn. */

import { equal, fail, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { sleapNn } from "../../../lib/sleap/runner/sleap_nn.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { EXECUTABLES, PATHS } from "./runner_scene.ts";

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
  name: "a selection longer than a command line reaches the trainer completely",
  ignore: lacks("python"),
  fn: () =>
    withFolder(async (folder) => {
      await Deno.mkdir(join(folder, "sleap_nn"));
      await Deno.writeTextFile(join(folder, "sleap_nn/__init__.py"), "");
      await Deno.writeTextFile(
        join(folder, "sleap_nn/cli.py"),
        "import sys\ndef cli(): print(*sys.argv[-2:])",
      );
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
      const [{ executable, args } = fail("The job has no stage")] = commands;
      const { stdout } = await new Deno.Command(executable, {
        args: [...args],
        env: { ...PYTHON_SOURCES, PYTHONPATH: folder },
      }).output();
      equal(
        new TextDecoder().decode(stdout).trim().split("\n").at(-1),
        `--frames ${[...Array(40_001).keys(), ...singles]}`,
      );
    }),
});
