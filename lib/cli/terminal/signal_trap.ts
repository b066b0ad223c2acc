/**
 * Traps Ctrl-C and SIGTERM for a command that stands in for another program and must exit as it
 * would.
 */

import { constants } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { SECOND_MS } from "../../base/time.ts";
import { LIBC } from "../../os/platform/hangup.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { type EndSignal, onStopRequest } from "./stop_requests.ts";

/** Catches both signals until disposed of. Create it before the process drops its permissions. */
export class SignalTrap implements Disposable {
  readonly #stopListening: () => void;
  // `Deno.kill` needs the permission to run programs, even for the current process.
  readonly #libc = PLATFORM.deliversSignals
    ? Deno.dlopen(LIBC, { raise: { parameters: ["i32"], result: "i32" } })
    : undefined;

  constructor(onSignal: (signal: EndSignal) => void) {
    this.#stopListening = onStopRequest(onSignal);
  }

  /**
   * Re-raises `signal`. After Ctrl-C, a shell only leaves a loop if its child died of the signal.
   */
  async reraise(signal: EndSignal): Promise<never> {
    this.#stopListening();
    if (this.#libc?.symbols.raise(constants.signals[signal]) === 0) await pause(SECOND_MS);
    Deno.exit(128 + constants.signals[signal]);
  }

  [Symbol.dispose](): void {
    this.#stopListening();
    this.#libc?.close();
  }
}
