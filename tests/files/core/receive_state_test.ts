/** Tests which blocks the receiver of a transfer requests, accepts and retries. */

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import fc from "fast-check";
import { BLOCK_BYTES, blockCount } from "../../../lib/files/core/block.ts";
import { BlockCopies } from "../../../lib/files/core/block_copies.ts";
import { BlockMap } from "../../../lib/files/core/block_map.ts";
import { BLOCK_TRIES_MAX, ReceiveState } from "../../../lib/files/core/receive_state.ts";
import { sha256Of } from "../../../lib/files/transfer/file_digest.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";
import { WANTED_RUNS_MAX } from "../../../lib/protocol/link/transfer_message.ts";

const DIGEST = sha256Of("0".repeat(64));
const WRONG = { expected: DIGEST, actual: sha256Of("1".repeat(64)) };

/** Builds a manifest of files with `sizes` and distinct hashes. */
function manifestOf(sizes: readonly number[]): Manifest {
  return {
    files: sizes.map((bytes, index) => ({
      path: `file ${index}`,
      bytes,
      sha256: sha256Of(String(index).padStart(64, "0")),
    })),
  };
}

function stateOf(sizes: readonly number[]): ReceiveState {
  const state = new ReceiveState(manifestOf(sizes));
  state.plan();
  state.nextRequests();
  return state;
}

/** Receives a whole block in one piece. */
function takeBlock(state: ReceiveState, index: number, block: number, bytes = BLOCK_BYTES): void {
  ok(state.take(index, block * BLOCK_BYTES, bytes).isLast);
}

Deno.test("receive state: only the missing blocks of unfinished files are requested", () => {
  const state = new ReceiveState(manifestOf([3 * BLOCK_BYTES, 0, BLOCK_BYTES, 10]));
  const map = new BlockMap(3 * BLOCK_BYTES);
  map.add(1);
  state.resume(0, map);
  state.markPlaced(2);
  state.plan();
  deepEqual(state.nextRequests(), [
    { index: 0, first: 0, count: 1 },
    { index: 0, first: 2, count: 1 },
    { index: 3, first: 0, count: 1 },
  ]);
  deepEqual(state.nextRequests(), [], "asked once");
  deepEqual([state.bytes, state.bytesMax], [2 * BLOCK_BYTES, 4 * BLOCK_BYTES + 10]);
});

Deno.test("receive state: identical files are requested once", () => {
  const entry = { bytes: 10, sha256: DIGEST };
  const state = new ReceiveState({
    files: [{ path: "a", ...entry }, { path: "b", ...entry }, { path: "c", ...entry, bytes: 11 }],
  });
  state.plan();
  deepEqual(state.nextRequests().map(({ index }) => index), [0, 2]);
  deepEqual([state.twinsOf(0), state.isTwin(1), state.isTwin(2)], [[1], true, false]);
});

Deno.test("receive state: requests that exceed one message are split", () => {
  const map = new BlockMap(2 * WANTED_RUNS_MAX * BLOCK_BYTES + 1);
  for (let block = 1; block < 2 * WANTED_RUNS_MAX; block += 2) map.add(block);
  const state = new ReceiveState(manifestOf([2 * WANTED_RUNS_MAX * BLOCK_BYTES + 1]));
  state.resume(0, map);
  state.plan();
  deepEqual(
    [state.nextRequests(), state.nextRequests(), state.nextRequests()].map(({ length }) => length),
    [
      WANTED_RUNS_MAX,
      1,
      0,
    ],
  );
});

Deno.test("receive state: pieces complete a block, and blocks complete a file", () => {
  const state = stateOf([BLOCK_BYTES + 10]);
  equal(state.take(0, 0, BLOCK_BYTES - 1).isLast, false);
  deepEqual(state.take(0, BLOCK_BYTES - 1, 1), {
    file: manifestOf([BLOCK_BYTES + 10]).files[0],
    block: 0,
    at: BLOCK_BYTES - 1,
    sentBytes: BLOCK_BYTES,
    isLast: true,
  });
  equal(state.accept(0, 0), false);
  equal(state.isIdle, false);
  takeBlock(state, 0, 1, 10);
  equal(state.isIdle, true);
  equal(state.accept(0, 1), true);
  equal(state.isComplete, false, "not in its place yet");
  state.markPlaced(0);
  deepEqual([state.isComplete, state.bytes], [true, BLOCK_BYTES + 10]);
});

