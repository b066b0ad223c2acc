/** Lists and removes folders that may not exist. */

import { rm } from "node:fs/promises";

/** The names of up to `max` entries of `folder`; none where it does not exist. */
export async function namesIn(folder: string, max = Infinity): Promise<string[]> {
  const names: string[] = [];
  try {
    for await (const { name } of Deno.readDir(folder)) if (names.push(name) >= max) break;
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  return names;
}

/** Removes whatever is at `path`, if anything. Follows no link. */
export async function removeTree(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
}
