/**
 * Parses and maps paths that another machine wrote into labels. It only compares strings, and the
 * caller checks which files exist.
 */

import type { PathMap } from "../../protocol/job/mount.ts";

/** A parsed path from any operating system. */
export interface ForeignPath {
  /** `/`, a drive such as `c:/`, `//` for a share, or empty for a relative path. */
  readonly root: string;
  readonly parts: readonly string[];
}

/**
 * Parses `path`. Backslashes count as slashes: SLEAP on Windows writes both, even in one path.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(foreignPathOf("C:\\data\\fly/clip.mp4"), {
 *   root: "c:/",
 *   parts: ["data", "fly", "clip.mp4"],
 * });
 * ```
 */
export function foreignPathOf(path: string): ForeignPath {
  const slashed = path.replaceAll("\\", "/");
  const [root = ""] = /^(?:[A-Za-z]:\/?|\/\/(?!\/)|\/)/.exec(slashed) ?? [];
  const parts = slashed.slice(root.length).split("/").filter((part) => part !== "" && part !== ".");
  return { root: /^[A-Za-z]:/.test(root) ? `${root.slice(0, 2).toLowerCase()}/` : root, parts };
}

/** The last part of a path from any system. */
export function nameOf(path: string): string {
  return foreignPathOf(path).parts.at(-1) ?? "";
}

/** The folder of a path from any system, as it is written there; empty for a bare name. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/"), path.lastIndexOf("\\")));
}

/** Applies each matching map to `path`, the longest prefix first. */
export function mappedPaths(path: string, maps: readonly PathMap[]): string[] {
  const whole = foreignPathOf(path);
  return maps
    .map(({ from, to }) => ({ prefix: foreignPathOf(from), to }))
    .filter(({ prefix }) => beginsWith(whole, prefix))
    .toSorted((one, other) => other.prefix.parts.length - one.prefix.parts.length)
    .map(({ prefix, to }) => joined(to, whole.parts.slice(prefix.parts.length)));
}

function beginsWith(whole: ForeignPath, prefix: ForeignPath): boolean {
  // Paths on drives and shares are case-insensitive.
  const isOfWindows = /^(?:[a-z]:|\/\/)/.test(whole.root);
  const same = (one: string | undefined, other: string) =>
    one === other || isOfWindows && one?.toLowerCase() === other.toLowerCase();
  return whole.root === prefix.root && prefix.parts.length <= whole.parts.length &&
    !whole.parts.includes("..", prefix.parts.length) &&
    prefix.parts.every((part, index) => same(whole.parts[index], part));
}

function joined(folder: string, parts: readonly string[]): string {
  if (parts.length === 0) return folder;
  const tail = parts.join("/");
  if (folder.endsWith("/") || folder.endsWith("\\")) return `${folder}${tail}`;
  return /^[A-Za-z0-9][A-Za-z0-9_-]+:$/.test(folder) ? `${folder}${tail}` : `${folder}/${tail}`;
}

/**
 * Derives a path map from `path` having been found at `found`: the prefixes in which they differ.
 * Returns `undefined` if the file names differ or no prefix is left to map.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(inferPathMap("/home/ann/fly/day1/clip.mp4", "/mnt/lab/fly/day1/clip.mp4"), {
 *   from: "/home/ann",
 *   to: "/mnt/lab",
 * });
 * ```
 */
export function inferPathMap(path: string, found: string): PathMap | undefined {
  const one = foreignPathOf(path);
  const other = foreignPathOf(found);
  const shared = sharedTail(one.parts, other.parts);
  const from = one.parts.slice(0, one.parts.length - shared);
  const to = other.parts.slice(0, other.parts.length - shared);
  if (shared === 0 || one.root === "" || from.length === 0 || from.includes("..")) return undefined;
  return { from: one.root + from.join("/"), to: other.root + to.join("/") };
}

/**
 * Returns the paths of a video's files, given that the first is at `place` and all moved together.
 */
export function relocatedPaths(files: readonly string[], place: string): string[] {
  const { parts } = foreignPathOf(files[0] ?? "");
  const tail = sharedTail(parts, place.split("/"));
  const folder = place.split("/").slice(0, -tail);
  return files.map((file, index) =>
    index === 0
      ? place
      : [...folder, ...foreignPathOf(file).parts.slice(parts.length - tail)].join("/")
  );
}

/**
 * Returns the way from `folder` to `path`, or `undefined` if they have different roots.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(relativePath("D:/fly/labels", "d:\\fly\\raw\\clip.mp4"), "../raw/clip.mp4");
 * ```
 */
export function relativePath(folder: string, path: string): string | undefined {
  const from = foreignPathOf(folder);
  const to = foreignPathOf(path);
  if (from.root !== to.root) return undefined;
  let shared = from.parts.length;
  while (shared > 0 && !beginsWith(to, { ...from, parts: from.parts.slice(0, shared) })) shared--;
  return [...from.parts.slice(shared).map(() => ".."), ...to.parts.slice(shared)].join("/");
}

/** Counts the trailing parts that two paths share, ignoring case. */
export function sharedTail(one: readonly string[], other: readonly string[]): number {
  let shared = 0;
  const at = (parts: readonly string[]) => parts.at(-1 - shared);
  while (at(one) !== undefined && at(one)?.toLowerCase() === at(other)?.toLowerCase()) shared++;
  return shared;
}

/**
 * Returns the `max` candidates most similar to `path` by their parent folders, best first.
 *
 * @param candidates Each as `LABEL:path`.
 */
export function nearest(path: string, candidates: readonly string[], max: number): string[] {
  const wanted = foreignPathOf(path).parts;
  const shared = (candidate: string) => {
    const { parts } = foreignPathOf(candidate.replace(":", "/"));
    const sameName = parts.at(-1) === wanted.at(-1) ? 0.5 : 0;
    return sharedTail(wanted.slice(0, -1), parts.slice(0, -1)) + sameName;
  };
  return candidates
    .map((candidate) => ({ candidate, shared: shared(candidate) }))
    .toSorted((one, other) =>
      other.shared - one.shared || one.candidate.length - other.candidate.length ||
      (one.candidate < other.candidate ? -1 : 1)
    )
    .slice(0, max)
    .map(({ candidate }) => candidate);
}

/**
 * Whether `name` could be the file at `path`: the same name, or the same stem after a conversion.
 */
export function isPossibleMatch(path: string, name: string): boolean {
  const wanted = foreignPathOf(path).parts.at(-1)?.toLowerCase() ?? "";
  const stem = (text: string) => text.replace(/\.[^.]+$/, "");
  const has = name.toLowerCase();
  return has === wanted || (stem(wanted) !== "" && stem(has) === stem(wanted));
}
