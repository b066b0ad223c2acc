/** Finds the Python that has SLEAP's GUI, and runs the program there that connects it to the room. */

import { homedir } from "node:os";
import { join } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import { runtimeCacheVariables } from "../os/runtime_cache.ts";
import { selfCommand } from "../os/self_command.ts";
import ENTRY from "../sleap/python/sleap_rtc_gui.py" with { type: "text" };
import JOBS from "../sleap/python/sleap_rtc_gui_jobs.py" with { type: "text" };
import WINDOW from "../sleap/python/sleap_rtc_gui_window.py" with { type: "text" };
import { pythonOf } from "../sleap/programs/trainer_python.ts";
import { findPrograms } from "../sleap/programs/trainer_search.ts";

const ENTRY_NAME = "sleap_rtc_gui.py";
const FILES = {
  [ENTRY_NAME]: ENTRY,
  "sleap_rtc_gui_jobs.py": JOBS,
  "sleap_rtc_gui_window.py": WINDOW,
};

/** Every supported version has this program. */
const SLEAP_LABEL = { name: "sleap-label", besides: ["sleap"], tools: ["sleap", "sleap-connect"] };

/**
 * Returns the Python of the first SLEAP on PATH, or else in an environment of uv, pipx or conda.
 *
 * @throws {UsageError} If there is none.
 */
export async function findSleapPython(env: (name: string) => string | undefined): Promise<string> {
  for await (const program of findPrograms(SLEAP_LABEL, env)) {
    const python = await pythonOf(program);
    if (python !== undefined) return python;
  }
  throw new UsageError(
    'SLEAP was not found on this computer. Install it with `uv tool install "sleap[nn]"`, ' +
      "or give the Python of its environment with --python.",
  );
}

/**
 * Writes the program into `folder`, and returns Python's arguments for running it. It must be a file,
 * because SLEAP restarts itself with `sys.argv`.
 */
export async function writeGuiProgram(
  folder: string,
  action: "start" | "install" | "uninstall",
  project?: string,
): Promise<string[]> {
  for (const [name, text] of Object.entries(FILES)) {
    await Deno.writeTextFile(join(folder, name), text);
  }
  const { executable, leading } = selfCommand();
  const variables = Object.entries(await runtimeCacheVariables(homedir()));
  const prefix = variables.flatMap(([name, value]) => ["/usr/bin/env", `${name}=${value}`]);
  const command = JSON.stringify([...prefix, executable, ...leading]);
  return [join(folder, ENTRY_NAME), action, command, ...project === undefined ? [] : [project]];
}
