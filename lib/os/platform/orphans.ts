/**
 * Lets a process collect the exit of its orphaned descendants, on Linux.
 *
 * A sandbox's init process outlives its parent by a moment. Until the system reaps it, which may
 * take seconds or never happen in a container, its group seems to exist. Only reading the state of
 * every process on the machine would then show that the group has ended.
 */

import { setTimeout as sleep } from "node:timers/promises";

/** The constants of prctl(2) and wait(2). */
const PR_SET_CHILD_SUBREAPER = 36;
const WNOHANG = 1;
const POLL_MS = 2;
/** Higher: a process that is stuck in a driver is reported later. */
const POLLS_MAX = 500;

/** While one exists, orphaned descendants become children of this process. */
export class OrphanReaper implements Disposable {
  readonly #libc = Deno.dlopen("libc.so.6", {
    prctl: { parameters: ["i32", "u64"], result: "i32" },
    waitpid: { parameters: ["i32", "pointer", "i32"], result: "i32" },
  });

  constructor() {
    this.#libc.symbols.prctl(PR_SET_CHILD_SUBREAPER, 1n);
  }

  /** Waits briefly for the orphans of a group whose leader has exited, and reaps them. */
  async reap(group: number): Promise<void> {
    for (let polls = 0; polls < POLLS_MAX; polls++) {
      const reaped = this.#libc.symbols.waitpid(-group, null, WNOHANG);
      if (reaped < 0) return;
      if (reaped === 0) await sleep(POLL_MS);
    }
  }

  [Symbol.dispose](): void {
    this.#libc.symbols.prctl(PR_SET_CHILD_SUBREAPER, 0n);
    this.#libc.close();
  }
}
