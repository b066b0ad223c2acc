/**
 * The specification's HTTP and WebSocket examples, against a real server. Differences are listed in
 * docs/dev/deviations.md.
 */

import assert from "node:assert/strict";
import { z } from "zod";
import type { LogFields } from "../../../lib/base/log.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { startSignaling } from "../../../signaling/server.ts";
import { eventually, type OpenRoom } from "../../signaling/lab_peer.ts";
import { FREE_WORKER_FILTERS, WirePeer } from "./wire_peer.ts";

const HOUR_SECONDS = 3_600;

interface Fixture {
  readonly url: string;
  readonly room: OpenRoom;
  readonly expiresAt: number;
  readonly idToken: string;
  readonly logs: { readonly level: string; readonly message: string; readonly fields: LogFields }[];
  /** Registers a peer, which is closed when the test ends. */
  connect(name: string, role: "worker" | "client", metadata?: object): Promise<WirePeer>;
  /** Registers a peer, and waits until the server accepts it. */
  join(name: string, role: "worker" | "client", metadata?: object): Promise<WirePeer>;
}

function trainingWorker(gpu_memory_mb: number): object {
  const tags = ["sleap-rtc", "training-worker"];
  return { tags, properties: { status: "available", gpu_memory_mb } };
}

async function post(url: string, body?: object, bearer?: string) {
  const response = await fetch(url, {
    method: "POST",
    headers: bearer === undefined ? {} : { Authorization: `Bearer ${bearer}` },
    body: body === undefined ? null : JSON.stringify(body),
  });
  return { status: response.status, headers: response.headers, json: await response.json() };
}

/** Runs a test in a room made by `POST /anonymous-signin` and `POST /create-room`, without bodies. */
function example(name: string, body: (fixture: Fixture) => Promise<void>): void {
  Deno.test(`conformance: ${name}`, async () => {
    await using cleanup = new AsyncDisposableStack();
    const dataFolder = await Deno.makeTempDir();
    cleanup.defer(() => Deno.remove(dataFolder, { recursive: true }));
    const logs: Fixture["logs"] = [];
    const server = await startSignaling(
      { hostname: "127.0.0.1", port: 0, dataFolder, store: "memory" },
      { write: (level, message, fields = {}) => void logs.push({ level, message, fields }) },
    );
    cleanup.defer(() => server.stop());
    const { url } = server;
    const idToken = z.string().parse((await post(`${url}/anonymous-signin`)).json.id_token);
    const { expires_at: expiresAt, ...room } = z.object({
      room_id: roomIdSchema,
      token: z.string(),
      expires_at: z.int(),
    })
      .parse((await post(`${url}/create-room`, undefined, idToken)).json);
    const connect: Fixture["connect"] = async (name, role, metadata = {}) =>
      cleanup.use(await WirePeer.register(url, room, { name, role, metadata }));
    const join: Fixture["join"] = async (name, role, metadata) => {
      const peer = await connect(name, role, metadata);
      await peer.next("registered_auth");
      return peer;
    };
    await body({ url, room, expiresAt, idToken, logs, connect, join });
  });
}

async function claimAdmin(worker: WirePeer, term = 1): Promise<void> {
  worker.send({ type: "claim_admin", term });
  while ((await worker.next("admin_changed"))["term"] !== term);
}

example("a room lasts two hours, and /extend-room adds two more", async (fixture) => {
  const { url, room: { room_id, token }, expiresAt } = fixture;
  assert.equal(Math.round((expiresAt - Date.now() / 1_000) / HOUR_SECONDS), 2);
  assert.equal((await post(`${url}/extend-room`, { room_id })).status, 401);
  const { json } = await post(`${url}/extend-room`, { room_id, token });
  assert.deepEqual(json, { room_id, expires_at: expiresAt + 2 * HOUR_SECONDS });
});

example("/delete-peers-and-room finds the room by one of its peers", async (fixture) => {
  const { url, room, idToken, join } = fixture;
  const peer = await join("test-peer", "worker");
  const body = { peer_id: peer.peerId };
  assert.equal((await post(`${url}/delete-peers-and-room`, body)).status, 401);
  assert.equal((await post(`${url}/delete-peers-and-room`, body, idToken)).status, 200);
  await peer.next("room_closed");
  assert.equal((await post(`${url}/extend-room`, room)).status, 403);
});

