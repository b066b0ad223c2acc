/** Moves and saves files and folders without overwriting anything. */

import { randomUUID } from "node:crypto";
import { dirname, join } from "node:path";
import { Failure } from "../../base/failure.ts";
import { digestFile, sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { flushFile } from "../../os/platform/flushing.ts";
import { removePath } from "../../os/platform/removing.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";

/** Moves a folder or file to `to`. Returns false if that path is taken. */
export async function moveIfAbsent(from: string, to: string): Promise<boolean> {
  return (await Deno.stat(from)).isDirectory
    ? await moveFolder(from, to)
    : await moveFile(from, to);
}

/**
 * Saves `text` at `path`, or else with `tag` and then a number before the extension. Never
 * overwrites a file, and reuses one that has the same text. Returns the path used.
 */
export async function saveWithoutOverwriting(
  path: string,
  tag: string,
  text: string,
): Promise<string> {
  const bytes = new TextEncoder().encode(text);
  const whole = [{ path: "", bytes: bytes.length, sha256: sha256OfBytes(bytes) }];
  const aside = join(dirname(path), `.${randomUUID()}.incomplete`);
  try {
    await writeNew(aside, bytes);
    for (let number = 0;; number++) {
      const suffix = number === 0 ? "" : number === 1 ? `.${tag}` : `.${tag}.${number}`;
      const place = path.replace(/(\.\w+)?$/, (extension) => `${suffix}${extension}`);
      const isSame = await hasFilesAt(place, whole).catch((error: unknown) => {
        if (error instanceof Deno.errors.PermissionDenied) return false;
        throw error;
      });
      if (isSame || await moveFile(aside, place)) return place;
    }
  } finally {
    await removeIfPresent(aside);
  }
}

async function writeNew(path: string, bytes: Uint8Array): Promise<void> {
  await Deno.writeFile(path, bytes);
  using file = await Deno.open(path, { write: true });
  await flushFile(file);
}

async function moveFolder(from: string, to: string): Promise<boolean> {
  try {
    if (await requireEmpty(to)) await removePath(to);
    await renamePath(from, to);
    return true;
  } catch (error) {
    // Another process may have taken the path between the check and the rename.
    if (error instanceof Failure || await hasSomething(to)) return false;
    throw error;
  }
}

/** A rename silently overwrites, so first claim the name by creating an empty file exclusively. */
async function moveFile(from: string, to: string): Promise<boolean> {
  try {
    await Deno.writeFile(to, new Uint8Array(), { createNew: true });
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return false;
    throw error;
  }
  try {
    await renamePath(from, to);
    return true;
  } catch (error) {
    await removePath(to);
    throw error;
  }
}

async function hasSomething(folder: string): Promise<boolean> {
  try {
    await requireEmpty(folder);
    return false;
  } catch (error) {
    if (error instanceof Failure) return true;
    throw error;
  }
}

/**
 * Returns whether all `files` are in `folder` with their digests. An empty path means `folder`
 * itself.
 */
export async function hasFilesAt(
  folder: string,
  files: readonly FileEntry[],
): Promise<boolean> {
  for (const { path, bytes, sha256 } of files) {
    const place = join(folder, path);
    try {
      if ((await Deno.stat(place)).size !== bytes) return false;
      if ((await digestFile(place)).sha256 !== sha256) return false;
    } catch (error) {
      const isMissing = error instanceof Deno.errors.NotFound ||
        error instanceof Deno.errors.NotADirectory;
      if (!isMissing) throw error;
      return false;
    }
  }
  return files.length > 0;
}

/**
 * Returns whether an empty folder exists at `path`.
 *
 * @throws {Failure} If anything else is there.
 */
export async function requireEmpty(path: string): Promise<boolean> {
  try {
    const { isDirectory } = await Deno.lstat(path);
    const [first] = isDirectory ? await Array.fromAsync(Deno.readDir(path)) : ["something else"];
    if (first === undefined) return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
  throw new Failure(
    "no_place",
    `The results folder ${path} is not empty. Choose a new or empty folder with --output.`,
  );
}
