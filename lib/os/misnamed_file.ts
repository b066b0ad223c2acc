/**
 * Recognizes file names that are not UTF-8, as old shares and zip files leave them. Deno shows their
 * invalid bytes as U+FFFD, and cannot open them.
 */

import { readdirSync } from "node:fs";
import { basename, dirname } from "node:path";
import { isVisibleSync } from "./disk/existence.ts";

/** What such a name has in place of each invalid byte. */
export const INVALID_BYTE = "\uFFFD";

/** The cause and the next step, for a message that has named the path. */
export const MISNAMED_ADVICE = `A name with ${INVALID_BYTE} is not valid UTF-8, and cannot be ` +
  "opened. Rename it, or mount its share with iocharset=utf8.";

/** Whether `path` cannot be opened because of such a name in it. */
export function isMisnamed(path: string): boolean {
  if (!path.includes(INVALID_BYTE) || isVisibleSync(path)) return false;
  const parent = dirname(path);
  if (!isVisibleSync(parent)) return parent !== path && isMisnamed(parent);
  return readdirSync(parent).includes(basename(path));
}
