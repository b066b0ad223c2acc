/** Fuzzes the signaling server with hostile frames and HTTP requests. */

import assert from "node:assert/strict";
import { sized } from "../../../support/test_size.ts";
import { fuzz } from "./fuzz.ts";

const SIZE = sized(
  { seed: 7, frames: 6_000, requests: 1_000 },
  { seed: 1, frames: 1_000_000, requests: 100_000 },
);

Deno.test("fuzz: hostile frames and requests are answered quickly, without uncaught errors", async () => {
  const { violations, answers } = await fuzz(SIZE);
  assert.deepEqual(violations, []);
  assert(answers > 5_000, `most is answered, got ${answers}`);
});
