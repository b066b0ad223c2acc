/**
 * Runs programs in the Python that `SLEAP_PYTHON` names, to read and write files with the real
 * sleap-io.
 */

import { equal } from "node:assert/strict";
import { lacks } from "../requirements.ts";
import { PYTHON_SOURCES } from "./python_sources.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON");
/** Collecting garbage takes a third of the time to import PyTorch. */
const RARE_COLLECTIONS = "import gc; gc.set_threshold(500_000)\n";

/** Whether a Python with sleap-io is available. */
export const hasSleapPython = !lacks("sleap-io");

/** Runs the Python source `program`, and returns its output. */
export async function sleapPython(program: string, ...args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(PYTHON ?? "python", {
    args: ["-W", "ignore", "-c", RARE_COLLECTIONS + program, ...args],
    env: PYTHON_SOURCES,
  }).output();
  const said = new TextDecoder();
  equal(success, true, said.decode(stderr));
  return said.decode(stdout).trim();
}
