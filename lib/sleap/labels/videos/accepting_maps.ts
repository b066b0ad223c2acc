/**
 * Works out the `--map` options that accept guessed videos.
 *
 * A map applies to every video of a command whose path starts with its prefix, and its targets are not
 * checked. So a map is offered only if it leads no other video to a wrong file.
 */

import type { PathMap } from "../../../protocol/job/mount.ts";
import { foreignPathOf, mappedPaths, parentOf, sharedTail } from "../../runner/foreign_path.ts";
import type { Reference, Resolution } from "./resolver.ts";

type SoughtVideo = Pick<Reference, "files" | "isNeeded"> & Resolution;

/** Returns the map for each video that `isGuessed`, unless no map can accept it. Videos share maps. */
export function acceptingMaps<Video extends SoughtVideo>(
  videos: readonly Video[],
): Map<Video, PathMap> {
  const byPrefix = new Map<string, Set<Video>>();
  for (const video of videos) {
    const [first = ""] = video.files;
    const folders = [...new Set(video.files.map(parentOf))].flatMap(prefixesOf);
    for (const key of [first, ...folders].map(keyOf)) {
      byPrefix.set(key, (byPrefix.get(key) ?? new Set<Video>()).add(video));
    }
  }
  const maps = new Map<Video, PathMap>();
  const tried = new Map<string, readonly Video[]>();
  const acceptedBy = (map: PathMap) => {
    const affected = byPrefix.get(keyOf(map.from)) ?? new Set();
    const accepted = tried.get(JSON.stringify(map)) ??
      (affected.values().every((video) => isHarmless(map, video))
        ? [...affected].filter(isGuessed)
        : []);
    tried.set(JSON.stringify(map), accepted);
    return accepted;
  };
  for (const video of videos.filter(isGuessed)) {
    if (maps.has(video)) continue;
    // Among the maps that accept the most videos, the narrowest is first.
    const [best] = possibleMaps(video).filter((map) => acceptedBy(map).includes(video))
      .toSorted((one, other) => acceptedBy(other).length - acceptedBy(one).length);
    if (best !== undefined) acceptedBy(best).forEach((one) => maps.set(one, best));
  }
  return maps;
}

/** Whether the job needs the video, and exactly one file may be it. */
export function isGuessed({ isNeeded, unconfirmed }: SoughtVideo): boolean {
  return isNeeded && unconfirmed.length === 1;
}

/** The map of the first file, and then one for each folder that the two paths have in common. */
function possibleMaps({ files: [file = ""], unconfirmed: [guess] }: SoughtVideo): PathMap[] {
  const found = guess?.names[0] ?? "";
  const shared = sharedTail(foreignPathOf(file).parts, foreignPathOf(withSlash(found)).parts);
  const targets = prefixesOf(found);
  return prefixesOf(file).slice(0, shared + 1)
    .flatMap((from, up) => targets[up] === undefined ? [] : { from, to: targets[up] });
}

function isHarmless(map: PathMap, { files, isNeeded, match, unconfirmed }: SoughtVideo): boolean {
  const names = (match ?? (unconfirmed.length === 1 ? unconfirmed[0] : undefined))?.names;
  if (names === undefined) return !isNeeded && unconfirmed.length === 0;
  // A file at its own absolute path is found before any map is tried.
  if (files.every((file, at) => foreignPathOf(file).root && isSame(file, names[at]))) return true;
  return files.every((file, at) => isSame(mappedPaths(file, [map])[0] ?? file, names[at]));
}

/** Returns `path` and the folders above it, the longest first. A mount's label counts as a folder. */
function prefixesOf(path: string): string[] {
  if (foreignPathOf(path).parts.length === 0) return [];
  const label = /^[\w-]{2,}:(?=.)/.exec(path)?.[0] ?? "";
  return [path, ...prefixesOf(parentOf(path) || label)];
}

function withSlash(name: string): string {
  return name.replace(/^[\w-]{2,}:/, "$&/");
}

function isSame(one: string, other = ""): boolean {
  return spelling(one) === spelling(other);
}

/** Ignores case, as a map does for the paths of Windows. */
function keyOf(path: string): string {
  return spelling(path).toLowerCase();
}

function spelling(path: string): string {
  const { root, parts } = foreignPathOf(path.normalize());
  return root + parts.join("/");
}
