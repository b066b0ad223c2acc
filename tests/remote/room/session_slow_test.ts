/** Tests how a client session joins a room on a real server, queries it, and falls back. */

import { deepEqual, doesNotMatch, equal, rejects } from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { PeerId } from "../../../lib/base/id.ts";
import { type Log, SILENT_LOG } from "../../../lib/base/log.ts";
import { type Discovery, Session, type SessionOptions } from "../../../lib/remote/room/session.ts";
import { WorkerClient } from "../../../lib/remote/room/worker_client.ts";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import { machineHash } from "../../../lib/net/room/machine_hash.ts";
import { SignalClient } from "../../../lib/net/room/signal_client.ts";
import { newLinkId } from "../../../lib/os/random_ids.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import type { WorkerList } from "../../../lib/protocol/worker/query.ts";
import type { Metadata } from "../../../lib/protocol/worker/worker.ts";
import type { RoomAccess } from "../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { MemoryBackend } from "../../net/link/memory_backend.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { fetchMetrics } from "../../support/server_metrics.ts";

const LIST: WorkerList = {
  workers: [],
  total_count: 3,
  admin_peer_id: null,
  term: 1,
  stale: false,
  stale_ms: 0,
};

function optionsFor(room: RoomAccess, signal = new AbortController().signal): SessionOptions {
  return { room, identity: temporaryIdentity(), log: SILENT_LOG, signal };
}

/** Registers a worker with `properties`. It stays in the room until it is stopped. */
async function enterWorker(
  room: RoomAccess,
  name: string,
  properties: Metadata["properties"],
): Promise<{ client: SignalClient; peerId: PeerId }> {
  const identity = temporaryIdentity();
  const peerId = identity.peerIdOf(name);
  const entered = Promise.withResolvers<void>();
  const client = new SignalClient({
    server: room.server,
    roomId: room.roomId,
    token: room.token,
    peerId,
    role: "worker",
    incarnation: 1,
    identity,
    metadata: () => ({ tags: [], properties }),
    log: SILENT_LOG,
    handlers: {
      received: ({ type }) => type === "registered_auth" && entered.resolve(),
      lost: () => {},
      refused: () => {},
    },
  });
  await entered.promise;
  return { client, peerId };
}

Deno.test("session: it knows which workers are on its machine, whenever they joined", () =>
  SignalingLab.with(async ({ room }) => {
    const properties = { machine: machineHash(room.roomId) };
    const early = await enterWorker(room, "early", properties);
    const far = await enterWorker(room, "far", { machine: "0123456789abcdef" });
    const session = await Session.open(optionsFor(room));
    const late = await enterWorker(room, "late", properties);
    await until("the late one", () => session.isNear(late.peerId));
    deepEqual([early, far].map(({ peerId }) => session.isNear(peerId)), [true, false]);
    await early.client.stop();
    await until("its end", () => !session.isNear(early.peerId));
    await Promise.all([session.close(), far.client.stop(), late.client.stop()]);
  }));

Deno.test("worker link: only the first attempt assumes that a worker is on this machine", () =>
  SignalingLab.with(async ({ room }) => {
    const near = await enterWorker(room, "near", { machine: machineHash(room.roomId) });
    const session = await Session.open(optionsFor(room));
    const tried: unknown[] = [];
    const memory = new MemoryBackend();
    const backend: LinkBackend = {
      name: "native",
      create: (options) => {
        tried.push(options.isNear);
        const link = memory.create({ ...options, id: newLinkId() });
        queueMicrotask(() => link.close("It does not open"));
        return link;
      },
      dispose: () => memory.dispose(),
    };
    const handlers = { lost: () => {} };
    const options = { ...optionsFor(room), iceServers: [] };
    await rejects(WorkerClient.open(near.peerId, { backend, session, options }, handlers));
    deepEqual(tried, [true, false, false]);
    await Promise.all([session.close(), near.client.stop()]);
  }));

/** Registers an admin that answers every query with `list`, or never answers. */
async function enterAdmin(
  room: RoomAccess,
  list: WorkerList = LIST,
  isSilent = false,
): Promise<SignalClient> {
  const identity = temporaryIdentity();
  let granted = false;
  const client: SignalClient = new SignalClient({
    server: room.server,
    roomId: room.roomId,
    token: room.token,
    peerId: identity.peerIdOf("gpu"),
    role: "worker",
    incarnation: 1,
    identity,
    metadata: () => ({ tags: [], properties: { gpu_memory_mb: 8_000 } }),
    log: SILENT_LOG,
    handlers: {
      received: (message) => {
        if (message.type === "registered_auth") client.send({ type: "claim_admin", term: 1 });
        if (message.type === "admin_changed") granted = true;
        if (message.type !== "query_workers" || isSilent) return;
        const { request_id, from_peer_id: to_peer_id } = message;
        client.send({ type: "worker_list", request_id, to_peer_id, list });
      },
      lost: () => {},
      refused: () => {},
    },
  });
  await until("its office", () => granted);
  return client;
}

Deno.test("session: the admin answers by the server's relay", () =>
  SignalingLab.with(async ({ room }) => {
    const admin = await enterAdmin(room);
    const { list, via, serverVersion } = await discover(room);
    deepEqual([list, via, serverVersion], [LIST, "admin", SOFTWARE_VERSION]);
    await admin.stop();
  }));

