/**
 * Keeps child processes from inheriting file descriptors. Our parent may have passed some on, and
 * libraries open sockets. An inherited folder descriptor would let a job escape its sandbox.
 */

import { readdirSync } from "node:fs";
import { PLATFORM } from "./platform/platform.ts";

const OPEN_FILES = "/proc/self/fd";
/** Standard input, output and error, which each child gets separately. */
const STANDARD_MAX = 2;
/** The constants of fcntl(2). */
const F_GETFD = 1;
const F_SETFD = 2;
const FD_CLOEXEC = 1;

/**
 * Sets close-on-exec on every open descriptor. Only Linux needs this, since only it has a sandbox.
 *
 * @throws {Error} If the flag cannot be set.
 */
export function setCloseOnExec(): void {
  if (!PLATFORM.hasProc) return;
  const libc = Deno.dlopen("libc.so.6", {
    fcntl: { parameters: ["i32", "i32", "i32"], result: "i32" },
  });
  try {
    const { fcntl } = libc.symbols;
    for (const file of readdirSync(OPEN_FILES).map(Number).filter((file) => file > STANDARD_MAX)) {
      // The descriptor may have been closed in the meantime.
      if (fcntl(file, F_SETFD, FD_CLOEXEC) === 0 || fcntl(file, F_GETFD, 0) !== 0) continue;
      throw new Error(`Cannot prevent jobs from inheriting file descriptor ${file}`);
    }
  } finally {
    libc.close();
  }
}
