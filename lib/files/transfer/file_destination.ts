/**
 * Puts a transfer's files at their destination, and avoids sending those that are already there, on
 * a shared mount or in the cache.
 */

import { randomUUID } from "node:crypto";
import { dirname, join, resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { QuotaRelief } from "../../base/disk_shortage.ts";
import { Failure } from "../../base/failure.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import {
  type DiskErrorContext,
  freeBytes,
  isFullDisk,
  requireFreeSpace,
  shortageOf,
} from "../../os/disk_space.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { infoIfPresent, namesInSync, unlessMissing } from "../../os/folder_content.ts";
import { type LinkCalls, tryHardLink, trySymlink } from "../../os/platform/links.ts";
import { renamePath, renamePathSync } from "../../os/platform/renaming.ts";
import type { FileEntry, Manifest } from "../../protocol/job/manifest.ts";
import { chooseSnapshots, isEditable } from "../core/snapshot.ts";
import type { FileCache } from "./file_cache.ts";
import { copyChecked, copyFile, copyVerified, readSmallVerified } from "./file_copy.ts";
import { digestFile } from "./file_digest.ts";
import type { PartFile } from "./part_file.ts";

/** The unit of `Deno.FileInfo.blocks`. */
const DISK_BLOCK_BYTES = 512;
/** The part of the free space that snapshots may take. Higher: less is left for results. */
const SNAPSHOT_SHARE = 0.25;

export interface FileDestinationOptions {
  /** The destination of complete files, each at its path in the manifest. */
  readonly folder: string;
  /** The folder for partial files. It must be on the same file system as `folder`. */
  readonly partsFolder: string;
  /** A cache to copy from and add to. */
  readonly cache?: FileCache | undefined;
  /**
   * Returns a local path that should have a file's content, if any. The file there is verified and
   * linked to. If links cannot be made, `copyLocal` copies it.
   */
  readonly locate?: (entry: FileEntry) => Promise<string | undefined>;
  /** Returns a stored file that should have this content. It is copied, and verified on the way. */
  readonly stored?: (entry: FileEntry) => Promise<string | undefined>;
  /** The space that must remain free afterwards. Default: 0. */
  readonly reserveBytes?: number;
  /** Called with the bytes that still have to be written. It refuses them by throwing. */
  readonly admit?: (bytes: number) => Promise<void>;
  /** Returns whether a copy of a mounted file may take these bytes. Default: if the disk has room. */
  readonly admitSnapshot?: (bytes: number) => Promise<boolean>;
  readonly relieveQuota?: QuotaRelief | undefined;
  /** How disk errors are reported. Default: as a worker's. */
  readonly diskErrorContext?: DiskErrorContext;
  readonly links?: LinkCalls;
}

/** The destination of one transfer. */
export class FileDestination {
  readonly #options: FileDestinationOptions;
  readonly #made = new Set<string>();
  /**
   * The local paths of located files that could not be linked to, by their paths in the manifest.
   */
  readonly #unlinked = new Map<string, string>();
  /** The files that were linked to a mount. */
  readonly #mounted: FileEntry[] = [];
  #isEmpty = false;

  constructor(options: FileDestinationOptions) {
    this.#options = options;
  }

  prepare(): void {
    const { folder, partsFolder } = this.#options;
    for (const path of [partsFolder, folder]) Deno.mkdirSync(path, { recursive: true });
    this.#made.add(join(folder));
    this.#isEmpty = namesInSync(folder).length === 0;
  }

