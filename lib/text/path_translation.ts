/** Rewrites one machine's file paths in text to another's. */

import { utf8Length } from "../base/utf8.ts";

/** A file or folder that has a path on each machine. */
export interface PathPair {
  /** The path to find. */
  readonly here: string;
  /** The path that replaces it. */
  readonly there: string;
}

/** Characters that continue a name. A match next to one belongs to another file. */
const PART_OF_NAME = "[\\p{L}\\p{N}_.-]";

/**
 * Returns a function that replaces each `here` path in a text with its `there` path.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * const translate = pathTranslator([{ here: "/jobs/1/inputs/fly.mp4", there: "/home/ann/fly.mp4" }]);
 * equal(translate("--data_path /jobs/1/inputs/fly.mp4"), "--data_path /home/ann/fly.mp4");
 * equal(translate("/jobs/1/inputs/fly.mp4.txt"), "/jobs/1/inputs/fly.mp4.txt");
 * ```
 */
export function pathTranslator(names: readonly PathPair[]): (text: string) => string {
  const replacements = new Map<string, string>();
  for (const { here, there } of names) {
    // Python also writes forward slashes on Windows.
    for (const path of [here, here.replaceAll("\\", "/")].map(withoutPadding)) {
      if (!replacements.has(path)) replacements.set(path, there);
    }
  }
  replacements.delete("");
  if (replacements.size === 0) return (text) => text;
  // Try longer paths first, so that a file's own mapping beats its folder's.
  const paths = [...replacements.keys()].toSorted((one, other) => other.length - one.length);
  const pattern = new RegExp(
    `(?<!${PART_OF_NAME}|[/\\\\])(?:${paths.map(RegExp.escape).join("|")})(?!${PART_OF_NAME})`,
    "gu",
  );
  return (text) => {
    const unpadded = withoutPadding(text);
    const translated = unpadded.replace(pattern, (path) => replacements.get(path) ?? path);
    return translated === unpadded ? text : translated;
  };
}

/** Removes the padding that {@linkcode padPathFor} adds. */
function withoutPadding(text: string): string {
  return text.replace(/([/\\][^/\\]+)(?:[/\\]\.\.\1)+/g, "$1");
}

/**
 * Pads `path` with `/../FOLDER` until it is at least half as long as `other`. A trainer stores the
 * path twice in its results, where it can later be replaced only by text that fits the same space.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(padPathFor("/in/a.mp4", "/home/ann/a.mp4"), "/in/a.mp4");
 * equal(padPathFor("/in/a.mp4", "/home/ann/flies/a.mp4"), "/in/../in/a.mp4");
 * ```
 */
export function padPathFor(path: string, other: string): string {
  const [, folder, name, file] = /^(.*[/\\]([^/\\]+))([/\\][^/\\]+)$/.exec(path) ?? [];
  if (folder === undefined || name === undefined || file === undefined) return path;
  // Windows ignores a `..` that would leave a share.
  if (/^[/\\]{2}(\?[/\\]UNC[/\\])?[^/\\]+[/\\][^/\\]+$/i.test(folder)) return path;
  const missingBytes = utf8Length(other) / 2 - utf8Length(path);
  const padding = `/../${name}`;
  return folder + padding.repeat(Math.max(0, Math.ceil(missingBytes / utf8Length(padding)))) + file;
}
