/** Tests the sandbox with a real worker and a job that tries to read the worker's files. */

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { SANDBOX_FAULT } from "../../worker/trainer/sandbox_scene.ts";
import { endsWith, onStage } from "./harness/stage.ts";

Deno.test({
  name: "e2e: a job sees the file that both machines have mounted, and none of its worker's files",
  ignore: SANDBOX_FAULT !== undefined,
  fn: () =>
    onStage("auto", async (stage) => {
      const { folder, results } = stage;
      const mount = join(folder, "lab");
      const programs = join(folder, "programs");
      for (const each of [mount, programs]) await Deno.mkdir(each);
      const file = join(mount, "day1.txt");
      await Deno.writeTextFile(file, "a day in the lab\n");
      const program = join(programs, "look");
      const script = `#!/bin/sh
cat "$1" > "$2/file"
find '${folder}/home' -type f > "$2/home"
cat '${folder}/home/config.toml' /proc/[0-9]*/environ > "$2/secrets"
echo seen >> '${file}'
true
`;
      await Deno.writeTextFile(program, script, { mode: 0o755 });
      const command = `name = "look"\nprogram = "${program}"\nargs = ["{files}", "{output}"]\n`;
      const config = join(folder, "home", "config.toml");
      await Deno.mkdir(dirname(config), { recursive: true });
      await Deno.writeTextFile(config, `[[worker.commands]]\n${command}`, { mode: 0o600 });
      const mounted = ["--mount", `lab=${mount}`];
      await stage.worker("gpu", ["--runner", "command", "--sandbox", "on", ...mounted]);
      await endsWith(stage.lab.start(["run", "look", file, "--output", results, ...mounted]), 0);
      const read = (name: string) => Deno.readTextFile(join(results, name));
      assert.equal(await read("file"), "a day in the lab\n");
      const inHome = (await read("home")).trimEnd().split("\n");
      assert.deepEqual(inHome.filter((path) => !path.includes("/jobs/job-")), []);
      assert.doesNotMatch(await read("secrets"), /sleap1\.|worker\.commands/);
      assert.equal(await Deno.readTextFile(file), "a day in the lab\n");
    }),
});