  /** Returns true if the file is already at its destination, or can be moved or linked there. */
  async find(entry: FileEntry, beat: () => void): Promise<boolean> {
    const path = this.#pathOf(entry);
    if (!this.#isEmpty && await matchesEntry(path, entry, { followsLinks: false, beat })) {
      return true;
    }
    const temporary = wholePathOf(this.#options.partsFolder, entry);
    if (
      pathExistsSync(temporary) &&
      await matchesEntry(temporary, entry, { followsLinks: false, beat })
    ) {
      await renamePath(temporary, await this.#preparePath(entry));
      return true;
    }
    if (await this.#hasStoredSnapshot(entry)) return false;
    const located = await this.#options.locate?.(entry);
    if (located === undefined) return false;
    if (!await matchesEntry(located, entry, { followsLinks: true, beat })) return false;
    const link = this.#temporaryPath();
    if (!await trySymlink(resolve(located), link, this.#options.links)) {
      this.#unlinked.set(entry.path, located);
      return false;
    }
    try {
      await renamePath(link, await this.#preparePath(entry));
      if (entry.shared !== undefined) this.#mounted.push(entry);
      return true;
    } finally {
      await removeIfPresent(link);
    }
  }

  async #hasStoredSnapshot(entry: FileEntry): Promise<boolean> {
    if (entry.shared === undefined || !isEditable(entry.path)) return false;
    const stored = await this.#options.stored?.(entry);
    return stored !== undefined && await infoIfFile(stored) !== undefined;
  }

  /**
   * Replaces the links to editable files on a mount with copies. A link stays if there is no space,
   * because mounts are how a worker with a small disk runs large jobs.
   *
   * @param pendingBytes The bytes that the transfer has yet to write.
   * @throws {Failure} If a file has changed since it was linked.
   */
  async takeSnapshots(pendingBytes: number, beat: () => void): Promise<void> {
    const { folder, reserveBytes = 0, admitSnapshot } = this.#options;
    const { copied } = chooseSnapshots(this.#mounted);
    if (copied.length === 0) return;
    let leftBytes = SNAPSHOT_SHARE * (await freeBytes(folder) - reserveBytes - pendingBytes);
    for (const entry of copied) {
      leftBytes -= entry.bytes;
      if (leftBytes < 0 || await admitSnapshot?.(entry.bytes) === false) return;
      try {
        await this.#writeAtomically(entry, async (to) => {
          const copying = copyVerified(entry, { from: this.#pathOf(entry), to, each: beat });
          if (await removeUnlessCopied(copying, to)) return;
          const problem = `${entry.path} changed while it was copied from its mount; try again`;
          throw new Failure("corrupt", problem);
        });
      } catch (error) {
        if (isFullDisk(error)) return;
        throw error;
      }
    }
  }

  /** Copies the file from a mount, the store or the cache, and returns whether that worked. */
  async copyLocal(entry: FileEntry, beat: () => void): Promise<boolean> {
    const { cache } = this.#options;
    const located = this.#unlinked.get(entry.path);
    const stored = located ?? await this.#options.stored?.(entry);
    if (stored === undefined && await cache?.has(entry) !== true) return false;
    const temporary = this.#temporaryPath();
    try {
      // The GPU waits for this, and handing each step to a thread costs more than a small copy.
      const small = located === undefined && stored !== undefined &&
        readSmallVerified(entry, stored);
      if (small) {
        const path = this.#pathOf(entry);
        Deno.writeFileSync(temporary, small, { mode: 0o600 });
        beat();
        Deno.mkdirSync(dirname(path), { recursive: true });
        renamePathSync(temporary, path);
        // A job may have thousands of such files, and heartbeats must pass between them.
        await setImmediate();
        return true;
      }
      // Only the job's own trainer can have changed a stored file, but others may write to a mount.
      const copy = located === undefined ? copyChecked : copyVerified;
      const isCopied = (stored !== undefined &&
        await removeUnlessCopied(
          copy(entry, { from: stored, to: temporary, each: beat }),
          temporary,
        )) ||
        await cache?.copyTo(entry, temporary, beat);
      if (isCopied === true) {
        await renamePath(temporary, await this.#preparePath(entry));
        return true;
      }
    } catch (error) {
      await removeIfPresent(temporary);
      const mayShare = located === undefined && stored !== undefined &&
        shortageOf(error) === "quota" && await this.#options.relieveQuota?.() === false;
      if (mayShare && await this.#share(entry, stored, beat)) return true;
      throw error;
    }
    await removeIfPresent(temporary);
    return false;
  }

  /**
   * Links to a stored file instead of copying it. A keeper cannot see a quota before its inputs have
   * filled it, and it frees them only by running their tasks.
   */
  async #share(entry: FileEntry, stored: string, beat: () => void): Promise<boolean> {
    const link = this.#temporaryPath();
    if (!await matchesEntry(stored, entry, { followsLinks: false, beat })) return false;
    if (!await tryHardLink(stored, link, this.#options.links)) return false;
    await renamePath(link, await this.#preparePath(entry));
    return true;
  }

  /**
   * Ensures that there is enough free space, evicting cached files if necessary.
   *
   * @param bytes The bytes that remain to be written.
   * @throws {Failure} If there is not enough.
   */
  async requireSpace(bytes: number): Promise<void> {
    const { cache, folder, reserveBytes = 0, diskErrorContext: context } = this.#options;
    await this.#options.admit?.(bytes);
    if (bytes > 0) {
      await cache?.makeRoom(bytes + reserveBytes);
      await this.#evictLeftovers(bytes + reserveBytes);
    }
    await requireFreeSpace(folder, { bytes, reserveBytes, context });
  }

  /** Writes a file whose verified content is in memory. */
  async write(entry: FileEntry, bytes: Uint8Array): Promise<void> {
    await this.#writeAtomically(entry, (temporary) => Deno.writeFile(temporary, bytes));
  }

  /** Moves a complete, verified partial file to its destination. */
  async take(entry: FileEntry, part: PartFile): Promise<void> {
    const path = await this.#preparePath(entry);
    await part.moveTo(path);
  }

  /** Copies `original`, which is at its destination, to another entry with the same content. */
  async duplicate(entry: FileEntry, original: FileEntry, beat: () => void): Promise<void> {
    const from = this.#pathOf(original);
    await this.#writeAtomically(entry, (to) => copyFile({ from, to, each: beat }));
  }

  /** Adds a received file to the cache. */
  async addToCache(entry: FileEntry): Promise<void> {
    const { cache, reserveBytes = 0 } = this.#options;
    await cache?.add(entry, this.#pathOf(entry), reserveBytes);
  }

  /**
   * Deletes files left by jobs that never ran. This transfer has already taken those that it needs.
   */
  async #evictLeftovers(bytes: number): Promise<void> {
    const { folder, partsFolder } = this.#options;
    for (const { path } of await completeLeftovers(partsFolder)) {
      if (await freeBytes(folder) >= bytes) return;
      await removeIfPresent(path);
    }
  }

  /** Calls `make` to write a temporary file, then renames it to its destination. */
  async #writeAtomically(
    entry: FileEntry,
    make: (temporary: string) => Promise<void>,
  ): Promise<void> {
    const path = await this.#preparePath(entry);
    const temporary = this.#temporaryPath();
    try {
      await make(temporary);
      await renamePath(temporary, path);
    } catch (error) {
      await removeIfPresent(temporary);
      throw error;
    }
  }

  async #preparePath(entry: FileEntry): Promise<string> {
    const path = this.#pathOf(entry);
    const parent = dirname(path);
    if (!this.#made.has(parent)) await Deno.mkdir(parent, { recursive: true });
    this.#made.add(parent);
    return path;
  }

  #pathOf(entry: FileEntry): string {
    return join(this.#options.folder, entry.path);
  }

  /** Returns a unique temporary path, since several transfers may share the parts folder. */
  #temporaryPath(): string {
    return join(this.#options.partsFolder, `${randomUUID()}.new`);
  }
}

/**
 * Moves the complete files of an abandoned transfer to `partsFolder`, for a later one to reuse. An
 * upload that was cut off after 60 of 100 videos then sends only 40.
 *
 * @throws {Error} If they cannot be moved.
 */
export async function setAside(
  { files }: Manifest,
  folder: string,
  partsFolder: string,
): Promise<void> {
  for (const entry of files) {
    const path = join(folder, entry.path);
    if (entry.bytes === 0 || (await infoIfFile(path))?.size !== entry.bytes) continue;
    await Deno.mkdir(partsFolder, { recursive: true });
    await renamePath(path, wholePathOf(partsFolder, entry));
  }
}

/** Deletes what earlier transfers have left of files that are not in the manifest. */
export async function removeOtherParts({ files }: Manifest, partsFolder: string): Promise<void> {
  for (const name of namesInSync(partsFolder)) {
    const isWanted = files.some(({ sha256 }) => name.startsWith(sha256));
    if (!isWanted) await removeIfPresent(join(partsFolder, name));
  }
}

/** What earlier transfers have left in a parts folder, judged by file sizes. */
export interface Leftovers {
  /** Bytes that belong to the wanted files. */
  readonly wantedBytes: number;
  /** Bytes of other complete files, which could be evicted. */
  readonly evictableBytes: number;
}

/**
 * Measures the leftovers in `partsFolder`. It checks only existing files, since a client may list
 * thousands.
 */
export async function measureLeftovers(
  partsFolder: string,
  files: readonly FileEntry[],
): Promise<Leftovers> {
  const wanted = new Map(files.map((entry) => [partPathOf(partsFolder, entry), 0]));
  for (const path of pathsIn(partsFolder, ".part")) {
    if (!wanted.has(path)) continue;
    // A partial file is sparse, with holes for its missing blocks.
    const info = await infoIfFile(path);
    wanted.set(path, Math.min(info?.size ?? 0, (info?.blocks ?? 0) * DISK_BLOCK_BYTES));
  }
  const wholes = new Map(
    (await completeLeftovers(partsFolder)).map(({ path, bytes }) => [path, bytes]),
  );
  const wantedBytes = files.reduce((sum, entry) => {
    const part = wanted.get(partPathOf(partsFolder, entry)) ?? 0;
    const whole = wholes.get(wholePathOf(partsFolder, entry)) ?? 0;
    return sum + Math.min(entry.bytes, Math.max(part, whole));
  }, 0);
  for (const entry of files) wholes.delete(wholePathOf(partsFolder, entry));
  return { wantedBytes, evictableBytes: wholes.values().reduce((sum, bytes) => sum + bytes, 0) };
}

/** Removes the complete files that jobs have left without running, and returns their total size. */
export async function removeLeftovers(partsFolder: string): Promise<number> {
  const leftovers = await completeLeftovers(partsFolder);
  for (const { path } of leftovers) await removeIfPresent(path);
  return leftovers.reduce((sum, { bytes }) => sum + bytes, 0);
}

async function completeLeftovers(
  partsFolder: string,
): Promise<{ readonly path: string; readonly bytes: number }[]> {
  const wholes = [];
  for (const path of pathsIn(partsFolder, ".whole")) {
    wholes.push({ path, bytes: (await infoIfFile(path))?.size ?? 0 });
  }
  return wholes;
}

/** Lists the paths in `folder` with the given suffix. Empty if the folder does not exist. */
function pathsIn(folder: string, ending: string): string[] {
  return namesInSync(folder).flatMap((name) => name.endsWith(ending) ? [join(folder, name)] : []);
}

function partPathOf(partsFolder: string, { sha256 }: FileEntry): string {
  return join(partsFolder, `${sha256}.part`);
}

function wholePathOf(partsFolder: string, { sha256 }: FileEntry): string {
  return join(partsFolder, `${sha256}.whole`);
}

async function infoIfFile(path: string): Promise<Deno.FileInfo | undefined> {
  const info = await infoIfPresent(path);
  return info?.isFile ? info : undefined;
}

/** Whether the file at `path` matches `entry`. The size is compared first, which is cheap. */
async function matchesEntry(
  path: string,
  { bytes, sha256 }: FileEntry,
  { followsLinks, beat }: { followsLinks: boolean; beat: () => void },
): Promise<boolean> {
  try {
    const { isFile, size } = await (followsLinks ? Deno.stat(path) : Deno.lstat(path));
    return isFile && size === bytes && (await digestFile(path, beat)).sha256 === sha256;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

async function removeUnlessCopied(copying: Promise<boolean>, to: string): Promise<boolean> {
  if (await unlessMissing(copying)) return true;
  await removeIfPresent(to);
  return false;
}
