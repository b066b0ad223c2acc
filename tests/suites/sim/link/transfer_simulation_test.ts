/** Tests that transfers finish on lines that are slow, pause and drop out. */

import assert from "node:assert/strict";
import { simulateTransfers } from "./transfer_simulation.ts";

Deno.test("every file arrives, and no byte twice, however often the line drops out", async () => {
  let dropouts = 0;
  for (let seed = 1; seed <= 10; seed++) {
    const { violation, ...outcome } = await simulateTransfers({ seed });
    assert.equal(violation, undefined, `deno task simulate --seed ${seed} --trace: ${violation}`);
    dropouts += outcome.dropouts;
  }
  assert.ok(dropouts >= 10, `${dropouts} dropouts`);
});

Deno.test("transfers: the same seed gives the same digest, another seed another", async () => {
  const one = await simulateTransfers({ seed: 7 });
  const again = await simulateTransfers({ seed: 7 });
  const other = await simulateTransfers({ seed: 8 });
  assert.equal(one.digest, again.digest);
  assert.notEqual(one.digest, other.digest);
});
