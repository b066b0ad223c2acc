/** Maps a job's inputs to their original paths on the submitter's machine. */

import type { Origin } from "../../protocol/job/manifest.ts";

/**
 * Shortens a list of origins: one folder replaces all files with the same relative path in it.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(
 *   compactOrigins([
 *     { path: "walk/1.png", place: "/home/ann/walk/1.png" },
 *     { path: "walk/2.png", place: "/home/ann/walk/2.png" },
 *   ]),
 *   [{ path: "walk", place: "/home/ann/walk" }],
 * );
 * ```
 */
export function compactOrigins(files: readonly Origin[]): Origin[] {
  const origins = new Map<string, string>();
  for (const file of files) {
    const folder = commonRoot(file);
    const known = origins.get(folder.path);
    const { path, place } = known === undefined || known === folder.place ? folder : file;
    origins.set(path, place);
  }
  return [...origins].map(([path, place]) => ({ path, place }));
}

/** Strips the trailing components that both paths share, leaving the highest matching folder. */
function commonRoot({ path, place }: Origin): Origin {
  const names = path.split("/");
  const parts = place.split("/");
  while (names.length > 1 && parts.length > 2 && names.at(-1) === parts.at(-1)) {
    names.pop();
    parts.pop();
  }
  return { path: names.join("/"), place: parts.join("/") };
}

/** Returns the original path of the input at `path`, or `undefined` if it is unknown. */
export function originalPath(path: string, origins: readonly Origin[]): string | undefined {
  for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
    const origin = origins.find((each) => each.path === path.slice(0, end));
    if (origin !== undefined) return origin.place + path.slice(end);
  }
  return undefined;
}
