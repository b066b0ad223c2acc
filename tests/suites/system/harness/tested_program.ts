/**
 * The program that the end-to-end tests start: this source tree, or the installed command or
 * binary that `SLEAP_RTC_E2E_BIN` names.
 */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { Program } from "../../../../lib/demo/lab/program.ts";
import { type SelfCommand, selfCommand } from "../../../../lib/os/self_command.ts";
import { DOWNLOAD_VARIABLES } from "../../../support/isolation.ts";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));

/** The installed program to test; undefined for this source tree. */
export const BIN = installedProgram(Deno.env.get("SLEAP_RTC_E2E_BIN"));

/** Returns the program's command line, for tests that spawn the process themselves. */
export function programCommand(): SelfCommand {
  return BIN === undefined ? selfCommand() : { executable: BIN, leading: [] };
}

/** Starts a script of this source tree and tells it which program to test. */
export function startScript(path: string, args: readonly string[]): Program {
  const env = { ...DOWNLOAD_VARIABLES, SLEAP_RTC_E2E_BIN: BIN ?? "" };
  return new Program({ script: path, args, env, cwd: ROOT });
}

function installedProgram(path: string | undefined): string | undefined {
  if (path === undefined || path === "") return undefined;
  if (existsSync(path)) return resolve(path);
  throw new Error(`SLEAP_RTC_E2E_BIN names ${path}, which does not exist.`);
}
