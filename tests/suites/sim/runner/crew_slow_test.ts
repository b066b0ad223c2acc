/** Tests that seeds on several threads each run once, with the same result as alone. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { simulateSeed } from "../seed.ts";
import { runSeeds, type SeedReport } from "./crew.ts";
import { violationLines } from "./main.ts";

Deno.test("crew: each seed runs once, with the same result on a thread as alone", async () => {
  await automergeReady();
  const heard: SeedReport[] = [];
  await runSeeds([4, 5, 6], 2, (report) => heard.push(report));
  const alone = await Array.fromAsync([4, 5, 6], (seed) => simulateSeed(seed));
  assert.deepEqual(
    heard.toSorted((one, other) => one.seed - other.seed),
    alone.map(({ seed, virtualMs, digest }) => ({ seed, virtualMs, digest })),
  );
});

Deno.test("crew: an invalid seed fails the run with a reason", async () => {
  await assert.rejects(runSeeds([0.5], 2, () => {}), /int/);
});

Deno.test("crew: no seeds need no thread", async () => {
  await runSeeds([], 2, () => assert.fail("Expected nothing to be heard"));
});

Deno.test("a failed seed is reported with the reason and the command that replays it", () => {
  assert.deepEqual(violationLines(7, "w2 follows w4, not w0"), [
    "seed 7: w2 follows w4, not w0",
    "  replay: deno task simulate --seed 7 --trace",
  ]);
});
