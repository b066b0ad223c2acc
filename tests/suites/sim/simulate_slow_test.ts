/** Tests that correct nodes pass the room simulation, and that a seed is deterministic. */

import assert from "node:assert/strict";
import { sized } from "../../support/test_size.ts";
import { automergeReady } from "./base/automerge.ts";
import { simulate } from "./simulation.ts";

await automergeReady();

Deno.test("the first seeds keep the invariants and converge", () => {
  for (let seed = 1; seed <= sized(6, 20); seed++) {
    const { violation } = simulate({ seed });
    assert.equal(violation, undefined, `deno task simulate --seed ${seed} --trace: ${violation}`);
  }
});

Deno.test("the same seed gives the same trace, another seed another", () => {
  const digests = [7, 7, 8].map((seed) => simulate({ seed }).digest);
  assert.equal(digests[0], digests[1]);
  assert.notEqual(digests[0], digests[2]);
});