Deno.test("receive state: a corrupt block is retried a limited number of times", () => {
  const state = stateOf([2 * BLOCK_BYTES]);
  takeBlock(state, 0, 0);
  state.refuse(0, 0, WRONG);
  takeBlock(state, 0, 1);
  equal(state.accept(0, 1), false);
  for (let tries = 2; tries <= BLOCK_TRIES_MAX; tries++) {
    deepEqual(state.nextRequests(), [{ index: 0, first: 0, count: 1 }]);
    takeBlock(state, 0, 0);
    if (tries < BLOCK_TRIES_MAX) state.refuse(0, 0, WRONG);
  }
  throws(() => state.refuse(0, 0, WRONG), {
    kind: "corrupt",
    message: /block 0 of file 0 changed .*checksum 1{64} instead of 0{64}/,
  });
});

/** Builds a state that can copy a whole two-block file, except for 10 bytes at offset 5. */
function copyingState(): ReceiveState {
  const bytes = 2 * BLOCK_BYTES;
  const state = new ReceiveState(manifestOf([bytes]));
  const copies = [[0, 5], [15, bytes - 15]].map(([at = 0, bytes = 0]) => {
    return { at, bytes, source: DIGEST, sourceAt: at };
  });
  state.reuse(0, new BlockCopies(bytes, copies));
  state.plan();
  return state;
}

Deno.test("receive state: only digests and the bytes that cannot be copied are requested", () => {
  const state = copyingState();
  deepEqual(state.nextRequests(), [
    { index: 0, first: 0, count: 1, pieces: [[5, 10]] },
    { index: 0, first: 1, count: 1, pieces: [] },
  ]);
  throws(() => state.skip(0, 0), /out-of-order digest/);
  throws(() => state.take(0, 0, 1), /Received byte 0 .* instead of byte 5 of file 0/);
  throws(() => state.take(0, 5, 11), /Block 0 of file 0 has 16 bytes instead of 15/);
  equal(state.take(0, 5, 4).isLast, false);
  const { at, sentBytes, isLast, pieces } = state.take(0, 9, 6);
  deepEqual([at, sentBytes, isLast, pieces], [4, 10, true, [[5, 10]]]);
  throws(() => state.take(0, BLOCK_BYTES, 1), /Block 1 .* bytes instead of 0/);
  equal(state.skip(0, 1).path, "file 0");
  equal(state.isIdle, true);
});

Deno.test("receive state: a block with wrong copies is requested in full", () => {
  const state = copyingState();
  state.nextRequests();
  state.take(0, 5, 10);
  state.skip(0, 1);
  state.refuse(0, 1, WRONG);
  equal(state.accept(0, 0), false);
  deepEqual(state.nextRequests(), [{ index: 0, first: 1, count: 1 }]);
  takeBlock(state, 0, 1);
  equal(state.accept(0, 1), true);
});

Deno.test("receive state: pieces count toward the message size limit", () => {
  const bytes = 200 * BLOCK_BYTES;
  const state = new ReceiveState(manifestOf([bytes]));
  const copies = Array.from({ length: 200 * 100 }, (_, index) => {
    const at = Math.floor(index / 100) * BLOCK_BYTES + index % 100 * 40_000 + 1;
    return { at, bytes: 39_999, source: DIGEST, sourceAt: 0 };
  });
  state.reuse(0, new BlockCopies(bytes, copies));
  state.plan();
  const asked = [
    state.nextRequests(),
    state.nextRequests(),
    state.nextRequests(),
    state.nextRequests(),
  ];
  deepEqual(asked.map(({ length }) => length), [98, 98, 4, 0]);
  for (const runs of asked) ok(JSON.stringify(runs).length < 400_000);
});

