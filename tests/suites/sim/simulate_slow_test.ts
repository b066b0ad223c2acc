/** Tests that correct nodes pass the room simulation, and that a seed is deterministic. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { unpackRelease } from "../system/harness/other_version.ts";
import { automergeReady } from "./base/automerge.ts";
import { loadRelease, simulateMixedRoom } from "./mixed_room.ts";
import { simulate } from "./simulation.ts";

await automergeReady();

Deno.test("twenty seeds keep the invariants and converge", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = simulate({ seed });
    assert.equal(violation, undefined, `deno task simulate --seed ${seed} --trace: ${violation}`);
  }
});

Deno.test("twenty seeds do so with workers and servers of release 0.2.0 among them", async () => {
  const parent = await Deno.makeTempDir();
  try {
    const folder = join(parent, "sources");
    await unpackRelease(folder, "a89c847a");
    const release = await loadRelease(folder);
    for (let seed = 21; seed <= 40; seed++) {
      assert.equal(simulateMixedRoom(release, { seed }).violation, undefined, `seed ${seed}`);
    }
  } finally {
    await Deno.remove(parent, { recursive: true });
  }
});

Deno.test("the same seed gives the same trace, another seed another", () => {
  const digests = [7, 7, 8].map((seed) => simulate({ seed }).digest);
  assert.equal(digests[0], digests[1]);
  assert.notEqual(digests[0], digests[2]);
});
