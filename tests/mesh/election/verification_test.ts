/** Tests the tracking of `admin_verify` requests, answers and timeouts. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { Verification } from "../../../lib/mesh/election/verification.ts";
import { peer, peers } from "../peers.ts";

const VERIFY_MS = 2_000;
const w1 = peer("w1");
const w2 = peer("w2");
const w3 = peer("w3");

Deno.test("an unanswered request expires after the timeout", () => {
  const verification = new Verification(VERIFY_MS);
  verification.ask(w1, instant(100));
  verification.ask(w2, instant(200));
  verification.answered(w1);
  assert.deepEqual(verification.dueAts, [2_200]);
  assert.deepEqual(verification.takeSilent(instant(2_199)), []);
  assert.deepEqual(verification.takeSilent(instant(2_200)), [w2]);
  assert.deepEqual([w1, w2].map((peerId) => verification.has(peerId)), [true, false]);
  assert.equal(verification.hasAnswered(w1), true);
  assert.deepEqual(verification.dueAts, []);
});

Deno.test("an unsolicited report counts as an answer", () => {
  const verification = new Verification(VERIFY_MS);
  verification.answered(w3);
  assert.equal(verification.hasAnswered(w3), true);
  assert.deepEqual(verification.takeSilent(instant(1e9)), []);
});

Deno.test("an answer is kept until its candidate dies or the election ends", () => {
  const verification = new Verification(VERIFY_MS);
  for (const peerId of [w1, w2, w3]) verification.answered(peerId);
  verification.keep(peers("w1 w2"));
  verification.dismiss(w2);
  assert.deepEqual([w1, w2, w3].map((id) => verification.hasAnswered(id)), [true, false, false]);
  verification.clear();
  assert.equal(verification.hasAnswered(w1), false);
});
