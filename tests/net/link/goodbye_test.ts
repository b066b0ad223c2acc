/** Tests that the reason for which a peer closes a link is known by its code. */

import { deepEqual } from "node:assert/strict";
import { INVITE_REVOKED, NOT_ADMITTED } from "../../../lib/protocol/compat/sentences.ts";
import { until } from "../../support/condition.ts";
import { linkedPeers } from "../../support/linked_peers.ts";

Deno.test("a peer's goodbye reaches the link's owner as a code", async () => {
  const reasons = [INVITE_REVOKED, NOT_ADMITTED, `${NOT_ADMITTED}?`];
  const codes = [];
  for (const reason of reasons) {
    const { client, worker } = await linkedPeers();
    worker.link.close(reason);
    await until("the goodbye", () => client.closedBecause !== undefined);
    codes.push(client.closeCode);
  }
  deepEqual(codes, ["invite_revoked", "not_admitted", undefined]);
});
