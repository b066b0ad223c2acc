/** Tests WebSocket registration, frame validation and rate limits on a real server. */

import assert from "node:assert/strict";
import { SIGNAL_FRAME_BYTES_MAX } from "../../../lib/base/limits.ts";
import type { SignalingLimits } from "../../../signaling/guard/limits.ts";
import { startSignaling } from "../../../signaling/server.ts";
import {
  createRoom,
  enter,
  eventually,
  LabSocket,
  type OpenRoom,
  PeerKey,
  registration,
  wrongToken,
} from "../lab_peer.ts";

async function withServer(
  body: (url: string, room: OpenRoom, log: string[]) => Promise<void>,
  limits: Partial<SignalingLimits> = {},
): Promise<void> {
  const dataFolder = await Deno.makeTempDir();
  const lines: string[] = [];
  const log = {
    write: (level: string, message: string, fields?: unknown) =>
      void lines.push(`${level} ${message} ${JSON.stringify(fields)}`),
  };
  const options = { hostname: "127.0.0.1", port: 0, dataFolder, store: "memory" } as const;
  const server = await startSignaling({ ...options, limits: { tickMs: 20, ...limits } }, log);
  try {
    await body(server.url, await createRoom(server.url), lines);
  } finally {
    await server.stop();
    await Deno.remove(dataFolder, { recursive: true });
  }
}

Deno.test("socket: two peers register, see each other and exchange an offer", () =>
  withServer(async (url, room, log) => {
    const one = new PeerKey("gpu one");
    const two = new PeerKey("gpu-two");
    const first = await enter(url, one, room);
    assert.deepEqual(first.welcome.peers, []);
    const second = await enter(url, two, room);
    assert.deepEqual(second.welcome.peer_list, [one.peerId]);
    assert.equal((await first.socket.next("peer_joined")).peer.peer_id, two.peerId);
    const offer = { type: "offer", sdp: "v=0" };
    second.socket.say({
      type: "mesh_connect",
      target_peer_id: one.peerId,
      link_id: "l1",
      offer,
      from_peer_id: one.peerId,
    });
    const arrived = await first.socket.next("mesh_offer");
    assert.deepEqual([arrived.from_peer_id, arrived.offer], [two.peerId, offer]);
    await second.socket.close();
    assert.equal((await first.socket.next("peer_left")).peer_id, two.peerId);
    await first.socket.close();
    assert(!log.join().includes(room.token), "no log has the token");
  }));

Deno.test("socket: an invalid registration is refused with its code, and the socket closes", () =>
  withServer(async (url, room) => {
    const key = new PeerKey("w");
    const stranger = new PeerKey("w");
    const other = await createRoom(url);
    const table: [string, (honest: Record<string, unknown>) => Record<string, unknown>][] = [
      ["PROTOCOL_VERSION", (honest) => ({ ...honest, protocol: 99 })],
      ["IDENTITY_REFUSED", (honest) => ({ ...honest, peer_id: "w-aaaaaaaaaa" })],
      ["IDENTITY_REFUSED", (honest) => ({ ...honest, public_key: stranger.publicKey })],
      ["IDENTITY_REFUSED", (honest) => ({ ...honest, signature: key.sign(new Uint8Array(8)) })],
      // Signed for another room, role or incarnation.
      ["IDENTITY_REFUSED", (honest) => ({ ...honest, ...other })],
      ["IDENTITY_REFUSED", (honest) => ({ ...honest, role: "client" })],
      ["IDENTITY_REFUSED", (honest) => ({ ...honest, incarnation: 2 })],
      ["IDENTITY_REFUSED", (honest) => registration(key, room, `${honest["nonce"]}x`)],
      ["ROOM_REFUSED", (honest) => ({ ...honest, member_signature: wrongToken() })],
      ["ROOM_REFUSED", (honest) => ({ ...honest, member_signature: honest["signature"] })],
      ["INVALID_MESSAGE", (honest) => ({ ...honest, room_id: "../../etc" })],
      ["NOT_REGISTERED", () => ({ type: "ping" })],
      ["UNKNOWN_MESSAGE_TYPE", () => ({ type: "job_assigned" })],
    ];
    for (const [code, change] of table) {
      const socket = new LabSocket(url);
      const { nonce } = await socket.next("challenge");
      socket.say(change(registration(key, room, nonce)));
      const refusal = await socket.next("error");
      assert.equal(refusal.code, code);
      if (code === "PROTOCOL_VERSION") {
        assert.match(refusal.message, /this computer uses 99; update sleap-rtc on the server$/);
      }
      assert.equal(await socket.ended(), 1008);
    }
  }));

