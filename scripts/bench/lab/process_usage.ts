/** Reads the resources that a long-lived program holds. Linux only. */

import { readdirSync } from "node:fs";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { HANG_MS } from "../../../tests/suites/system/harness/condition.ts";
import { rounded } from "../../../tests/support/statistics.ts";
import type { Measurement } from "../bench.ts";

/** The program must have loaded `memory_probe.ts`. */
export async function heldResources(program: Program): Promise<Measurement> {
  const from = program.lines.length;
  program.signal("SIGUSR2");
  const memory = await program.line(({ event }) => event === "memory", "memory", HANG_MS, from);
  return {
    heap_mb: rounded(Number(memory["heapUsed"]) / 1e6),
    rss_mb: rounded(Number(memory["rss"]) / 1e6),
    descriptors: readdirSync(`/proc/${program.pid}/fd`).length,
    threads: readdirSync(`/proc/${program.pid}/task`).length,
  };
}
