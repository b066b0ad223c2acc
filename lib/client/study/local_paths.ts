/** Gives the decisions about a study this computer's rules for paths. */

import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { isWithin, withSlashes } from "../../os/platform/paths.ts";
import type { PathRules } from "./core/scan.ts";

export const LOCAL_PATHS: PathRules = {
  basename: (path) => basename(path),
  dirname,
  join,
  resolve,
  isAbsolute,
  isWithin: (folder, path) => isPlainlyBelow(folder, path) || isWithin(folder, path),
  recordedPath,
};

/** Returns `path` as a record in `folder` stores it. */
export function recordedPath(folder: string, path: string): string {
  const inner = isPlainlyBelow(folder, path)
    ? path.slice(folder.length + 1)
    : relative(folder, path);
  return withSlashes(inner) || ".";
}

/** Settles the usual case, because a large study compares thousands of paths. */
function isPlainlyBelow(folder: string, path: string): boolean {
  return path.startsWith(folder + sep) && !/[\\/]\.{0,2}([\\/]|$)/.test(path.slice(folder.length));
}