Deno.test("socket: a peer that states an outdated version is told to upgrade, and any other is admitted", () =>
  withServer(async (url, room) => {
    const advice = "runs sleap-rtc 0.6.0, and must be upgraded to 0.7.0 or newer";
    const published = (sleap_rtc_version: string) => ({
      metadata: { properties: { sleap_rtc_version } },
    });
    const table: [fields: object, refusal: string | undefined][] = [
      [published("0.6.0"), `w ${advice}`],
      [{ version: "0.6.0" }, `w ${advice}`],
      [published("0.7.0"), undefined],
      [{ version: "0.10.0" }, undefined],
      [{}, undefined],
    ];
    for (const [fields, reason] of table) {
      const socket = new LabSocket(url);
      const { nonce } = await socket.next("challenge");
      socket.say({ ...registration(new PeerKey("w"), room, nonce), ...fields });
      if (reason === undefined) await socket.next("registered_auth");
      else {
        const { code, message } = await socket.next("error");
        assert.deepEqual([code, message], ["PROTOCOL_VERSION", reason]);
      }
      socket.close();
      await socket.ended();
    }
  }));

Deno.test("socket: a replayed registration is refused", () =>
  withServer(async (url, room) => {
    const key = new PeerKey("w");
    const first = new LabSocket(url, "/");
    const recorded = registration(key, room, (await first.next("challenge")).nonce);
    first.say(recorded);
    await first.next("registered_auth");
    const replay = new LabSocket(url);
    await replay.next("challenge");
    replay.say(recorded);
    assert.equal((await replay.next("error")).code, "IDENTITY_REFUSED");
    await replay.ended();
    await first.close();
  }));

Deno.test("socket, defect a: a peer that reconnects stays registered when its old socket closes", () =>
  withServer(async (url, room) => {
    const watcher = await enter(url, new PeerKey("watcher"), room);
    const key = new PeerKey("w");
    const old = await enter(url, key, room);
    const young = await enter(url, key, room, { incarnation: 2 });
    assert.equal((await old.socket.next("error")).code, "REPLACED");
    assert.equal(await old.socket.ended(), 4001);
    watcher.socket.say({ type: "discover_peers" });
    assert.equal((await watcher.socket.next("peer_list")).peers[0]?.incarnation, 2);
    young.socket.say({ type: "ping" });
    await young.socket.next("pong");
    await young.socket.close();
    await watcher.socket.close();
  }));

Deno.test("socket: bad frames of a registered peer are answered and it stays; huge and binary ones end it", () =>
  withServer(async (url, room) => {
    const key = new PeerKey("w");
    const { socket } = await enter(url, key, room);
    const table: [string | Record<string, unknown>, string][] = [
      ["{", "INVALID_JSON"],
      [{ type: "claim_admin" }, "INVALID_MESSAGE"],
      [{ type: "job_status" }, "UNKNOWN_MESSAGE_TYPE"],
      [registration(key, room, "another-nonce-of-16"), "ALREADY_REGISTERED"],
    ];
    for (const [frame, code] of table) {
      socket.say(frame);
      assert.equal((await socket.next("error")).code, code);
    }
    socket.say("x".repeat(SIGNAL_FRAME_BYTES_MAX + 1));
    assert.equal(await socket.ended(), 1009);
    const second = await enter(url, key, room);
    second.socket.say(new Uint8Array(3));
    assert.equal(await second.socket.ended(), 1003);
  }));

Deno.test("socket: a peer that does not register is disconnected", () =>
  withServer(async (url) => {
    const stranger = new LabSocket(url);
    assert.equal((await stranger.next("error")).code, "NOT_REGISTERED");
    assert.equal(await stranger.ended(), 1008);
  }, { registerMs: 200 }));

Deno.test("socket: a silent peer is pinged", () =>
  withServer(async (url, room) => {
    const { socket } = await enter(url, new PeerKey("silent"), room);
    await socket.next("ping");
    assert.equal(socket.closed, undefined);
    await socket.close();
  }, { pingIntervalMs: 100 }));

