/**
 * Stops libdatachannel's threads while no link needs them, because its SCTP timer alone wakes a
 * hundred times a second. The next connection restarts them.
 */

import { isIP } from "node:net";
import { clearTimeout, setTimeout } from "node:timers";
import { errorMessage } from "../../../base/error_message.ts";
import type { Log } from "../../../base/log.ts";
import { MINUTE_MS, SECOND_MS } from "../../../base/time.ts";
import type { NativeLibrary } from "./native_library.ts";

/**
 * Time for the library to tear down a closed connection. Lower: stopping waits for that, and blocks
 * the process.
 */
const TEARDOWN_MS = SECOND_MS;
/** The same if a DNS lookup may still be running, which cannot be cancelled. */
const LOOKUP_MS = MINUTE_MS;

/** Returns how long a closed connection with these servers may still use the threads. */
export function lingerMs(servers: readonly { readonly host: string }[]): number {
  return servers.every(({ host }) => isIP(host) !== 0) ? TEARDOWN_MS : LOOKUP_MS;
}

/**
 * Reference-counts the library's threads. All backends of a process share them, and stopping them
 * ends every link.
 */
export class NativeThreads {
  readonly #library: Pick<NativeLibrary, "cleanup">;
  readonly #log: Log;
  readonly #lingering = new Set<ReturnType<typeof setTimeout>>();
  #links = 0;

  constructor(library: Pick<NativeLibrary, "cleanup">, log: Log) {
    this.#library = library;
    this.#log = log;
  }

  /** Counts a new link. */
  acquire(): void {
    this.#links++;
  }

  /** Releases a closed link, which needs the threads for another `delayMs`. */
  release(delayMs: number): void {
    this.#links--;
    const timer = setTimeout(() => {
      this.#lingering.delete(timer);
      if (this.#lingering.size === 0) this.stopIfUnused();
    }, delayMs).unref();
    this.#lingering.add(timer);
  }

  /** Stops the threads unless a link is open. Blocks for about 5 ms, and at most 10 s. */
  stopIfUnused(): void {
    if (this.#links > 0) return;
    for (const timer of this.#lingering) clearTimeout(timer);
    this.#lingering.clear();
    try {
      this.#library.cleanup();
    } catch (error) {
      this.#log.write("warning", `The WebRTC threads did not stop: ${errorMessage(error)}`);
    }
  }
}
