/** Removes system files from the paths that a user has named. */

import { basename } from "node:path";
import { isSystemFile } from "../base/system_file.ts";

/** Leaves out the system files that a wildcard or `find` has matched, unless nothing else is named. */
export function withoutSystemFiles(paths: readonly string[]): string[] {
  const own = paths.filter((path) => !isSystemFile(basename(path)));
  return own.length > 0 ? own : [...paths];
}
