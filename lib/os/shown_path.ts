/** Shortens the paths in text for people. JSON, logs and records keep absolute paths. */

import { isAbsolute, parse, relative, sep } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import { startFolder } from "./start_folder.ts";

/** A path that climbs more folders than this is harder to read than the absolute one. */
const PARENTS_MAX = 2;

/**
 * Returns `path` relative to the current folder, or "." for that folder. A path far outside it stays
 * absolute. Quote the result with `shellWord` if it is part of a command.
 */
export function shownPath(path: string): string {
  if (!isAbsolute(path)) return path;
  try {
    return pathFrom(startFolder(), path);
  } catch (error) {
    // No relative path works if the current folder has been removed.
    if (error instanceof UsageError) return path;
    throw error;
  }
}

/** Returns what `shownPath` shows for the absolute `path` if `folder` is the current folder. */
export function pathFrom(folder: string, path: string): string {
  const inner = relative(folder, path);
  if (inner === "") return ".";
  const parents = inner.split(sep).filter((name) => name === "..").length;
  const depth = relative(parse(folder).root, folder).split(sep).filter(Boolean).length;
  // If only the root is shared, the absolute path is the shorter one.
  if (parents > PARENTS_MAX || parents >= depth) return path;
  // A command would take such a name for an option, and a shell for a home folder.
  return /^[-~]/.test(inner) ? `.${sep}${inner}` : inner;
}
