/** Tests that the CI scripts fail if a step changes the checkout. */

import { equal, match } from "node:assert/strict";
import { join } from "node:path";
import { withFolder } from "../support/condition.ts";

const CASES = [
  ["mkdir dist; echo >dist/log; touch source", 0, /passed/],
  ["mkdir configs; echo >'configs/a b'", 1, /checkout changed.*\n\.\/configs\/a b\n$/],
  ["echo new >source", 1, /checkout changed.*\n\.\/source\n$/],
  ["rm source", 1, /checkout changed.*\n\.\/source\n$/],
] as const;

for (const [command, exitCode, output] of CASES) {
  Deno.test({
    name: `a CI script exits with ${exitCode} after: ${command}`,
    ignore: Deno.build.os !== "linux",
    fn: () =>
      withFolder(async (cwd) => {
        await Deno.mkdir(join(cwd, ".ci"));
        await Deno.copyFile(
          new URL("../../.ci/common.sh", import.meta.url),
          join(cwd, ".ci/common.sh"),
        );
        await Deno.writeTextFile(join(cwd, "source"), "old\n");
        const args = ["-c", `script=run; . .ci/common.sh; ${command}; passed`];
        const { code, stdout } = await new Deno.Command("bash", { args, cwd }).output();
        match(new TextDecoder().decode(stdout), output);
        equal(code, exitCode);
      }),
  });
}
