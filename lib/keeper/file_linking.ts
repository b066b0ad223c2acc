/** Gives files a second name without copying them, and writes them through to the disk. */

import { constants, lstatSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { outlastHiccup } from "../os/disk/hiccup.ts";
import { removeIfPresent } from "../os/file_removal.ts";
import { namesInSync } from "../os/folder_content.ts";
import { flushFile } from "../os/platform/flushing.ts";
import { tryHardLink, trySymlink } from "../os/platform/links.ts";
import { PLATFORM } from "../os/platform/platform.ts";

/** Makes `to` the same file as `from`. Without hard links, it copies the file and returns false. */
export async function linkOrCopy(from: string, to: string): Promise<boolean> {
  Deno.mkdirSync(dirname(to), { recursive: true, mode: 0o700 });
  if (lstatSync(to, { throwIfNoEntry: false })) await removeIfPresent(to);
  const isLinked = Deno.lstatSync(from).isSymlink
    ? await trySymlink(resolve(dirname(from), await Deno.readLink(from)), to)
    : await tryHardLink(from, to);
  if (!isLinked) await Deno.copyFile(from, to);
  return isLinked;
}

/**
 * Waits until the files below `path` would survive a power cut. Links are not followed.
 *
 * @param flushed Paths that are further names of files that are already flushed.
 */
export async function syncTree(path: string, flushed?: ReadonlySet<string>): Promise<void> {
  if (flushed?.has(path)) return;
  const info = await outlastHiccup(() => lstatSync(path, { throwIfNoEntry: false }));
  if (info?.isDirectory()) {
    const names = await outlastHiccup(() => namesInSync(path));
    for (const name of names) await syncTree(join(path, name), flushed);
  } else if (info?.isFile()) {
    // Windows cannot flush a read-only file, which a custom command may leave among its results.
    if (PLATFORM.syncNeedsWriting && (info.mode & constants.S_IWUSR) === 0) return;
    const access = PLATFORM.syncNeedsWriting ? { write: true } : undefined;
    using file = await outlastHiccup(() => Deno.openSync(path, access));
    await flushFile(file);
  }
}
