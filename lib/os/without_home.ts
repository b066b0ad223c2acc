/**
 * Lets a process of this program start while the home folder hangs. Before it runs any code, Deno opens
 * `~/.npmrc` and its cache, and looks for `node` in each folder of `PATH`.
 */

import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { IS_BUNDLE } from "../base/bundled.ts";
import type { Variables } from "./platform/environment.ts";
import { PLATFORM } from "./platform/platform.ts";

/** A package's file in Deno's cache: the cache's folder, and the subfolder of its registry. */
const CACHED_PACKAGE =
  /^(.+?)\/npm\/((?:[^/]+\.[^/]+|[^/]*_\d+|localhost)(?:\/.+)?)\/zod\/[^/]+\/[^/]+$/;

/**
 * Returns the environment for a process that needs nothing from the home. It is unchanged off Linux.
 *
 * @param folder Stands in for the home. Nothing is written there.
 * @param packageFile From source, a file of a package that this process has loaded. Otherwise null.
 */
export function withoutHome(
  environment: Variables,
  folder: string,
  packageFile = IS_BUNDLE ? null : fileURLToPath(import.meta.resolve("zod")),
  platform = PLATFORM,
): Variables {
  const cache = platform.hasProc && cacheVariables(environment, packageFile);
  return cache
    ? { ...environment, ...cache, HOME: folder, DENO_DISABLE_NODE_SHIM: "1" }
    : environment;
}

/** Returns what leads Deno to its cache without the home, or `undefined` if that is unknown. */
function cacheVariables(
  { DENO_DIR, XDG_CACHE_HOME, HOME }: Variables,
  packageFile: string | null,
): Variables | undefined {
  if (packageFile === null) {
    const caches = XDG_CACHE_HOME || HOME && join(HOME, ".cache");
    const cache = DENO_DIR || caches && join(caches, "deno");
    return cache ? { DENO_DIR: cache } : undefined;
  }
  // `~/.npmrc` may name a mirror, and the packages are cached under its name.
  const [, cache, registry] = CACHED_PACKAGE.exec(packageFile) ?? [];
  if (cache === undefined || registry === undefined) return undefined;
  return { DENO_DIR: cache, NPM_CONFIG_REGISTRY: `https://${registry}/` };
}
