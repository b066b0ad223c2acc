/** Finds the folders that belong to a study, and those that may be searched for its files. */

import { homedir } from "node:os";
import { join } from "node:path";
import { isStorageFolder } from "../../base/system_file.ts";
import { badInput } from "../../base/usage_error.ts";
import { isPublicMode } from "../../os/folder_content.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import { TABLES_WORK } from "./core/file_names.ts";
import type { ScanRule } from "./core/scan.ts";
import { ifPresent, type StudyDisk } from "./study_disk.ts";

/** Levels above a folder that are searched for its videos. Three reach over `study/day1/predictions`. */
const LEVELS_MAX = 3;
const STUDY_FOLDERS_MAX = 100_000;
/** A dangling link with such an ending has led to a file. `2026.01.02` is a folder's name. */
const FILE_ENDING = /\.[a-z][a-z\d]{0,4}$/i;

/** A folder and its subfolders at all depths, including those that cannot be read. */
export interface FolderTree {
  readonly top: string;
  readonly folders: readonly string[];
  readonly byRealPath: ReadonlyMap<string, string>;
  readonly leftOut: ReadonlyMap<string, ScanRule>;
  readonly isComplete: boolean;
}

/** A home folder and `/tmp` hold anything, and on macOS some of their folders need consent. */
export async function mayBeStudy(disk: StudyDisk, folder: string): Promise<boolean> {
  if (isWithin(folder, homedir())) return false;
  const info = await ifPresent(disk.folder(folder));
  return info === undefined || !isPublicMode(info.mode);
}

/** Without a mark, a root or a folder such as `/mnt` is no study either. It holds shares, which may hang. */
export async function maySearch(disk: StudyDisk, folder: string): Promise<boolean> {
  const ancestors = ancestorsOf(folder);
  const isOnDrive = ancestors.at(-1) !== "/";
  return ancestors.length > (isOnDrive ? 1 : 2) && await mayBeStudy(disk, folder);
}

/** Returns a folder and those above it that may hold the rest of its study, the nearest first. */
export async function foldersAround(disk: StudyDisk, folder: string): Promise<string[]> {
  const ancestors = ancestorsOf(folder);
  const around = ancestors.slice(0, 2);
  for (const above of ancestors.slice(2, LEVELS_MAX + 1)) {
    if (await maySearch(disk, above)) around.push(above);
  }
  return around;
}

/** Returns the nearest folder at or above `folder` that has been exported. */
export async function markedHome(disk: StudyDisk, folder: string): Promise<string | undefined> {
  for (const above of ancestorsOf(folder)) {
    if (above !== folder && !await mayBeStudy(disk, above)) continue;
    const { state } = await disk.file(join(above, TABLES_RECORD));
    // In a folder that cannot be entered, every name is unknown.
    const isListed = state === "unknown" && (await disk.names(above)).files.has(TABLES_RECORD);
    if (state === "present" || isListed) return above;
  }
  return undefined;
}

/** @throws {UsageError} If it has too many folders. */
export async function wholeTree(disk: StudyDisk, top: string): Promise<FolderTree> {
  const tree = await walkFolders(disk, top, { max: STUDY_FOLDERS_MAX, followsLinks: true });
  if (tree.isComplete) return tree;
  throw badInput(`${top} has too many subfolders. Name the folder of one study.`);
}

/**
 * Lists `top` and its subfolders. One that is also reached through a link keeps its own path.
 *
 *     mice/day1/                         entered
 *     mice/latest -> day1                not entered again
 *     mice/.venv/                        left out, as hidden
 *     mice/pilot/.sleap-rtc-tables.json  left out, as another study
 */
export async function walkFolders(
  disk: StudyDisk,
  top: string,
  { max, followsLinks }: { readonly max: number; readonly followsLinks: boolean },
): Promise<FolderTree> {
  const folders: string[] = [];
  const leftOut = new Map<string, ScanRule>();
  const byRealPath = new Map<string, string>();
  const withRealPath = async (folder: string) => (
    { folder, real: await ifPresent(disk.realPath(folder)) ?? folder }
  );
  const waiting = [await withRealPath(top)];
  const linked: typeof waiting = [];
  for (let next; folders.length < max && (next = waiting.pop() ?? linked.pop());) {
    const { folder, real } = next;
    if (byRealPath.has(real)) continue;
    byRealPath.set(real, folder);
    const listing = await disk.names(folder);
    // A worker keeps its own copies of results, and unfinished ones. Its folder may lie anywhere.
    const isWorkers = listing.files.has("incarnation") && listing.folders.has("jobs");
    if (folder !== top && (isWorkers || listing.files.has(TABLES_RECORD))) {
      leftOut.set(folder, isWorkers ? "storage_folder" : "other_study");
      continue;
    }
    folders.push(folder);
    for (const name of [...listing.folders].sort().reverse()) {
      const path = join(folder, name);
      if (name === TABLES_WORK) continue;
      if (isStorageFolder(name)) leftOut.set(path, "storage_folder");
      else if (name.startsWith(".")) leftOut.set(path, "hidden");
      else if (!listing.files.has(name)) waiting.push({ folder: path, real: join(real, name) });
      else if (followsLinks) {
        const { state } = await disk.folder(path);
        if (state === "absent" || state === "unknown" && FILE_ENDING.test(name)) continue;
        linked.push(await withRealPath(path));
      }
    }
  }
  return { top, folders, byRealPath, leftOut, isComplete: waiting.length + linked.length === 0 };
}
