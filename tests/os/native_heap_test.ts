import { deepEqual } from "node:assert/strict";
import { growthCheck } from "../../lib/os/native_heap.ts";

Deno.test("native heap: it is trimmed after growth, and not again for memory that is in use", () => {
  let megabytes = 100;
  const trimmedAt: number[] = [];
  const check = growthCheck(() => megabytes * 1e6, () => {
    trimmedAt.push(megabytes);
    megabytes -= 5;
  });
  for (megabytes of [110, 120, 125, 130, 90, 110]) check();
  deepEqual(trimmedAt, [120, 110]);
});
