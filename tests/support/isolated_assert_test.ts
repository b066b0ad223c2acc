/** Tests that the assertions of every test file compare strictly. */

import { deepEqual, equal, notDeepEqual, notEqual, throws } from "node:assert/strict";

Deno.test("assertions tell a number from its text, and null from undefined", () => {
  for (const [left, right] of [[1, "1"], [null, undefined]]) {
    throws(() => equal(left, right));
    throws(() => deepEqual([left], [right]));
    notEqual(left, right);
    notDeepEqual([left], [right]);
  }
});