const wrong: [string, (state: ReceiveState) => void, RegExp][] = [
  [
    "a file that was not requested",
    (it) => it.take(2, 0, 1),
    /Received byte 0 of file 2 instead of .* of file 0/,
  ],
  ["a gap", (it) => it.take(0, 1, 1), /Received byte 1 .* instead of byte 0 of file 0/],
  [
    "bytes again",
    (it) => (it.take(0, 0, 4), it.take(0, 0, 4)),
    /Received byte 0 .* instead of byte 4 of file 0/,
  ],
  ["too many bytes", (it) => it.take(0, 0, 11), /Block 0 of file 0 has 11 bytes instead of 10/],
  ["a second file before the first is whole", (it) => it.take(1, 0, 1), /byte 0 of file 0/],
  ["more than was asked for", (it) => {
    it.take(0, 0, 10);
    it.take(1, 0, 20);
    it.take(1, 0, 20);
  }, /Received data .* not requested/],
];
for (const [what, act, message] of wrong) {
  Deno.test(`receive state: refuses ${what}`, () => {
    throws(() => act(stateOf([10, 20])), { name: "RangeError", message });
  });
}

Deno.test("receive state: data before anything was asked for is refused", () => {
  throws(() => new ReceiveState(manifestOf([10])).take(0, 0, 10), /Received data .* not requested/);
});

const sizes = fc.array(fc.nat(4 * BLOCK_BYTES), { maxLength: 6 });

Deno.test("receive state: pieces are accepted only in the requested order", async () => {
  const piece = fc.record({
    index: fc.nat(3),
    offset: fc.nat(12),
    length: fc.integer({ min: 1, max: 12 }),
  });
  const small = fc.array(fc.integer({ min: 1, max: 8 }), { minLength: 1, maxLength: 3 });
  await fc.assert(fc.property(small, fc.array(piece, { maxLength: 20 }), (sizes, pieces) => {
    const state = stateOf(sizes);
    const taken = sizes.map(() => 0);
    for (const { index, offset, length } of pieces) {
      try {
        const { isLast } = state.take(index, offset, length);
        const whole = sizes.findIndex((bytes, at) => (taken[at] ?? 0) < bytes);
        deepEqual([index, offset], [whole, taken[index]], "the next bytes");
        taken[index] = offset + length;
        equal(isLast, taken[index] === sizes[index]);
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
      }
    }
    for (const [index, bytes] of taken.entries()) ok(bytes <= (sizes[index] ?? 0));
  }));
});

Deno.test("receive state: requests complete any manifest, despite resumes and corrupt blocks", async () => {
  const present = fc.array(fc.nat(3));
  await fc.assert(
    fc.property(
      sizes,
      present,
      fc.iterator(fc.boolean(), { minLength: Infinity }),
      (sizes, present, bad) => {
        const state = new ReceiveState(manifestOf(sizes));
        for (const [index, bytes] of sizes.entries()) {
          const map = new BlockMap(bytes);
          for (const block of present) map.add(block);
          state.resume(index, map);
          if (map.isWhole) state.markPlaced(index);
        }
        state.plan();
        const refused = new Set<string>();
        const blocks = sizes.reduce((sum, bytes) => sum + blockCount(bytes), 0);
        let asked = 0;
        for (let runs = state.nextRequests(); runs.length > 0; runs = state.nextRequests()) {
          for (const { index, first, count } of runs) {
            for (let block = first; block < first + count; block++, asked++) {
              const rest = (sizes[index] ?? 0) - block * BLOCK_BYTES;
              takeBlock(state, index, block, Math.min(BLOCK_BYTES, rest));
              const name = `${index} ${block}`;
              if (bad.next().value === true && !refused.has(name)) {
                refused.add(name);
                state.refuse(index, block, WRONG);
              } else if (state.accept(index, block)) {
                state.markPlaced(index);
              }
            }
          }
        }
        deepEqual([state.isComplete, state.isIdle], [true, true]);
        equal(state.bytes, state.bytesMax);
        ok(asked <= blocks + refused.size, "no block for nothing");
      },
    ),
  );
});
