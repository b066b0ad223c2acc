/**
 * Measures a cluster too large for a test machine's sockets. All servers' real sessions run in this
 * process against a real Redis, with simulated sockets and clocks. Each worker of a room is on a
 * different server, which is the worst case.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { DAY_MS, instant } from "../../lib/base/time.ts";
import { peerIdSchema, roomIdSchema } from "../../lib/protocol/name/name.ts";
import { ClusterSession } from "../../signaling/cluster/cluster_session.ts";
import { SIGNALING_LIMITS } from "../../signaling/guard/limits.ts";
import { SILENT_METER } from "../../signaling/metrics/metric_event.ts";
import type { Admitted } from "../../signaling/ownership/body.ts";
import { RedisStore } from "../../signaling/store/redis.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { Chatter } from "../../tests/suites/system/harness/chatter.ts";
import { ClusterLab } from "../../tests/suites/system/harness/cluster_lab.ts";
import { waitFor } from "../../tests/suites/system/harness/condition.ts";
import { RedisLab } from "../../tests/suites/system/harness/redis_lab.ts";
import type { Bench, Measurement } from "./bench.ts";
import { processorMs } from "./lab/processor_time.ts";

const WORKERS = 4;
/** Uses 8,000 of a server's 10,000 sockets. */
const ROOMS_PER_SERVER = 2_000;
const KEY = "A".repeat(43);

/** Stores the rooms, fills them, has every worker answer one ping, and then removes one server. */
export const bench: Bench = {
  summary: "What a socket costs a real server, and what very many rooms cost Redis",
  rounds: 1,
  options: { rooms: { value: "N", summary: "Rooms of four workers (100000 if left out)" } },
  async *run({ rounds, options }) {
    const wanted = z.coerce.number().min(WORKERS * ROOMS_PER_SERVER).parse(
      options.get("rooms") ?? 100_000,
    );
    for (let round = 0; round < rounds; round++) {
      yield await realSockets();
      yield* phases(Math.ceil(wanted / ROOMS_PER_SERVER));
    }
  },
};

/**
 * Measures what the simulation omits: one real server, with nearly the socket limit of one address.
 */
async function realSockets(): Promise<Measurement> {
  await using lab = await ClusterLab.start();
  const read = async () => ({
    cpuMs: processorMs(lab.servers[0]?.pid ?? 0),
    bytes: await lab.metric(0, "process_resident_memory_bytes"),
  });
  const empty = await read();
  await using chatter = await Chatter.join({
    rooms: 180,
    workers: 10,
    serverOf: () => lab.urls[0] ?? "",
  });
  const joined = await read();
  await sleep(SIGNALING_LIMITS.pingIntervalMs);
  const rested = await read();
  const sockets = chatter.talkers.length;
  return {
    phase: "one real server",
    sockets,
    empty_mb: Math.round(empty.bytes / 1e6),
    kb_a_socket: Math.round((joined.bytes - empty.bytes) / sockets / 1e3),
    cpu_ms_a_join: rounded((joined.cpuMs - empty.cpuMs) / sockets),
    rest_cpu_percent: rounded(
      (rested.cpuMs - joined.cpuMs) / SIGNALING_LIMITS.pingIntervalMs * 100,
    ),
  };
}

