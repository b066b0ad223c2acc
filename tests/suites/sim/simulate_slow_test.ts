/** Tests that a seed determines a room simulation. `job_room_slow_test.ts` runs the first seeds. */

import assert from "node:assert/strict";
import { automergeReady } from "./base/automerge.ts";
import { simulate } from "./simulation.ts";

await automergeReady();

Deno.test("the same seed gives the same trace, another seed another", () => {
  const digests = [7, 7, 8].map((seed) => simulate({ seed }).digest);
  assert.equal(digests[0], digests[1]);
  assert.notEqual(digests[0], digests[2]);
});
