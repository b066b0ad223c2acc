/** Tests the limit on the fragments that werift holds. */

import { equal } from "node:assert/strict";
import { exceedsReassemblyLimit } from "../../../lib/net/link/webrtc/reassembly_queue.ts";

Deno.test("fragments that wait for a stream's reset count toward the limit", () => {
  const holding = (length: number) => ({
    advertisedRwnd: 0,
    inboundStreams: { 1: { reassembly: [{}] } },
    deferredReset: { heldChunks: Array.from({ length }) },
  });
  equal(exceedsReassemblyLimit(holding(4_095)), false);
  equal(exceedsReassemblyLimit(holding(4_096)), true);
});
