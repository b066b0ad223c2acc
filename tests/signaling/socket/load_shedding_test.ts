/** Tests which peers an overloaded socket hub refuses, with an injected clock and CPU time. */

import { deepEqual, equal } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { type LogLevel, SILENT_LOG } from "../../../lib/base/log.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { type Role, roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { type FromServer, fromServerSchema } from "../../../lib/protocol/signal/signal_message.ts";
import { AuthThrottle } from "../../../signaling/guard/auth_throttle.ts";
import { limitsWith } from "../../../signaling/guard/limits.ts";
import { SILENT_METER } from "../../../signaling/metrics/metric_event.ts";
import { SocketHub } from "../../../signaling/socket/socket_hub.ts";
import { MemoryStore } from "../../../signaling/store/memory.ts";
import { fakeClock } from "../../support/clocks.ts";
import { eventually } from "../../support/condition.ts";
import { type OpenRoom, PeerKey, registration } from "../lab_peer.ts";

const SERVED = roomNamed("served");
const OTHER = roomNamed("other");
const NEW = roomNamed("new");
const WELCOME = ["registered_auth"];
const BUSY = ["retry in 10000", "SERVER_BUSY", "closed 1013"];

function roomNamed(name: string): OpenRoom {
  return { room_id: roomIdSchema.parse(name.padEnd(12, "2")), token: name };
}

function summary(message: FromServer): string {
  if (message.type === "server_draining") return `retry in ${message.retry_after_ms}`;
  return message.type === "error" ? message.code : message.type;
}

/** Builds a hub that has a worker in `SERVED` and one in `OTHER`, and is overloaded. */
async function overloadedHub() {
  const store = new MemoryStore();
  const stored = { name: "lab", owner: "ann", created_at: 0, expires_at: null, members: "" };
  for (const { room_id, token } of [SERVED, OTHER, NEW]) {
    const token_key = roomKeyOf(token).publicKey;
    await store.createRoom({ ...stored, room_id, token_key, max_workers: 10 }, 0);
  }
  const limits = limitsWith({ overloadWorkersMin: 1, pingIntervalMs: 1e6, silenceMs: 2e6 });
  let now = 0;
  let cpuMs = 0;
  const clock = fakeClock(() => now);
  const identity = { verify: () => Promise.reject(new Error("Nobody signs in")) };
  const logged: string[] = [];
  const hub = new SocketHub({
    gate: { store, identity, clock, authThrottle: new AuthThrottle(limits), log: SILENT_LOG },
    clock,
    cpuMs: () => cpuMs,
    randomBytes,
    log: { write: (level: LogLevel, text: string) => void logged.push(`${level}: ${text}`) },
    meter: SILENT_METER,
    connectedUsers: { arrived: () => {}, left: () => {} },
    limits,
    relay: { open: () => undefined, size: 0 },
    contacts: { note: () => {} },
    keepsRegistry: () => true,
    keepRoom: () => {},
  });
  const pass = (seconds: number, cores: number) => {
    for (let second = 0; second < seconds; second++) {
      now += 1_000;
      cpuMs += 1_000 * cores;
      hub.tick();
    }
  };
  const enter = async (room: OpenRoom, fields: object = { can_wait: true }, role?: Role) => {
    const heard: string[] = [];
    let nonce = "";
    const socket = hub.open({
      send: (text) => {
        const message = fromServerSchema.parse(JSON.parse(text));
        if (message.type === "challenge") nonce = message.nonce;
        else heard.push(summary(message));
      },
      close: (code) => void heard.push(`closed ${code}`),
      bufferedBytes: () => 0,
    }, { address: "192.0.2.1", program: "test" });
    const honest = registration(new PeerKey("peer"), room, nonce, role && { role });
    socket.received(JSON.stringify({ ...honest, ...fields }));
    await eventually("an answer", () => heard[0]);
    return { heard, socket };
  };
  const member = await enter(SERVED);
  await enter(OTHER);
  pass(3, 1);
  return { enter, pass, member, logged };
}

Deno.test("load shedding: only workers of new rooms are refused, and only if they will retry", async () => {
  const waits = { can_wait: true };
  const returns = { room_key: roomKeyOf(NEW.token).publicKey };
  const cases: readonly (readonly [string, OpenRoom, object, Role, readonly string[]])[] = [
    ["a worker of a new room", NEW, waits, "worker", BUSY],
    ["an older worker that has been in the new room", NEW, returns, "worker", BUSY],
    ["an older worker at its first start", NEW, {}, "worker", WELCOME],
    ["a client of a new room", NEW, returns, "client", WELCOME],
    [
      "a worker that moves from another server",
      NEW,
      { ...waits, resumes: true },
      "worker",
      WELCOME,
    ],
    ["a worker of a served room", SERVED, waits, "worker", WELCOME],
    ["a wrong token for a served room", { ...SERVED, token: "wrong" }, waits, "worker", BUSY],
    ["a room that does not exist", roomNamed("none"), waits, "worker", BUSY],
  ];
  for (const [name, room, fields, role, answer] of cases) {
    const { enter } = await overloadedHub();
    deepEqual((await enter(room, fields, role)).heard, answer, name);
  }
});

Deno.test("load shedding: a client does not make its room a served one", async () => {
  const { enter } = await overloadedHub();
  await enter(NEW, {}, "client");
  deepEqual((await enter(NEW)).heard, BUSY);
});

Deno.test("load shedding: a served room elects its admin during an overload", async () => {
  const { enter, member } = await overloadedHub();
  const candidate = await enter(SERVED);
  candidate.socket.received(JSON.stringify({ type: "claim_admin", term: 1 }));
  deepEqual(member.heard, ["registered_auth", "peer_joined", "admin_changed"]);
});

Deno.test("load shedding: a room keeps its place for five minutes after its last worker", async () => {
  const { enter, pass, member } = await overloadedHub();
  member.socket.closed();
  pass(299, 1);
  const back = await enter(SERVED);
  deepEqual(back.heard, WELCOME);
  pass(10, 1);
  back.socket.closed();
  pass(300, 1);
  deepEqual((await enter(SERVED)).heard, BUSY);
});

Deno.test("load shedding: new rooms are admitted once the load falls, and both changes are logged", async () => {
  const { enter, pass, logged } = await overloadedHub();
  pass(5, 1);
  pass(2, 0.3);
  deepEqual((await enter(NEW)).heard, WELCOME);
  equal((await enter({ ...NEW, token: "wrong" })).heard[0], "ROOM_REFUSED");
  deepEqual(logged.filter((line) => line.includes("new rooms")), [
    "warning: The server is overloaded and refuses workers of new rooms",
    "info: The server accepts workers of new rooms again",
  ]);
});
