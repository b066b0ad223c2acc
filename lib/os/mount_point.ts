/** Tells a folder that was deleted from one on a share that is not mounted. */

import { Failure } from "../base/failure.ts";
import { namesIn, pathKind } from "./folder_content.ts";
import { ancestorsOf } from "./platform/paths.ts";

/**
 * Checks that a folder which has existed before may be created again. An unmounted share leaves an empty
 * folder, and whatever is saved below that is hidden once the share is back.
 *
 * @throws {Failure} If the folder is missing, and the nearest one above it is empty.
 */
export async function requireMounted(folder: string): Promise<void> {
  for (const [depth, path] of ancestorsOf(folder).entries()) {
    if (await pathKind(path) === undefined) continue;
    if (depth === 0 || (await namesIn(path, 1)).length > 0) return;
    throw new Failure(
      "no_place",
      `${folder} has disappeared, and ${path} is empty, like a share that is not mounted. ` +
        "Mount it, or create the folder again.",
    );
  }
}
