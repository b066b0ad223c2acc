/** Finds mount points, and tells a folder that was deleted from one on a share that is not mounted. */

import { dirname } from "node:path";
import { Failure } from "../base/failure.ts";
import { namesIn, pathKind } from "./folder_content.ts";
import { ancestorsOf } from "./platform/paths.ts";

/**
 * Checks that a folder which has existed before may be created again. An unmounted share leaves an empty
 * folder, and whatever is saved below that is hidden once the share is back.
 *
 * @throws {Failure} If the folder is missing, and the nearest one above it is empty.
 */
export async function requireMounted(folder: string): Promise<void> {
  for (const [depth, path] of ancestorsOf(folder).entries()) {
    if (await pathKind(path) === undefined) continue;
    if (depth === 0 || (await namesIn(path, 1)).length > 0) return;
    throw new Failure(
      "no_place",
      `${folder} has disappeared, and ${path} is empty, like a share that is not mounted. ` +
        "Mount it, or create the folder again.",
    );
  }
}

/** Whether a file system is mounted at `path`, and responds. Not for Windows. */
export async function isMountPoint(path: string): Promise<boolean> {
  // The dot makes an automounter mount it.
  const [own, outer] = await Promise.allSettled([Deno.stat(`${path}/.`), Deno.stat(dirname(path))]);
  return own.status === "fulfilled" && outer.status === "fulfilled" &&
    own.value.dev !== outer.value.dev;
}

/** Returns the mount point of the disk that holds `folder`, or will. `undefined` for the root's. */
export async function mountPointOf(folder: string): Promise<string | undefined> {
  for (const given of ancestorsOf(folder)) {
    // It may not exist yet, or be closed to this user.
    const real = await Deno.realPath(given).catch(() => undefined);
    if (real === undefined) continue;
    for (const path of ancestorsOf(real)) if (await isMountPoint(path)) return path;
    break;
  }
  return undefined;
}
