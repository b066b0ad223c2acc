/**
 * Tests the Python package and the documented notebook with the oldest and newest installed Python.
 */

import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { sampled } from "../../support/test_size.ts";
import { onStage, type Stage } from "./harness/stage.ts";
import { programCommand } from "./harness/tested_program.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const OLDEST = 14;
const NEWEST = 15;

/**
 * Returns the oldest Python that runs, and at full size also the newest. A name on the PATH may be a
 * shim that does not run.
 */
async function pythons(): Promise<string[]> {
  const found = new Map<string, string>();
  const names = Array.from(
    { length: NEWEST - OLDEST + 1 },
    (_, more) => `python3.${OLDEST + more}`,
  );
  // A pyenv shim runs only if its version is selected.
  const pyenv = Deno.env.get("PYENV_ROOT");
  const ofPyenv = pyenv === undefined ? [] : globSync(join(pyenv, "versions/3.*/bin/python3"));
  for (const name of ["python3", ...names, ...ofPyenv]) {
    const version = await versionOf(name);
    if (version !== undefined && Number(version) >= OLDEST) found.set(version, name);
  }
  const versions = [...found.keys()].toSorted((one, other) => Number(one) - Number(other));
  const ends = new Set(sampled([versions.at(0), versions.at(-1)], 2));
  return versions.filter((version) => ends.has(version)).map((version) => found.get(version) ?? "");
}

async function versionOf(name: string): Promise<string | undefined> {
  const args = ["-c", "import sys; print(sys.version_info[1])"];
  try {
    const { success, stdout } = await new Deno.Command(name, { args, stderr: "null" }).output();
    return success ? new TextDecoder().decode(stdout).trim() : undefined;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** Runs `script` in the stage's folder, with `sleap-rtc` on its PATH and the room's invite. */
async function run(python: string, script: string[], stage: Stage): Promise<void> {
  const { success, stdout, stderr } = await new Deno.Command(python, {
    args: script,
    cwd: stage.folder,
    env: {
      ...stage.lab.environment,
      PATH: `${join(stage.folder, "bin")}:${Deno.env.get("PATH")}`,
      PYTHONPATH: join(ROOT, "lib/python"),
      PYTHONDONTWRITEBYTECODE: "1",
    },
  }).output();
  const [said, complaints] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assert.ok(success, `${python} ${script.join(" ")}:\n${said}\n${complaints}`);
}

const PYTHONS = Deno.build.os === "windows" ? [] : await pythons();

Deno.test({
  name: `e2e: the Python package and the documented notebook submit jobs (${PYTHONS.join()})`,
  ignore: PYTHONS.length === 0,
  fn: () =>
    onStage("auto", async (stage) => {
      await stage.worker("gpu");
      await stage.package(6);
      const { executable, leading } = programCommand();
      await Deno.mkdir(join(stage.folder, "bin"));
      const words = [executable, ...leading].map((word) => `'${word}'`).join(" ");
      const program = join(stage.folder, "bin", "sleap-rtc");
      // PYTHONPATH would make an installed Python launcher import the sources, which have no bundle.
      const script = `#!/bin/sh\nunset PYTHONPATH\nexec ${words} "$@"\n`;
      await Deno.writeTextFile(program, script, { mode: 0o755 });
      const invite = stage.lab.environment["SLEAP_RTC_INVITE"] ?? "";
      await Deno.writeTextFile(join(stage.folder, "lab.invite"), invite, { mode: 0o600 });
      for (const python of PYTHONS) {
        await run(python, [join(ROOT, "tests/python/package_test.py")], stage);
      }
      await run(PYTHONS.at(-1) ?? "", [join(ROOT, "tests/python/room_test.py")], stage);
      const notebook = join(ROOT, "docs/notebook.ipynb");
      await run(PYTHONS[0] ?? "", [join(ROOT, "tests/python/notebook.py"), notebook], stage);
    }),
});
