/**
 * Stores a partly received file, with a record of each received block's checksum beside it.
 *
 * The record is not trusted: resuming rereads each block that it lists and compares the checksum.
 * So writes need not reach the disk in order. After a power cut, a torn, stale or premature record
 * causes blocks to be resent, but never wrong bytes.
 */

import { Buffer } from "node:buffer";
import { join } from "node:path";
import { readFully, writeFully } from "../../os/file_bytes.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";
import { BLOCK_BYTES, blockCount, bytesOfBlock } from "../core/block.ts";
import { BlockMap } from "../core/block_map.ts";
import { checksumMismatch } from "../core/receive_state.ts";
import { crc32OfBytes } from "./file_digest.ts";
import { StreamDigest } from "./stream_digest.ts";

/** Identifies the record's format and block size. A record with another header is discarded. */
const HEADER = Buffer.alloc(32);
HEADER.write(`sleap-rtc blocks 2 ${BLOCK_BYTES}`, "ascii");
/** One CRC-32 per block, or zeros for a missing block. */
const DIGEST_BYTES = 4;
const ABSENT = "00".repeat(DIGEST_BYTES);
/** Blocks between two calls of `beat` while a file is read. */
const BEAT_BLOCKS = 8;

interface OpenFiles {
  readonly part: Deno.FsFile;
  readonly record: Deno.FsFile;
}

/** One partial file, held by one transfer at a time. */
export class PartFile {
  /** The held paths. A lock reserves their folder for one process, so this set is complete. */
  static readonly #held = new Set<string>();

  readonly path: string;
  readonly #entry: FileEntry;
  readonly #map: BlockMap;
  readonly #whole: StreamDigest;
  /** The first block that has not been added to the `#whole` hash. */
  #next = 0;
  #open: OpenFiles | undefined;

  private constructor(path: string, entry: FileEntry) {
    this.path = path;
    this.#entry = entry;
    this.#map = new BlockMap(entry.bytes);
    this.#whole = new StreamDigest(entry.bytes);
  }

  /** Acquires the partial file for `entry`, or a separate one if another transfer holds it. */
  static hold(folder: string, entry: FileEntry): PartFile {
    let path = join(folder, `${entry.sha256}.part`);
    for (let other = 2; PartFile.#held.has(path); other++) {
      path = join(folder, `${entry.sha256}.${other}.part`);
    }
    PartFile.#held.add(path);
    return new PartFile(path, entry);
  }

  /** The blocks that are present and verified. */
  get map(): BlockMap {
    return this.#map;
  }