/** Forwards to the server, and holds everything that is sent to it as a full queue does. */
async function queuedLine(server: string, delayMs: number) {
  const { hostname: host, port } = new URL(server);
  const sockets: Socket[] = [];
  const timers: ReturnType<typeof setTimeout>[] = [];
  const proxy = createServer((near) => {
    const far = connect({ host, port: Number(port) });
    sockets.push(near, far);
    near.on("data", (bytes) => timers.push(setTimeout(() => far.write(bytes), delayMs)));
    near.on("error", () => far.destroy());
    far.on("error", () => near.destroy()).pipe(near);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return {
    server: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      for (const timer of timers) clearTimeout(timer);
      for (const socket of sockets) socket.destroy();
      await once(proxy.close(), "close");
    },
  };
}

Deno.test("session: behind a full queue, a command waits for the admin, and warns once", () =>
  SignalingLab.with(async ({ room }) => {
    const admin = await enterAdmin(room);
    await using line = await queuedLine(room.server, 2_600);
    const warnings: string[] = [];
    const log: Log = { write: (level, text) => void (level === "warning" && warnings.push(text)) };
    const options = { ...optionsFor({ ...room, server: line.server }), log };
    const sessions = await Promise.all([Session.open(options), Session.open(options)]);
    const answers = await Promise.all(sessions.map((session) => session.discover({})));
    await Promise.all([admin.stop(), ...sessions.map((session) => session.close())]);
    deepEqual(answers.map(({ via }) => via), ["admin", "admin"]);
    equal(warnings.length, 1, warnings.join("\n"));
  }));

Deno.test("session: in a room without a mesh, only the server is asked", () =>
  SignalingLab.with(async ({ room }) => {
    const { list, via } = await discover(room);
    deepEqual([list.admin_peer_id, via], [null, "server"]);
    const metrics = await fetchMetrics(room.server);
    doesNotMatch(metrics, /frames_total\{direction="in",type="query_workers"/);
  }, { rollout: { isEnabled: false, percent: 100 } }));

Deno.test("session: without an admin the server answers, at once", () =>
  SignalingLab.with(async ({ room }) => {
    const { list, via, tookMs } = await discover(room);
    deepEqual([list.workers, via], [[], "server"]);
    equal(tookMs < 1_500, true);
  }));

Deno.test("session: the server answers if the admin is silent", () =>
  SignalingLab.with(async ({ room }) => {
    const admin = await enterAdmin(room, LIST, true);
    const { list, via } = await discover(room);
    deepEqual([list.workers.length, via], [1, "server"]);
    await admin.stop();
  }));

Deno.test("session: the server answers if the admin's list is truncated", () =>
  SignalingLab.with(async ({ room }) => {
    const admin = await enterAdmin(room, { ...LIST, left_out: 3 });
    const { list, via } = await discover(room);
    deepEqual([list.workers.length, via], [1, "server"]);
    await admin.stop();
  }));

Deno.test("session: a wrong token is refused", () =>
  SignalingLab.with(async ({ room }) => {
    const stranger = { ...room, token: "a".repeat(room.token.length) };
    await rejects(Session.open(optionsFor(stranger)), { name: "Failure", kind: "room_refused" });
  }));

Deno.test("session: a server that is down is reported immediately", () =>
  SignalingLab.with(async (lab) => {
    await lab.stop();
    const options = optionsFor(lab.room);
    await rejects(Session.open(options), { name: "Failure", kind: "server_unreachable" });
  }));

Deno.test("session: a server that stops during the session is reported", () =>
  SignalingLab.with(async (lab) => {
    const session = await Session.open(optionsFor(lab.room));
    await lab.stop();
    await rejects(session.discover({}), { name: "Failure", kind: "server_unreachable" });
    await session.close();
  }));

Deno.test("session: an abort rejects opening and querying with its reason", () =>
  SignalingLab.with(async ({ room }) => {
    const aborted = AbortSignal.abort("SIGINT");
    equal(await reasonOf(Session.open(optionsFor(room, aborted))), "SIGINT");
    const admin = await enterAdmin(room, LIST, true);
    const controller = new AbortController();
    const session = await Session.open(optionsFor(room, controller.signal));
    const asked = session.discover({});
    controller.abort("SIGTERM");
    equal(await reasonOf(asked), "SIGTERM");
    await session.close();
    await admin.stop();
  }));

Deno.test("session: it reports workers that leave", () =>
  SignalingLab.with(async ({ room }) => {
    const session = await Session.open(optionsFor(room));
    const left: string[] = [];
    const stop = session.onLeft((peerId) => left.push(peerId.slice(0, 3)));
    await (await enterAdmin(room)).stop();
    await until("its leave", () => left.length === 1);
    stop();
    deepEqual(left, ["gpu"]);
    await session.close();
  }));

/** Joins the room, queries it once and leaves. */
async function discover(room: RoomAccess): Promise<Discovery> {
  const session = await Session.open(optionsFor(room));
  try {
    return await session.discover({});
  } finally {
    await session.close();
  }
}

async function reasonOf(promise: Promise<unknown>): Promise<unknown> {
  try {
    await promise;
  } catch (reason) {
    return reason;
  }
  throw new Error("Expected a rejection, got none");
}
