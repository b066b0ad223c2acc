/** Runs the first days of the churn that `bench churn` simulates for a year. */

import assert from "node:assert/strict";
import { automergeReady } from "../base/automerge.ts";
import { Churn } from "./churn.ts";

await automergeReady();

Deno.test("after days of hourly churn, a newcomer fetches a small part of what was written", () => {
  using churn = new Churn(4);
  for (let hour = 0; hour < 60; hour++) {
    const { joinMs, fetched } = churn.hour();
    assert.ok(joinMs < 1_000 && fetched < 200, `hour ${hour}: ${fetched} changes in ${joinMs} ms`);
  }
  assert.ok(churn.written > 350);
  churn.settle();
});
