/** Tests legacy rooms, which serve the Python original's peers, on a real server. */

import assert from "node:assert/strict";
import { z } from "zod";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { isLegacyRoom } from "../../../lib/protocol/signal/legacy_room.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { fetchWorkers } from "../../../lib/remote/room/room_api.ts";
import { workerListSchema } from "../../../lib/protocol/worker/query.ts";
import { startSignaling } from "../../../signaling/server.ts";
import type { SignalingOptions } from "../../../signaling/server_options.ts";
import { createRoom, enter, eventually, type OpenRoom, PeerKey, wrongToken } from "../lab_peer.ts";

type Frame = Record<string, unknown>;
const frameSchema = z.record(z.string(), z.unknown());

/** A socket that registers as the original does: at `/`, without reading the challenge. */
class OldSocket {
  readonly heard: Frame[] = [];
  closeCode: number | undefined;
  readonly #socket: WebSocket;

  constructor(url: string, frames: readonly Frame[]) {
    this.#socket = new WebSocket(url.replace("http", "ws"));
    this.#socket.onopen = () => frames.forEach((frame) => this.say(frame));
    this.#socket.onmessage = ({ data }) => this.heard.push(frameSchema.parse(JSON.parse(data)));
    this.#socket.onerror = (event) => event.preventDefault();
    this.#socket.onclose = ({ code }) => this.closeCode = code;
  }

  say(frame: Frame): void {
    this.#socket.send(JSON.stringify(frame));
  }

  async next(type: string): Promise<Frame> {
    const frame = await eventually(type, () => this.heard.find((frame) => frame["type"] === type));
    this.heard.splice(this.heard.indexOf(frame), 1);
    return frame;
  }

  async workerIds(filters: Frame = {}): Promise<string[]> {
    this.say({ type: "discover_peers", filters: { role: "worker", ...filters } });
    const peers = z.array(z.object({ peer_id: z.string() }))
      .parse((await this.next("peer_list"))["peers"]);
    return peers.map(({ peer_id }) => peer_id);
  }

  ended(): Promise<number> {
    return eventually("the socket's end", () => this.closeCode);
  }

  async close(): Promise<void> {
    this.#socket.close();
    await this.ended();
  }
}

function register(room: OpenRoom, peer_id: string, role?: string, more: Frame = {}): Frame {
  const properties = { status: "available", gpu_memory_mb: 4_000 };
  const metadata = { tags: ["sleap-rtc"], properties };
  return { type: "register", ...room, peer_id, role, metadata, ...more };
}

class Scene {
  readonly url: string;
  readonly sockets: OldSocket[] = [];

  constructor(url: string) {
    this.url = url;
  }

  open(...frames: Frame[]): OldSocket {
    const socket = new OldSocket(this.url, frames);
    this.sockets.push(socket);
    return socket;
  }

  async join(...fields: Parameters<typeof register>): Promise<OldSocket> {
    const socket = this.open(register(...fields));
    await socket.next("registered_auth");
    return socket;
  }

  async refusal(frame: Frame): Promise<string> {
    const socket = this.open(frame);
    const { code, reason } = await socket.next("error");
    assert.equal(await socket.ended(), 1008);
    return `${code}: ${reason}`;
  }

