/** Measures a signaling server process under load. */

import { join } from "node:path";
import { z } from "zod";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { V8_FLAGS } from "../../lib/base/v8_flags.ts";
import { CHURN_PERCENT, runLoad } from "../../lib/load/server_load.ts";
import { Program } from "../../lib/demo/lab/program.ts";
import { rounded } from "../../tests/support/statistics.ts";
import type { Bench } from "./bench.ts";
import { processorMs } from "./lab/processor_time.ts";
import { METRICS_TOKEN } from "../../tests/support/server_metrics.ts";

const START_MS_MAX = 60_000;

/**
 * Starts a server on a free loopback port for each round, and applies the load of `bench-server`.
 * Linux only.
 */
export const bench: Bench = {
  summary: "Join and relay latency and memory of a server under load",
  rounds: 1,
  options: {
    rooms: { value: "N", summary: "Rooms (100 if left out)" },
    workers: { value: "N", summary: "Workers in each (10 if left out)" },
    seconds: { value: "S", summary: "How long they talk (30 if left out)" },
    rate: { value: "N", summary: "Messages per second in total (default: one per worker)" },
  },
  async *run({ rounds, options }) {
    const rooms = countOf(options.get("rooms") ?? "100", 1_000);
    const workers = countOf(options.get("workers") ?? "10", 10);
    const seconds = countOf(options.get("seconds") ?? "30", 3_600);
    const rate = countOf(options.get("rate") ?? String(rooms * workers), 1_000_000);
    for (let round = 0; round < rounds; round++) {
      const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
      const server = new Program({
        script: join("scripts", "bench", "lab", "load_server.ts"),
        args: [folder, String(rooms * workers)],
        env: { DENO_V8_FLAGS: V8_FLAGS },
        cwd: folder,
      });
      try {
        const ready = await server.line(({ event }) => event === "ready", "ready", START_MS_MAX);
        const cores = { server_cores: 0, generator_cores: 0 };
        const onExchange = () => {
          const ofServer = coreMeter(server.pid);
          const ofGenerator = coreMeter(Deno.pid);
          return {
            [Symbol.dispose]: () => {
              cores.server_cores = ofServer();
              cores.generator_cores = ofGenerator();
            },
          };
        };
        const load = {
          server: String(ready["url"]),
          metricsToken: METRICS_TOKEN,
          rooms,
          workers,
          seconds,
          churnPercent: CHURN_PERCENT,
          messagesPerSecond: rate,
          onExchange,
          onMemory: () => {},
          signal: new AbortController().signal,
          log: SILENT_LOG,
        };
        const { numbers, errorCounts } = await runLoad(load);
        yield { rooms, workers, seconds, rate, ...numbers, ...errorCounts, ...cores };
      } finally {
        await server.end();
        await Deno.remove(folder, { recursive: true });
      }
    }
  },
};

/** Returns a function that gives the cores that a process has used since this call, on average. */
function coreMeter(pid: number): () => number {
  const startedAt = performance.now();
  const beforeMs = processorMs(pid);
  return () => rounded((processorMs(pid) - beforeMs) / (performance.now() - startedAt));
}

function countOf(text: string, max: number): number {
  return z.coerce.number().int().min(1).max(max).parse(text);
}
