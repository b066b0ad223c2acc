/** Tests a worker's first start against a real server that refuses new rooms. */

import { deepEqual, match } from "node:assert/strict";
import type { Failure } from "../../../lib/base/failure.ts";
import { loadAutomerge } from "../../../lib/net/room/automerge_module.ts";
import { MeshPeer } from "../../../lib/net/room/mesh_peer.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { createRoom, enter, PeerKey } from "../../signaling/lab_peer.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { MemoryBackend } from "../link/memory_backend.ts";

/** A second socket makes this server nearly full. */
const LIMITS = { overloadWorkersMin: 1, socketsMax: 2, overloadRetryMs: 10 };
/** A worker that starts for the first time gives up on an unreachable server after this many. */
const ATTEMPTS = 3;

Deno.test("a new worker waits for an overloaded server, and joins once it has capacity", () =>
  SignalingLab.with(async ({ room }) => {
    await loadAutomerge();
    const { socket } = await enter(room.server, new PeerKey("old"), await createRoom(room.server));
    const identity = temporaryIdentity();
    const failures: Failure[] = [];
    const losses: string[] = [];
    let refusals = 0;
    let isRegistered = false;
    const worker = new MeshPeer(new MemoryBackend(), {
      room,
      identity,
      peerId: identity.peerIdOf("new"),
      incarnation: 1,
      metadata: { tags: [], properties: {} },
      iceServers: [],
      log: {
        write: (_level, message, fields) => {
          if (fields?.["event"] === "server_lost") losses.push(message);
          if (fields?.["code"] === "SERVER_BUSY") refusals++;
        },
      },
      handlers: {
        registered: () => void (isRegistered = true),
        failed: (failure) => void failures.push(failure),
        clientCame: () => {},
        clientSaid: () => {},
        clientSent: () => {},
        clientLeft: () => {},
      },
    });
    try {
      await until("the refusals", () => refusals >= ATTEMPTS);
      await socket.close();
      await until("the registration", () => isRegistered);
      deepEqual(failures, []);
      match(losses[0] ?? "", /The server is overloaded/);
    } finally {
      await worker.leave();
    }
  }, { limits: LIMITS }));
