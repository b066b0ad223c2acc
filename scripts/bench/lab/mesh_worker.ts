/**
 * A jobless worker process for the mesh benchmarks. It prints events as timestamped JSON lines, and
 * reads these commands from standard input:
 *
 * - `go`: join the room
 * - `status STATUS`: change its status
 * - `facts`: print its traffic, CPU time and memory
 * - `leave`: leave the room cleanly and exit
 */

import { writeSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { z } from "zod";
import type { Log } from "../../../lib/base/log.ts";
import { selectBackend, selectMeshBackend } from "../../../lib/net/link/webrtc/backend.ts";
import { guardAgainstStrayFailures } from "../../../lib/net/link/webrtc/guard.ts";
import { DirectPort } from "../../../lib/net/paths/direct_port.ts";
import { loadAutomerge } from "../../../lib/net/room/automerge_module.ts";
import { MeshPeer } from "../../../lib/net/room/mesh_peer.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { decodeInvite } from "../../../lib/protocol/signal/invite.ts";
import { capabilityProperties } from "../../../lib/protocol/worker/capability.ts";
import { type WorkerEntry, workerStatusSchema } from "../../../lib/protocol/worker/worker.ts";
import { rtcChoiceSchema } from "../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";

const argumentsSchema = z.tuple([
  z.string().min(1),
  z.coerce.number(),
  rtcChoiceSchema,
  z.stringbool(),
]);

/** Unix time with sub-millisecond precision, comparable between processes on one machine. */
function wallMs(): number {
  return performance.timeOrigin + performance.now();
}

function emit(event: string, info: Readonly<Record<string, unknown>> = {}): void {
  // A Node stream would add its overhead to the worker's measurements.
  writeSync(process.stdout.fd, `${JSON.stringify({ event, at: wallMs(), ...info })}\n`);
}

const [name, gpuMemoryMb, rtc, isDirect] = argumentsSchema.parse(Deno.args);
const invite = decodeInvite(Deno.env.get("SLEAP_RTC_INVITE") ?? "");
if (!invite.ok) throw new Error(invite.reason);
const { server, room_id: roomId, token, secret } = invite.value;
const log: Log = {
  write: (_level, message, fields = {}) => {
    const { event, ...info } = fields;
    if (typeof event === "string") emit(event, { message, ...info });
  },
};
await loadAutomerge();
using _guard = guardAgainstStrayFailures(log);
const backend = await selectBackend(rtc, log);
const meshBackend = await selectMeshBackend(rtc, backend, log);
const identity = temporaryIdentity();
const peerId = identity.peerIdOf(name);
using port = isDirect ? await DirectPort.open({ port: 0, clock: systemClock, log }) : undefined;
const statuses = new Map<string, string>();
let entries: ReadonlyMap<string, WorkerEntry> = new Map();
let peer: MeshPeer | undefined;
emit("loaded", { peer_id: peerId });

for await (const line of createInterface({ input: process.stdin })) {
  const [command, argument] = line.split(" ");
  if (command === "go") {
    peer = new MeshPeer(backend, {
      room: { server, roomId, token, secret },
      identity,
      peerId,
      incarnation: Date.now(),
      metadata: { tags: [], properties: { gpu_memory_mb: gpuMemoryMb, ...capabilityProperties() } },
      iceServers: [],
      meshBackend,
      port,
      log,
      handlers: {
        registered: () => emit("registered"),
        failed: (failure) => emit("failed", { message: failure.message }),
        clientCame: () => {},
        clientSaid: () => {},
        clientSent: () => {},
        clientLeft: () => {},
        stepped: () => {
          // The map keeps its identity until it changes, so this check is free.
          const seen = peer?.entries ?? entries;
          if (seen === entries) return;
          entries = seen;
          for (const [author, { status }] of entries) {
            if (statuses.get(author) === status) continue;
            statuses.set(author, status);
            emit("saw_status", { author, status });
          }
        },
      },
    });
  } else if (command === "status") {
    emit("set_status", { status: argument });
    peer?.tell([{ status: workerStatusSchema.parse(argument), current_job: null }]);
  } else if (command === "facts") {
    const { user, system } = process.cpuUsage();
    const { rss } = Deno.memoryUsage();
    const traffic = peer?.traffic;
    emit("facts", {
      messages: traffic?.messages ?? 0,
      bytes: traffic?.bytes ?? 0,
      heartbeats: traffic?.heartbeats ?? 0,
      heartbeat_bytes: traffic?.heartbeatBytes ?? 0,
      server_frames: traffic?.serverFrames ?? 0,
      cpu_ms: (user + system) / 1_000,
      rss_mb: rss / 1e6,
    });
  } else if (command === "leave") {
    break;
  }
}
await peer?.leave();
Deno.exit(0);
