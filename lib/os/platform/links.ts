/**
 * Gives files and folders a second name. Windows allows symbolic links only to administrators and in
 * developer mode, and FAT and many shares have no links at all, so each kind has an alternative.
 */

/** The system calls that make links. Tests pass those of a file system that refuses them. */
export type LinkCalls = Pick<typeof Deno, "link" | "symlink">;

/** Makes `path` a symbolic link to the file `target`. Returns false if links cannot be made there. */
export async function trySymlink(
  target: string,
  path: string,
  calls: LinkCalls = Deno,
): Promise<boolean> {
  if (!await isMade(calls.symlink(target, path, { type: "file" }))) return false;
  // Wine reports success without making a link. The target is not touched: its mount may hang.
  return await Deno.lstat(path).then(() => true, () => false);
}

/**
 * Makes `path` a hard link to `target`. Returns false if that is not possible there.
 *
 * @throws {Error} If `path` exists, or `target` does not.
 */
export function tryHardLink(
  target: string,
  path: string,
  calls: LinkCalls = Deno,
): Promise<boolean> {
  return isMade(calls.link(target, path));
}

/** Makes `path` a link to the folder `target`. On Windows that is a junction, which needs no privileges. */
export function linkFolder(target: string, path: string): void {
  Deno.symlinkSync(target, path, { type: "junction" });
}

/** File systems refuse links with many different errors. A real fault shows again in the alternative. */
async function isMade(linking: Promise<void>): Promise<boolean> {
  try {
    await linking;
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) throw error;
    if (error instanceof Deno.errors.NotFound) throw error;
    return false;
  }
}
