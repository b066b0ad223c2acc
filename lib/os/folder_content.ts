/** Reads, lists, measures and removes files and folders that may not exist. */

import { join } from "node:path";
import { isMetadataFile } from "../base/system_file.ts";
import { removePath } from "./platform/removing.ts";

/** Returns the result of `access`, or `undefined` if its file or folder does not exist. */
export async function unlessMissing<T>(access: Promise<T>): Promise<T | undefined> {
  try {
    return await access;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** The synchronous form of {@linkcode unlessMissing}. */
export function unlessMissingSync<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** Lists up to `max` names in `folder`, without metadata such as `.DS_Store`. Empty if it does not exist. */
export async function namesIn(folder: string, max = Infinity): Promise<string[]> {
  const names: string[] = [];
  try {
    for await (const { name } of Deno.readDir(folder)) {
      if (!isMetadataFile(name) && names.push(name) >= max) break;
    }
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  return names;
}

/** Like {@linkcode namesIn}, at a fraction of the cost for a large folder on a local disk. */
export function namesInSync(folder: string): string[] {
  const names = unlessMissingSync(() => Array.from(Deno.readDirSync(folder), ({ name }) => name));
  return (names ?? []).filter((name) => !isMetadataFile(name));
}

/** Like {@linkcode namesIn}, with the metadata, which takes up space too. */
export async function allNamesIn(folder: string): Promise<string[]> {
  return await unlessMissing(Array.fromAsync(Deno.readDir(folder), ({ name }) => name)) ?? [];
}

/** Removes a file or folder, if it exists, without following links. */
export async function removeTree(path: string): Promise<void> {
  await unlessMissing(removePath(path, { recursive: true }));
}

/** When `path` was last modified; `undefined` if it does not exist. */
export async function modifiedMs(path: string): Promise<number | undefined> {
  return (await infoIfPresent(path))?.mtime?.getTime();
}

/** Returns whether `path` is a folder such as `/tmp`: writable by everyone, with the sticky bit. */
export async function isPublicFolder(path: string): Promise<boolean> {
  try {
    return isPublicMode((await Deno.stat(path)).mode);
  } catch (error) {
    const { NotFound, PermissionDenied } = Deno.errors;
    if (error instanceof NotFound || error instanceof PermissionDenied) return false;
    throw error;
  }
}

/** Like {@linkcode isPublicFolder}, for a folder's mode. */
export function isPublicMode(mode: number | null | undefined): boolean {
  return ((mode ?? 0) & 0o1002) === 0o1002;
}

/** The entries of `folder` with their modification times. */
export async function datedEntries(
  folder: string,
): Promise<{ name: string; path: string; sinceMs: number }[]> {
  const entries = [];
  for (const name of await namesIn(folder)) {
    const path = join(folder, name);
    const sinceMs = await modifiedMs(path);
    if (sinceMs !== undefined) entries.push({ name, path, sinceMs });
  }
  return entries;
}

/** Sums the sizes of the files at or below `path`. Links count as 0. */
export async function bytesIn(path: string): Promise<number> {
  const info = await infoIfPresent(path);
  if (!info?.isDirectory) return info?.isFile ? info.size : 0;
  let bytes = 0;
  for (const name of await allNamesIn(path)) bytes += await bytesIn(join(path, name));
  return bytes;
}

/** Describes `path` without following a link; `undefined` if it does not exist. */
export async function infoIfPresent(path: string): Promise<Deno.FileInfo | undefined> {
  return await unlessMissing(Deno.lstat(path));
}

/** Returns what `path` leads to, following links, or `undefined` if it leads nowhere. */
export async function pathKind(path: string): Promise<"file" | "folder" | undefined> {
  try {
    return (await Deno.stat(path)).isDirectory ? "folder" : "file";
  } catch (error) {
    const isMissing = error instanceof Deno.errors.NotFound ||
      error instanceof Deno.errors.NotADirectory || error instanceof Deno.errors.FilesystemLoop;
    if (!isMissing) throw error;
    return undefined;
  }
}
