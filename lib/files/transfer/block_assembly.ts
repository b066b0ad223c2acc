/** Reassembles blocks from the messages in which they arrive. */

import type { FileEntry } from "../../protocol/job/manifest.ts";
import { BLOCK_BYTES } from "../core/block.ts";
import type { Piece } from "../core/block_copies.ts";
import type { ReceiveState } from "../core/receive_state.ts";

/** Smaller blocks get a buffer of their own size. Higher: more garbage from many files of that size. */
const POOLED_BYTES_MIN = BLOCK_BYTES / 4;

/** The received bytes of a block, which have not been verified yet. */
export interface Block {
  /** Index of its file in the manifest. */
  readonly index: number;
  readonly file: FileEntry;
  readonly block: number;
  /** The received bytes. */
  readonly bytes: Uint8Array;
  /** The positions of those bytes, if the rest of the block is copied. Default: the whole block. */
  readonly pieces?: readonly Piece[];
}

/** Holds the incoming block, and a pool of buffers for later ones. */
export class BlockAssembly {
  readonly #state: ReceiveState;
  /** Block buffers are large, so they are reused instead of left to the garbage collector. */
  readonly #spare: Uint8Array<ArrayBuffer>[] = [];
  #buffer: Uint8Array<ArrayBuffer> | undefined;
  #unfinished: Block | undefined;

  constructor(state: ReceiveState) {
    this.#state = state;
  }

  /** The incoming block, as far as it has arrived. */
  get unfinished(): Block | undefined {
    return this.#unfinished;
  }

  /**
   * Adds received data, and returns the block if that completes it.
   *
   * @param bytes The caller gives up its buffer, which is detached if the bytes are copied.
   * @throws {RangeError} If it is not the next requested data.
   */
  take(index: number, offset: number, bytes: Uint8Array): Block | undefined {
    const { file, block, at, sentBytes, isLast, pieces } = this.#state.take(
      index,
      offset,
      bytes.length,
    );
    const place = { index, file, block, ...(pieces === undefined ? {} : { pieces }) };
    // A block that arrived in one message is not copied.
    if (at === 0 && isLast) return { ...place, bytes };
    // Many mostly copied blocks may wait for the disk at once, so allocate only what is sent of
    // each. The same goes for small files, or each video of a batch would cost a whole block.
    this.#buffer ??= pieces === undefined && sentBytes >= POOLED_BYTES_MIN
      ? this.#spare.pop() ?? new Uint8Array(BLOCK_BYTES)
      : new Uint8Array(sentBytes);
    this.#buffer.set(bytes, at);
    const arrived = { ...place, bytes: this.#buffer.subarray(0, at + bytes.length) };
    // Free it now. The garbage collector would let 64 MiB pile up first.
    if (bytes.buffer instanceof ArrayBuffer) bytes.buffer.transfer(0);
    this.#unfinished = isLast ? undefined : arrived;
    if (!isLast) return undefined;
    this.#buffer = undefined;
    return arrived;
  }

  /**
   * Returns a block that is copied entirely, so that nothing of it is sent.
   *
   * @throws {RangeError} If it is not the next requested block.
   */
  skip(index: number, block: number): Block {
    const file = this.#state.skip(index, block);
    return { index, file, block, bytes: new Uint8Array(), pieces: [] };
  }

  /** Returns a block's buffer to the pool. */
  release({ bytes: { buffer } }: Block): void {
    if (buffer instanceof ArrayBuffer && buffer.byteLength === BLOCK_BYTES) {
      this.#spare.push(new Uint8Array(buffer));
    }
  }
}
