/**
 * Manages one transfer's files on the receiver's disk: finds existing data, writes blocks and
 * completes files.
 */

import { mapInGroups } from "../../os/in_groups.ts";
import type { FileEntry, Manifest } from "../../protocol/job/manifest.ts";
import { BLOCK_BYTES } from "../core/block.ts";
import { checksumMismatch, type ReceiveState } from "../core/receive_state.ts";
import type { Block } from "./block_assembly.ts";
import { FileDestination, type FileDestinationOptions } from "./file_destination.ts";
import { sha256OfBytes } from "./file_digest.ts";
import { PartFile } from "./part_file.ts";

export interface ReceivedFilesOptions {
  readonly manifest: Manifest;
  readonly destination: FileDestinationOptions;
  /** Updated with the data that is present. */
  readonly state: ReceiveState;
  /** Called periodically while local files are read. */
  readonly beat: () => void;
}

/** The files of one transfer. */
export class ReceivedFiles {
  readonly #manifest: Manifest;
  readonly #partsFolder: string;
  readonly #state: ReceiveState;
  readonly #destination: FileDestination;
  readonly #beat: () => void;
  readonly #parts = new Map<number, PartFile>();
  /** The files that were actually sent, which the cache may lack. */
  readonly #sent: FileEntry[] = [];
  /** The partial file that is currently open. */
  #part: PartFile | undefined;
  #hasRoomForAll = false;

  constructor({ manifest, destination, state, beat }: ReceivedFilesOptions) {
    this.#manifest = manifest;
    this.#partsFolder = destination.partsFolder;
    this.#destination = new FileDestination(destination);
    this.#state = state;
    this.#beat = beat;
  }

  /**
   * Finds the data that need not be sent.
   *
   * @param isOver Returns true if the transfer has ended, which stops the search.
   * @throws {Failure} If there is no room for the rest.
   */
  async prepare(isOver: () => boolean): Promise<void> {
    this.#destination.prepare();
    await this.#findMissing(isOver, (_index, entry) => this.#destination.find(entry, this.#beat));
    await this.#findMissing(isOver, (index, entry) => this.#resume(index, entry));
    if (isOver()) return;
    await this.#destination.requireSpace(this.#state.bytesMax - this.#state.bytes);
    this.#hasRoomForAll = true;
    await this.#findMissing(
      isOver,
      (_index, entry) => this.#destination.copyLocal(entry, this.#beat),
    );
    if (isOver()) return;
    await this.#destination.takeSnapshots(this.#state.bytesMax - this.#state.bytes, this.#beat);
  }

  /**
   * Writes a verified block. After a file's last block, moves the file to its destination.
   *
   * @param crc The block's CRC-32, if it is already known.
   * @throws {Failure} If the whole file's digest differs from the manifest's.
   */
  async write({ index, file, block, bytes }: Block, crc: string | undefined): Promise<void> {
    if (file.bytes <= BLOCK_BYTES) {
      await this.#destination.write(file, bytes);
      this.#sent.push(file);
      return await this.#markPlaced(index, file);
    }
    const part = this.#partOf(index, file);
    if (this.#part !== part) this.#part?.close();
    this.#part = part;
    await part.write(block, bytes, crc);
    if (this.#state.accept(index, block)) await this.#complete(index, file, part);
  }

  /** Releases the partial files for a later transfer. */
  release(): void {
    for (const part of this.#parts.values()) part.release();
  }

  /** Deletes the partial files. */
  async discardParts(): Promise<void> {
    for (const [index, part] of this.#parts) {
      this.#parts.delete(index);
      await part.remove();
    }
  }

  /** Adds the sent files to the cache. */
  async addToCache(): Promise<void> {
    for (const file of this.#sent) await this.#destination.addToCache(file);
  }

  /** Calls `find` for each missing file, and marks the file as placed if it returns true. */
  async #findMissing(
    isOver: () => boolean,
    find: (index: number, entry: FileEntry) => Promise<boolean>,
  ): Promise<void> {
    const place = async ([index, entry]: readonly [number, FileEntry]) => {
      if (isOver() || this.#state.isTwin(index) || this.#state.isInPlace(index)) return;
      if (await find(index, entry)) await this.#markPlaced(index, entry);
    };
    const all = [...this.#manifest.files.entries()];
    await mapInGroups(all.filter(([, { bytes }]) => bytes <= BLOCK_BYTES), place);
    // Reading several large files at once would make a disk seek.
    for (const large of all.filter(([, { bytes }]) => bytes > BLOCK_BYTES)) await place(large);
  }

  /** Resumes from what an earlier transfer left. Returns whether that completes the file. */
  async #resume(index: number, entry: FileEntry): Promise<boolean> {
    if (entry.bytes === 0) {
      const bytes = new Uint8Array();
      const digests = { expected: entry.sha256, actual: sha256OfBytes(bytes) };
      if (digests.actual !== digests.expected) throw checksumMismatch(entry, digests);
      await this.#destination.write(entry, bytes);
      return true;
    }
    if (entry.bytes <= BLOCK_BYTES) return false;
    const part = this.#partOf(index, entry);
    await part.recover(this.#beat);
    this.#state.resume(index, part.map);
    if (!part.map.isWhole) return false;
    await this.#complete(index, entry, part);
    return true;
  }

  async #complete(index: number, file: FileEntry, part: PartFile): Promise<void> {
    await part.verify(this.#beat);
    await this.#destination.take(file, part);
    this.#parts.delete(index);
    this.#sent.push(file);
    await this.#markPlaced(index, file);
  }

  /** Marks a file as placed, and copies it to the other entries with the same content. */
  async #markPlaced(index: number, file: FileEntry): Promise<void> {
    this.#state.markPlaced(index);
    for (const twin of this.#state.twinsOf(index)) {
      const entry = this.#manifest.files[twin];
      // A file that was found locally needs no space, but each duplicate does.
      if (!this.#hasRoomForAll) await this.#destination.requireSpace(file.bytes);
      if (entry !== undefined) await this.#destination.duplicate(entry, file, this.#beat);
      this.#state.markPlaced(twin);
    }
  }

  #partOf(index: number, entry: FileEntry): PartFile {
    return this.#parts.getOrInsertComputed(index, () => PartFile.hold(this.#partsFolder, entry));
  }
}
