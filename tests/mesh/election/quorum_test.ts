/** Tests majorities, and which group of workers has the server as its witness. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { hasWitness, isMajority } from "../../../lib/mesh/election/quorum.ts";
import { peers, serverRecord } from "../peers.ts";

Deno.test("a majority is more than half of the voters", () => {
  const table: [voters: string, living: string, boolean][] = [
    ["w1", "w1", true],
    ["w1 w2 w3", "w1 w2", true],
    ["w1 w2 w3", "w3", false],
    ["w1 w2 w3", "w3 w9", false],
    ["w1 w2", "w1", false],
    ["w1 w2 w3 w4", "w3 w4", false],
  ];
  for (const [voters, living, expected] of table) {
    assert.equal(isMajority(peers(voters), peers(living)), expected, `${living} of ${voters}`);
  }
});

Deno.test("the server is the witness of the group that contains its admin, however small", () => {
  const server = serverRecord("w4", 1, "w1 w2 w3 w4");
  assert.ok(hasWitness(server, peers("w4"), instant(0)));
  assert.ok(!hasWitness(server, peers("w1 w2 w3"), instant(60_000)));
  assert.ok(!hasWitness(undefined, peers("w4"), instant(0)));
});

Deno.test("a vacancy is open to an outnumbered group only after two seconds", () => {
  const server = serverRecord(undefined, 1, "w2 w3 w4");
  assert.ok(hasWitness(server, peers("w1 w2"), instant(0)));
  assert.deepEqual([1_999, 2_000].map((now) => hasWitness(server, peers("w1"), instant(now))), [
    false,
    true,
  ]);
});
