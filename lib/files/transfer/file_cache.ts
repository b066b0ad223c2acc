/**
 * Caches a worker's uploads by digest, with least-recently-used eviction.
 *
 * An upload enters as a hard link, which costs neither time nor space. A trainer without a sandbox
 * can change it, so files leave only as copies that are hashed on the way. A changed file is
 * removed and uploaded again.
 *
 * A file that may return with small edits has its chunk list beside it, in `SHA256.chunks`.
 */

import { basename, join } from "node:path";
import { isSha256, type Sha256 } from "../../base/id.ts";
import { freeBytes } from "../../os/disk_space.ts";
import { readIfPresent } from "../../os/file_bytes.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { type LinkCalls, tryHardLink } from "../../os/platform/links.ts";
import { isSystemError } from "../../os/platform/platform.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";
import { mayBeRevision } from "../core/revision.ts";
import { listChunks, readChunks, writeChunks } from "./chunk_list.ts";
import { copyChecked, copyVerified } from "./file_copy.ts";

/** The default size limit of the cache. */
export const CACHE_BYTES_MAX = 20e9;

/** The suffix of a chunk list's name. */
const LIST_SUFFIX = ".chunks";

/** Whether `name` is a complete file in a cache's folder, as opposed to a copy in progress. */
export function isCacheEntry(name: string): boolean {
  return isSha256(basename(name, LIST_SUFFIX));
}

/** Whether a job or a keeper has another link to a cached file, so that removing it frees nothing. */
export function isSharedWithJob({ nlink }: Deno.FileInfo): boolean {
  return (nlink ?? 1) > 1;
}

/** The cache of one worker, whose files `clean` may remove at any time. */
export class FileCache {
  readonly #folder: string;
  readonly #bytesMax: number;
  readonly #links: LinkCalls | undefined;
  /** Each file's size, least recently used first. */
  #sizes: Promise<Map<Sha256, number>> | undefined;
  /** The files that have a chunk list. */
  readonly #listed = new Set<Sha256>();
  #bytes = 0;
  #reclaimableBytes = 0;
  #copies = 0;

  /** @param bytesMax The size limit. 0 disables the cache. */
  constructor(folder: string, bytesMax: number, links?: LinkCalls) {
    this.#folder = folder;
    this.#bytesMax = bytesMax;
    this.#links = links;
  }

  /** Disk space that removing its files would free, as of the last {@linkcode refresh}. */
  get reclaimableBytes(): number {
    return this.#reclaimableBytes;
  }

