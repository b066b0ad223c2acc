/** Measures the time and traffic needed to form a full mesh. */

import { median, p99, rounded } from "../../tests/support/statistics.ts";
import type { Bench } from "./bench.ts";
import { MESH_OPTIONS, MeshLab, meshOptions, totalsOf } from "./lab/mesh_lab.ts";

/** Starts all processes, tells them to join at once, and times them until the mesh is complete. */
export const bench: Bench = {
  summary: "Time until every worker is linked to every other",
  rounds: 10,
  options: MESH_OPTIONS,
  async *run({ rounds, options }) {
    const wanted = meshOptions(options);
    const workers = wanted.count;
    const links = workers * (workers - 1) / 2;
    const all: { ms: number; cpu_ms: number; messages: number; bytes: number }[] = [];
    for (let round = 1; round <= rounds; round++) {
      await using lab = await MeshLab.open(wanted);
      const before = totalsOf(await lab.facts());
      const ms = await lab.form();
      const { messages, bytes, cpuMs } = totalsOf(await lab.facts());
      const measured = { ms: rounded(ms), cpu_ms: rounded(cpuMs - before.cpuMs), messages, bytes };
      all.push(measured);
      yield { round, workers, links, ...measured };
    }
    yield {
      workers,
      links,
      p50_ms: rounded(median(all.map(({ ms }) => ms))),
      p99_ms: rounded(p99(all.map(({ ms }) => ms))),
      max_ms: rounded(Math.max(...all.map(({ ms }) => ms))),
      // Summed over all workers.
      cpu_ms: rounded(median(all.map(({ cpu_ms }) => cpu_ms))),
      messages: Math.round(median(all.map(({ messages }) => messages))),
      bytes: Math.round(median(all.map(({ bytes }) => bytes))),
      rounds,
    };
  },
};
