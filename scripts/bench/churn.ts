/**
 * Measures whether the room state grows with age, over a simulated year that replaces a worker
 * every hour.
 */

import { z } from "zod";
import { WORKERS_MAX } from "../../lib/base/limits.ts";
import { automergeReady } from "../../tests/suites/sim/base/automerge.ts";
import { Churn, type ChurnHour } from "../../tests/suites/sim/story/churn.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import type { Bench } from "./bench.ts";

/** Each round is one month of the same room. Times are simulated. */
export const bench: Bench = {
  summary: "A simulated year of hourly comings and goings: history, memory and time to join",
  rounds: 12,
  options: {
    workers: { value: "N", summary: "Workers in the room at once (4 if left out)" },
    hours: { value: "N", summary: "Hours in a round (730, a month, if left out)" },
  },
  async *run({ rounds, options }) {
    const workers = z.coerce.number().int().min(3).max(WORKERS_MAX).parse(
      options.get("workers") ?? "4",
    );
    const length = z.coerce.number().int().min(1).max(8_760).parse(options.get("hours") ?? "730");
    const wasm = await loadAutomergeMemory();
    using churn = new Churn(workers);
    const all: ChurnHour[] = [];
    for (let round = 1; round <= rounds; round++) {
      const usages: Deno.MemoryUsage[] = [];
      const hours = Array.from({ length }, () => {
        usages.push(Deno.memoryUsage());
        return churn.hour();
      });
      all.push(...hours);
      yield { round, ...figuresOf(hours), ...memoryOf(usages, wasm) };
    }
    churn.settle();
    yield { workers, hours: all.length, changes_written: churn.written, ...figuresOf(all) };
  },
};

/** Loads Automerge and returns its memory, which neither Automerge nor `Deno.memoryUsage` reports. */
async function loadAutomergeMemory(): Promise<WebAssembly.Memory> {
  const { instantiate } = WebAssembly;
  let memory: WebAssembly.ExportValue | undefined;
  Reflect.set(
    WebAssembly,
    "instantiate",
    async (bytes: BufferSource, imports: WebAssembly.Imports) => {
      const loaded = await instantiate(bytes, imports);
      memory = loaded.instance.exports["memory"];
      return loaded;
    },
  );
  await automergeReady().finally(() => WebAssembly.instantiate = instantiate);
  if (memory instanceof WebAssembly.Memory) return memory;
  throw new Error("Automerge was loaded before, so its memory cannot be measured");
}

/** Returns the memory of the whole simulated room. The lowest samples have the least garbage. */
function memoryOf(usages: readonly Deno.MemoryUsage[], wasm: WebAssembly.Memory) {
  const leastMb = (name: keyof Deno.MemoryUsage) =>
    rounded(Math.min(...usages.map((usage) => usage[name])) / 1e6);
  return {
    heap_mb: leastMb("heapUsed"),
    wasm_mb: rounded(wasm.buffer.byteLength / 1e6),
    rss_mb: leastMb("rss"),
  };
}

function figuresOf(hours: readonly ChurnHour[]) {
  const most = (name: keyof ChurnHour) => hours.reduce((max, hour) => Math.max(max, hour[name]), 0);
  return {
    join_p50_ms: rounded(median(hours.map(({ joinMs }) => joinMs))),
    join_max_ms: rounded(most("joinMs")),
    changes_fetched_max: most("fetched"),
    changes_held_max: most("held"),
  };
}
