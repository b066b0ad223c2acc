/** Tests that each byte of a block is either copied locally or requested, and never both. */

import { deepEqual } from "node:assert/strict";
import fc from "fast-check";
import { BLOCK_BYTES, blockCount, bytesOfBlock } from "../../../lib/files/core/block.ts";
import { BlockCopies, type Copy } from "../../../lib/files/core/block_copies.ts";
import { sha256Of } from "../../../lib/files/transfer/file_digest.ts";

const SOURCE = sha256Of("0".repeat(64));
const FILE_BYTES = 5 * BLOCK_BYTES + 1_000;

function copyOf(at: number, bytes: number): Copy {
  return { at, bytes, source: SOURCE, sourceAt: at + 7 };
}

const cases: [string, Copy[], ReturnType<BlockCopies["requestsFor"]>][] = [
  ["no copies", [], [{ first: 0, count: 6 }]],
  [
    "a copy of all",
    [copyOf(0, FILE_BYTES)],
    [0, 1, 2, 3, 4, 5].map((first) => ({
      first,
      count: 1,
      pieces: [],
    })),
  ],
  ["a copy over the end of a block", [copyOf(2 * BLOCK_BYTES - 10, 30)], [
    { first: 0, count: 1 },
    { first: 1, count: 1, pieces: [[0, BLOCK_BYTES - 10]] },
    { first: 2, count: 1, pieces: [[20, BLOCK_BYTES - 20]] },
    { first: 3, count: 3 },
  ]],
  ["two copies in the last block", [
    copyOf(5 * BLOCK_BYTES + 100, 100),
    copyOf(5 * BLOCK_BYTES + 300, 700),
  ], [{ first: 0, count: 5 }, { first: 5, count: 1, pieces: [[0, 100], [200, 100]] }]],
];
for (const [what, copies, runs] of cases) {
  Deno.test(`block copies: ${what}`, () => {
    deepEqual(new BlockCopies(FILE_BYTES, copies).requestsFor({ first: 0, count: 6 }), runs);
  });
}

Deno.test("block copies: each byte is either copied from its place or asked for", async () => {
  const lengths = fc.array(fc.tuple(fc.nat(BLOCK_BYTES), fc.integer({ min: 1, max: 2e7 })));
  await fc.assert(fc.property(lengths, (lengths) => {
    const copies: Copy[] = [];
    let end = 0;
    for (const [gap, bytes] of lengths) {
      if (end + gap + bytes > FILE_BYTES) break;
      copies.push(copyOf(end + gap, bytes));
      end += gap + bytes;
    }
    const blocks = new BlockCopies(FILE_BYTES, copies);
    const runs = blocks.requestsFor({ first: 0, count: blockCount(FILE_BYTES) });
    const spans: [number, number][] = [];
    for (const { first, count, pieces } of runs) {
      for (let block = first; block < first + count; block++) {
        const start = block * BLOCK_BYTES;
        const asked = pieces ?? [[0, bytesOfBlock(FILE_BYTES, block)]];
        for (const [at, bytes] of asked) spans.push([start + at, start + at + bytes]);
        for (const { at, bytes, sourceAt } of blocks.inBlock(block)) {
          deepEqual(sourceAt, start + at + 7);
          spans.push([start + at, start + at + bytes]);
        }
      }
    }
    spans.sort(([one], [other]) => one - other);
    deepEqual(spans.map(([start]) => start), [0, ...spans.slice(0, -1).map(([, end]) => end)]);
    deepEqual(spans.at(-1)?.[1], FILE_BYTES);
  }));
});
