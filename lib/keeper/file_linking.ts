/** Gives files a second name without copying them, and writes them through to the disk. */

import { dirname, join, resolve } from "node:path";
import { removeIfPresent } from "../os/file_removal.ts";
import { infoIfPresent } from "../os/folder_content.ts";
import { flushFile } from "../os/platform/flushing.ts";
import { tryHardLink, trySymlink } from "../os/platform/links.ts";
import { PLATFORM } from "../os/platform/platform.ts";

/** Makes `to` the same file as `from`. Copies it on file systems without hard links. */
export async function linkOrCopy(from: string, to: string): Promise<void> {
  await Deno.mkdir(dirname(to), { recursive: true, mode: 0o700 });
  await removeIfPresent(to);
  const isLinked = (await Deno.lstat(from)).isSymlink
    ? await trySymlink(resolve(dirname(from), await Deno.readLink(from)), to)
    : await tryHardLink(from, to);
  if (!isLinked) await Deno.copyFile(from, to);
}

/** Waits until the files below `path` would survive a power cut. Links are not followed. */
export async function syncTree(path: string): Promise<void> {
  await syncEntry(path, await infoIfPresent(path));
}

async function syncEntry(
  path: string,
  info: Pick<Deno.FileInfo, "isDirectory" | "isFile"> | undefined,
): Promise<void> {
  if (info?.isDirectory === true) {
    for await (const entry of Deno.readDir(path)) await syncEntry(join(path, entry.name), entry);
  } else if (info?.isFile === true) {
    using file = await Deno.open(path, PLATFORM.syncNeedsWriting ? { write: true } : undefined);
    await flushFile(file);
  }
}
