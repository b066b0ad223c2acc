/** Tests the lifecycle code that all link backends share. */

import { deepEqual, equal } from "node:assert/strict";
import { LinkLifecycle } from "../../../lib/net/link/lifecycle/link_lifecycle.ts";

Deno.test("a received frame has its own buffer, and is copied only if necessary", () => {
  const frames: Uint8Array[] = [];
  const life = new LinkLifecycle({
    signal: () => {},
    opened: () => {},
    received: (frame) => frames.push(frame),
    closed: () => {},
  }, { frameBytesMax: 100, bufferedBytes: () => 0, free: () => {} });
  const packet = new Uint8Array([1, 2, 3, 4]);
  life.received(packet.subarray(1, 3));
  life.received(packet);
  deepEqual(frames.map((frame) => [...frame]), [[2, 3], [1, 2, 3, 4]]);
  equal(frames[0]?.buffer.byteLength, 2);
  equal(frames[1], packet);
});
