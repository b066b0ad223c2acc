/** Defines a job's downloaded results, and reads one of them as text. */

import { join } from "node:path";
import { readTextInline, type TextKind } from "../../os/disk/text_file.ts";

/** Downloaded results. Paths are relative to the folder, with forward slashes. */
export interface ResultFiles {
  readonly folder: string;
  readonly files: readonly { readonly path: string }[];
  /** Overrides reading, for results that are not in `folder`. */
  readonly readText?: (path: string, kind: TextKind) => Promise<string>;
}

/**
 * Reads one of the results.
 *
 * @throws {TextFileError} If it is missing, unreadable, too large or not text.
 */
export function readResultText(
  results: ResultFiles,
  path: string,
  kind: TextKind,
): Promise<string> {
  return results.readText?.(path, kind) ?? readTextInline(join(results.folder, path), kind);
}
