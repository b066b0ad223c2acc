/** Tells from a file's metadata whether it has changed, so that a cache need not read it. */

/** How long two changes may get the same time. FAT counts in these steps, and Deno rounds `ctime` too. */
export const STAMP_TICK_MS = 2_000;

/** The stamp of a path at which there is nothing. */
const ABSENT = "absent";

/**
 * Returns a text that changes whenever the file does. Take it before reading the file. It includes the
 * time of the last status change, which a program that restores the modification time cannot set, and
 * the inode, because renaming a folder puts other files at a path without changing their times.
 *
 * Returns `undefined` if the file has changed so recently that another change could get the same time.
 */
export function stampOf(
  { size, mtime, ctime, ino }: Pick<Deno.FileInfo, "size" | "mtime" | "ctime" | "ino">,
  nowMs = Date.now(),
): string | undefined {
  if (mtime === null) return undefined;
  const times = [mtime.getTime(), (ctime ?? mtime).getTime()];
  const isRecent = (ms: number) => Math.abs(nowMs - ms) <= STAMP_TICK_MS;
  // A template would keep its parts alive, which makes thousands of stamps costly to collect.
  return times.some(isRecent) ? undefined : [size, ...times, String(ino)].join(" ");
}

/** Returns the stamp of a path. It has none if it cannot be examined, which its reader will report. */
export function fileStamp(path: string): Promise<string | undefined> {
  return Deno.stat(path).then(stampOf, stampAfter);
}

/** Like {@linkcode fileStamp}, at a fraction of the cost, but a share that hangs blocks the thread. */
export function fileStampSync(path: string): string | undefined {
  try {
    return stampOf(Deno.statSync(path));
  } catch (error) {
    return stampAfter(error);
  }
}

/** Returns one stamp for several paths. They have none if any of them has none. */
export async function jointStamp(paths: readonly string[]): Promise<string | undefined> {
  const stamps = await Promise.all(paths.map(fileStamp));
  return stamps.includes(undefined) ? undefined : stamps.join("\n");
}

function stampAfter(error: unknown): string | undefined {
  return error instanceof Deno.errors.NotFound ? ABSENT : undefined;
}
