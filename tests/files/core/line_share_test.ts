/** Tests when the transfers on one line take turns. */

import { deepEqual, equal } from "node:assert/strict";
import { LineShare } from "../../../lib/files/core/line_share.ts";

/** Runs one measurement in which each transfer moves that many bytes. Returns the held ones. */
function heldAfter(share: LineShare<string>, moved: Readonly<Record<string, number>>): string[] {
  for (const [transfer, bytes] of Object.entries(moved)) share.moved(transfer, bytes);
  share.measure();
  return share.transfers.filter((transfer) => share.isHeld(transfer));
}

/** Returns a line of 90 kB/s on which `b` and `c` wait for `a`. */
function takingTurns(): LineShare<string> {
  const share = new LineShare<string>();
  deepEqual(heldAfter(share, { a: 60_000, b: 60_000, c: 60_000 }), []);
  deepEqual(heldAfter(share, { a: 60_000, b: 60_000, c: 60_000 }), ["b", "c"]);
  return share;
}

Deno.test("line share: on a slow line, transfers finish in the order in which they began", () => {
  const share = takingTurns();
  for (let count = 0; count < 10; count++) deepEqual(heldAfter(share, { a: 180_000 }), ["b", "c"]);
  share.leave("a");
  deepEqual([share.isHeld("b"), share.isHeld("c")], [false, true]);
});

Deno.test("line share: nothing is held on a fast line", () => {
  const share = new LineShare<string>();
  for (let count = 0; count < 5; count++) deepEqual(heldAfter(share, { a: 4e5, b: 4e5 }), []);
});

Deno.test("line share: a transfer on a faster route does not wait for a slow one", () => {
  const share = takingTurns();
  deepEqual(heldAfter(share, { a: 180_000, near: 5e6 }), []);
});

Deno.test("line share: turns end if each connection is slow by itself, or the first has stopped", () => {
  for (const bytes of [60_000, 0]) {
    const share = takingTurns();
    const held = [1, 2, 3].map(() => heldAfter(share, { a: bytes }).length);
    deepEqual(held, [2, 2, 0]);
    for (let count = 0; count < 10; count++) {
      deepEqual(heldAfter(share, { a: bytes, b: 60_000, c: 60_000 }), []);
    }
  }
});

Deno.test("line share: many small files do not make a line slow", () => {
  const share = new LineShare<number>();
  for (let file = 0; file < 10; file++) {
    share.moved(file, 2_000);
    equal(share.measure(), "unknown");
  }
});
