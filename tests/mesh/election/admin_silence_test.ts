/** Tests which silence of an admin counts toward an election. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { AdminSilence } from "../../../lib/mesh/election/admin_silence.ts";

function silentInTerm3(): AdminSilence {
  const silence = new AdminSilence();
  silence.onSilent(instant(1_000), 3);
  return silence;
}

Deno.test("admin silence: it counts from the last sign of life, for one election", () => {
  const silence = silentInTerm3();
  assert.deepEqual([silence.end(4, instant(5_700)), silence.end(4, instant(6_000))], [4_700, 0]);
});

Deno.test("admin silence: it does not count if the admin returned, or another has led since", () => {
  const returned = silentInTerm3();
  const replaced = silentInTerm3();
  returned.onAlive();
  replaced.onSilent(instant(1_000), 4);
  assert.deepEqual([returned.end(4, instant(9_000)), replaced.end(5, instant(9_000))], [0, 0]);
});
