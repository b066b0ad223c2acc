/**
 * Serves the HTTP calls of the Python original. Each handler runs before the ordinary route of its
 * path, and passes on every request that is not about a legacy room.
 */

import type { Context, Hono } from "hono";
import { z } from "zod";
import { msBetween, SECOND_MS } from "../../lib/base/time.ts";
import { decodeJson } from "../../lib/protocol/decoding/decode.ts";
import { peerIdSchema, roomIdSchema } from "../../lib/protocol/name/name.ts";
import {
  isLegacyRoom,
  LEGACY_ROOM_PREFIX,
  OLD_WORKER_TAG,
} from "../../lib/protocol/signal/legacy_room.ts";
import { matches } from "../../lib/protocol/worker/match.ts";
import { workerListSchema } from "../../lib/protocol/worker/query.ts";
import { gpuMemoryMb, type WorkerView } from "../../lib/protocol/worker/worker.ts";
import { orServerBusy } from "../guard/authority.ts";
import { HttpRefusal } from "../guard/http_refusal.ts";
import type { AppPorts, LegacyRoutes } from "../http/app_ports.ts";
import { type AppEnv, decodeBody, decodeQuery, requestCredentials } from "../http/request.ts";
import { deletePeerSchema, discoverQuerySchema, discoverSchema } from "../http/request_body.ts";
import { removeStoredRoom } from "../http/room_routes.ts";
import { newRoomId } from "../identity/credential.ts";
import { reportedStatus } from "../rooms/match.ts";
import { CLOSE_CODE } from "../rooms/room_event.ts";
import type { LegacyPeer, LegacyPeers } from "./peers.ts";

const byRoomSchema = z.strictObject({ room_id: roomIdSchema.refine(isLegacyRoom) });
const byPeerSchema = z.strictObject({ peer_id: peerIdSchema });

/** The HTTP side of a server that has legacy rooms. */
export function legacyRoutes(peers: LegacyPeers): LegacyRoutes {
  return {
    newRoomId: (randomBytes) => roomIdSchema.parse(LEGACY_ROOM_PREFIX + newRoomId(randomBytes)),
    addTo(app, ports) {
      addExtension(app, ports);
      addDeletion(app, ports, peers);
      addDiscovery(app, ports, peers);
    },
  };
}

/** The body of a request without credentials, if it fits `schema`. */
async function anonymousBody<T>(c: Context<AppEnv>, schema: z.ZodType<T>): Promise<T | undefined> {
  if (c.req.header("authorization") !== undefined) return undefined;
  const body = decodeJson(await c.req.text(), schema);
  return body.ok ? body.value : undefined;
}

function addExtension(app: Hono<AppEnv>, { store, rooms, clock, limits }: AppPorts): void {
  app.post("/extend-room", async (c, next) => {
    const { room_id } = await anonymousBody(c, byRoomSchema) ?? {};
    if (room_id === undefined) return await next();
    const now = Math.floor(clock.wallMs() / SECOND_MS);
    const ttl_seconds = limits.roomTtlSeconds;
    const renewal = { expires_at: now + ttl_seconds, ttl_seconds };
    const room = await orServerBusy(store.extendRoom(room_id, renewal, now));
    if (room === undefined) {
      throw new HttpRefusal(403, "ROOM_REFUSED", "The room does not exist or has expired");
    }
    rooms.setExpiry(room_id, room.expires_at);
    return c.json({ room_id, expires_at: room.expires_at });
  });
}

function addDeletion(app: Hono<AppEnv>, ports: AppPorts, peers: LegacyPeers): void {
  const { store, clock } = ports;
  app.on("POST", ["/delete-peer", "/delete-peers-and-room"], async (c, next) => {
    const { peer_id } = await anonymousBody(c, byPeerSchema) ?? {};
    if (peer_id === undefined) return await next();
    const [peer, ...namesakes] = peers.peersAt(peer_id, c.env.address);
    if (namesakes.length > 0) {
      const text = `Peer ${peer_id} is in several rooms; send room_id and token too`;
      throw new HttpRefusal(400, "BAD_REQUEST", text);
    }
    if (peer === undefined) {
      if (!peers.hasDeparted(peer_id, c.env.address)) return await next();
      return c.json({ status: `Peer ${peer_id} has already left` });
    }
    // The tracking client, which has no role, asks to delete the whole room each time it exits.
    if (c.req.path === "/delete-peer" || peer.role === "peer") return c.json(removePeer(peer));
    const { room_id } = peer;
    const room = await orServerBusy(
      store.findRoom(room_id, Math.floor(clock.wallMs() / SECOND_MS)),
    );
    if (room === undefined) return c.json(removePeer(peer));
    await removeStoredRoom(room, ports);
    return c.json({ status: `Room ${room_id} and its peers were removed` });
  });

  // Lets the ordinary route check the owner's credentials. It returns 404 for a legacy peer.
  app.post("/delete-peer", async (c, next) => {
    await next();
    if (c.res.status !== 404) return;
    const { room_id, peer_id } = await decodeBody(c, deletePeerSchema);
    const peer = room_id && peers.peersIn(room_id).find((peer) => peer.peer_id === peer_id);
    if (peer !== undefined) c.res = c.json(removePeer(peer), 200);
  });
}

function removePeer({ socket, peer_id }: LegacyPeer): { status: string } {
  socket.end(CLOSE_CODE.removed, "The peer was removed from the room");
  return { status: `Peer ${peer_id} was removed` };
}

/** Adds old workers to the list. Ordinary clients sign their requests, and could not dial them. */
function addDiscovery(app: Hono<AppEnv>, { clock }: AppPorts, peers: LegacyPeers): void {
  app.on(["GET", "POST"], "/discover-workers", async (c, next) => {
    await next();
    if (!c.res.ok || (await requestCredentials(c, undefined)).signedRequest !== undefined) return;
    const { room_id, ...asked } = c.req.method === "POST"
      ? await decodeBody(c, discoverSchema)
      : decodeQuery(c, discoverQuerySchema);
    const old = peers.peersIn(room_id)
      .filter(({ role, bridgeFor }) => role === "worker" && bridgeFor === undefined)
      .map((peer) => workerView(peer, msBetween(peer.socket.heardAt, clock.now())));
    if (old.length === 0) return;
    const list = workerListSchema.loose().parse(await c.res.json());
    const filters = "filters" in asked ? asked.filters : asked;
    const workers = [...list.workers, ...old.filter((worker) => matches(worker, filters))]
      .sort((one, other) => gpuMemoryMb(other.metadata) - gpuMemoryMb(one.metadata));
    c.res = c.json({ ...list, workers, total_count: list.total_count + old.length });
  });
}

function workerView({ peer_id, metadata }: LegacyPeer, silentMs: number): WorkerView {
  return {
    peer_id,
    incarnation: 0,
    status: reportedStatus({ peer_id, role: "worker", metadata }),
    current_job: null,
    metadata: { ...metadata, tags: [...new Set([OLD_WORKER_TAG, ...metadata.tags])] },
    is_admin: false,
    alive: true,
    last_heard_ms: silentMs,
  };
}
