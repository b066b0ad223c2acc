/** Gives the decisions about a study this computer's rules for paths. */

import { homedir } from "node:os";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { memoized } from "../../base/memoized.ts";
import { ancestorsOf, commonFolder, isWithin, withSlashes } from "../../os/platform/paths.ts";
import { ExportPlace } from "../local/export_place.ts";
import type { PathRules } from "./core/path_rules.ts";

export function localPaths(): PathRules {
  return {
    userHome: homedir(),
    basename: (path) => basename(path),
    dirname,
    join,
    resolve,
    isAbsolute,
    isWithin: (folder, path) => isPlainlyBelow(folder, path) || isWithin(folder, path),
    ancestorsOf: memoized(ancestorsOf),
    commonFolder,
    recordedPath,
    exportPlace: (file, stem) => new ExportPlace(file, stem),
  };
}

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
