/**
 * Tracks which blocks of a manifest a receiver has, which it requests, and which must arrive next.
 *
 * Invariants:
 * 1. Data is accepted only if it was requested, and only in the order of the requests.
 * 2. At most one block is partly received at a time, which bounds the receiver's buffers.
 * 3. A block is requested at most `BLOCK_TRIES_MAX` times.
 * 4. Identical files in the manifest are requested only once.
 * 5. Bytes that can be copied locally, or that an interrupted transfer has left, are not requested,
 *    but their block's digest is. If the rebuilt block does not match it, the whole block is
 *    requested.
 */

import { Failure } from "../../base/failure.ts";
import type { FileEntry, Manifest } from "../../protocol/job/manifest.ts";
import { type BlockRun, WANTED_RUNS_MAX } from "../../protocol/link/transfer_message.ts";
import { BLOCK_BYTES, bytesOfBlock } from "./block.ts";
import { type BlockCopies, type Piece, piecesAfter } from "./block_copies.ts";
import { BlockMap } from "./block_map.ts";

/**
 * Attempts per block. Higher: a bad disk or cable fails later. Lower: rare corruption fails more
 * transfers.
 */
export const BLOCK_TRIES_MAX = 3;

/** The position of received bytes. */
export interface Arrival {
  readonly file: FileEntry;
  readonly block: number;
  /** How many bytes of the block were sent before them. */
  readonly at: number;
  /** How many bytes of the block are sent in total: all of it, or its `pieces`. */
  readonly sentBytes: number;
  /** Whether they are the block's last bytes. */
  readonly isLast: boolean;
  /** The parts of the block that are sent, if the rest is copied. */
  readonly pieces?: readonly Piece[];
}

/** The expected and the actual checksum of a file or block. */
export interface Digests {
  readonly expected: string;
  readonly actual: string;
}

/** Builds the error for a checksum mismatch. */
export function checksumMismatch({ path }: Pick<FileEntry, "path">, digests: Digests): Failure {
  return new Failure(
    "corrupt",
    `${path} changed or was corrupted during the transfer (checksum ${digests.actual} instead ` +
      `of ${digests.expected}); make sure that no program is writing to it, and try again`,
  );
}

/** The receiver's state for one transfer. */
export class ReceiveState {
  readonly #files: readonly FileEntry[];
  readonly #maps: BlockMap[];
  /** For each file, the later files with the same size and digest. */
  readonly #twins = new Map<number, number[]>();
  readonly #isTwin = new Set<number>();
  readonly #inPlace = new Set<number>();
  readonly #tries = new Map<string, number>();
  readonly #copies = new Map<number, BlockCopies>();
  readonly #bytesMax: number;
  #bytes = 0;
  /** Needed but not requested yet, from index `#wantedAt` on. */
  #wanted: BlockRun[] = [];
  #wantedAt = 0;
  /** Requested but not received yet, from index `#requestedAt` on. */
  #requested: BlockRun[] = [];
  #requestedAt = 0;
  /** Progress within the current request: whole blocks, and bytes of the next block. */
  #block = 0;
  #at = 0;

  constructor({ files }: Manifest) {
    this.#files = files;
    this.#maps = files.map(({ bytes }) => new BlockMap(bytes));
    this.#bytesMax = files.reduce((sum, { bytes }) => sum + bytes, 0);
    const firsts = new Map<string, number>();
    for (const [index, { sha256, bytes }] of files.entries()) {
      const first = firsts.get(`${sha256} ${bytes}`);
      if (first === undefined) {
        firsts.set(`${sha256} ${bytes}`, index);
        continue;
      }
      this.#isTwin.add(index);
      this.#twins.getOrInsert(first, []).push(index);
    }
  }

  /** The total size of all files. */
  get bytesMax(): number {
    return this.#bytesMax;
  }

  /** The bytes that are present and verified. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether every file is at its destination. */
  get isComplete(): boolean {
    return this.#inPlace.size === this.#files.length;
  }

  /** Whether everything requested has arrived. */
  get isIdle(): boolean {
    return this.#requestedAt === this.#requested.length;
  }

  /** Whether the file is at its destination. */
  isInPlace(index: number): boolean {
    return this.#inPlace.has(index);
  }

  /** Returns the later files with the same content, if this file is the first with it. */
  twinsOf(index: number): readonly number[] {
    return this.#twins.get(index) ?? [];
  }

  /** Whether an earlier file has the same content. */
  isTwin(index: number): boolean {
    return this.#isTwin.has(index);
  }

