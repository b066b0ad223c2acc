/** Tests `doctor` against a real server, with workers that are reachable by different paths. */

import { deepEqual, match, ok } from "node:assert/strict";
import { isRoomId } from "../../lib/base/id.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { diagnose } from "../../lib/doctor/diagnosis.ts";
import type { Finding, Part } from "../../lib/doctor/finding.ts";
import { DirectPort } from "../../lib/net/paths/direct_port.ts";
import { sendToPeer } from "../../lib/net/room/link_sending.ts";
import { systemClock } from "../../lib/os/clock.ts";
import type { RoomAccess } from "../../lib/settings/config.ts";
import { temporaryIdentity } from "../../lib/settings/credentials.ts";
import { Process } from "../net/room/worker_process.ts";
import { enter, PeerKey } from "../signaling/lab_peer.ts";
import { automergeReady } from "../suites/sim/base/automerge.ts";
import { until, withFolder } from "../support/condition.ts";
import { SignalingLab } from "../support/signaling_lab.ts";
import { InProcessWorker } from "../remote/run/job_lab.ts";
import { OfferingBackend } from "../remote/room/memory_room.ts";

await automergeReady();

interface Look {
  readonly worker?: string;
  /** The timeout for opening each path. */
  readonly openMs?: number;
  /** Stop after this check. By default, all checks run. */
  readonly last?: Part;
}

async function diagnosed(room: RoomAccess, { worker, last, ...more }: Look = {}) {
  const { signal } = new AbortController();
  const here = { room, identity: temporaryIdentity(), iceServers: [], log: SILENT_LOG, signal };
  const options = { ...here, rtc: "werift", sendingMs: 0, ...more } as const;
  const findings: Finding[] = [];
  for await (const finding of diagnose(options, worker)) {
    findings.push(finding);
    if (finding.part === last) break;
  }
  return findings;
}

/** Runs `body` with a worker whose WebRTC never answers. It has no direct port unless given one. */
async function withWorker(
  room: RoomAccess,
  body: (worker: Process) => Promise<void>,
  more: ConstructorParameters<typeof Process>[5] = {},
): Promise<void> {
  const worker = new Process(room, new OfferingBackend(), temporaryIdentity(), "gpu", 1, more);
  try {
    await until("the worker", () => worker.isRegistered);
    await body(worker);
  } finally {
    await worker.peer.leave();
  }
}

const parts = (findings: readonly Finding[]) =>
  findings.map(({ result, part }) => `${result} ${part}`);

Deno.test("doctor: an invite with the wrong token", () =>
  SignalingLab.with(async ({ room }) => {
    const findings = await diagnosed({ ...room, token: "a".repeat(26) });
    deepEqual(parts(findings), ["ok server", "error room"]);
    match(findings[1]?.message ?? "", /does not exist, has expired, or has a different token/);
  }));

Deno.test("doctor: a room without workers", () =>
  SignalingLab.with(async ({ room }) => {
    const findings = await diagnosed(room);
    deepEqual(parts(findings), ["ok server", "ok room", "warning udp", "error workers"]);
  }));

Deno.test("doctor: a server whose WebSocket is blocked", async () => {
  const health = { status: "ok", version: "0.1.0", timestamp: new Date().toISOString() };
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    (asked) =>
      asked.url.endsWith("/health") ? Response.json(health) : new Response("No", { status: 403 }),
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  const roomId = "aaaaaaaaaaaa";
  if (!isRoomId(roomId)) throw new Error(`Invalid room ID: ${roomId}`);
  const findings = await diagnosed({ server: url, roomId, token: "a".repeat(26), secret: "s" });
  deepEqual(parts(findings), ["ok server", "error server"]);
  match(findings[1]?.message ?? "", /responds, but the WebSocket connection failed/);
});

Deno.test("doctor: a worker reachable only by relay, and an unknown worker", () =>
  SignalingLab.with(({ room }) =>
    withWorker(room, async () => {
      const findings = await diagnosed(room, { worker: "gpu" });
      const all = ["ok worker", "ok relay", "warning direct", "warning webrtc", "error disk"];
      deepEqual(parts(findings).slice(3), all);
      match(findings[4]?.message ?? "", /through the server, round trip .*, .* [kM]?B\/s$/);
      ok(Number(findings[4]?.figures?.["mb_per_s"]) > 0);
      match(findings[5]?.message ?? "", /gpu has no open port for direct transfers/);
      const other = await diagnosed(room, { worker: "tub" });
      deepEqual(parts(other).slice(3), ["error workers"]);
      match(other[3]?.message ?? "", /`tub` not found\. Workers in this room: gpu/);
    }, {
      disksAsked: (link) =>
        sendToPeer(link, { type: "disk_report", free_bytes: 0, keepable_bytes: 0, mounts: [] }),
    })
  ));

Deno.test("doctor: a direct port that is unreachable or rejects the ticket", () =>
  SignalingLab.with(async ({ room }) => {
    using port = await DirectPort.open({ port: 0, clock: systemClock, log: SILENT_LOG });
    const invitation = port.invitation.bind(port);
    // Advertise a ticket that the port does not accept.
    port.invitation = (linkId) => ({ ...invitation(linkId), ticket: "a".repeat(32) });
    await withWorker(room, async () => {
      const look = { worker: "gpu", last: "direct", openMs: 2_000 } as const;
      const strange = (await diagnosed(room, look)).at(-1);
      match(strange?.message ?? "", /Port \d+ on gpu is open, but the connection failed/);
      port.invitation = (linkId) => ({ ...invitation(linkId), addresses: ["255.255.255.255"] });
      const away = (await diagnosed(room, look)).at(-1);
      match(away?.message ?? "", /Cannot reach port \d+ on gpu \(255\.255\.255\.255\)/);
    }, { port });
  }));

/** Runs `body` with a server whose only relay slot is taken by two other peers. */
async function withoutRelay(body: (signaling: SignalingLab) => Promise<void>): Promise<void> {
  await SignalingLab.with(async (signaling) => {
    const { server, roomId: room_id, token } = signaling.room;
    const ada = new PeerKey("ada");
    const bob = new PeerKey("bob");
    const { socket: asker } = await enter(server, ada, { room_id, token }, { role: "client" });
    const { socket: target } = await enter(server, bob, { room_id, token }, { role: "client" });
    asker.say({ type: "relay_link", link_id: "ada.bob.1", target_peer_id: bob.peerId });
    await asker.next("link_relayed");
    await body(signaling);
    await Promise.all([asker.close(), target.close()]);
  }, { limits: { relaysMax: 1 } });
}

Deno.test("doctor: an unreachable worker", () =>
  withoutRelay(({ room }) =>
    withWorker(room, async () => {
      const findings = await diagnosed(room, { openMs: 500 });
      deepEqual(parts(findings).slice(4), ["error worker"]);
      match(findings[4]?.message ?? "", /Cannot reach gpu, directly or through the server/);
    })
  ));

Deno.test({
  name: "doctor: a full relay, and a worker that is reachable without it",
  ignore: Deno.build.os === "windows",
  // werift's timers and DNS lookups outlive its links by up to a second.
  sanitizeOps: false,
  sanitizeResources: false,
  fn: () =>
    withoutRelay((signaling) =>
      withFolder(async (folder) => {
        const worker = await InProcessWorker.start(folder, "exit 1", signaling);
        const findings = await diagnosed(signaling.room, { last: "relay" });
        deepEqual(parts(findings).slice(4), ["warning relay"]);
        match(findings[4]?.message ?? "", /The connection through the server failed/);
        await worker.stop();
      })
    ),
});
