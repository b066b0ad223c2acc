/** Keeps a service's permission to open ports below 1024 from the programs that it starts. */

import { LIBC } from "./hangup.ts";

const PR_CAP_AMBIENT = 47;
const PR_CAP_AMBIENT_LOWER = 3n;
const CAP_NET_BIND_SERVICE = 10n;

/**
 * This process keeps the capability. Jobs must not get it, and bubblewrap refuses to start with it. The
 * call fails only on a kernel that has no ambient capabilities, where children inherit none anyway.
 */
export function withholdPortCapability(): void {
  if (Deno.build.os !== "linux") return;
  const libc = Deno.dlopen(LIBC, {
    prctl: { parameters: ["i32", "usize", "usize", "usize", "usize"], result: "i32" },
  });
  libc.symbols.prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, CAP_NET_BIND_SERVICE, 0n, 0n);
  libc.close();
}
