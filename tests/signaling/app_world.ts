/** Provides the server's HTTP app on an in-memory store, for tests that need no port. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { instant } from "../../lib/base/time.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import type { Filters, WorkerList } from "../../lib/protocol/worker/query.ts";
import { createApp } from "../../signaling/app.ts";
import { AuthThrottle } from "../../signaling/guard/auth_throttle.ts";
import type { Identity } from "../../signaling/identity/identity.ts";
import { limitsWith, type SignalingLimits } from "../../signaling/guard/limits.ts";
import { Metrics } from "../../signaling/metrics/metrics.ts";
import type { AppEnv } from "../../signaling/http/request.ts";
import { ContactLog } from "../../signaling/guard/contact_log.ts";
import { MemoryStore } from "../../signaling/store/memory.ts";
import type { Store } from "../../signaling/store/store.ts";
import type { LiveRooms } from "../../signaling/socket/socket_hub.ts";
import type { Hono } from "hono";
import { METRICS_TOKEN } from "../support/server_metrics.ts";

/** Each world's start time, in Unix seconds. */
export const START_SECONDS = 1_700_000_000;
const COUNTS = {
  rooms: 1,
  registryRooms: 1,
  workers: 1,
  clients: 1,
  sockets: 3,
  bufferedBytes: 0,
  relayedLinks: 0,
  servers: 1,
};
/** The fake rooms' answer to every worker query. */
export const EMPTY_LIST: WorkerList = {
  workers: [],
  total_count: 0,
  admin_peer_id: null,
  term: 0,
  stale: false,
  stale_ms: 0,
};
const createdSchema = z.strictObject({
  room_id: roomIdSchema,
  token: z.string().regex(/^[a-z2-7]{26}$/),
  name: z.string(),
  expires_at: z.int().nullable(),
});
const errorSchema = z.strictObject({
  error: z.strictObject({ code: z.string(), message: z.string() }),
});
type Created = z.infer<typeof createdSchema>;

/** An app with an in-memory store and a fake clock. The token `id.of.NAME` authenticates NAME. */
export class AppWorld {
  readonly store: Store;
  readonly app: Hono<AppEnv>;
  readonly rooms: LiveRooms & { draining: boolean };
  readonly log: string[] = [];
  readonly removed: string[] = [];
  /** The users that the identity provider may delete. */
  readonly forgotten: string[] = [];
  readonly roomOfPeers = new Map<string, RoomId>();
  readonly asked: Filters[] = [];
  readonly dated: [string, number | null][] = [];
  readonly metrics = new Metrics();
  nowMs = START_SECONDS * 1_000;

  constructor(options: { limits?: Partial<SignalingLimits>; store?: Store } = {}) {
    const limits = limitsWith(options.limits ?? {});
    const clock = {
      now: () => instant(this.nowMs - START_SECONDS * 1_000),
      wallMs: () => this.nowMs,
    };
    this.store = options.store ?? new MemoryStore();
    this.rooms = {
      workerList: (_room, filters) => {
        this.asked.push(filters);
        return Promise.resolve(EMPTY_LIST);
      },
      roomOf: (peer) => Promise.resolve(this.roomOfPeers.get(peer)),
      removePeer: (_room, peer) => {
        this.removed.push(peer);
        return Promise.resolve(peer === "w1");
      },
      presentIn: () => Promise.resolve([]),
      isServing: true,
      removeMembers: (_room, peers) => void this.removed.push(...peers),
      removeRoom: (room) => void this.removed.push(room),
      setExpiry: (room, expiresAt) => void this.dated.push([room, expiresAt]),
      counts: () => COUNTS,
      draining: false,
    };
    const identity: Identity = {
      anonymousSignIn: () => Promise.resolve({ id_token: "id.of.ann", username: "ann" }),
      verify: (token) => {
        const subject = /^id\.of\.(\w+)$/.exec(token)?.[1];
        return Promise.resolve(
          subject === undefined
            ? { ok: false, reason: "Expected a valid id token" }
            : { ok: true, subject, username: subject },
        );
      },
      keep: () => Promise.resolve(),
      forget: (username) => Promise.resolve(void this.forgotten.push(username)),
      close: () => Promise.resolve(),
    };
    this.app = createApp({
      rooms: this.rooms,
      store: this.store,
      contacts: new ContactLog({ store: this.store, clock, log: SILENT_LOG }),
      identity,
      clock,
      randomBytes,
      log: { write: (_level, message, fields) => this.log.push(message, JSON.stringify(fields)) },
      limits,
      authThrottle: new AuthThrottle(limits),
      meter: this.metrics,
      metrics: this.metrics,
      metricsToken: METRICS_TOKEN,
    });
  }

  /** Posts `body`: a string unchanged, and anything else as JSON. */
  async post(
    path: string,
    body: unknown,
    bearer?: string,
    address = "192.0.2.1",
  ): Promise<Response> {
    const headers = new Headers({ "content-type": "application/json" });
    if (bearer !== undefined) headers.set("authorization", `Bearer ${bearer}`);
    const text = typeof body === "string" ? body : JSON.stringify(body);
    return await this.app.request(path, { method: "POST", headers, body: text }, {
      address,
      program: "test",
    });
  }

  /** Sends a GET request as a program would. */
  async get(path: string, bearer?: string): Promise<Response> {
    const headers = new Headers();
    if (bearer !== undefined) headers.set("authorization", `Bearer ${bearer}`);
    return await this.app.request(path, { headers }, {
      address: "192.0.2.1",
      program: "test",
    });
  }

  /** Sends a GET request with a browser's Accept header. */
  async look(
    path: string,
    accept = "text/html,application/xhtml+xml,*/*;q=0.8",
  ): Promise<Response> {
    const caller = { address: "192.0.2.1", program: "test" };
    return await this.app.request(path, { headers: { accept } }, caller);
  }

  /** Creates a room that Ann owns. */
  async createRoom(body: unknown = {}): Promise<Created> {
    const response = await this.post("/create-room", body, "id.of.ann");
    assert.equal(response.status, 200);
    return createdSchema.parse(await response.json());
  }
}

/** Returns a refusal's status and error code. */
export async function refusalOf(response: Response): Promise<[number, string]> {
  const { error } = errorSchema.parse(await response.json());
  return [response.status, error.code];
}
