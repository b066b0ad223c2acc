/** Tests the socket hub's total buffer limit and its handling of sign-ins. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { decodeJson } from "../../../lib/protocol/decoding/decode.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { fromServerSchema } from "../../../lib/protocol/signal/signal_message.ts";
import { AuthThrottle } from "../../../signaling/guard/auth_throttle.ts";
import { limitsWith } from "../../../signaling/guard/limits.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { IdentityUnavailable, type TokenCheck } from "../../../signaling/identity/identity.ts";
import { SILENT_METER } from "../../../signaling/metrics/metric_event.ts";
import { SocketHub } from "../../../signaling/socket/socket_hub.ts";
import { MemoryStore } from "../../../signaling/store/memory.ts";
import { fakeClock } from "../../support/clocks.ts";
import { PeerKey, registration } from "../lab_peer.ts";

const ROOM = { room_id: roomIdSchema.parse("lab2room0001"), token: "t" };

/** Builds a socket hub whose identity provider answers with `verify`. */
async function world(verify: (idToken: string) => Promise<TokenCheck>) {
  const store = new MemoryStore();
  const stored = {
    name: "lab",
    owner: "ann",
    created_at: 0,
    expires_at: null,
    members: "",
    max_workers: 10,
  };
  await store.createRoom(
    { ...stored, room_id: ROOM.room_id, token_key: roomKeyOf("t").publicKey },
    0,
  );
  const limits = limitsWith({});
  const clock = fakeClock();
  const told: string[] = [];
  const gate = { store, identity: { verify }, clock, authThrottle: new AuthThrottle(limits) };
  const hub = new SocketHub({
    gate: { ...gate, log: SILENT_LOG },
    clock,
    randomBytes,
    log: SILENT_LOG,
    meter: SILENT_METER,
    connectedUsers: {
      arrived: (subject) => void told.push(`+${subject}`),
      left: (subject) => void told.push(`-${subject}`),
    },
    limits,
    relay: { open: () => undefined, size: 0 },
    contacts: { note: () => {} },
    keepsRegistry: () => true,
    keepRoom: () => {},
    cpuMs: () => 0,
  });
  /** Registers, and returns the server's answer and the socket. */
  const enter = async (changes: Readonly<Record<string, unknown>>) => {
    const heard: string[] = [];
    let nonce = "";
    const answered = Promise.withResolvers<void>();
    const wire = {
      send: (text: string) => {
        const message = decodeJson(text, fromServerSchema);
        assert(message.ok);
        if (message.value.type === "challenge") nonce = message.value.nonce;
        else {
          heard.push(message.value.type === "error" ? message.value.code : message.value.type);
          answered.resolve();
        }
      },
      close: () => {},
      bufferedBytes: () => 0,
    };
    const socket = hub.open(wire, { address: "192.0.2.1", program: "test" });
    const honest = registration(new PeerKey("w"), ROOM, nonce);
    socket.received(JSON.stringify({ ...honest, ...changes }));
    await answered.promise;
    return { answer: heard[0], socket };
  };
  return { told, enter, hub };
}

Deno.test("socket hub: over the total buffer limit, the slowest readers are disconnected", async () => {
  const { hub } = await world(() => Promise.reject(new Error("Nobody asks")));
  const mebibytes = [1, 0.25, 1, 0.5];
  const closed: number[] = [];
  for (let copy = 0; copy < 64; copy++) {
    for (const [index, held] of mebibytes.entries()) {
      hub.open({
        send: () => {},
        close: () => void closed.push(index),
        bufferedBytes: () => held * 1024 * 1024,
      }, { address: "192.0.2.1", program: "test" });
    }
  }
  // 176 MiB are buffered and the limit is 64, so exactly 112 readers with 1 MiB each are closed.
  hub.tick();
  assert.equal(closed.length, 112);
  assert.deepEqual(new Set(closed), new Set([0, 2]));
});

Deno.test("socket hub: a signed-in peer's arrival and departure are each reported once", async () => {
  const { told, enter } = await world((idToken) =>
    Promise.resolve(
      idToken === "good"
        ? { ok: true, subject: "ann", username: "ann" }
        : { ok: false, reason: "Expected another" },
    )
  );
  const { answer, socket } = await enter({ id_token: "good" });
  assert.deepEqual([answer, told], ["registered_auth", ["+ann"]]);
  socket.closed();
  socket.closed();
  assert.deepEqual(told, ["+ann", "-ann"]);
  assert.equal((await enter({})).answer, "registered_auth");
  assert.equal((await enter({ id_token: "forged" })).answer, "IDENTITY_REFUSED");
  assert.deepEqual(told, ["+ann", "-ann"]);
});

Deno.test("socket hub: a provider outage does not block peers that have the room's token", async () => {
  const { told, enter } = await world(() =>
    Promise.reject(new IdentityUnavailable("Down", { retryAfterMs: 1_000 }))
  );
  assert.equal((await enter({ id_token: "good" })).answer, "registered_auth");
  assert.deepEqual(told, []);
});