  /**
   * Verifies and adopts the blocks that an earlier transfer left.
   *
   * @param beat Called periodically, since reading takes a while.
   */
  async recover(beat: () => void): Promise<void> {
    const digests = await this.#readRecord();
    if (digests === undefined) return;
    const { part } = await this.#files();
    const buffer = new Uint8Array(Math.min(BLOCK_BYTES, this.#entry.bytes));
    for (let block = 0; block < blockCount(this.#entry.bytes); block++) {
      const recorded = digests.toString("hex", block * DIGEST_BYTES, (block + 1) * DIGEST_BYTES);
      if (recorded === "" || recorded === ABSENT) continue;
      const bytes = await this.#readBlock(part, block, buffer);
      if (bytes !== undefined && crc32OfBytes(bytes) === recorded) {
        this.#map.add(block);
        await this.#digest(block, bytes);
      }
      if (block % BEAT_BLOCKS === 0) beat();
    }
    this.close();
  }

  /** Writes a block, and records its CRC-32. */
  async write(block: number, bytes: Uint8Array, crc = crc32OfBytes(bytes)): Promise<void> {
    const { part, record } = await this.#files();
    // Seeking does no disk I/O, so it can be synchronous.
    part.seekSync(block * BLOCK_BYTES, Deno.SeekMode.Start);
    record.seekSync(HEADER.length + block * DIGEST_BYTES, Deno.SeekMode.Start);
    const steps = [
      writeFully(part, bytes),
      writeFully(record, Buffer.from(crc, "hex")),
      this.#digest(block, bytes),
    ];
    // Let every step settle first, so that a failure does not close a file during a write.
    await Promise.allSettled(steps);
    await Promise.all(steps);
    this.#map.add(block);
  }

  /**
   * Verifies the whole file. Blocks that arrived in order are not read again.
   *
   * @param beat Called periodically, since reading takes a while.
   * @throws {Failure} If the digest differs from the manifest's. The file is then deleted.
   */
  async verify(beat: () => void): Promise<void> {
    const { part } = await this.#files();
    const buffer = new Uint8Array(Math.min(BLOCK_BYTES, this.#entry.bytes));
    for (; this.#next < blockCount(this.#entry.bytes); this.#next++) {
      const bytes = await this.#readBlock(part, this.#next, buffer);
      if (bytes === undefined) break;
      await this.#whole.update(bytes);
      if (this.#next % BEAT_BLOCKS === 0) beat();
    }
    // An earlier transfer may have announced a larger size.
    await part.truncate(this.#entry.bytes);
    const sha256 = await this.#whole.end();
    if (sha256 === this.#entry.sha256) return;
    await this.remove();
    throw checksumMismatch(this.#entry, { expected: this.#entry.sha256, actual: sha256 });
  }

  /** Moves the completed file to `path`. */
  async moveTo(path: string): Promise<void> {
    this.close();
    await renamePath(this.path, path);
    await removeIfPresent(this.#recordPath);
    this.release();
  }

  /** Deletes the partial file and its record. */
  async remove(): Promise<void> {
    this.close();
    try {
      await removeIfPresent(this.path);
      await removeIfPresent(this.#recordPath);
    } finally {
      this.release();
    }
  }

  /** Closes the files; the next write opens them again. */
  close(): void {
    this.#open?.part.close();
    this.#open?.record.close();
    this.#open = undefined;
  }

  /** Releases the partial file for a later transfer. */
  release(): void {
    this.close();
    this.#whole[Symbol.dispose]();
    PartFile.#held.delete(this.path);
  }

  get #recordPath(): string {
    return this.path.replace(/\.part$/, ".blocks");
  }

  async #digest(block: number, bytes: Uint8Array): Promise<void> {
    if (block !== this.#next) return;
    await this.#whole.update(bytes);
    this.#next++;
  }

  async #files(): Promise<OpenFiles> {
    if (this.#open !== undefined) return this.#open;
    const options = { read: true, write: true, create: true };
    // If the file was removed, a new one would lack blocks that the hash already includes.
    const part = await Deno.open(this.path, { ...options, create: this.#next === 0 });
    try {
      const record = await Deno.open(this.#recordPath, options);
      this.#open = { part, record };
      await writeFully(record, HEADER);
      return this.#open;
    } catch (error) {
      if (this.#open === undefined) part.close();
      this.close();
      throw error;
    }
  }

  /** Reads the recorded checksums, or returns `undefined` if there is no usable record. */
  async #readRecord(): Promise<Buffer | undefined> {
    try {
      await Deno.stat(this.path);
      const record = Buffer.from(await Deno.readFile(this.#recordPath));
      const isOurs = HEADER.equals(record.subarray(0, HEADER.length));
      if (isOurs) return record.subarray(HEADER.length);
      await removeIfPresent(this.#recordPath);
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
    return undefined;
  }

  async #readBlock(
    part: Deno.FsFile,
    block: number,
    buffer: Uint8Array,
  ): Promise<Uint8Array | undefined> {
    const bytes = buffer.subarray(0, bytesOfBlock(this.#entry.bytes, block));
    await part.seek(block * BLOCK_BYTES, Deno.SeekMode.Start);
    return await readFully(part, bytes) === bytes.length ? bytes : undefined;
  }
}
