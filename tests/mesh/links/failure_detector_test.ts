/** Tests which workers are asked to probe a suspect. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { FailureDetector } from "../../../lib/mesh/links/failure_detector.ts";
import { LinkTable } from "../../../lib/mesh/links/link_table.ts";
import { Outbox } from "../../../lib/mesh/step/outbox.ts";
import { link, peer } from "../peers.ts";

function asked(names: readonly string[], times: number): string[] {
  const links = new LinkTable();
  const outbox = new Outbox();
  for (const name of names) {
    links.open({ linkId: link(name), peerId: peer(name), openedAt: instant(0) });
  }
  const failureDetector = new FailureDetector(links, outbox);
  return Array.from({ length: times }, () => {
    failureDetector.probe(peer("w1"));
    return outbox.take().flatMap((effect) =>
      effect.type === "send" ? [`${effect.linkId} ${effect.message.type}`] : []
    ).join(", ");
  });
}

Deno.test("a suspect is probed directly and through three other workers in rotation", () => {
  assert.deepEqual(asked(["w1", "w2", "w3", "w4", "w5", "w6"], 3), [
    "w1 probe, w2 probe_request, w3 probe_request, w4 probe_request",
    "w1 probe, w5 probe_request, w6 probe_request, w2 probe_request",
    "w1 probe, w3 probe_request, w4 probe_request, w5 probe_request",
  ]);
});

Deno.test("with fewer than three others all are asked, and an unlinked suspect is probed only indirectly", () => {
  assert.deepEqual(asked(["w2", "w3"], 2), [
    "w2 probe_request, w3 probe_request",
    "w3 probe_request, w2 probe_request",
  ]);
  assert.deepEqual(asked(["w1"], 1), ["w1 probe"]);
  assert.deepEqual(asked([], 1), [""]);
});
