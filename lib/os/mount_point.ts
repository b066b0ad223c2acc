/**
 * Finds mount points, and tells a folder that was deleted from one on a share that is not mounted. An
 * unmounted share leaves an empty folder, and whatever is saved below that is hidden once it is back.
 */

import { dirname } from "node:path";
import { z } from "zod";
import { Failure } from "../base/failure.ts";
import { namesIn, pathKind } from "./folder_content.ts";
import { ancestorsOf } from "./platform/paths.ts";

export const folderMarkSchema = z.object({
  path: z.string(),
  /** Absent on the root's disk. */
  mount_point: z.string().exactOptional(),
  inode: z.number().exactOptional(),
  created_ms: z.number().exactOptional(),
});
/** What is known about a folder that has existed. Only its path survives every kind of remount. */
export type FolderMark = z.infer<typeof folderMarkSchema>;

/** Describes an existing folder for {@linkcode requireMounted}. */
export async function markFolder(path: string): Promise<FolderMark> {
  const mount_point = await mountPointOf(path);
  const { ino: inode, birthtime } = await Deno.stat(path);
  return {
    path,
    ...mount_point !== undefined && { mount_point },
    ...inode !== null && { inode },
    ...birthtime !== null && { created_ms: birthtime.getTime() },
  };
}

/**
 * Checks that a folder which has existed before may be written to, or created again.
 *
 * @param next What the user can do once the share is mounted.
 * @throws {Failure} If its disk may not be mounted.
 */
export async function requireMounted(
  mark: FolderMark,
  next = "To save elsewhere, use another --output.",
): Promise<void> {
  const doubt = await mountDoubt(mark);
  if (doubt !== undefined) throw new Failure("no_place", `${doubt} ${next}`);
}

/** Returns why the disk of a folder may not be mounted, and what to do about that. */
export async function mountDoubt(mark: FolderMark): Promise<string | undefined> {
  const { path: folder, mount_point } = mark;
  if (mount_point !== undefined && !await isMountPoint(mount_point)) {
    return `${mount_point} is no longer mounted. Mount it.`;
  }
  for (const [depth, path] of ancestorsOf(folder).entries()) {
    if (await pathKind(path) === undefined) continue;
    if ((await namesIn(path, 1)).length > 0 || depth === 0 && !await isReplaced(mark)) break;
    const change = depth === 0 ? "was replaced, and" : `has disappeared, and ${path}`;
    return `${folder} ${change} is empty, like a share that is not mounted. ` +
      `Mount it, or put any file into ${path} if it is the right folder.`;
  }
  return undefined;
}

/**
 * Detects a mount that shares its parent's device, such as a bind mount. Some file systems number their
 * inodes anew at each mount, and others let a date change, so both must differ.
 */
async function isReplaced({ path, inode, created_ms }: FolderMark): Promise<boolean> {
  const { ino, birthtime } = await Deno.stat(path);
  return inode !== undefined && ino !== inode &&
    created_ms !== undefined && birthtime?.getTime() !== created_ms;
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
