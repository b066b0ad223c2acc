/** Warns about `ulimit -v`, under which V8 aborts if it cannot reserve its address ranges. */

import type { Finding } from "./finding.ts";

/**
 * Returns a warning if virtual memory is limited.
 *
 * @param limits The text of Linux's `/proc/self/limits`.
 */
export function checkVirtualMemory(limits: string): Finding | undefined {
  const [, bytes] = /^Max address space +(\d+) /m.exec(limits) ?? [];
  if (bytes === undefined) return undefined;
  const gb = Math.floor(Number(bytes) / 2 ** 30);
  return {
    part: "memory",
    result: "warning",
    message: `Virtual memory is limited to ${gb} GB, so commands can abort with "out of memory"`,
    next: "run `ulimit -v unlimited`, or use a computer without this limit",
  };
}
