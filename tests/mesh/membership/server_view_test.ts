/** Tests when the server's record is fresh, and when it is pinged. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { ServerView } from "../../../lib/mesh/membership/server_view.ts";
import { peer, serverRecord } from "../peers.ts";

/** Returns a server that was last heard at time 0 and considers w1 the admin of term 4. */
function heardServer(): ServerView {
  const server = new ServerView({ freshMs: 3_000, pingMs: 1_000 });
  server.heard(instant(0));
  server.registered(peer("w1"), 4, [peer("w1")]);
  return server;
}

Deno.test("the server's record counts only while it has been heard recently", () => {
  const server = heardServer();
  const record = serverRecord("w1", 4, "w1");
  assert.deepEqual(server.freshRecord(instant(3_000)), record);
  assert.equal(server.freshRecord(instant(3_001)), undefined);
  server.heard(instant(5_000));
  assert.deepEqual(server.freshRecord(instant(6_000)), record);
  server.lost();
  assert.equal(server.freshRecord(instant(6_000)), undefined);
});

Deno.test("the server is pinged periodically, unless it was just heard", () => {
  const server = heardServer();
  const pings = (...times: number[]) => times.filter((now) => server.takePing(false, instant(now)));
  assert.deepEqual(pings(999, 1_000, 1_999, 2_000), [1_000, 2_000]);
  server.heard(instant(2_800));
  assert.deepEqual(pings(3_000, 3_800), [3_800]);
  server.lost();
  assert.deepEqual(pings(9_000), []);
});

Deno.test("a check of the admin is sent at once, and then periodically whatever the server says", () => {
  const server = heardServer();
  const checks = [10, 500, 1_010].filter((now) => {
    server.heard(instant(now));
    return server.takePing(true, instant(now));
  });
  assert.deepEqual(checks, [10, 1_010]);
});
