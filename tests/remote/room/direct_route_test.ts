/** Tests when a session does without the server, with real ports and a real server. */

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { deleteRoom } from "../../../lib/remote/room/room_api.ts";
import { FOR_EVERYONE, RoomOwner } from "../../../lib/remote/room/room_owner.ts";
import { Session, type SessionOptions } from "../../../lib/remote/room/session.ts";
import { WorkerClient } from "../../../lib/remote/room/worker_client.ts";
import { DirectPort } from "../../../lib/net/paths/direct_port.ts";
import { type KnownRoom, KnownRoomFile } from "../../../lib/net/room/known_room.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import { capabilityProperties } from "../../../lib/protocol/worker/capability.ts";
import type { RoomAccess } from "../../../lib/settings/config.ts";
import { loadIdentity, temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { Process } from "../../net/room/worker_process.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { eventually, until, withFolder } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { OfferingBackend } from "./memory_room.ts";
import { fetchMetrics } from "../../support/server_metrics.ts";

await automergeReady();
const SIGNAL = new AbortController().signal;
/** A busy test machine must not make a port look stale. */
const PATIENT = { callMs: 30_000, answerMs: 30_000 };

/** A laptop that has used a room with one worker once. */
class Scene {
  readonly held = new AsyncDisposableStack();
  readonly backend = new OfferingBackend();
  readonly options: SessionOptions;
  readonly file: KnownRoomFile;

  constructor(options: SessionOptions) {
    this.options = options;
    this.file = new KnownRoomFile(options.identity.home, options.room.roomId, SILENT_LOG);
  }

  static with(body: (scene: Scene) => Promise<void>): Promise<void> {
    return withFolder((folder) =>
      SignalingLab.with(async ({ room }) => {
        const identity = await loadIdentity(join(folder, "laptop"));
        const options = { room, identity, log: SILENT_LOG, signal: SIGNAL, directLimits: PATIENT };
        const scene = new Scene(options);
        await using _held = scene.held;
        await scene.worker("gpu", room, { hasPort: true });
        await scene.untilListed(1);
        await scene.discover({ needsServer: true });
        await body(scene);
      })
    );
  }

  async worker(name: string, room: RoomAccess, { hasPort = false } = {}) {
    const at = { port: 0, clock: systemClock, log: SILENT_LOG };
    const port = hasPort ? this.held.use(await DirectPort.open(at)) : undefined;
    const metadata = { tags: [], properties: capabilityProperties() };
    const identity = temporaryIdentity();
    const worker = new Process(room, this.backend, identity, name, 1, { port, metadata });
    let left: Promise<void> | undefined;
    const leave = () => left ??= worker.peer.leave();
    this.held.defer(leave);
    await until(name, () => worker.isRegistered);
    return { peerId: identity.peerIdOf(name), peer: worker.peer, leave };
  }

  async open(more: Partial<SessionOptions> = {}): Promise<Session> {
    return this.held.adopt(await Session.open({ ...this.options, ...more }), (one) => one.close());
  }

  /** Discovers the workers as a command does, and counts what that costs the server. */
  async discover(more: Partial<SessionOptions> = {}) {
    const before = await this.load();
    const session = await this.open(more);
    const answer = await session.discover({});
    await session.close();
    const { sockets, requests } = await this.load();
    return { ...answer, cost: [sockets - before.sockets, requests - before.requests] };
  }

  async untilListed(count: number): Promise<void> {
    const session = await this.open({ identity: temporaryIdentity() });
    await eventually(`${count} workers and an admin`, async () => {
      const { via, list } = await session.discover({});
      return via === "admin" && !list.stale && list.workers.length === count || undefined;
    });
    await session.close();
  }

  async load(): Promise<{ sockets: number; requests: number }> {
    const text = await fetchMetrics(this.options.room.server);
    const total = (pattern: RegExp) =>
      text.split("\n").filter((line) => pattern.test(line))
        .reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
    return {
      sockets: total(/^sleap_rtc_frames_total.*"register"/),
      requests: total(/^sleap_rtc_http_requests_total.*"\/members"/),
    };
  }

  change(change: (room: KnownRoom) => KnownRoom): void {
    this.file.update(this.file.read()?.room_key ?? "", change);
  }
}

Deno.test("workers first: a known admin answers as the server would, and links start at its port", () =>
  Scene.with(async (scene) => {
    const { via, list, serverVersion, cost } = await scene.discover();
    deepEqual([via, list.workers.length, serverVersion], ["admin", 1, SOFTWARE_VERSION]);
    equal(cost[0], 0);

    const before = await scene.load();
    const session = await scene.open();
    ok(list.admin_peer_id !== null);
    const reach = {
      session,
      backend: scene.backend,
      options: { ...scene.options, iceServers: [] },
    };
    await using link = await WorkerClient.open(list.admin_peer_id, reach);
    equal(link.backend, "tls");
    deepEqual((await session.discover({ tags: ["none"] })).list.workers, []);
    equal((await link.discover({})).workers.length, 1);
    equal((await scene.load()).sockets, before.sockets);
    await eventually("the worker's report of a query", async () => {
      const text = await fetchMetrics(scene.options.room.server);
      return /discovery_seconds_count\{way="direct"\} [1-9]/.test(text) || undefined;
    });
  }));

Deno.test("workers first: a worker admits a known computer that has changed to a personal invite", () =>
  Scene.with(async (scene) => {
    const { room, identity } = scene.options;
    const second = await scene.worker("second", room, { hasPort: true });
    await scene.untilListed(2);
    const owner = new RoomOwner(room, SIGNAL);
    for (const invitation of [FOR_EVERYONE, { ...FOR_EVERYONE, name: "ann", uses: 2 }]) {
      const invited = { room: { ...room, token: (await owner.invite(invitation)).token } };
      await scene.discover(invited);
      await until(
        `the laptop on the invite for ${invitation.name}`,
        () =>
          second.peer.members.passes.some(({ pass, machines }) =>
            pass.name === invitation.name && machines.some(({ key }) => key === identity.publicKey)
          ),
      );
      await using link = await WorkerClient.open(second.peerId, {
        session: await scene.open(invited),
        backend: scene.backend,
        options: { ...scene.options, ...invited, iceServers: [] },
      });
      equal(link.backend, "tls");
      equal((await link.discover({})).workers.length, 2);
    }
  }));

Deno.test("workers first: an invalid proxy setting does not end a session whose link stalls", () =>
  Scene.with(async (scene) => {
    const lines: string[] = [];
    const log = { ...SILENT_LOG, write: (_: unknown, text: string) => void lines.push(text) };
    const session = await scene.open({ log });
    Deno.env.set("http_proxy", "ftp://proxy.test");
    try {
      session.registerInBackground();
    } finally {
      Deno.env.delete("http_proxy");
    }
    ok(lines.some((text) => text.startsWith("http_proxy is not a proxy address")));
  }));

Deno.test("workers first: a session registers when it needs a new worker without a port", () =>
  Scene.with(async (scene) => {
    const session = await scene.open();
    const { peerId } = await scene.worker("hidden", scene.options.room);
    const before = await scene.load();
    const reach = {
      session,
      backend: scene.backend,
      options: { ...scene.options, iceServers: [] },
    };
    await using link = await WorkerClient.open(peerId, reach);
    equal(link.backend, scene.backend.name);
    equal((await scene.load()).sockets, before.sockets + 1);
  }));

Deno.test("workers first: the server answers while a worker is outside the mesh", () =>
  Scene.with(async (scene) => {
    const standalone = await scene.worker("alone", { ...scene.options.room, registry: false });
    await scene.untilListed(2);
    const { list, cost } = await scene.discover();
    deepEqual([list.workers.length, cost[0]], [2, 1]);
    await standalone.leave();
    await eventually(
      "a direct answer",
      async () => (await scene.discover()).cost[0] === 0 || undefined,
    );
  }));

Deno.test("workers first: old removals are refreshed with one request, for all commands", () =>
  Scene.with(async (scene) => {
    // The worker fetches the members too, after it has seen a new computer.
    await eventually(
      "no other request",
      async () => (await scene.discover()).cost[1] === 0 || undefined,
    );
    scene.change((room) => ({ ...room, checked_minute: (room.checked_minute ?? 0) - 10 }));
    const before = scene.file.read()?.checked_minute ?? 0;
    const [sockets, requests = 0] = (await scene.discover()).cost;
    deepEqual([sockets, requests > 0], [0, true]);
    ok((scene.file.read()?.checked_minute ?? 0) >= before + 10);
  }));

Deno.test("workers first: a silent port is given up, and skipped until it is reached", () =>
  Scene.with(async (scene) => {
    using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const moved = { addresses: ["127.0.0.1"], port: silent.addr.port };
    scene.change((room) => ({ ...room, workers: room.workers.map((w) => ({ ...w, ...moved })) }));
    const { via, cost } = await scene.discover({ directLimits: { ...PATIENT, callMs: 250 } });
    deepEqual([via, cost[0]], ["admin", 1]);
    // The server has corrected the address.
    equal((await scene.discover()).cost[0], 0);

    const missed = { count: 3, at_ms: Date.now() };
    scene.change((room) => ({ ...room, workers: room.workers.map((w) => ({ ...w, missed })) }));
    equal((await scene.discover()).cost[0], 1);
    deepEqual(scene.file.read()?.workers[0]?.missed, missed);

    const session = await scene.open();
    const worker = scene.file.read()?.admin;
    ok(worker !== undefined);
    const options = { ...scene.options, iceServers: [] };
    await using _link = await WorkerClient.open(worker, {
      session,
      backend: scene.backend,
      options,
    });
    await until("the port's recovery", () => scene.file.read()?.workers[0]?.missed === undefined);
    equal((await scene.discover()).cost[0], 0);
  }));

Deno.test("workers first: a deleted room refuses a client that knows its worker", () =>
  Scene.with(async (scene) => {
    const session = await scene.open();
    await deleteRoom(scene.options.room, SIGNAL);
    await eventually("the refusal", () => session.discover({}).then(() => undefined, () => true));
    await until("the server's reason", () => session.refusal?.kind === "room_refused");
    await rejects(scene.open(), { kind: "room_refused" });
  }));
