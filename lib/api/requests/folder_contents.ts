/** Lists the files in a folder and its subfolders that `track` could read. */

import { type Dirent, readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../base/usage_error.ts";
import { isRenderedVideo, marksModelFolder } from "../../sleap/runner/result_files.ts";

/** Videos that are taken from a folder. A file that is named directly may have any extension. */
export const FOLDER_VIDEO = /\.(avi|m4v|mj2|mkv|mov|mp4|seq)$/i;
/** Files that may be recordings, but are often something else or need converting. */
const OTHER_RECORDING = /\.(flv|h264|h5|hdf5|m2ts|mjpe?g|mpe?g|mts|tiff?|u?fmf|webm|wmv)$/i;
const IMAGE = /\.(bmp|jpe?g|png|tiff?)$/i;
const RESULT_TABLE = /(analysis|predictions)(\.[^.]+)?\.h5$/i;
/** Minimum number of numbered images in a sequence. Fewer are treated as stills. */
const SEQUENCE_MIN = 3;
/**
 * Maximum number of folders to scan. Higher: large trees take longer. Lower: deep videos are
 * missed.
 */
const FOLDERS_MAX = { shallow: 2_000, recursive: 100_000 };
const NATURALLY = new Intl.Collator("en", { numeric: true });

/** What one folder holds directly. Paths are in natural order: 2 before 10. */
export interface FolderLevel {
  readonly folder: string;
  readonly videos: readonly string[];
  readonly slpFiles: readonly string[];
  readonly images: readonly string[];
  /** Whether the images are the numbered frames of a video. */
  readonly isSequence: boolean;
  /** Possible recordings in other formats. */
  readonly others: readonly string[];
}

/** What a folder holds at all depths, without hidden files and the files of trained models. */
export interface FolderContents {
  readonly top: FolderLevel;
  /** The subfolders, in natural order. Links are followed, and each folder is listed once. */
  readonly below: readonly FolderLevel[];
  /** Folders that cannot be read, and videos that are broken links. */
  readonly unreadable: readonly string[];
  /** Whether every subfolder was visited. */
  readonly isComplete: boolean;
}

/** @throws {UsageError} If `folder` itself cannot be read. */
export function readFolderContents(folder: string, isRecursive: boolean): FolderContents {
  const levels: FolderLevel[] = [];
  const unreadable: string[] = [];
  const visited = new Set<string>();
  const waiting = [folder];
  const foldersMax = isRecursive ? FOLDERS_MAX.recursive : FOLDERS_MAX.shallow;
  let next = 0;
  for (; next < Math.min(waiting.length, foldersMax); next++) {
    const path = waiting[next] ?? folder;
    let entries: Dirent[];
    try {
      const real = realpathSync(path);
      if (visited.has(real)) continue;
      visited.add(real);
      entries = readdirSync(path, { withFileTypes: true });
    } catch (cause) {
      if (next === 0) {
        throw new UsageError(`Cannot read the folder ${path}`, { cause, kind: "bad_input" });
      }
      unreadable.push(path);
      continue;
    }
    const files: string[] = [];
    const folders: string[] = [];
    // macOS leaves `._trial1.mp4` next to each video on a share.
    for (const entry of entries.filter(({ name }) => !name.startsWith("."))) {
      const inner = join(path, entry.name);
      const target = entry.isSymbolicLink() ? linkTarget(inner) : entry;
      if (target?.isDirectory()) folders.push(inner);
      else if (target !== undefined) files.push(entry.name);
      else if (FOLDER_VIDEO.test(entry.name)) unreadable.push(inner);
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
  return { top, below, unreadable, isComplete: next === waiting.length };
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
  return {
    folder,
    videos: paths(matching(FOLDER_VIDEO).filter((name) => !isRenderedVideo(name))),
    slpFiles: paths(matching(/\.slp$/i)),
    images: images.map((name) => join(folder, name)),
    isSequence: frames.size > images.length / 2,
    others: paths(
      matching(OTHER_RECORDING).filter((name) => !RESULT_TABLE.test(name)),
    ),
  };
}

/** Returns `undefined` for a link that is broken, circular or not permitted. */
function linkTarget(path: string): Pick<Dirent, "isDirectory"> | undefined {
  try {
    return statSync(path);
  } catch (error) {
    if (error instanceof Error && "code" in error) return undefined;
    throw error;
  }
}