  async post(path: string, body: Frame, address = "192.0.2.1") {
    const headers = { "x-forwarded-for": address };
    const init = { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(this.url + path, address === "" ? init : { ...init, headers });
    return { status: response.status, body: frameSchema.parse(await response.json()) };
  }
}

async function withServer(
  options: Partial<SignalingOptions>,
  body: (scene: Scene) => Promise<void>,
): Promise<void> {
  const dataFolder = await Deno.makeTempDir();
  const place = { hostname: "127.0.0.1", port: 0, store: "memory", dataFolder } as const;
  const server = await startSignaling(
    { ...place, hasLegacyRooms: true, isProxied: true, ...options },
    SILENT_LOG,
  );
  const scene = new Scene(server.url);
  try {
    await body(scene);
  } finally {
    await server.stop();
    await Promise.all(scene.sockets.map((socket) => socket.ended()));
    await Deno.remove(dataFolder, { recursive: true });
  }
}

const SAME_ADDRESS = "";

Deno.test("legacy room: old peers find each other, and the server names the sender", () =>
  withServer({}, async (scene) => {
    const room = await createRoom(scene.url);
    const worker = scene.open(register(room, "w", "worker", { is_admin: true }));
    const { token, admin_peer_id, peer_list } = await worker.next("registered_auth");
    assert.deepEqual([token, admin_peer_id, peer_list], [room.token, null, []]);

    // The original's tracking client states no role, and sends its offer before it is registered.
    const offer = { type: "offer", target: "w", sdp: "v=0" };
    const client = scene.open(register(room, "c"), { ...offer, sender: "forged" });
    assert.deepEqual(await worker.next("offer"), { ...offer, sender: "c" });
    worker.say({ type: "error", target: "c", reason: "worker_busy" });
    assert.equal((await client.next("error"))["reason"], "worker_busy");
    client.say({ type: "peer_message", to_peer_id: "w", payload: { job_id: 1 } });
    assert.equal((await worker.next("peer_message"))["from_peer_id"], "c");

    const free = { tags: ["sleap-rtc"], properties: { status: "available" } };
    const reserved = { metadata: { ...free, properties: { status: "reserved" } } };
    worker.say({ type: "update_metadata", metadata: { properties: { status: "reserved" } } });
    await worker.next("metadata_updated");
    assert.deepEqual(await client.workerIds(free), []);
    worker.say(register(room, "w", "worker", reserved));
    await worker.next("registered_auth");
    assert.deepEqual(await client.workerIds(free), ["w"]);

    const stranger = await scene.join(await createRoom(scene.url), "s", "client");
    assert.deepEqual(await stranger.workerIds(), []);
    stranger.say(offer);
    assert.equal((await stranger.next("error"))["code"], "PEER_NOT_FOUND");
  }));

Deno.test("legacy room: an old worker gets no frame that would make it exit", () =>
  withServer({}, async (scene) => {
    const room = await createRoom(scene.url);
    const worker = await scene.join(room, "w", "worker");
    const client = await scene.join(room, "c", "client");
    client.say({ type: "error", target: "w", reason: "stop" });
    client.say({ type: "candidate", target: "w", candidate: {} });
    client.say({ type: "quit", target: "w" });
    assert.equal((await client.next("error"))["code"], "INVALID_MESSAGE");
    worker.say({ type: "answer", target: "gone", sdp: "v=0" });
    worker.say({ type: "mesh_connect" });
    await worker.workerIds();
    assert.deepEqual(worker.heard.map((frame) => frame["type"]), ["challenge"]);
  }));

Deno.test("legacy room: a mixed room lists each worker once for each kind of client", () =>
  withServer({}, async (scene) => {
    const room = await createRoom(scene.url);
    const key = new PeerKey("new");
    await scene.join(room, "old", "worker");
    await scene.join(room, "bridge", "worker", { bridge_for: key.peerId, metadata: {} });
    const client = await scene.join(room, "c", "client");
    assert.deepEqual(await client.workerIds(), ["old"]);
    const { socket, welcome } = await enter(scene.url, key, room, { gpuMb: 8_000 });
    assert.deepEqual(welcome.peers, []);
    assert.deepEqual(await client.workerIds({ tags: ["sleap-rtc"] }), ["old", "bridge"]);
    const large = { properties: { gpu_memory_mb: { $gte: 5_000 } } };
    assert.deepEqual(await client.workerIds(large), ["bridge"]);
    socket.say({ type: "update_metadata", metadata: { properties: { status: "busy" } } });
    await socket.next("metadata_updated");
    assert.deepEqual(await client.workerIds({ properties: { status: "available" } }), ["old"]);

    const list = workerListSchema.parse((await scene.post("/discover-workers", room)).body);
    assert.deepEqual(list.workers.map(({ peer_id }) => peer_id), [key.peerId, "old"]);
    const ticket = { server: scene.url, roomId: room.room_id, token: room.token };
    const signed = await fetchWorkers(ticket, {});
    assert.deepEqual(signed.workers.map(({ peer_id }) => peer_id), [key.peerId]);
    await socket.close();
  }));

Deno.test("legacy room: registrations are refused with a reason", () =>
  withServer({}, async (scene) => {
    const room = await createRoom(scene.url, { max_workers: 1 });
    await scene.join(room, "w", "worker");
    const cases: readonly (readonly [Frame, RegExp])[] = [
      [{ token: wrongToken() }, /^ROOM_REFUSED: .* different token/],
      [{ id_token: "not.a.token" }, /^IDENTITY_REFUSED/],
      [{ peer_id: new PeerKey("w").peerId }, /key digest/],
      [{ peer_id: "w" }, /^ALREADY_REGISTERED/],
      [{ role: "worker" }, /^ROOM_FULL/],
      [{ api_key: "slp_key", token: undefined }, /API keys/],
    ];
    for (const [change, expected] of cases) {
      assert.match(await scene.refusal(register(room, "c", "client", change)), expected);
    }
  }));

Deno.test("legacy room: extension and deletion need no credentials, within limits", () =>
  withServer({}, async (scene) => {
    const room = await createRoom(scene.url, { ttl_seconds: 60 });
    const extended = await scene.post("/extend-room", { room_id: room.room_id });
    assert.ok(Math.abs(Number(extended.body["expires_at"]) - Date.now() / 1000 - 7_200) < 600);
    const longer = { room_id: room.room_id, by_seconds: 86_400 };
    assert.equal((await scene.post("/extend-room", longer)).status, 401);

    const worker = await scene.join(room, "w", "worker");
    const tracker = await scene.join(room, "t");
    const leaver = await scene.join(room, "l", "client");
    const removed = await scene.join(room, "r", "client");
    const remove = async (peer_id: string, address?: string) =>
      (await scene.post("/delete-peers-and-room", { peer_id }, address)).status;
    assert.equal(await remove("w"), 401);
    assert.equal(await remove("t", SAME_ADDRESS), 200);
    assert.equal(await tracker.ended(), 4002);
    assert.equal((await scene.post("/delete-peer", { peer_id: "l" }, SAME_ADDRESS)).status, 200);
    assert.equal(await leaver.ended(), 4002);
    assert.equal(await remove("l", SAME_ADDRESS), 200);
    assert.equal((await scene.post("/delete-peer", { ...room, peer_id: "r" })).status, 200);
    assert.equal(await removed.ended(), 4002);
    assert.deepEqual(await worker.workerIds(), []);

    assert.equal(await remove("w", SAME_ADDRESS), 200);
    assert.equal(await worker.ended(), 4002);
    assert.match(await scene.refusal(register(room, "w", "worker")), /does not exist/);
  }));

Deno.test("legacy room: a registered socket outlives the registration deadline, but not silence", () =>
  withServer(
    { limits: { registerMs: 60_000, pingIntervalMs: 100, silenceMs: 60_500, tickMs: 20 } },
    async (scene) => {
      const worker = await scene.join(await createRoom(scene.url), "w", "worker");
      // The server's clock jumps past the registration deadline.
      const now = performance.now.bind(performance);
      using cleanup = new DisposableStack();
      cleanup.defer(() => void Reflect.deleteProperty(performance, "now"));
      performance.now = () => now() + 60_000;
      assert.equal(await worker.ended(), 1008);
      assert.deepEqual(worker.heard.map((frame) => frame["type"]), ["challenge"]);
    },
  ));

for (const hasLegacyRooms of [true, false]) {
  Deno.test(`a normal room refuses every legacy call (--legacy: ${hasLegacyRooms})`, () =>
    withServer({ hasLegacyRooms }, async (scene) => {
      const token = wrongToken();
      const body = hasLegacyRooms ? { token_key: roomKeyOf(token).publicKey } : {};
      const signIn = await scene.post("/anonymous-signin", {});
      const response = await fetch(`${scene.url}/create-room`, {
        method: "POST",
        headers: { authorization: `Bearer ${signIn.body["id_token"]}` },
        body: JSON.stringify(body),
      });
      const { room_id, ...created } = await response.json();
      const room = { room_id, token: created.token ?? token };
      assert.ok(!isLegacyRoom(room_id));
      const key = new PeerKey("new");
      const { socket } = await enter(scene.url, key, room);

      const reason = hasLegacyRooms ? /is not a legacy room/ : /has no legacy rooms/;
      for (const role of ["worker", "client", undefined]) {
        assert.match(await scene.refusal(register(room, "old", role)), reason);
      }
      const offer = scene.open({ type: "offer", target: key.peerId, sdp: "v=0" });
      assert.equal((await offer.next("error"))["code"], "NOT_REGISTERED");
      const calls = [
        ["/extend-room", { room_id }],
        ["/discover-workers", { room_id }],
        ["/delete-peer", { peer_id: key.peerId }],
        ["/delete-peers-and-room", { peer_id: key.peerId }],
        ["/delete-peers-and-room", { room_id }],
      ] as const;
      for (const [path, body] of calls) {
        assert.equal((await scene.post(path, body, SAME_ADDRESS)).status, 401, path);
      }
      assert.equal(socket.closed, undefined);
      await socket.close();
    }));
}
