/** Tests when the receiver of a transfer grants flow-control credit. */

import { deepEqual, equal, throws } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { CreditAccount } from "../../../lib/files/core/credit_account.ts";
import { WINDOW_BYTES } from "../../../lib/files/core/credit_window.ts";

Deno.test("credit account: unwritten bytes earn no credit, and small credits wait until due", () => {
  const account = new CreditAccount();
  account.arrive(1_000_000);
  account.hold(900_000);
  deepEqual([account.credit(false, instant(0)), account.credit(true, instant(100))], [
    undefined,
    100_000,
  ]);
  account.release(900_000);
  deepEqual([account.credit(false, instant(200)), account.credit(false, instant(300))], [
    1_000_000,
    undefined,
  ]);
});

Deno.test("credit account: granted credit never decreases", () => {
  const account = new CreditAccount();
  account.arrive(1_000_000);
  equal(account.credit(false, instant(400)), 1_000_000);
  account.hold(1_000_000);
  equal(account.credit(true, instant(500)), 1_000_000);
});

Deno.test("credit account: a sender cannot exceed its window", () => {
  const account = new CreditAccount();
  account.arrive(WINDOW_BYTES);
  throws(() => account.arrive(1), /exceeded its flow-control credit: 8388609 bytes/);
});

Deno.test("credit account: a fast path gets fewer credits, well before its window is used up", () => {
  const account = new CreditAccount();
  const credits = [0, 1, 2, 3, 20].map((now) => {
    account.arrive(1e6);
    return account.credit(false, instant(now));
  });
  deepEqual(credits, [1e6, undefined, undefined, 4e6, 5e6]);
});