example("registered_auth lists the other workers and the admin", async (fixture) => {
  const { room, connect, join } = fixture;
  const metadata = trainingWorker(16_000);
  const first = await join("worker-1", "worker", metadata);
  await claimAdmin(first);
  const second = await join("worker-2", "worker", metadata);
  const third = await join("worker-3", "worker", metadata);
  const fourth = await connect("worker-4", "worker", metadata);
  assert.partialDeepStrictEqual(await fourth.next("registered_auth"), {
    peer_id: fourth.peerId,
    room_id: room.room_id,
    peers: [
      { peer_id: first.peerId, metadata, is_admin: true },
      { peer_id: second.peerId, metadata },
      { peer_id: third.peerId, metadata },
    ],
    admin_peer_id: first.peerId,
  });
  assert.ok(!(await fourth.discoverPeers({})).includes(fourth.peerId));

  await claimAdmin(second, 2);
  const client = await connect("client-123", "client");
  assert.equal((await client.next("registered_auth"))["admin_peer_id"], second.peerId);
});

example("an election is logged with its room, admin, duration and size", async (fixture) => {
  const worker = await fixture.join("worker-1", "worker");
  await claimAdmin(worker);
  const { fields } = await eventually(
    "the log entry",
    () => fixture.logs.find(({ message }) => message === "Admin elected"),
  );
  const { room_id } = fixture.room;
  assert.partialDeepStrictEqual(fields, { room_id, admin_peer_id: worker.peerId, num_workers: 1 });
  assert.equal(typeof fields["election_time_ms"], "number");
});

example("the server warns at 8 workers and rejects the 11th", async ({ logs, connect, join }) => {
  const warned = () => logs.filter(({ level }) => level === "warning").map(({ fields }) => fields);
  for (let number = 1; number <= 10; number++) await join(`worker-${number}`, "worker");
  const eleventh = await connect("worker-11", "worker");
  assert.equal((await eleventh.next("error"))["code"], "ROOM_FULL");
  assert.equal(warned()[0]?.["workers"], 8);
});

example(
  "update_metadata hides a busy worker from every client's next discovery",
  async (fixture) => {
    const worker = await fixture.join("Worker-A", "worker", trainingWorker(8192));
    await fixture.join("Worker-B", "worker", trainingWorker(8191));
    const clients = [
      await fixture.join("Client-1", "client"),
      await fixture.join("Client-2", "client"),
    ];
    const setStatus = async (status: string) => {
      const metadata = { properties: { status } };
      worker.send({ type: "update_metadata", peer_id: worker.peerId, metadata });
      assert.partialDeepStrictEqual(await worker.next("metadata_updated"), { metadata });
    };
    for (const [status, found] of [["busy", []], ["available", [worker.peerId]]] as const) {
      await setStatus(status);
      for (const client of clients) {
        assert.deepEqual(await client.discoverPeers(FREE_WORKER_FILTERS), found);
        const free = await client.discoverPeers({ status: "available" });
        assert.equal(free.includes(worker.peerId), status === "available");
      }
    }
  },
);

example("a client can update its own metadata", async ({ join }) => {
  const client = await join("Client-1", "client");
  const metadata = { properties: { activity: "uploading" } };
  client.send({ type: "update_metadata", peer_id: client.peerId, metadata });
  const updated = await client.next("metadata_updated");
  assert.partialDeepStrictEqual(updated, { peer_id: client.peerId, metadata });
});

example("a worker that disconnects is no longer discovered", async ({ join }) => {
  const client = await join("Client-1", "client");
  const worker = await join("Worker-A", "worker", trainingWorker(16_000));
  await worker[Symbol.asyncDispose]();
  await client.next("peer_left");
  assert.deepEqual(await client.discoverPeers(FREE_WORKER_FILTERS), []);
});

example("/discover-workers still answers, with a deprecation header", async (fixture) => {
  const worker = await fixture.join("worker-1", "worker", trainingWorker(16_000));
  const { json, headers } = await post(`${fixture.url}/discover-workers`, fixture.room);
  assert.partialDeepStrictEqual(json, {
    workers: [{ peer_id: worker.peerId, status: "available" }],
  });
  assert.match(headers.get("deprecation") ?? "", /^@\d+$/);
});

example("query_workers reaches the admin under the sender's real ID", async ({ join }) => {
  const client = await join("client-123", "client");
  const filters = { min_gpu_memory_mb: 8000, status: "available" };
  const query = { type: "query_workers", from_peer_id: "somebody-else", filters };
  client.send(query);
  assert.equal((await client.next("error"))["code"], "NO_ADMIN");

  const admin = await join("worker-1", "worker");
  await claimAdmin(admin);
  client.send(query);
  const relayed = await admin.next("query_workers");
  assert.partialDeepStrictEqual(relayed, { from_peer_id: client.peerId, filters });

  const list = { workers: [], total_count: 1, admin_peer_id: admin.peerId, term: 1 };
  admin.send({
    type: "worker_list",
    request_id: relayed["request_id"],
    to_peer_id: client.peerId,
    list: { ...list, stale: false, stale_ms: 0 },
    timestamp: 1234567890,
  });
  assert.partialDeepStrictEqual(await client.next("worker_list"), {
    ...list,
    timestamp: 1234567890,
  });
});
