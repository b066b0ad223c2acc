/** Moves and saves files and folders without overwriting anything. */

import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Failure } from "../base/failure.ts";
import { isSystemFile } from "../base/system_file.ts";
import { digestFile, sha256OfBytes } from "../files/transfer/file_digest.ts";
import { taggedPath } from "../os/disk/tagged_path.ts";
import { allNamesIn, infoIfPresent, unlessMissing } from "../os/folder_content.ts";
import { firstOccupant } from "../os/folder_occupant.ts";
import { flushNames, flushTree } from "../os/platform/flushing.ts";
import { tryHardLink } from "../os/platform/links.ts";
import { removePath } from "../os/platform/removing.ts";
import { renamePath } from "../os/platform/renaming.ts";
import { withStagingFile } from "./staging_file.ts";

/** How long another process may take to fill a name that it has claimed. */
const CLAIM_MS = 1_000;

/**
 * Moves a folder or file to `to` durably. Returns false if that path is taken.
 *
 * @param flushesName If false, the caller flushes the target folder, once for several moves.
 */
export async function moveIfAbsent(
  from: string,
  to: string,
  { flushesName = true } = {},
): Promise<boolean> {
  await flushTree(from);
  const { isDirectory } = await Deno.stat(from);
  const isMoved = isDirectory ? await moveFolder(from, to) : await moveFile(from, to);
  if (isMoved && flushesName) await flushNames(dirname(to));
  return isMoved;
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
  return await withStagingFile(path, async (aside) => {
    await Deno.writeFile(aside, bytes);
    for (let number = 0;; number++) {
      const place = number === 0 ? path : taggedPath(path, tag, number);
      const isSame = await hasFilesAt(place, whole).catch((error: unknown) => {
        if (error instanceof Deno.errors.PermissionDenied) return false;
        throw error;
      });
      if (isSame || await moveIfAbsent(aside, place)) return place;
    }
  });
}

async function moveFolder(from: string, to: string): Promise<boolean> {
  try {
    if (await requireEmpty(to)) {
      if (!await moveSystemFiles(to, from)) return false;
      await removePath(to);
    }
    await renamePath(from, to);
    return true;
  } catch (error) {
    // Another process may have taken the path between the check and the rename.
    if (error instanceof Failure || await hasSomething(to)) return false;
    throw error;
  }
}

/**
 * Takes the system files of a folder into the one that replaces it, since a recycle bin may hold the
 * user's data. Returns false, with all of them in place, if the system does not let go of one.
 */
async function moveSystemFiles(from: string, to: string): Promise<boolean> {
  const moved: string[] = [];
  // macOS moves `._NAME` together with its file.
  const move = (name: string, source: string, target: string) =>
    unlessMissing(renamePath(join(source, name), join(target, name)));
  for (const name of (await allNamesIn(from)).filter(isSystemFile)) {
    const [attempt] = await Promise.allSettled([move(name, from, to)]);
    if (attempt.status === "rejected") {
      for (const one of moved) await move(one, to, from);
      return false;
    }
    moved.push(name);
  }
  return true;
}

/** A rename silently overwrites, but a new link fails if its name is taken. */
async function moveFile(from: string, to: string): Promise<boolean> {
  try {
    if (!await tryHardLink(from, to)) return await claimAndRename(from, to);
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return false;
    throw error;
  }
  await removePath(from);
  return true;
}

/** For a file system without hard links: first claims the name with an empty file. */
async function claimAndRename(from: string, to: string): Promise<boolean> {
  try {
    await Deno.writeFile(to, new Uint8Array(), { createNew: true });
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    if (!await isAbandonedClaim(to)) return false;
  }
  try {
    await renamePath(from, to);
    return true;
  } catch (error) {
    await removePath(to);
    throw error;
  }
}

/** A process that is killed between its claim and its rename leaves the empty file. */
async function isAbandonedClaim(path: string): Promise<boolean> {
  const isEmpty = async () => {
    const info = await infoIfPresent(path);
    return info?.isFile === true && info.size === 0;
  };
  return await isEmpty() && await sleep(CLAIM_MS).then(isEmpty);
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
  files: readonly { readonly path: string; readonly bytes: number; readonly sha256: string }[],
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
 * Returns whether a folder exists at `path` that is empty, apart from system files.
 *
 * @throws {Failure} If anything else is there.
 */
export async function requireEmpty(path: string): Promise<boolean> {
  try {
    const { isDirectory } = await Deno.lstat(path);
    if (isDirectory && await firstOccupant(path) === undefined) return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
  throw new Failure(
    "no_place",
    `The results folder ${path} is not empty. Choose a new or empty folder with --output.`,
  );
}
