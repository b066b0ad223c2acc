/** Removes files and folders, and waits while a virus scanner or sync client on Windows has them open. */

import { setTimeout as sleep } from "node:timers/promises";
import { isSystemError, PLATFORM } from "./platform.ts";

/** The pauses between attempts, 5 s in all. Higher: a real lack of permission is reported later. */
const PAUSES_MS = [10, 20, 50, 100, 200, 500, 1_000, 1_000, 1_000, 1_000];

/** `Deno.remove`, repeated while the file is busy. */
export async function removePath(
  path: string,
  options: Deno.RemoveOptions = {},
  { platform = PLATFORM, remove = Deno.remove, pause = (ms: number): Promise<void> => sleep(ms) } =
    {},
): Promise<void> {
  for (const pauseMs of PAUSES_MS) {
    try {
      return await remove(path, options);
    } catch (error) {
      const isEmptying = options.recursive === true && isSystemError(error, "emptying", platform);
      if (!isEmptying && !isSystemError(error, "busy", platform)) throw error;
    }
    await pause(pauseMs);
  }
  await remove(path, options);
}
