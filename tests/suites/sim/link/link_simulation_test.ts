/**
 * Tests that links survive paths that open, fail and stall, and that the seeds exercise enough of
 * that.
 */

import assert from "node:assert/strict";
import { simulateLink } from "./link_simulation.ts";

Deno.test("each end receives a prefix of what was sent, however the paths change", async () => {
  const sum = { whole: 0, lost: 0, moves: 0 };
  for (let seed = 1; seed <= 12; seed++) {
    const { violation, isWhole, moves } = await simulateLink({ seed });
    assert.equal(violation, undefined, `deno task simulate --seed ${seed} --trace: ${violation}`);
    sum[isWhole ? "whole" : "lost"]++;
    sum.moves += moves;
  }
  assert.ok(sum.whole >= 6 && sum.lost >= 1 && sum.moves >= 12, JSON.stringify(sum));
});

Deno.test("a link closes if its busy relay fails just before it moves to a better path", async () => {
  const { violation, isWhole } = await simulateLink({ seed: 1459448 });
  assert.deepEqual({ violation, isWhole }, { violation: undefined, isWhole: false });
});

Deno.test("links: the same seed gives the same digest, another seed another", async () => {
  const one = await simulateLink({ seed: 7 });
  const again = await simulateLink({ seed: 7 });
  const other = await simulateLink({ seed: 8 });
  assert.equal(one.digest, again.digest);
  assert.notEqual(one.digest, other.digest);
});
