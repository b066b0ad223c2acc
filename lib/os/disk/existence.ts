/**
 * Answers yes or no to whether a path exists. The functions differ in what they make of an error, which
 * each caller must therefore choose. They follow links, and a link that leads nowhere does not exist.
 * Use `probe` for a user's files, where such a link may lead to a share that is not mounted.
 */

import { existsSync } from "node:fs";
import { isAbsence } from "./probe.ts";

/** @throws {Error} If the file system cannot tell. */
export async function pathExists(path: string): Promise<boolean> {
  try {
    await Deno.stat(path);
    return true;
  } catch (error) {
    if (isAbsence(error)) return false;
    throw error;
  }
}

/** The synchronous form of {@linkcode pathExists}. */
export function pathExistsSync(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch (error) {
    if (isAbsence(error)) return false;
    throw error;
  }
}

/** An error counts as yes. Use it to keep something unless its file is certainly gone. */
export function mayExistSync(path: string): boolean {
  try {
    return pathExistsSync(path);
  } catch {
    return true;
  }
}

/** An error counts as no. Use it only if a wrong no loses nothing, as in a search, a hint or a poll. */
export function isVisible(path: string): Promise<boolean> {
  return pathExists(path).catch(() => false);
}

/** The synchronous form of {@linkcode isVisible}. */
export function isVisibleSync(path: string): boolean {
  return existsSync(path);
}
