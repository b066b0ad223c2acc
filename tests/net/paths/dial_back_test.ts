/** Tests when a client opens a port for a worker to dial back. */

import { equal, ok } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import { DIAL_BACK_BYTES_MIN, DialBack } from "../../../lib/net/paths/dial_back.ts";
import { dialPort } from "../../../lib/net/paths/direct_dial.ts";
import type { DirectPortMessage } from "../../../lib/protocol/link/path_message.ts";
import { linkOf } from "../link/hello_self.ts";
import { ManualTimers } from "../link/manual_timers.ts";

function laptop() {
  const timers = new ManualTimers();
  const told = Promise.withResolvers<DirectPortMessage>();
  const arrived = Promise.withResolvers<LinkBackend>();
  const link = { id: linkOf("ada.bob.1"), backend: "websocket" as const, addPath: arrived.resolve };
  const say = (port: DirectPortMessage) => told.resolve({ ...port, addresses: ["127.0.0.1"] });
  const dialBack = new DialBack(link, { timers, log: SILENT_LOG, say });
  return { dialBack, timers, told: told.promise, arrived: arrived.promise };
}

Deno.test("dial-back: the port is open until the worker has connected", async () => {
  const { dialBack, timers, told, arrived } = laptop();
  dialBack.offered();
  dialBack.expect(DIAL_BACK_BYTES_MIN);
  dialBack.expect(DIAL_BACK_BYTES_MIN);
  equal(timers.pending.size, 1);
  timers.elapse(500);
  const path = await dialPort(await told);
  ok(path !== undefined);
  await Promise.all([(await arrived).dispose(), path.dispose()]);
  equal(timers.pending.size, 0);
  equal(await dialPort(await told), undefined);
});

Deno.test("dial-back: the port closes if the worker does not connect", async () => {
  const { dialBack, timers, told } = laptop();
  dialBack.offered();
  dialBack.expect(1e9);
  timers.elapse(500);
  const port = await told;
  timers.elapse(10_000);
  equal(await dialPort(port), undefined);
});

for (
  const [why, hasPort, bytes] of [
    ["a small transfer", true, DIAL_BACK_BYTES_MIN - 1],
    ["a worker without direct paths", false, 1e9],
  ] as const
) {
  Deno.test(`dial-back: none for ${why}`, () => {
    const { dialBack, timers } = laptop();
    if (hasPort) dialBack.offered();
    dialBack.expect(bytes);
    equal(timers.pending.size, 0);
  });
}
