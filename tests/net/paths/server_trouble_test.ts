/** Tests the explanations of connection errors that depend on the operating system. */

import { equal, match } from "node:assert/strict";
import { explainBlockedNetwork } from "../../../lib/net/paths/connection_error.ts";

Deno.test("an unreachable host on macOS names the Local Network setting", () => {
  for (const text of ["connect EHOSTUNREACH 192.0.2.7:8080", "No route to host (os error 65)"]) {
    match(explainBlockedNetwork(new Error(text), "darwin")?.next ?? "", /Local Network/);
    equal(explainBlockedNetwork(new Error(text), "linux"), undefined);
  }
  equal(explainBlockedNetwork(new Error("connect ECONNREFUSED"), "darwin"), undefined);
});
