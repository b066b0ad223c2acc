/** Tests how messages, suspicion and time mark a worker as alive, suspect, dead or left. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import type { Liveness } from "../../../lib/mesh/membership/member.ts";
import { Membership } from "../../../lib/mesh/membership/membership.ts";
import { MESH_TIMING } from "../../../lib/mesh/step/timing.ts";
import { metadataOf, peer } from "../peers.ts";

const W2 = peer("w2");

/** A membership that learned of w2, in incarnation 5, at time 0. */
class Told {
  readonly membership = new Membership({ ...MESH_TIMING, quietMs: 3_000 });
  alone = false;

  constructor() {
    this.announce(5, 0);
  }

  announce(incarnation: number, now: number): boolean {
    const metadata = metadataOf(8_000);
    return this.membership.announce({ peer_id: W2, incarnation, metadata }, instant(now));
  }

  at(now: number): Liveness {
    this.membership.advance(instant(now), () => !this.alone);
    const member = this.membership.get(W2);
    assert.ok(member);
    return this.membership.livenessOf(member, instant(now));
  }
}

Deno.test("a silent worker is suspect after 3 s and dead after 4 s", () => {
  const told = new Told();
  assert.equal(told.at(0), "unknown");
  told.membership.recordDirect(W2, instant(1_000));
  const table: [number, Liveness][] = [
    [1_000, "alive"],
    [3_999, "alive"],
    [4_000, "suspect"],
    [4_999, "suspect"],
    [5_000, "dead"],
  ];
  for (const [now, liveness] of table) assert.equal(told.at(now), liveness, `${now} ms`);
});

Deno.test("fresh evidence clears suspicion and death, but evidence older than the suspicion does not", () => {
  const told = new Told();
  told.membership.recordDirect(W2, instant(0));
  assert.equal(told.at(3_000), "suspect");
  const sign = { peer_id: W2, incarnation: 5, direct: true };
  told.membership.recordGossip([{ ...sign, age_ms: 1_000 }], instant(3_500));
  assert.equal(told.at(3_500), "suspect");
  told.membership.recordGossip([{ ...sign, age_ms: 0 }], instant(3_500));
  assert.equal(told.at(3_500), "alive");
  assert.equal(told.at(6_400), "suspect");
  assert.equal(told.at(7_400), "dead");
  told.membership.recordIndirect(W2, 4, instant(7_500));
  assert.equal(told.at(7_500), "dead", "another life is vouched for");
  told.membership.recordDirect(W2, instant(7_600));
  assert.equal(told.at(7_600), "alive");
});

Deno.test("a suspect is declared dead after 1 s, or after the full timeout if we have no links", () => {
  for (const [alone, deadAt] of [[false, 2_500], [true, 5_000]] as const) {
    const told = new Told();
    told.alone = alone;
    told.membership.recordDirect(W2, instant(1_000));
    assert.ok(told.membership.suspect(W2, instant(1_500)));
    assert.ok(!told.membership.suspect(W2, instant(1_600)), "one check at a time");
    assert.equal(told.membership.nextAt(() => !alone), deadAt);
    assert.equal(told.at(1_500), "suspect");
    assert.equal(told.at(deadAt - 1), "suspect");
    assert.equal(told.at(deadAt), "dead");
  }
});

Deno.test("a worker that left returns only with a higher incarnation", () => {
  const told = new Told();
  told.membership.recordDirect(W2, instant(0));
  told.membership.leave(W2, 4, instant(100));
  assert.equal(told.at(100), "alive", "an old goodbye");
  told.membership.leave(W2, 5, instant(100));
  assert.equal(told.at(100), "left");
  told.membership.recordDirect(W2, instant(200));
  assert.equal(told.announce(5, 200), false);
  assert.equal(told.at(200), "left");
  assert.equal(told.announce(6, 300), true);
  assert.equal(told.at(300), "unknown");
});

Deno.test("a lower incarnation is accepted on its own link once the higher one is dead", () => {
  const told = new Told();
  const earlier = { peer_id: W2, incarnation: 3, metadata: metadataOf(8_000) };
  told.membership.recordDirect(W2, instant(0));
  assert.equal(told.membership.acceptLowerIncarnation(earlier, instant(1_000)), false);
  assert.equal(told.at(3_000), "suspect");
  assert.equal(told.membership.acceptLowerIncarnation(earlier, instant(3_000)), false);
  assert.equal(told.at(4_000), "dead");
  assert.equal(told.membership.acceptLowerIncarnation(earlier, instant(4_000)), true);
  assert.equal(told.membership.get(W2)?.incarnation, 3);
});

Deno.test("an announcement of an earlier incarnation is ignored", () => {
  const told = new Told();
  told.membership.recordDirect(W2, instant(0));
  assert.equal(told.announce(4, 10), false);
  assert.equal(told.membership.get(W2)?.incarnation, 5);
});

Deno.test("a local pause extends every timeout by its length", () => {
  const told = new Told();
  told.membership.recordDirect(W2, instant(0));
  told.membership.compensatePause(10_000, instant(10_000));
  assert.equal(told.at(12_000), "alive");
  assert.equal(told.at(13_000), "suspect");
  assert.equal(told.at(14_000), "dead");
});

Deno.test("a local pause restarts a suspicion timeout, because the answer may be unread", () => {
  const told = new Told();
  told.membership.recordDirect(W2, instant(0));
  assert.equal(told.at(3_000), "suspect");
  // The timer that would declare w2 dead fired 3 s late.
  told.membership.compensatePause(3_000, instant(7_000));
  assert.equal(told.at(7_999), "suspect");
  assert.equal(told.at(8_000), "dead");
});

Deno.test("only fresh evidence about live workers is gossiped", () => {
  const told = new Told();
  assert.deepEqual(told.membership.gossip(instant(0)), []);
  told.membership.recordDirect(W2, instant(0));
  assert.deepEqual(told.membership.gossip(instant(500)), [
    { peer_id: W2, incarnation: 5, age_ms: 500, direct: true },
  ]);
  assert.deepEqual(told.membership.gossip(instant(4_001)), []);
});

Deno.test("a worker that is not heard from for a minute can be forgotten", () => {
  const told = new Told();
  const forgettable = (now: number) =>
    told.membership.forgettable(instant(now)).map(({ peerId }) => peerId);
  assert.deepEqual(forgettable(59_999), []);
  assert.deepEqual(forgettable(60_000), [W2], "announced, never met");
  told.membership.recordDirect(W2, instant(60_000));
  assert.deepEqual(forgettable(60_000), []);
  assert.equal(told.at(63_000), "suspect");
  assert.equal(told.at(64_000), "dead");
  assert.deepEqual(forgettable(123_999), []);
  assert.deepEqual(forgettable(124_000), [W2]);
});
