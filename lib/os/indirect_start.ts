/**
 * Starts programs that lie on a disk which may hang. A process that starts another is suspended until the
 * system has loaded that program. It therefore starts `env`, which replaces itself with the program.
 */

import { isAbsolute } from "node:path";
import { isVisible } from "./disk/existence.ts";
import { outlastHiccup } from "./disk/hiccup.ts";
import { isExecutable, readShebang } from "./executable.ts";
import { PLATFORM } from "./platform/platform.ts";

const ENV = "/usr/bin/env";

/** A program and its arguments. */
export interface CommandLine {
  readonly program: string;
  readonly args: string[];
}

/**
 * Returns a command with the same process ID, environment and exit status, once the program's disk answers.
 * A program that cannot start is returned as it is, so that the system's own error is thrown.
 */
export async function indirectStart(program: string, args: string[]): Promise<CommandLine> {
  // macOS removes variables from the environment of its own programs, and Windows has no `env`.
  const isIndirect = PLATFORM.hasProc && isAbsolute(program) &&
    await outlastHiccup(() => canStart(program)) &&
    // `env` would take it for a variable.
    !program.includes("=") && await isExecutable(ENV);
  return isIndirect ? { program: ENV, args: [program, ...args] } : { program, args };
}

async function canStart(program: string): Promise<boolean> {
  if (!await isExecutable(program)) return false;
  const [interpreter] = await readShebang(program);
  return interpreter === undefined || await isVisible(interpreter);
}