  /** Records that a file is verified and at its destination. */
  markPlaced(index: number): void {
    const file = this.#files[index];
    if (file === undefined || this.#inPlace.has(index)) return;
    this.#inPlace.add(index);
    this.#bytes += file.bytes - (this.#maps[index]?.bytes ?? 0);
  }

  /**
   * Records the blocks left by an earlier transfer. Call it before {@linkcode ReceiveState.plan}.
   */
  resume(index: number, map: BlockMap): void {
    this.#bytes += map.bytes - (this.#maps[index]?.bytes ?? 0);
    // Copied, because the writer adds blocks to its own map before it reports them here.
    this.#maps[index] = map.copy();
  }

  /** Records what can be copied locally. Call it before {@linkcode ReceiveState.plan}. */
  reuse(index: number, copies: BlockCopies): void {
    this.#copies.set(index, copies);
  }

  /**
   * Lists the blocks to request, once all local data is known.
   *
   * @param shorten Removes unverified bytes that are present from the requests.
   */
  plan(shorten = (runs: BlockRun[]): BlockRun[] => runs): void {
    const runs = this.#maps.flatMap((map, index) =>
      this.#inPlace.has(index) || this.#isTwin.has(index)
        ? []
        : map.missing().flatMap((stretch) =>
          this.#copies.get(index)?.requestsFor(stretch) ?? stretch
        )
          .map((run) => ({ index, ...run }))
    );
    this.#wanted = shorten(runs);
    this.#wantedAt = 0;
  }

  /** Returns the next requests, as many as fit into one message. */
  nextRequests(): readonly BlockRun[] {
    const first = this.#wantedAt;
    for (let length = 0; this.#wantedAt < this.#wanted.length; this.#wantedAt++) {
      length += 1 + (this.#wanted[this.#wantedAt]?.pieces?.length ?? 0);
      if (length > WANTED_RUNS_MAX) break;
    }
    const runs = this.#wanted.slice(first, this.#wantedAt);
    this.#requested = [...this.#requested.slice(this.#requestedAt), ...runs];
    this.#requestedAt = 0;
    return runs;
  }

  /**
   * Accounts for received bytes, and returns their position.
   *
   * @throws {RangeError} If they are not the next requested bytes.
   */
  take(index: number, offset: number, length: number): Arrival {
    const next = this.#next();
    if (next === undefined) {
      throw new RangeError(`Received data for file ${index} that was not requested`);
    }
    const { run, file, block } = next;
    const pieces: readonly Piece[] = run.pieces ?? [[0, bytesOfBlock(file.bytes, block)]];
    const sentBytes = pieces.reduce((sum, [, bytes]) => sum + bytes, 0);
    const at = this.#at;
    const [place, pieceBytes] = piecesAfter(pieces, at)[0] ?? [0, 0];
    const end = place + pieceBytes;
    const expected = block * BLOCK_BYTES + place;
    if (index !== run.index || offset !== expected) {
      throw new RangeError(
        `Received byte ${offset} of file ${index} instead of byte ${expected} of file ` +
          `${run.index} (${file.path})`,
      );
    }
    if (place + length > end) {
      throw new RangeError(
        `Block ${block} of ${file.path} has ${place + length} bytes instead of ${end}`,
      );
    }
    const isLast = at + length === sentBytes;
    if (isLast) this.#advance(run);
    else this.#at = at + length;
    return { file, block, at, sentBytes, isLast, ...(run.pieces === undefined ? {} : { pieces }) };
  }

  /**
   * Advances past a block that is copied entirely, and returns its file.
   *
   * @throws {RangeError} If it is not the next requested block.
   */
  skip(index: number, block: number): FileEntry {
    const next = this.#next();
    if (next?.run.index !== index || next.block !== block || next.run.pieces?.length !== 0) {
      const actual = `block ${block} of file ${index}`;
      throw new RangeError(`Received an out-of-order digest for ${actual}`);
    }
    this.#advance(next.run);
    return next.file;
  }

  /** Records a verified block. Returns whether its file is now complete. */
  accept(index: number, block: number): boolean {
    const map = this.#maps[index];
    if (map === undefined) throw new RangeError(`File ${index} is not in the manifest`);
    const before = map.bytes;
    map.add(block);
    this.#bytes += map.bytes - before;
    return map.isWhole;
  }

  /**
   * Records a corrupt block, so that it is requested again.
   *
   * @throws {Failure} If it has failed too often.
   */
  refuse(index: number, block: number, digests: Digests): void {
    const key = `${index} ${block}`;
    const tries = (this.#tries.get(key) ?? 0) + 1;
    if (tries >= BLOCK_TRIES_MAX) {
      const file = this.#files[index];
      const isPart = file !== undefined && file.bytes > BLOCK_BYTES;
      throw checksumMismatch(
        { path: `${isPart ? `block ${block} of ` : ""}${file?.path}` },
        digests,
      );
    }
    this.#tries.set(key, tries);
    this.#wanted.push({ index, first: block, count: 1 });
  }

  /** Returns the block that must arrive next. */
  #next(): { run: BlockRun; file: FileEntry; block: number } | undefined {
    const run = this.#requested[this.#requestedAt];
    const file = run === undefined ? undefined : this.#files[run.index];
    if (run === undefined || file === undefined) return undefined;
    return { run, file, block: run.first + this.#block };
  }

  /** Advances to the next block of the run, or to the next run. */
  #advance({ count }: BlockRun): void {
    this.#at = 0;
    this.#block++;
    if (this.#block < count) return;
    this.#block = 0;
    this.#requestedAt++;
  }
}
