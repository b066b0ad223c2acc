/** Tests that a Python program and its fork never join their lines in one pipe. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import {
  PACKAGE_NAME,
  PACKAGE_VARIABLE,
  programArgs,
} from "../../../lib/sleap/runner/python_entry.ts";
import { pythonCommand } from "../../../lib/sleap/runner/runner_command.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";

const PROGRAM = `import os
def main():
    child = os.fork()
    for _ in range(5000):
        print("predictor" if child else "tracker")
    if child:
        os.wait()
`;

Deno.test("a program and its fork print whole lines", {
  ignore: lacks("python") || Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const programs = join(folder, PACKAGE_NAME, "programs");
    await Deno.mkdir(programs, { recursive: true });
    await Deno.writeTextFile(join(programs, "predict.py"), PROGRAM);
    const { args, environment } = pythonCommand("python3", programArgs("predict"));
    const env = { ...environment.set, [PACKAGE_VARIABLE]: folder };
    const { stdout } = await new Deno.Command("python3", { args: [...args], env }).output();
    const lines = new TextDecoder().decode(stdout).trimEnd().split("\n");
    deepEqual(new Set(lines), new Set(["predictor", "tracker"]));
  }));
