/** Divides a file into fixed-size blocks. */

/**
 * A block is the unit that is checksummed, written, recorded and resent after a crash. Higher: a
 * crash or a corrupt byte costs more, and both ends buffer more. Lower:
 * more checksums to send and store (at 4 MiB, 5 GB is 1,193 blocks).
 */
export const BLOCK_BYTES = 4 * 1024 * 1024;

/**
 * Returns the number of blocks in a file. An empty file has none.
 *
 * @example
 * ```ts
 * import { BLOCK_BYTES, blockCount } from "./block.ts";
 * import { deepEqual } from "node:assert/strict";
 * deepEqual([0, 1, BLOCK_BYTES, BLOCK_BYTES + 1].map(blockCount), [0, 1, 1, 2]);
 * ```
 */
export function blockCount(fileBytes: number): number {
  return Math.ceil(fileBytes / BLOCK_BYTES);
}

/** Returns the size of block number `block`, or 0 if the file has no such block. */
export function bytesOfBlock(fileBytes: number, block: number): number {
  return Math.max(0, Math.min(BLOCK_BYTES, fileBytes - block * BLOCK_BYTES));
}
