/** Tests the majority check for members, for newcomers, and for workers that missed a later term. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { Majority } from "../../../lib/mesh/election/majority.ts";
import { peer } from "../peers.ts";

const peers = (names: string) => new Set(names.split(" ").map(peer));

/** Returns w1's view of a five-worker room that agreed on its voters in term 1. */
function member(): Majority {
  const majority = new Majority(peer("w1"), 10_000);
  majority.rejoin([...peers("w1 w2 w3 w4 w5")], [], 1);
  return majority;
}

Deno.test("three of five voters are a majority, and two are not", () => {
  const majority = member();
  const living = ["w1 w2 w3", "w1 w2", "w1 w2 w9"];
  assert.deepEqual(living.map((names) => majority.holds(peers(names))), [true, false, false]);
});

Deno.test("newcomers become voters by themselves after the grace period, if they are most of the room", () => {
  const table = [["w1 w3", 9_999, false], ["w1 w3", 10_000, true], ["w1", 10_000, false]] as const;
  for (const [living, now, holds] of table) {
    const majority = new Majority(peer("w1"), 10_000);
    majority.arrive([peer("w2")], instant(0));
    majority.bootstrap(peers(living), instant(now));
    assert.equal(majority.holds(peers(living)), holds, `${living} at ${now}`);
  }
});

Deno.test("there is no majority while a reachable worker lost one in a later term", () => {
  const majority = member();
  majority.onReport(peer("w2"), new Set(), 7);
  assert.ok(!majority.holds(peers("w1 w2 w3")));
  assert.deepEqual(majority.cutOff, ["w2"]);
  majority.onReport(peer("w2"), new Set(), undefined);
  assert.ok(majority.holds(peers("w1 w2 w3")));
});
