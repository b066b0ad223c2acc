/** Decides which folders belong to a study, and which others may be searched for its files. */

import { isStorageFolder } from "../../../base/system_file.ts";
import { TABLES_RECORD } from "../../../sleap/runner/result_files.ts";
import { type Decision, type Inventory, type Listing, remembered } from "./inventory.ts";
import { TABLES_WORK } from "./study_records.ts";

/** Levels above a folder that are searched for its videos. Three reach over `study/day1/predictions`. */
const LEVELS_MAX = 3;
/** A dangling link with such an ending has led to a file. `2026.01.02` is a folder's name. */
const FILE_ENDING = /\.[a-z][a-z\d]{0,4}$/i;

const NO_NAMES: Listing = { files: new Set(), folders: new Set() };

/** Why the files in a folder are no part of the study around it. */
export type FolderRule = "hidden" | "storage_folder" | "other_study";

/** A folder and its subfolders at all depths, including those that cannot be read. */
export interface FolderTree {
  readonly top: string;
  readonly folders: readonly string[];
  readonly byRealPath: ReadonlyMap<string, string>;
  readonly leftOut: ReadonlyMap<string, FolderRule>;
  readonly isComplete: boolean;
}

/** Returns the names that can be seen in a folder. */
export function* visibleIn(inventory: Inventory, folder: string): Decision<Listing> {
  return (yield* inventory.ifPresent("listing", folder)) ?? NO_NAMES;
}

/** Returns whether its folder shows a file, which may still be unreadable. */
export function* isListed(inventory: Inventory, path: string): Decision<boolean> {
  const { paths } = inventory;
  const listing = yield* inventory.ifPresent("listing", paths.dirname(path));
  return listing !== undefined && listing.files.has(paths.basename(path));
}

/** A home folder and `/tmp` hold anything, and on macOS some of their folders need consent. */
export function* mayBeStudy(inventory: Inventory, folder: string): Decision<boolean> {
  const { paths } = inventory;
  if (paths.isWithin(folder, paths.userHome)) return false;
  return !(yield* inventory.ifPresent("folder", folder))?.isPublic;
}

/** Without a mark, a root or a folder such as `/mnt` is no study either. It holds shares, which may hang. */
export const maySearch = remembered(function* (inventory, folder: string): Decision<boolean> {
  const ancestors = inventory.paths.ancestorsOf(folder);
  const isOnDrive = ancestors.at(-1) !== "/";
  return ancestors.length > (isOnDrive ? 1 : 2) && (yield* mayBeStudy(inventory, folder));
});

/** Returns a folder and those above it that may hold the rest of its study, the nearest first. */
export const foldersAround = remembered(function* (inventory, folder: string): Decision<string[]> {
  const ancestors = inventory.paths.ancestorsOf(folder);
  const around = ancestors.slice(0, 2);
  for (const above of ancestors.slice(2, LEVELS_MAX + 1)) {
    if (yield* maySearch(inventory, above)) around.push(above);
  }
  return around;
});

/**
 * Returns the folders at or above `folder` that have been exported, the nearest first.
 *
 *     D:/mice/.sleap-rtc-tables.json
 *     D:/mice/day1/predictions/        <- from here, the answer is D:/mice
 */
export const exportedAround = remembered(function* (inventory, folder: string): Decision<string[]> {
  const exported: string[] = [];
  for (const above of inventory.paths.ancestorsOf(folder)) {
    if (above !== folder && !(yield* mayBeStudy(inventory, above))) continue;
    if (yield* isExported(inventory, above)) exported.push(above);
  }
  return exported;
});

const isExported = remembered(function* (inventory, folder: string): Decision<boolean> {
  const path = inventory.paths.join(folder, TABLES_RECORD);
  const { state } = yield* inventory.fact("file", path);
  // In a folder that cannot be entered, every name is unknown.
  return state === "unknown" ? yield* isListed(inventory, path) : state === "present";
});

/** A worker keeps its own copies of results, and unfinished ones. Its folder may lie anywhere. */
function isWorkerFolder({ files, folders }: Listing): boolean {
  return files.has("incarnation") && folders.has("jobs");
}

/** How far {@linkcode walkFolders} goes. */
interface WalkLimits {
  readonly max: number;
  readonly followsLinks: boolean;
}

/**
 * Lists `top` and its subfolders. One that is also reached through a link keeps its own path.
 *
 *     mice/day1/                         entered
 *     mice/latest -> day1                not entered again
 *     mice/.venv/                        left out, as hidden
 *     mice/pilot/.sleap-rtc-tables.json  left out, as another study
 */
export function* walkFolders(
  inventory: Inventory,
  top: string,
  { max, followsLinks }: WalkLimits,
): Decision<FolderTree> {
  const { paths } = inventory;
  const folders: string[] = [];
  const leftOut = new Map<string, FolderRule>();
  const byRealPath = new Map<string, string>();
  const waiting = [{ folder: top, real: (yield* inventory.ifPresent("realPath", top)) ?? top }];
  const linked: typeof waiting = [];
  for (let next; folders.length < max && (next = waiting.pop() ?? linked.pop());) {
    const { folder, real } = next;
    if (byRealPath.has(real)) continue;
    byRealPath.set(real, folder);
    const listing = yield* visibleIn(inventory, folder);
    if (folder !== top && listing.files.has(TABLES_RECORD)) {
      leftOut.set(folder, "other_study");
      continue;
    }
    if (folder !== top && isWorkerFolder(listing)) {
      leftOut.set(folder, "storage_folder");
      continue;
    }
    folders.push(folder);
    for (const name of [...listing.folders].sort().reverse()) {
      const path = paths.join(folder, name);
      if (name === TABLES_WORK) continue;
      if (isStorageFolder(name)) leftOut.set(path, "storage_folder");
      else if (name.startsWith(".")) leftOut.set(path, "hidden");
      else if (!listing.files.has(name)) {
        waiting.push({ folder: path, real: paths.join(real, name) });
      } else if (followsLinks) {
        const { state } = yield* inventory.fact("folder", path);
        if (state === "absent" || state === "unknown" && FILE_ENDING.test(name)) continue;
        linked.push({ folder: path, real: (yield* inventory.ifPresent("realPath", path)) ?? path });
      }
    }
  }
  return { top, folders, byRealPath, leftOut, isComplete: waiting.length + linked.length === 0 };
}
