/** Entry point of the `sleap-rtc` command. */

import process from "node:process";
import { enter, standInName } from "./lib/cli/dispatch.ts";
import { systemIo } from "./lib/cli/terminal/io.ts";

/** The shell's exit status for SIGPIPE, used when the reader of our output has closed it. */
const EXIT_BROKEN_PIPE = 141;

if (import.meta.main) {
  // Deno reads this before its first TLS connection, and otherwise trusts only its built-in list.
  if (!Deno.env.get("DENO_TLS_CA_STORE")) Deno.env.set("DENO_TLS_CA_STORE", "mozilla,system");
  try {
    Deno.exit(await enter([...standInName(process.argv0), ...Deno.args], systemIo()));
  } catch (error) {
    if (error instanceof Deno.errors.BrokenPipe) Deno.exit(EXIT_BROKEN_PIPE);
    throw error;
  }
}
