/** Tests a socket without a transport, against slow readers and slow stores. */

import assert from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant } from "../../../lib/base/time.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import type { Admission } from "../../../signaling/guard/admission.ts";
import { SILENT_METER } from "../../../signaling/metrics/metric_event.ts";
import { limitsWith } from "../../../signaling/guard/limits.ts";
import { Socket, type SocketHost } from "../../../signaling/socket/socket.ts";
import { fakeClock } from "../../support/clocks.ts";
import { eventually, PeerKey, registration } from "../lab_peer.ts";

/** Builds a socket whose buffered bytes and admission the test controls. */
function detached(admission: Promise<Admission>) {
  const sent: string[] = [];
  const closed: number[] = [];
  const world = { buffered: 0, sent, closed, events: 0 };
  const host: SocketHost = {
    clock: fakeClock(),
    log: SILENT_LOG,
    meter: SILENT_METER,
    limits: limitsWith({}),
    serialize: (message) => JSON.stringify(message),
    admit: () => admission,
    registered: () => void world.events++,
    requested: () => ({ frames: world.events++, bytes: 0 }),
    ended: () => void world.events++,
  };
  const wire = {
    send: (text: string) => void world.sent.push(text),
    close: (code: number) => void world.closed.push(code),
    bufferedBytes: () => world.buffered,
  };
  const socket = new Socket(1, wire, host, {
    caller: { address: "192.0.2.1", program: "test" },
    nonce: "n".repeat(24),
  });
  return { world, socket };
}

Deno.test("socket: a reader with over 1 MiB buffered is disconnected", () => {
  const { world, socket } = detached(new Promise(() => {}));
  world.buffered = 1024 * 1024;
  socket.challenge();
  assert.equal(world.sent.length, 1);
  world.buffered++;
  socket.send({ type: "ping" });
  socket.send({ type: "ping" });
  assert.deepEqual([world.sent.length, world.closed, world.events], [1, [1008], 1]);
});

Deno.test("socket: a failing store gives SERVER_BUSY, and a slow one hits the deadline", async () => {
  const room = { room_id: roomIdSchema.parse("unknownroom1"), token: "x" };
  const frame = JSON.stringify(registration(new PeerKey("w"), room, "n"));
  const disk = Promise.withResolvers<Admission>();
  const failing = detached(disk.promise);
  failing.socket.received(frame);
  disk.reject(new Error("disk on fire"));
  await eventually("the refusal", () => failing.world.closed[0]);
  assert.deepEqual(failing.world.closed, [1013]);
  assert.match(failing.world.sent.join(), /SERVER_BUSY/);

  const answer = Promise.withResolvers<Admission>();
  const slow = detached(answer.promise);
  slow.socket.received(frame);
  slow.socket.tick(instant(9_999));
  assert.deepEqual(slow.world.closed, []);
  slow.socket.tick(instant(10_000));
  assert.deepEqual(slow.world.closed, [1008]);
  answer.resolve({ ok: false, code: "ROOM_REFUSED", reason: "too late to matter" });
  await answer.promise;
  assert.deepEqual([slow.world.closed, slow.world.events], [[1008], 1]);
});
