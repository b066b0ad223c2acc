/** Gives a typed or recorded path the spelling that its folders show. Many disks ignore the difference. */

import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { visibleIn } from "./study_folders.ts";

/** Returns the form in which a disk that ignores case and Unicode form compares names. */
export function spellingKey(name: string): string {
  return name.normalize().toLowerCase();
}

/**
 * Returns `path` as a walk from `top` finds it. Any other path stays as it is.
 *
 *     mice/Videos/a.mp4   <- on a Mac, also the answer for mice/videos/a.mp4
 */
export function* asListed(inventory: Inventory, top: string, path: string): Decision<string> {
  const { paths } = inventory;
  const below = paths.ancestorsOf(path).toReversed().slice(paths.ancestorsOf(top).length - 1);
  if (below[0] === undefined || spellingKey(below[0]) !== spellingKey(top)) return path;
  let place = top;
  for (const name of below.slice(1).map(paths.basename)) {
    const listing = yield* inventory.ifPresent("listing", place);
    const isExact = listing === undefined || listing.files.has(name) || listing.folders.has(name);
    const twin = isExact ? undefined : (yield* namesByKey(inventory, place)).get(spellingKey(name));
    // A disk that tells the two apart has nothing under a name that it does not list.
    const isSame = twin !== undefined && (yield* exists(inventory, paths.join(place, name)));
    place = paths.join(place, isSame ? twin : name);
  }
  return place;
}

/** Returns the names in a folder, by the form in which they are compared. */
export const namesByKey = remembered(
  function* (inventory, folder: string): Decision<Map<string, string>> {
    const { files, folders } = yield* visibleIn(inventory, folder);
    return new Map([...files, ...folders].map((name) => [spellingKey(name), name]));
  },
);

function* exists(inventory: Inventory, path: string): Decision<boolean> {
  const found = (yield* inventory.ifPresent("folder", path)) ??
    (yield* inventory.ifPresent("file", path));
  return found !== undefined;
}