async function* phases(servers: number): AsyncIterable<Measurement> {
  await using redis = await RedisLab.start();
  await redis.skipFirstWait();
  await using open = new AsyncDisposableStack();
  const store = open.adopt(await RedisStore.open(redis.url, SILENT_LOG), (store) => store.close());
  const seen = { seated: 0, pinged: 0, closed: 0 };
  let now = 0;
  const sessions = Array.from({ length: servers }, (_, index) => {
    const session: ClusterSession = new ClusterSession({
      id: String(index).padStart(12, "0"),
      url: redis.url,
      address: "10.0.0.1:40000",
      leaseMs: DAY_MS,
      limits: SIGNALING_LIMITS,
      clock: { now: () => instant(now), wallMs: Date.now },
      meter: SILENT_METER,
      keepsRegistry: () => true,
      openRelay: () => undefined,
      perform: (effect) => {
        if (effect.kind === "seated") seen.seated++;
        if (effect.kind !== "output") return;
        if (effect.output.kind === "close") seen.closed++;
        else if (effect.output.type === "ping") {
          seen.pinged++;
          session.step({ kind: "received", socket: effect.socket, message: { type: "pong" } });
        }
      },
    });
    return open.adopt(session, () => session.leave());
  });
  for (const session of sessions) await session.join();

  /** Runs `each` for every server in turn, with the numbers of the rooms that it owns. */
  const phase = async (
    name: string,
    each: (server: number, rooms: number[]) => Promise<unknown>,
  ) => {
    await redis.ask("CONFIG", "RESETSTAT");
    const before = processorMs(redis.pid);
    for (const server of sessions.keys()) {
      await each(
        server,
        Array.from({ length: ROOMS_PER_SERVER }, (_, at) => at * servers + server),
      );
    }
    const info = String(await redis.ask("INFO"));
    const mb = (field: string) => Number(new RegExp(`${field}:(\\d+)`).exec(info)?.[1]) / 1e6;
    return {
      phase: name,
      servers,
      rooms: servers * ROOMS_PER_SERVER,
      redis_cpu_ms: processorMs(redis.pid) - before,
      redis_traffic_mb: rounded(mb("total_net_input_bytes") + mb("total_net_output_bytes")),
      redis_memory_mb: rounded(mb("used_memory")),
      ...seen,
    };
  };
  const grown = async (name: keyof typeof seen, by: number, cause: () => unknown) => {
    const goal = seen[name] + by;
    await cause();
    await waitFor(`${goal} ${name}`, () => seen[name] >= goal);
  };

  yield await phase("store", (_, rooms) =>
    Promise.all(rooms.map((number) => {
      const owner = `anonymous-${String(number).padStart(16, "0")}`;
      const { room } = admitted(number, 0);
      return store.createRoom({ ...room, owner, token_key: KEY, created_at: 0, members: "" }, 0);
    })));
  yield await phase("join", async (server, rooms) => {
    for (let worker = 0; worker < WORKERS; worker++) {
      const session = sessions[(server + worker) % servers];
      await grown(
        "seated",
        rooms.length,
        () => rooms.map((room) => session?.step(admitted(room, worker))),
      );
    }
  });
  now += SIGNALING_LIMITS.pingIntervalMs;
  yield await phase(
    "20 s at rest",
    (server, rooms) =>
      grown("pinged", WORKERS * rooms.length, () => sessions[server]?.step({ kind: "tick" })),
  );
  yield await phase("a server is lost", async (server, rooms) => {
    // The server's own sockets close, and so do its rooms' sockets on other servers.
    if (server === 0) {
      await grown("closed", (2 * WORKERS - 1) * rooms.length, () => sessions[0]?.leave());
    }
  });
}

function admitted(number: number, worker: number): Admitted {
  const room_id = roomIdSchema.parse(String(number).padStart(12, "0"));
  return {
    kind: "admitted",
    socket: number * WORKERS + worker,
    address: "192.0.2.1",
    connectedAt: 1_800_000_000,
    room: { room_id, name: room_id, expires_at: null, max_workers: 10 },
    registration: {
      type: "register",
      room_id,
      peer_id: peerIdSchema.parse(`worker-${worker}-abcdefghij`),
      role: "worker",
      incarnation: 1_800_000_000_000,
      protocol: 1,
      public_key: KEY,
      signature: KEY + KEY,
      member_key: KEY,
      member_signature: KEY + KEY,
      metadata: { tags: [], properties: { gpu_memory_mb: 24_000 } },
    },
  };
}
