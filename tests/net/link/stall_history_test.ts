/** Tests which closed links count as stalls, and for how long. */

import { deepEqual, equal } from "node:assert/strict";
import { StallHistory } from "../../../lib/net/link/stall_history.ts";
import { fakeClock } from "../../support/clocks.ts";
import { selfOf } from "./hello_self.ts";

const ADA = selfOf("ada", "a").peerId;
const BOB = selfOf("bob", "b").peerId;

/** Closes a link to Ada after each of the silences, and then waits for `laterMs`. */
function historyAfter(stallsMin: number, silencesMs: readonly number[], laterMs = 0): StallHistory {
  let elapsedMs = 0;
  const history = new StallHistory(fakeClock(() => elapsedMs), stallsMin);
  for (const silenceMs of silencesMs) {
    const link = history.forLink(ADA);
    elapsedMs += 30_000;
    link.heard();
    elapsedMs += silenceMs;
    link.closedOnWebRtc();
  }
  elapsedMs += laterMs;
  return history;
}

Deno.test("WebRTC is avoided after enough recent stalls, and only to that peer", () => {
  const cases = [
    ["a close between heartbeats", historyAfter(1, [3_000]), false],
    ["a stall", historyAfter(1, [10_000], 599_000), true],
    ["an old stall", historyAfter(1, [10_000], 600_000), false],
    ["one stall of two", historyAfter(2, [7_500, 0]), false],
    ["two stalls of two", historyAfter(2, [7_500, 4_800]), true],
  ] as const;
  for (const [name, history, isAvoided] of cases) {
    deepEqual([ADA, BOB].map((id) => history.forLink(id).avoidsWebRtc()), [isAvoided, false], name);
  }
});

Deno.test("a link that fails to open clears the stalls of its own peer", () => {
  const history = historyAfter(1, [10_000]);
  history.forLink(BOB).failedToOpen();
  equal(history.forLink(ADA).avoidsWebRtc(), true);
  history.forLink(ADA).failedToOpen();
  equal(history.forLink(ADA).avoidsWebRtc(), false);
});
