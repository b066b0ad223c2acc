/** Tests content-defined chunking: equal bytes give equal boundaries. */

import { deepEqual, ok } from "node:assert/strict";
import fc from "fast-check";
import { CHUNK_BYTES_MIN, ChunkCutter } from "../../../lib/files/core/chunk_cutter.ts";
import { CHUNK_BYTES_MAX } from "../../../lib/protocol/link/transfer_message.ts";
import { noise } from "../transfer/transfer_scene.ts";

const MIB = 1024 * 1024;

/** Returns the end offset of each chunk, feeding `bytes` in parts of `partBytes`. */
function cutsOf(bytes: Uint8Array, partBytes = bytes.length): number[] {
  const cutter = new ChunkCutter();
  const cuts: number[] = [];
  for (let start = 0; start < bytes.length; start += partBytes) {
    const part = bytes.subarray(start, start + partBytes);
    for (let from = 0; from < part.length;) {
      const cut = cutter.next(part, from);
      if (cut !== undefined) cuts.push(start + cut);
      from = cut ?? part.length;
    }
  }
  return cuts.at(-1) === bytes.length ? cuts : [...cuts, bytes.length];
}

function sizesOf(cuts: readonly number[]): number[] {
  return cuts.map((cut, index) => cut - (cuts[index - 1] ?? 0));
}

Deno.test("chunks average about 64 KiB and stay within their size limits", () => {
  const sizes = sizesOf(cutsOf(noise(32 * MIB)));
  const average = 32 * MIB / sizes.length;
  ok(average > 56 * 1024 && average < 72 * 1024, `${average} bytes a chunk`);
  ok(sizes.slice(0, -1).every((bytes) => bytes >= CHUNK_BYTES_MIN && bytes <= CHUNK_BYTES_MAX));
});

Deno.test("constant bytes are cut at the maximum chunk size", () => {
  deepEqual(sizesOf(cutsOf(new Uint8Array(3 * CHUNK_BYTES_MAX + 5))), [
    ...Array(3).fill(CHUNK_BYTES_MAX),
    5,
  ]);
});

Deno.test("cuts do not depend on how the input is split", async () => {
  const bytes = noise(MIB);
  const cuts = cutsOf(bytes);
  await fc.assert(
    fc.property(fc.integer({ min: 1_000, max: MIB }), (partBytes) => {
      deepEqual(cutsOf(bytes, partBytes), cuts);
    }),
    { numRuns: 30 },
  );
});

Deno.test("an edit changes only the chunks around it", async () => {
  const bytes = noise(8 * MIB);
  const before = new Set(cutsOf(bytes));
  const edit = fc.record({
    at: fc.nat(7 * MIB),
    gone: fc.nat(100_000),
    added: fc.nat(100_000),
  });
  await fc.assert(
    fc.property(edit, ({ at, gone, added }) => {
      const edited = new Uint8Array(bytes.length - gone + added);
      edited.set(bytes.subarray(0, at));
      edited.set(noise(added, 9), at);
      edited.set(bytes.subarray(at + gone), at + added);
      const cuts = cutsOf(edited);
      const isOld = (cut: number) => cut <= at || before.has(cut - added + gone);
      ok(cuts.filter((cut) => cut <= at).every((cut) => before.has(cut)), "before the edit");
      const met = cuts.findIndex((cut) => cut > at + added && isOld(cut));
      ok(met !== -1 && cuts.slice(met).every(isOld), "after the two have met again");
      ok((cuts[met] ?? Infinity) < at + added + MIB, "and they meet soon");
    }),
    { numRuns: 60 },
  );
});

Deno.test("cuts are part of the protocol, so they must not change between versions", () => {
  const cuts = [55_499, 122_836, 161_874, 217_695, 264_390, 320_458, 391_002, 400_000];
  deepEqual(cutsOf(noise(400_000)), cuts);
});
