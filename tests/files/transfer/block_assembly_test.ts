/** Tests how blocks are assembled from pieces, and how their memory is reused. */

import { deepEqual, equal, throws } from "node:assert/strict";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { ReceiveState } from "../../../lib/files/core/receive_state.ts";
import { BlockAssembly } from "../../../lib/files/transfer/block_assembly.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";

const MIB = 1024 * 1024;

/** Builds an assembly for one fully requested file. */
function assemblyOf(bytes: number): BlockAssembly {
  const manifest: Manifest = {
    files: [{ path: "a.bin", bytes, sha256: sha256OfBytes(new Uint8Array([bytes & 0xff])) }],
  };
  const state = new ReceiveState(manifest);
  state.plan();
  state.nextRequests();
  return new BlockAssembly(state);
}

Deno.test("pieces are copied to their offsets, and their buffers are freed immediately", () => {
  const assembly = assemblyOf(BLOCK_BYTES + 3);
  const pieces = [0, 1, 2, 3].map((value) => new Uint8Array(MIB).fill(value));
  const blocks = pieces.map((piece, at) => assembly.take(0, at * MIB, piece));
  deepEqual(blocks.slice(0, -1), [undefined, undefined, undefined]);
  deepEqual([0, 1, 2, 3].map((at) => blocks.at(-1)?.bytes[at * MIB + 7]), [0, 1, 2, 3]);
  deepEqual(pieces.map(({ buffer }) => buffer.byteLength), [0, 0, 0, 0]);
});

Deno.test("a block that arrives in one piece is not copied or freed", () => {
  const piece = new Uint8Array([1, 2, 3]);
  const block = assemblyOf(3).take(0, 0, piece);
  equal(block?.bytes, piece);
  deepEqual([...piece], [1, 2, 3]);
});

Deno.test("the memory of a block is used again once it is released, and not before", () => {
  const assembly = assemblyOf(3 * BLOCK_BYTES);
  const block = (index: number) => {
    const at = index * BLOCK_BYTES;
    assembly.take(0, at, new Uint8Array(MIB));
    return assembly.take(0, at + MIB, new Uint8Array(BLOCK_BYTES - MIB));
  };
  const first = block(0);
  const second = block(1);
  if (first === undefined || second === undefined) throw new Error("Expected two blocks");
  equal(first.bytes.buffer === second.bytes.buffer, false);
  assembly.release(first);
  equal(block(2)?.bytes.buffer, first.bytes.buffer);
});

Deno.test("a small file that arrives in pieces takes no more memory than its size", () => {
  const assembly = assemblyOf(3);
  assembly.take(0, 0, new Uint8Array([1]));
  const block = assembly.take(0, 1, new Uint8Array([2, 3]));
  deepEqual(block?.bytes, new Uint8Array([1, 2, 3]));
  equal(block?.bytes.buffer.byteLength, 3);
});

Deno.test("a piece that was not asked for is refused", () => {
  throws(() => assemblyOf(3).take(0, 1, new Uint8Array(1)), /instead of byte 0 of file 0/);
});
