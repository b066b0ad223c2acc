/** Lists the files in a folder and its subfolders that `track` could read. */

import type { Dirent } from "node:fs";
import { lstat, readdir, realpath, stat } from "node:fs/promises";
import { join, parse } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import { videoPattern } from "../base/video_type.ts";
import { type HangGuard, UnresponsiveDisk } from "../os/disk/hang_guard.ts";
import { INVALID_BYTE } from "../os/misnamed_file.ts";
import { isSystemFile } from "../base/system_file.ts";
import { isReadableVideo } from "../sleap/labels/conversion_advice.ts";
import { isRenderedVideo, marksModelFolder } from "../sleap/runner/result_files.ts";

/** Videos that are taken from a folder. A file that is named directly may also be TIFF or HDF5. */
export const FOLDER_VIDEO = videoPattern("scanned");
const POSSIBLE_RECORDING = videoPattern("movie", "tiff", "hdf5", "foreign");
const IMAGE = videoPattern("image", "tiff");
const RESULT_TABLE = /(analysis|predictions)(\.[^.]+)?\.h5$/i;
/** Minimum number of numbered images in a sequence. Fewer are treated as stills. */
const SEQUENCE_MIN = 3;
/**
 * Maximum number of folders to scan, by purpose. A survey only finds what is left out. Higher: large
 * trees take longer. Lower: deep videos are missed.
 */
const FOLDERS_MAX = { top: 1, survey: 2_000, recursive: 100_000 };
/** Paths that may hang before the whole folder counts as away. Each occupies a thread. */
const HUNG_MAX = 3;
const NATURALLY = new Intl.Collator("en", { numeric: true });

/** What one folder holds directly. Paths are in natural order: 2 before 10. */
export interface FolderLevel {
  readonly folder: string;
  readonly videos: readonly string[];
  readonly slpFiles: readonly string[];
  readonly images: readonly string[];
  /** Whether the images are the numbered frames of a video. */
  readonly isSequence: boolean;
  /** Possible recordings in other formats, unless they are already converted. */
  readonly others: readonly string[];
}

/**
 * What a folder holds at all depths, without hidden files, system files and the
 * files of trained models.
 */
export interface FolderContents {
  readonly top: FolderLevel;
  /** The subfolders, in natural order. Links are followed, and each folder is listed once. */
  readonly below: readonly FolderLevel[];
  /** Folders that cannot be read, and videos that are broken links. */
  readonly unreadable: readonly string[];
  /** Folders and `.slp` files whose names are not UTF-8. Such videos are listed, and fail later. */
  readonly misnamed: readonly string[];
  /** Whether every subfolder was visited. */
  readonly isComplete: boolean;
}

/**
 * @param guard Puts a deadline on each call. A path that misses it counts as unreadable.
 * @throws {UsageError} If `folder` itself cannot be read.
 * @throws {UnresponsiveDisk} If it hangs, or several paths in it do.
 */
export async function readFolderContents(
  folder: string,
  reach: keyof typeof FOLDERS_MAX,
  guard?: HangGuard,
): Promise<FolderContents> {
  const levels: FolderLevel[] = [];
  const unreadable: string[] = [];
  const misnamed: string[] = [];
  const visited = new Set<string>();
  const waiting = [folder];
  let hung = 0;
  /** Returns `undefined` for a path that is missing, circular, not permitted or hung. */
  const read = <T>(path: string, call: () => Promise<T>): Promise<T | undefined> =>
    (guard?.run(path, call) ?? call()).catch((cause: unknown) => {
      const isHung = cause instanceof UnresponsiveDisk;
      if (isHung && (path === folder || ++hung > HUNG_MAX)) throw cause;
      if (path !== folder) return undefined;
      throw new UsageError(`Cannot read the folder ${path}`, { cause, kind: "bad_input" });
    });
  let next = 0;
  for (; next < Math.min(waiting.length, FOLDERS_MAX[reach]); next++) {
    const path = waiting[next] ?? folder;
    const listing = await read(path, () => listFolder(path));
    if (listing === undefined) unreadable.push(path);
    if (listing === undefined || visited.has(listing.real)) continue;
    visited.add(listing.real);
    const files: string[] = [];
    const folders: string[] = [];
    for (const entry of listing.entries) {
      if (entry.name.startsWith(".") || isSystemFile(entry.name)) continue;
      const inner = join(path, entry.name);
      const isVideo = FOLDER_VIDEO.test(entry.name);
      const isInvalid = entry.name.includes(INVALID_BYTE) &&
        await read(inner, () => lstat(inner)) === undefined;
      if (isInvalid && (!entry.isFile() && !isVideo || /\.slp$/i.test(entry.name))) {
        misnamed.push(inner);
        continue;
      }
      const isFollowed = entry.isSymbolicLink() && !isInvalid && (isVideo || reach !== "top");
      const target = isFollowed ? await read(inner, () => stat(inner)) : entry;
      if (target?.isDirectory()) folders.push(inner);
      else if (target !== undefined) files.push(entry.name);
      else if (isVideo) unreadable.push(inner);
    }
    const isModel = next > 0 && !files.some((name) => FOLDER_VIDEO.test(name)) &&
      files.some((name) => marksModelFolder(name) || name === "best_model.h5");
    if (!isModel) levels.push(levelOf(path, files));
    for (const inner of folders.toSorted(NATURALLY.compare)) {
      if (!isModel || inner !== join(path, "viz")) waiting.push(inner);
    }
  }
  const [top = levelOf(folder, []), ...below] = levels;
  below.sort((one, other) => NATURALLY.compare(one.folder, other.folder));
  return { top, below, unreadable, misnamed, isComplete: next === waiting.length };
}

function levelOf(folder: string, names: readonly string[]): FolderLevel {
  const matching = (pattern: RegExp) => names.filter((name) => pattern.test(name));
  const paths = (some: readonly string[]) =>
    some.toSorted(NATURALLY.compare).map((name) => join(folder, name));
  const images = matching(IMAGE);
  const series = Map.groupBy(images, (name) => name.replace(/\d+/g, "0"));
  const frames = new Set(
    [...series.values()].filter(({ length }) => length >= SEQUENCE_MIN).flat(),
  );
  const videos = matching(FOLDER_VIDEO).filter((name) => !isRenderedVideo(name));
  const stems = new Set(videos.map((name) => parse(name).name));
  const isConverted = (name: string) => !isReadableVideo(name) && stems.has(parse(name).name);
  return {
    folder,
    videos: paths(videos),
    slpFiles: paths(matching(/\.slp$/i)),
    images: images.map((name) => join(folder, name)),
    isSequence: frames.size > images.length / 2,
    others: paths(
      matching(POSSIBLE_RECORDING).filter((name) =>
        !FOLDER_VIDEO.test(name) && !RESULT_TABLE.test(name) && !isConverted(name)
      ),
    ),
  };
}

async function listFolder(path: string): Promise<{ real: string; entries: Dirent[] }> {
  return { real: await realpath(path), entries: await readdir(path, { withFileTypes: true }) };
}
