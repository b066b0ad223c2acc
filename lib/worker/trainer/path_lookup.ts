/** Looks up the paths that a sandbox may need, which can be on any disk. */

import { stat } from "node:fs/promises";
import { isHiccup, outlastHiccup } from "../../os/disk/hiccup.ts";
import { onDiskOf } from "../../os/disk/thread_share.ts";

/**
 * Returns the result of `look` for `path`, or `undefined` if a job could not use that path either.
 *
 * @throws {Error} If its disk keeps failing. The sandbox would otherwise lack a file, or show a secret.
 */
export async function ifAccessible<T>(
  path: string,
  look: (path: string) => Promise<T>,
): Promise<T | undefined> {
  try {
    return await outlastHiccup(() => onDiskOf(path, () => look(path)));
  } catch (error) {
    if (error instanceof Error && "code" in error && !isHiccup(error)) return undefined;
    throw error;
  }
}

/** Returns those of `paths` that lead to a file or folder. */
export async function accessibleAmong(paths: readonly string[]): Promise<string[]> {
  const infos = await Promise.all(paths.map((path) => ifAccessible(path, stat)));
  return paths.filter((_, at) => infos[at] !== undefined);
}
