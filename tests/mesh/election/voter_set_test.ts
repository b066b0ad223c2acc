/**
 * Tests changes to the voter set, and that two partitions never both have a quorum while workers
 * join.
 */

import assert from "node:assert/strict";
import fc from "fast-check";
import type { PeerId } from "../../../lib/base/id.ts";
import { isMajority } from "../../../lib/mesh/election/quorum.ts";
import { VoterSet } from "../../../lib/mesh/election/voter_set.ts";
import { peer, peers } from "../peers.ts";

const NONE = new Set<PeerId>();

/** Returns w1's voter set, given the settled voters and the live workers. */
function votersOf(settled: string, living: string): VoterSet {
  const voters = new VoterSet(peer("w1"));
  voters.adopt([...peers(settled)], []);
  voters.settle(peers(living), NONE);
  return voters;
}

function names(of: ReadonlySet<PeerId>): string {
  return [...of].toSorted().join(" ");
}

Deno.test("a newcomer becomes a voter once a majority of the voters has acknowledged it", () => {
  const living = peers("w1 w2 w3 w4");
  const voters = votersOf("w1 w2 w3", "w1 w2 w3 w4");
  assert.equal(names(voters.joining), "w4");
  voters.acknowledged(peer("w4"), living);
  voters.settle(living, NONE);
  assert.equal(names(voters.settled), "w1 w2 w3", "its own word does not count");
  voters.acknowledged(peer("w2"), living);
  voters.settle(living, NONE);
  assert.equal(names(voters.settled), "w1 w2 w3 w4");
  assert.equal(names(voters.joining), "");
});

Deno.test("an acknowledgement from an unreachable voter does not count", () => {
  const voters = votersOf("w1 w2 w3", "w1 w2 w3 w4");
  voters.acknowledged(peer("w2"), peers("w1 w2 w3 w4"));
  voters.settle(peers("w1 w3 w4"), peers("w2"));
  assert.equal(names(voters.settled), "w1 w2 w3");
});

Deno.test("a newcomer never completes a quorum, and counts against one while unreachable", () => {
  const voters = votersOf("w1 w2 w3", "w1 w2 w3 w4");
  const table: [living: string, counted: string, majority: boolean][] = [
    ["w1 w2 w3 w4", "w1 w2 w3", true],
    ["w1 w4", "w1 w2 w3", false],
    ["w1 w2", "w1 w2 w3 w4", false],
    ["w1 w2 w3", "w1 w2 w3 w4", true],
  ];
  for (const [living, counted, majority] of table) {
    const agreed = voters.counted(peers(living));
    assert.equal(names(agreed), counted, living);
    assert.equal(isMajority(agreed, peers(living)), majority);
  }
});

Deno.test("dead voters and newcomers stop counting after their grace period", () => {
  const voters = votersOf("w1 w2 w3", "w1 w2 w3 w4 w5");
  voters.settle(peers("w1 w2"), peers("w3 w4"));
  assert.equal(names(voters.counted(peers("w1 w2"))), "w1 w2 w3 w4");
  voters.settle(peers("w1 w2"), NONE);
  assert.equal(names(voters.counted(peers("w1 w2"))), "w1 w2");
});

Deno.test("a worker is a newcomer in an occupied room, and the only voter in an empty one", () => {
  const voters = new VoterSet(peer("w1"));
  voters.arrive([]);
  assert.ok(!voters.isNewcomer);
  voters.arrive([peer("w2"), peer("w3")]);
  assert.ok(voters.isNewcomer);
  assert.equal(names(voters.counted(peers("w1 w2"))), "w2 w3");
  voters.dismiss(peer("w2"));
  voters.dismiss(peer("w3"));
  assert.equal(names(voters.settled), "w1", "nobody else is left");
});

Deno.test("invented workers cannot grow the voter set beyond what a heartbeat can list", () => {
  const voters = new VoterSet(peer("w1"));
  const invented = Array.from({ length: 90 }, (_, index) => peer(`x${index}`));
  for (const peerId of invented) voters.note(peerId);
  assert.equal(voters.joining.size, 63);
  voters.adopt(invented.slice(0, 64), invented.slice(20));
  assert.ok(voters.settled.size + voters.joining.size <= 64);
});

Deno.test("at most one of two partitions has a majority, whichever newcomers each has made voters", async () => {
  const old = ["w1", "w2", "w3", "w4", "w5"];
  const joining = ["w6", "w7", "w8"];
  const everybody = [...old, ...joining];
  await fc.assert(
    fc.property(
      fc.subarray(old, { minLength: 1 }),
      fc.subarray(everybody),
      fc.subarray(joining),
      fc.subarray(joining),
      fc.subarray(joining),
      fc.subarray(joining),
      (members, side, settled, other, knownHere, knownThere) => {
        // A voter that one partition has settled was acknowledged by a majority, so the other
        // partition knows of it.
        const parts = [
          { has: (name: string) => side.includes(name), settled, known: [...knownHere, ...other] },
          {
            has: (name: string) => !side.includes(name),
            settled: other,
            known: [...knownThere, ...settled],
          },
        ];
        const decides = parts.map(({ has, settled: mine, known }) => {
          const self = everybody.find(has);
          if (self === undefined) return false;
          const voters = new VoterSet(peer(self));
          voters.adopt([...members, ...mine].map(peer), known.map(peer));
          const living = new Set(everybody.filter(has).map(peer));
          return isMajority(voters.counted(living), living);
        });
        assert.ok(!decides.every(Boolean), `${side.join(" ")} and the others`);
      },
    ),
    { numRuns: 2_000 },
  );
});
