/** Tests when a worker without the server calls the others. */

import { deepEqual, equal } from "node:assert/strict";
import { FAR_FUTURE, instant, msBetween } from "../../../lib/base/time.ts";
import { Redial } from "../../../lib/net/core/redial.ts";
import { peerIdSchema } from "../../../lib/protocol/name/name.ts";

const HUNG = peerIdSchema.parse(`hung-${"a".repeat(20)}`);
const OFF = peerIdSchema.parse(`off-${"a".repeat(20)}`);

Deno.test("redial: rounds slow down, a hung call delays no other, and a registration ends them", () => {
  const redial = new Redial({ next: () => 1 });
  const calls: string[] = [];
  equal(redial.wakeAt, FAR_FUTURE);
  redial.step({ type: "server_lost" }, instant(0));
  for (let now = redial.wakeAt; now < instant(10_000); now = redial.wakeAt) {
    redial.step({ type: "server_lost" }, now);
    for (const worker of redial.step({ type: "woke", unlinked: [HUNG, OFF] }, now)) {
      calls.push(`${msBetween(instant(0), now)} ${worker.split("-")[0]}`);
      if (worker === OFF) redial.step({ type: "call_ended", worker }, now);
    }
  }
  deepEqual(calls, ["1000 hung", "1100 off", "3200 off", "7300 off"]);
  redial.step({ type: "registered" }, instant(10_000));
  equal(redial.wakeAt, FAR_FUTURE);
});
