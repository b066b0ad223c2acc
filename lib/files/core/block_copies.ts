/** Plans which parts of a file's blocks can be copied from local files instead of being sent. */

import type { Sha256 } from "../../base/id.ts";
import type { BlockRun } from "../../protocol/link/transfer_message.ts";
import { BLOCK_BYTES, bytesOfBlock } from "./block.ts";
import type { BlockRange } from "./block_map.ts";

/** A range of bytes that a local file also has. */
export interface Copy {
  /** Its offset in the destination. */
  readonly at: number;
  readonly bytes: number;
  /** The local file. `sourceAt` is the range's offset in it. */
  readonly source: Sha256;
  readonly sourceAt: number;
}

/** A part of a block: its offset in the block and its length, in bytes. */
export type Piece = readonly [at: number, bytes: number];

/**
 * Returns what remains of `pieces` after their first `sentBytes`.
 *
 * @example
 * ```ts
 * import { piecesAfter } from "./block_copies.ts";
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(piecesAfter([[0, 10], [50, 10], [90, 10]], 14), [[54, 6], [90, 10]]);
 * ```
 */
export function piecesAfter(pieces: readonly Piece[], sentBytes: number): [number, number][] {
  const rest: [number, number][] = [];
  let before = 0;
  for (const [at, bytes] of pieces) {
    const skipped = Math.max(0, sentBytes - before);
    if (skipped < bytes) rest.push([at + skipped, bytes - skipped]);
    before += bytes;
  }
  return rest;
}

/** The copies for one file, grouped by block. */
export class BlockCopies {
  readonly #fileBytes: number;
  readonly #blocks = new Map<number, Copy[]>();

  /** @param copies Sorted by offset, and not overlapping. */
  constructor(fileBytes: number, copies: readonly Copy[]) {
    this.#fileBytes = fileBytes;
    for (const copy of copies) this.#add(copy);
  }

  /** Returns the copies of one block, with each `at` relative to the block. */
  inBlock(block: number): readonly Copy[] {
    return this.#blocks.get(block) ?? [];
  }

  /**
   * Builds the requests for a range of blocks. A block with copies gets its own, for its missing
   * pieces.
   */
  requestsFor({ first, count }: BlockRange): Omit<BlockRun, "index">[] {
    const runs: Omit<BlockRun, "index">[] = [];
    let next = first;
    for (let block = first; block < first + count; block++) {
      if (!this.#blocks.has(block)) continue;
      if (next < block) runs.push({ first: next, count: block - next });
      runs.push({ first: block, count: 1, pieces: this.#missing(block) });
      next = block + 1;
    }
    if (next < first + count) runs.push({ first: next, count: first + count - next });
    return runs;
  }

  #add({ at, bytes, source, sourceAt }: Copy): void {
    for (let done = 0; done < bytes;) {
      const block = Math.floor((at + done) / BLOCK_BYTES);
      const atInBlock = at + done - block * BLOCK_BYTES;
      const length = Math.min(bytes - done, BLOCK_BYTES - atInBlock);
      const copies = this.#blocks.getOrInsert(block, []);
      copies.push({ at: atInBlock, bytes: length, source, sourceAt: sourceAt + done });
      done += length;
    }
  }

  #missing(block: number): [number, number][] {
    const pieces: [number, number][] = [];
    let end = 0;
    const last = { at: bytesOfBlock(this.#fileBytes, block), bytes: 0 };
    for (const { at, bytes } of [...this.inBlock(block), last]) {
      if (at > end) pieces.push([end, at - end]);
      end = at + bytes;
    }
    return pieces;
  }
}
