/** Tests sessions that reach workers through real direct ports while the server is down. */

import { deepEqual, equal, notEqual, rejects } from "node:assert/strict";
import { join } from "node:path";
import { type Log, SILENT_LOG } from "../../../lib/base/log.ts";
import { deleteRoom } from "../../../lib/remote/room/room_api.ts";
import { Session } from "../../../lib/remote/room/session.ts";
import { WorkerClient } from "../../../lib/remote/room/worker_client.ts";
import { DirectPort } from "../../../lib/net/paths/direct_port.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { loadIdentity, temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { Process } from "../../net/room/worker_process.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { until, withFolder } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { OfferingBackend } from "./memory_room.ts";

await automergeReady();
const SIGNAL = new AbortController().signal;
const PORT = { port: 0, clock: systemClock, log: SILENT_LOG };

Deno.test("without the server: a worker's own sessions reach it, many at once, with one warning", () =>
  withFolder((folder) =>
    SignalingLab.with(async (lab) => {
      const identity = await loadIdentity(folder);
      const backend = new OfferingBackend();
      await using held = new AsyncDisposableStack();
      const port = held.use(await DirectPort.open(PORT));
      const worker = new Process(lab.room, backend, identity, "gpu", 1, { port });
      held.defer(() => worker.peer.leave());
      await until("the worker", () => worker.isRegistered);
      const warnings: unknown[] = [];
      const log: Log = {
        write: (level, _text, fields) => void (level === "warning" && warnings.push(fields)),
      };
      const options = { room: lab.room, identity, iceServers: [], log, signal: SIGNAL };
      const open = async () => held.adopt(await Session.open(options), (one) => one.close());
      const early = await open();
      await lab.stop();

      const sessions = [early, ...await Promise.all([open(), open(), open()])];
      const peerId = identity.peerIdOf("gpu");
      const links = await Promise.all(sessions.map(async (session) => {
        const lost = Promise.withResolvers<unknown>();
        const handlers = { lost: lost.resolve };
        const link = await WorkerClient.open(peerId, { backend, session, options }, handlers);
        held.defer(async () => {
          link.close("The test is over");
          await lost.promise;
        });
        return link;
      }));
      for (const session of sessions) {
        const { via, list } = await session.discover({});
        deepEqual([via, list.workers.map(({ peer_id }) => peer_id)], ["worker", [peerId]]);
      }
      // Discovery must not have replaced the sessions' links.
      for (const link of links) equal((await link.discover({})).workers.length, 1);
      deepEqual(warnings, [{ event: "server_bypassed" }]);
      const unreachable = { kind: "server_unreachable" };
      await rejects(Session.open({ ...options, identity: temporaryIdentity() }), unreachable);
      await rejects(Session.open({ ...options, room: { ...lab.room, secret: "x" } }), unreachable);
    })
  ));

Deno.test("a session starts later links at a port that it has reached, while the port answers", () =>
  withFolder((folder) =>
    SignalingLab.with(async ({ room }) => {
      const identity = await loadIdentity(folder);
      const backend = new OfferingBackend();
      await using held = new AsyncDisposableStack();
      const port = await DirectPort.open(PORT);
      const worker = new Process(room, backend, identity, "gpu", 1, { port });
      held.defer(() => worker.peer.leave());
      await until("the worker", () => worker.isRegistered);
      const options = { room, identity, iceServers: [], log: SILENT_LOG, signal: SIGNAL };
      const session = held.adopt(await Session.open(options), (one) => one.close());
      const firstBackend = async (whileOpen?: (link: WorkerClient) => Promise<void>) => {
        const lost = Promise.withResolvers<unknown>();
        const handlers = { lost: lost.resolve };
        const peerId = identity.peerIdOf("gpu");
        const link = await WorkerClient.open(peerId, { backend, session, options }, handlers);
        const first = link.backend;
        equal((await link.discover({})).workers.length, 1);
        await whileOpen?.(link);
        link.close("The test is over");
        await lost.promise;
        return first;
      };
      const moved = (link: WorkerClient) => until("the move", () => link.backend === "tls");
      equal(await firstBackend(moved), backend.name);
      equal(await firstBackend(), "tls");
      port[Symbol.dispose]();
      equal(await firstBackend(), backend.name);
    })
  ));

Deno.test("without the server: a worker that was off when its room was deleted does not wait", () =>
  withFolder((folder) =>
    SignalingLab.with(async ({ room }) => {
      const identity = await loadIdentity(folder);
      const backend = new OfferingBackend();
      const first = new Process(room, backend, identity, "gpu", 1);
      await until("the worker", () => first.isRegistered).finally(() => first.peer.leave());
      await deleteRoom(room, SIGNAL);
      const second = new Process(room, backend, identity, "gpu", 2);
      await until("its refusal", () => second.failures.length > 0).finally(() =>
        second.peer.leave()
      );
      deepEqual([second.failures[0]?.kind, second.isRegistered], ["room_refused", false]);
    })
  ));

Deno.test("without the server: a port keeps its address, unless it is taken or its file is damaged", () =>
  withFolder(async (folder) => {
    const addressOf = async () => {
      using port = await DirectPort.open({ ...PORT, folder });
      return port.address;
    };
    const first = await addressOf();
    deepEqual(await addressOf(), first);
    using _taken = await DirectPort.open({ ...PORT, port: first.port });
    const moved = await addressOf();
    notEqual(moved.port, first.port);
    equal(moved.certificate, first.certificate);
    await Deno.writeTextFile(join(folder, "port.json"), '{"port":1,"cert":"x","key":"y"}');
    notEqual((await addressOf()).certificate, first.certificate);
  }));
