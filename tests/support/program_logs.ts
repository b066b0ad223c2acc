/** Saves the output of the programs that tests start, so that the runner can keep it after a failure. */

import { subscribe } from "node:diagnostics_channel";
import { join } from "node:path";
import type { ProgramOutput } from "../../lib/demo/lab/program.ts";

/** The variable by which the runner names the folder. */
export const LOGS_VARIABLE = "TEST_LOGS";

/** Appends each program's output to its own file as it arrives, because a hung test is killed. */
export function saveProgramLogs(): void {
  const folder = Deno.env.get(LOGS_VARIABLE);
  if (!folder) return;
  subscribe("sleap-rtc.program.output", (message) => {
    const { pid, args: [command = ""], text } = message as ProgramOutput;
    const name = `${pid}-${command.replace(/[^\w-]/g, "_").slice(-40)}.log`;
    Deno.writeTextFileSync(join(folder, name), text, { append: true });
  });
}
