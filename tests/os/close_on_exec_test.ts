/**
 * Tests that jobs do not inherit the worker's file descriptors: an open folder would lead out of
 * the sandbox.
 */

import { equal } from "node:assert/strict";
import { join } from "node:path";
import { withFolder } from "../support/condition.ts";
import { CONFIG_OPTION } from "../support/deno_config.ts";

const MODULE = new URL("../../lib/worker/trainer/planned_process.ts", import.meta.url).href;

Deno.test({
  name: "planned process: a job inherits none of its worker's file descriptors",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withFolder(async (folder) => {
      await Deno.writeTextFile(join(folder, "secret"), "");
      const plan = {
        executable: "/bin/sh",
        args: ["-c", "ls /proc/self/fd/7/ 2> /dev/null || echo nothing"],
        environment: { PATH: "/usr/bin:/bin" },
        folder,
        started_at_ms: 0,
      };
      const worker = `import { PlannedProcess } from "${MODULE}";
        const { stdout } = new PlannedProcess(${JSON.stringify(plan)});
        console.log((await new Response(stdout).text()).trim());`;
      const { stdout, stderr } = await new Deno.Command("/bin/sh", {
        args: ["-c", 'ls /proc/self/fd/7/ 7< "$1"; exec "$2" eval "$4" "$3" 7< "$1"', "", folder]
          .concat(Deno.execPath(), worker, CONFIG_OPTION),
      }).output();
      const said = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
      equal(said, "secret\nnothing\n");
    }),
});
