/** Writes the command that leaves files out of a study. */

import { dirname } from "node:path";
import { memoized } from "../../base/memoized.ts";
import { ancestorsOf } from "../../os/platform/paths.ts";
import { shellWord } from "../../os/shell_word.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { recordedPath } from "../study/local_paths.ts";
import { exportCommand } from "../view/export_command.ts";
import { isDroppableFolder } from "./core/answers.ts";

export function dropCommand({ scan: { home } }: DecidedStudy, paths: readonly string[]): string {
  const flags = paths.map((path) => `--drop ${shellWord(recordedPath(home, path))}`);
  return [exportCommand(home), ...flags].join(" ");
}

/** Returns the widest folders around the files that hold nothing of a recording, or else the files. */
export function widestDroppable(files: readonly string[], study: DecidedStudy): string[] {
  const isDroppable = memoized(isDroppableFolder(study));
  return [
    ...new Set(files.map((file) => ancestorsOf(dirname(file)).findLast(isDroppable) ?? file)),
  ];
}
