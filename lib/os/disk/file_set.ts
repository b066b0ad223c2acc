/** Recognizes files under any of their names: through links, linked folders or another letter case. */

import { realpathSync } from "node:fs";
import { pathExistsSync } from "./existence.ts";
import { isHiccup } from "./hiccup.ts";

/** A set of existing files. */
export class FileSet {
  readonly #paths = new Map<string, string>();

  constructor(paths: readonly string[]) {
    for (const path of paths.filter(canIdentify)) this.#paths.set(identityOf(path), path);
  }

  /** Returns the member that is the same file as `path`, if any. */
  find(path: string): string | undefined {
    return canIdentify(path) ? this.#paths.get(identityOf(path)) : undefined;
  }
}

function identityOf(path: string): string {
  const { dev, ino } = Deno.statSync(path);
  // Some network file systems have no inode numbers, and Deno rounds very large ones.
  return ino && Number.isSafeInteger(ino) ? `${dev}:${ino}` : realpathSync.native(path);
}

/** A path may be another computer's. A hiccup is thrown, because it could hide that an output is an input. */
function canIdentify(path: string): boolean {
  try {
    return pathExistsSync(path);
  } catch (error) {
    if (isHiccup(error)) throw error;
    return false;
  }
}
