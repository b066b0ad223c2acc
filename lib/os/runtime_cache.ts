/**
 * Keeps Deno's caches off shares, for the commands that start the bundle without its launcher. The
 * caches are memory-mapped, and nodes that share them kill each other's processes with SIGBUS.
 */

import { IS_BUNDLE } from "../base/bundled.ts";
import { isOnShare } from "./disk/shared_disk.ts";
import type { Variables } from "./platform/environment.ts";

/**
 * Makes Deno keep its caches in memory, as it does if it cannot create them. The binary has none, and
 * the sources need the packages in that folder.
 */
export const WITHOUT_RUNTIME_CACHE: Variables = IS_BUNDLE && !Deno.build.standalone
  ? { DENO_DIR: "/dev/null" }
  : {};

/** Returns the variables for a command that is stored now, and runs later with this home folder. */
export async function runtimeCacheVariables(home: string): Promise<Variables> {
  // A home that is not mounted yet, or is closed to root, may well be a share.
  return await isOnShare(home).catch(() => true) ? WITHOUT_RUNTIME_CACHE : {};
}