Deno.test("socket: a peer that stays silent is disconnected", () =>
  withServer(async (url, room) => {
    const { socket } = await enter(url, new PeerKey("silent"), room);
    assert.equal(await socket.ended(), 1008);
  }, { pingIntervalMs: 100, silenceMs: 600 }));

Deno.test("socket: a flooding peer is disconnected", () =>
  withServer(async (url, room) => {
    const { socket } = await enter(url, new PeerKey("flood"), room);
    for (let count = 0; count <= 50; count++) socket.say({ type: "pong" });
    assert.equal((await socket.next("error")).code, "RATE_LIMITED");
    // The close code is not checked: Deno drops a connection that receives data after it has
    // closed.
    await socket.ended();
  }, { frames: { capacity: 50, perSecond: 0.001 } }));

Deno.test("socket: open sockets are limited per address, and closing one frees a slot", () =>
  withServer(async (url) => {
    const sockets = [new LabSocket(url), new LabSocket(url)];
    for (const socket of sockets) await socket.next("challenge");
    const extra = new LabSocket(url);
    await eventually("the end of the socket too many", () => extra.closed);
    assert.deepEqual(extra.heard, []);
    await sockets[0]?.close();
    await eventually("a free place", async () => {
      const next = new LabSocket(url);
      await eventually("an answer", () => next.heard[0] ?? next.closed);
      const admitted = next.heard[0]?.type === "challenge";
      await next.close();
      return admitted || undefined;
    });
    await sockets[1]?.close();
  }, { socketsPerAddressMax: 2 }));

Deno.test("socket: new sockets are rate limited per address, even if they close quickly", () =>
  withServer(async (url) => {
    for (let count = 0; count < 3; count++) {
      const socket = new LabSocket(url);
      await socket.next("challenge");
      await socket.close();
    }
    const fourth = new LabSocket(url);
    await fourth.ended();
    assert.deepEqual(fourth.heard, []);
  }, { openings: { capacity: 3, perSecond: 0.001 } }));

Deno.test("socket: response bytes count against the requester's rate limit", () =>
  withServer(async (url, room) => {
    const { socket } = await enter(url, new PeerKey("w"), room);
    const { socket: curious } = await enter(url, new PeerKey("c"), room, { role: "client" });
    // About 2 kB of requests would cause 20 kB of responses.
    for (let count = 0; count < 80; count++) curious.say({ type: "discover_peers" });
    assert.equal((await curious.next("error")).code, "RATE_LIMITED");
    await curious.ended();
    socket.say({ type: "ping" });
    await socket.next("pong");
    await socket.close();
  }, { bytes: { capacity: 10_000, perSecond: 1 } }));

Deno.test("socket: a broadcast counts against the sender's rate limit once per recipient", () =>
  withServer(async (url, room) => {
    const crowd = [];
    for (let count = 0; count < 4; count++) {
      crowd.push((await enter(url, new PeerKey("w"), room)).socket);
    }
    const [ambitious, ...others] = crowd;
    for (let term = 1; term <= 20; term++) ambitious?.say({ type: "claim_admin", term });
    assert.equal((await ambitious?.next("error"))?.code, "RATE_LIMITED");
    await ambitious?.ended();
    for (const socket of others) await socket.close();
  }, { frames: { capacity: 40, perSecond: 0.1 } }));

Deno.test("socket: wrong tokens are throttled per address, without locking out members", () =>
  withServer(async (url, room) => {
    const key = new PeerKey("w");
    const codeOf = async (token: string) => {
      const socket = new LabSocket(url);
      const { nonce } = await socket.next("challenge");
      socket.say(registration(key, { ...room, token }, nonce));
      const { code } = await socket.next("error");
      await socket.ended();
      return code;
    };
    assert.equal(await codeOf(wrongToken()), "ROOM_REFUSED");
    assert.equal(await codeOf(wrongToken()), "ROOM_REFUSED");
    assert.equal(await codeOf(wrongToken()), "RATE_LIMITED");
    const { socket } = await enter(url, key, room);
    await socket.close();
  }, { authFailures: { capacity: 2, perSecond: 0.01 } }));