  /** Returns a cached file's path. The file may vanish at any time, and readers must verify it. */
  pathOf(sha256: Sha256): string {
    return join(this.#folder, sha256);
  }

  /** Whether the cache has a file with that digest and size. */
  async has({ sha256, bytes }: FileEntry): Promise<boolean> {
    return (await this.#loaded()).get(sha256) === bytes &&
      await infoIfPresent(this.pathOf(sha256)) !== undefined;
  }

  /**
   * Measures the files, and forgets those that another process has removed.
   *
   * @throws {Error} If the folder cannot be read.
   */
  async refresh(): Promise<void> {
    let bytes = 0;
    for (const sha256 of [...(await this.#loaded()).keys()]) {
      const info = await infoIfPresent(this.pathOf(sha256));
      if (info === undefined) await this.#evict(sha256);
      else if (!isSharedWithJob(info)) bytes += info.size;
    }
    this.#reclaimableBytes = bytes;
  }

  /**
   * Copies a cached file to `path`. Returns false if it is missing or corrupt.
   *
   * @param beat Called periodically, since a large file takes a while.
   */
  async copyTo(entry: FileEntry, path: string, beat: () => void): Promise<boolean> {
    if (!await this.has(entry)) return false;
    const { sha256, bytes } = entry;
    const cached = join(this.#folder, sha256);
    try {
      if (await copyVerified(entry, { from: cached, to: path, each: beat })) {
        await this.#touch(sha256, bytes);
        const now = new Date();
        await Deno.utime(cached, now, now);
        return true;
      }
      await this.#evict(sha256);
    } catch (error) {
      // Another transfer may have just evicted it, or `clean` on another computer.
      const isGone = error instanceof Deno.errors.NotFound || isSystemError(error, "stale_file");
      if (!isGone) throw error;
    }
    return false;
  }

  /** Whether any file has a chunk list. */
  async hasChunks(): Promise<boolean> {
    await this.#loaded();
    return this.#listed.size > 0;
  }

  /** Yields the chunk lists, most recently used file first. */
  async *chunks(): AsyncGenerator<{ readonly sha256: Sha256; readonly chunks: Uint32Array }> {
    for (const sha256 of [...(await this.#loaded()).keys()].reverse()) {
      if (!this.#listed.has(sha256)) continue;
      yield { sha256, chunks: await readChunks(this.#listPath(sha256)) };
    }
  }

  /**
   * Fills `into` from offset `at` of a file, for the caller to verify. If the file is missing or
   * too short, the rest of `into` stays unchanged.
   */
  async read(sha256: Sha256, at: number, into: Uint8Array): Promise<void> {
    try {
      await readIfPresent(join(this.#folder, sha256), at, into);
    } catch (error) {
      if (!isSystemError(error, "stale_file")) throw error;
    }
  }

  /**
   * Adds the file at `path` if the size limit allows it. A file system without hard links gets a copy, if
   * that leaves `reserveBytes` free.
   */
  async add(entry: FileEntry, path: string, reserveBytes: number): Promise<void> {
    if (entry.bytes > this.#bytesMax || await this.has(entry)) return;
    const { sha256, bytes } = entry;
    await Deno.mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await this.#shrinkTo(this.#bytesMax - bytes);
    const temporary = join(this.#folder, `${sha256}.${this.#copies++}.new`);
    try {
      const isAdded = await tryHardLink(path, temporary, this.#links) ||
        (await freeBytes(this.#folder) >= bytes + reserveBytes &&
          await copyChecked(entry, { from: path, to: temporary, each: () => {} }));
      if (!isAdded) return void await removeIfPresent(temporary);
      await renamePath(temporary, join(this.#folder, sha256));
      await this.#touch(sha256, bytes);
    } catch (error) {
      await removeIfPresent(temporary);
      throw error;
    }
    if (!mayBeRevision(entry)) return;
    await writeChunks(this.#listPath(sha256), (await Array.fromAsync(listChunks(path))).flat());
    this.#listed.add(sha256);
  }

  /** Removes files until the disk has `bytes` free, or removing more would free nothing. */
  async makeRoom(bytes: number): Promise<void> {
    for (const sha256 of (await this.#loaded()).keys()) {
      if (await freeBytes(this.#folder) >= bytes) return;
      const info = await infoIfPresent(this.pathOf(sha256));
      if (info === undefined || !isSharedWithJob(info)) await this.#evict(sha256);
    }
  }

  /** Removes every file that no job or keeper shares, and returns their total size. */
  async clear(): Promise<number> {
    let bytes = 0;
    for (const sha256 of [...(await this.#loaded()).keys()]) {
      const info = await infoIfPresent(this.pathOf(sha256));
      if (info !== undefined && isSharedWithJob(info)) continue;
      await this.#evict(sha256);
      bytes += info?.size ?? 0;
    }
    this.#reclaimableBytes = 0;
    return bytes;
  }

  async #shrinkTo(bytesMax: number): Promise<void> {
    for (const sha256 of (await this.#loaded()).keys()) {
      if (this.#bytes <= bytesMax) return;
      await this.#evict(sha256);
    }
  }

  /** Records a file as the most recently used. */
  async #touch(sha256: Sha256, bytes: number): Promise<void> {
    const sizes = await this.#loaded();
    this.#bytes += bytes - (sizes.get(sha256) ?? 0);
    sizes.delete(sha256);
    sizes.set(sha256, bytes);
  }

  async #evict(sha256: Sha256): Promise<void> {
    const sizes = await this.#loaded();
    this.#bytes -= sizes.get(sha256) ?? 0;
    sizes.delete(sha256);
    await removeIfPresent(join(this.#folder, sha256));
    if (this.#listed.delete(sha256)) await removeIfPresent(this.#listPath(sha256));
  }

  #listPath(sha256: Sha256): string {
    return join(this.#folder, `${sha256}${LIST_SUFFIX}`);
  }

  #loaded(): Promise<Map<Sha256, number>> {
    return this.#sizes ??= this.#load();
  }

  /** Loads what the cache held before the worker started. */
  async #load(): Promise<Map<Sha256, number>> {
    const found: { name: Sha256; bytes: number; usedMs: number }[] = [];
    try {
      for await (const { name, isFile } of Deno.readDir(this.#folder)) {
        const path = join(this.#folder, name);
        if (!isFile) continue;
        if (isSha256(name)) {
          const { size, mtime } = await Deno.stat(path);
          found.push({ name, bytes: size, usedMs: mtime?.getTime() ?? 0 });
        } else if (isSha256(name.replace(/\.\d+\.new$/, ""))) {
          // A copy that a crash interrupted.
          await Deno.remove(path);
        } else if (name.endsWith(LIST_SUFFIX)) {
          const sha256 = name.slice(0, -LIST_SUFFIX.length);
          if (isSha256(sha256)) this.#listed.add(sha256);
        }
      }
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
    this.#bytes = found.reduce((sum, { bytes }) => sum + bytes, 0);
    found.sort((one, other) => one.usedMs - other.usedMs);
    const sizes = new Map(found.map(({ name, bytes }) => [name, bytes]));
    for (const sha256 of this.#listed) {
      // Its file was removed manually, or a crash came between the two removals.
      if (!sizes.has(sha256) && this.#listed.delete(sha256)) {
        await removeIfPresent(this.#listPath(sha256));
      }
    }
    return sizes;
  }
}
