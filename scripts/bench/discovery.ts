/** Measures discovery latency over each path: relay, link, replica and HTTP. */

import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { fetchWorkers } from "../../lib/remote/room/room_api.ts";
import { RoomWatch } from "../../lib/remote/room/room_watch.ts";
import { Session } from "../../lib/remote/room/session.ts";
import { WorkerClient } from "../../lib/remote/room/worker_client.ts";
import type { Lab } from "../../lib/demo/lab/lab.ts";
import { selectBackend } from "../../lib/net/link/webrtc/backend.ts";
import { rtcChoiceSchema } from "../../lib/settings/config.ts";
import { median, p95, p99, rounded } from "../../tests/support/statistics.ts";
import { Stage } from "../../tests/suites/system/harness/stage.ts";
import type { Bench, Measurement } from "./bench.ts";

const MESH_MS_MAX = 60_000;
/** Without this pause, the time on a link would be that of the rate limit in `link_pacing.ts`. */
const LINK_PAUSE_MS = 250;
const viaSchema = z.enum(["relay", "link", "replica", "http"]);
type Via = z.infer<typeof viaSchema>;

/** Sends sequential queries in a settled room, after a warm-up that is not counted. */
export const bench: Bench = {
  summary: "Time from a query to the list of workers",
  rounds: 300,
  options: {
    via: { value: "WAY", summary: "relay, link, replica or http (all if left out)" },
    workers: { value: "N", summary: "Workers in the room (3 if left out)" },
    rtc: { value: "BACKEND", summary: "native or werift (native where it loads)" },
  },
  async *run({ rounds, options }) {
    const ways = options.has("via") ? [viaSchema.parse(options.get("via"))] : viaSchema.options;
    const count = z.coerce.number().int().min(1).max(10).parse(options.get("workers") ?? "3");
    const rtc = rtcChoiceSchema.parse(options.get("rtc") ?? "auto");
    await using stage = await Stage.open({ rtc });
    const { lab } = stage;
    const workers = await lab.addWorkers(
      Array.from(
        { length: count },
        (_, index) => ({ name: `w${index}`, gpuMemoryMb: 8_000 + index }),
      ),
    );
    await lab.meshed(workers, MESH_MS_MAX);
    yield* measure(lab, ways, { rounds, rtc });
  },
};

async function* measure(
  lab: Lab,
  ways: readonly Via[],
  { rounds, rtc }: { rounds: number; rtc: z.infer<typeof rtcChoiceSchema> },
): AsyncGenerator<Measurement> {
  const { room, identity } = lab;
  const signal = new AbortController().signal;
  const session = await Session.open({
    room,
    identity,
    log: SILENT_LOG,
    signal,
    needsServer: true,
  });
  // A worker allows one link per client, so the watch needs a session of its own.
  const watcher = await Session.open({ room, identity, log: SILENT_LOG, signal });
  const backend = await selectBackend(rtc, SILENT_LOG);
  const lost = Promise.withResolvers<void>();
  let link: WorkerClient | undefined;
  let watch: RoomWatch | undefined;
  try {
    const admin = (await session.discover({})).list.admin_peer_id;
    if (admin === null) throw new Error("Expected an admin to ask, got none");
    const handlers = { lost: () => lost.resolve() };
    const options = { room, identity, iceServers: [], log: SILENT_LOG, signal };
    const open = link = await WorkerClient.open(admin, { backend, session, options }, handlers);
    const watching = Promise.withResolvers<void>();
    const watched = watch = new RoomWatch(watcher, backend, {
      ...options,
      hear: ({ type }) => type === "watching" && watching.resolve(),
    });
    await Promise.race([watching.promise, watched.over]);
    const ask: Record<Via, () => Promise<unknown>> = {
      relay: async () => {
        const { via } = await session.discover({});
        if (via !== "admin") throw new Error(`Expected the admin to answer, got the ${via}`);
      },
      link: () => open.discover({}),
      replica: () => {
        const { stale, total_count } = watched.list({});
        if (stale || total_count === 0) {
          throw new Error("Expected a fresh replica, got a stale one");
        }
        return Promise.resolve();
      },
      http: () => fetchWorkers(room, {}),
    };
    for (const via of ways) {
      const times: number[] = [];
      const warmUp = Math.ceil(rounds / 10);
      for (let round = -warmUp; round < rounds; round++) {
        if (via === "link") await delay(LINK_PAUSE_MS);
        const startedAt = performance.now();
        await ask[via]();
        if (round >= 0) times.push(performance.now() - startedAt);
      }
      const p50_ms = rounded(median(times));
      yield { via, p50_ms, p95_ms: rounded(p95(times)), p99_ms: rounded(p99(times)), rounds };
    }
  } finally {
    await watch?.close();
    if (link !== undefined) {
      link.close("The bench is done");
      await lost.promise;
    }
    await watcher.close();
    await session.close();
    await backend.dispose();
  }
}
