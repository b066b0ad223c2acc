/** Entry point of the `sleap-rtc` command. */

import process from "node:process";
import { enter, standInName } from "./lib/cli/dispatch.ts";
import { EXIT } from "./lib/cli/terminal/exit_code.ts";
import { systemIo } from "./lib/cli/terminal/io.ts";

if (import.meta.main) {
  // Deno reads this before its first TLS connection, and otherwise trusts only its built-in list.
  if (!Deno.env.get("DENO_TLS_CA_STORE")) Deno.env.set("DENO_TLS_CA_STORE", "mozilla,system");
  try {
    const io = systemIo();
    const args = [...standInName(process.argv0), ...Deno.args];
    Deno.exit(await enter(args, io).finally(io.flushPrinted));
  } catch (error) {
    if (error instanceof Deno.errors.BrokenPipe) Deno.exit(EXIT.brokenPipe);
    throw error;
  }
}
