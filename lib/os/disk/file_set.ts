/** Recognizes files under any of their names: through links, linked folders or another letter case. */

import { existsSync, realpathSync } from "node:fs";

/** A set of existing files. */
export class FileSet {
  readonly #paths = new Map<string, string>();

  constructor(paths: readonly string[]) {
    for (const path of paths.filter(existsSync)) this.#paths.set(identityOf(path), path);
  }

  /** Returns the member that is the same file as `path`, if any. */
  find(path: string): string | undefined {
    return existsSync(path) ? this.#paths.get(identityOf(path)) : undefined;
  }
}

function identityOf(path: string): string {
  const { dev, ino } = Deno.statSync(path);
  // Some network file systems have no inode numbers, and Deno rounds very large ones.
  return ino && Number.isSafeInteger(ino) ? `${dev}:${ino}` : realpathSync.native(path);
}
