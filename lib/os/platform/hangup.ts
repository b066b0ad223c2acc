/**
 * Keeps SIGHUP ignored under `nohup`. Deno installs its own SIGHUP handler along with the first
 * listener for any signal, and that handler ends the process.
 */

import { constants } from "node:os";
import { PLATFORM } from "./platform.ts";

/** The C library of Linux or macOS. macOS would look for a bare name in the current folder first. */
export const LIBC = Deno.build.os === "darwin" ? "/usr/lib/libSystem.B.dylib" : "libc.so.6";

/** Set by the npm launcher, because Node resets ignored signals before it runs any script. */
const LAUNCHER_VARIABLE = "SLEAP_RTC_NOHUP";
const SIG_IGN = 1n;
/** Enough for `struct sigaction`, whose first word is the handler on both systems. */
const SIGACTION_WORDS = 32;

/**
 * If this process started with SIGHUP ignored, keeps it ignored here and in child processes. Call it
 * before the first signal listener is added, which erases the inherited setting.
 */
export function keepHangupIgnored(): void {
  if (!PLATFORM.deliversSignals) return;
  const isRequested = Deno.env.has(LAUNCHER_VARIABLE);
  Deno.env.delete(LAUNCHER_VARIABLE);
  const libc = Deno.dlopen(LIBC, {
    sigaction: { parameters: ["i32", "pointer", "buffer"], result: "i32" },
    signal: { parameters: ["i32", "usize"], result: "usize" },
  });
  try {
    const inherited = new BigUint64Array(SIGACTION_WORDS);
    libc.symbols.sigaction(constants.signals.SIGHUP, null, inherited);
    if (inherited[0] !== SIG_IGN && !isRequested) return;
    // Deno installs its handler only once, so make it do that now. The listener alone would not
    // protect child processes, which inherit an ignored signal but not a handler.
    Deno.addSignalListener("SIGHUP", () => {});
    libc.symbols.signal(constants.signals.SIGHUP, SIG_IGN);
  } finally {
    libc.close();
  }
}
