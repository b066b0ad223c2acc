/** Measures the time and traffic needed to form a full mesh. */

import { setTimeout } from "node:timers/promises";
import { z } from "zod";
import { Netlab } from "../../tests/suites/system/harness/network/netlab.ts";
import { median, p99, rounded } from "../../tests/support/statistics.ts";
import type { Bench, Measurement } from "./bench.ts";
import { MESH_OPTIONS, MeshLab, meshOptions, totalsOf } from "./lab/mesh_lab.ts";

/** Twice the silence after which a worker is declared dead. */
const WATCH_MS = 10_000;

/** Starts all processes, tells them to join at once, and times them until the mesh is complete. */
export const bench: Bench = {
  summary: "Time until every worker is linked to every other",
  rounds: 10,
  options: {
    ...MESH_OPTIONS,
    addresses: {
      value: "N",
      summary: "Give each worker N addresses, of which one works; needs root",
    },
  },
  async *run({ rounds, options }) {
    const wanted = meshOptions(options);
    const workers = wanted.count;
    const addresses = z.coerce.number().int().min(1).max(100).optional().parse(
      options.get("addresses"),
    );
    const links = workers * (workers - 1) / 2;
    const all: { ms: number; cpu_ms: number; messages: number; bytes: number }[] = [];
    for (let round = 1; round <= rounds; round++) {
      await using site = addresses === undefined ? undefined : await Netlab.open(workers);
      if (addresses !== undefined) site?.addDeadInterfaces(addresses - 1);
      await using lab = await MeshLab.open({ ...wanted, site });
      const before = totalsOf(await lab.facts());
      const ms = await lab.form();
      const { messages, bytes, cpuMs } = totalsOf(await lab.facts());
      const measured = { ms: rounded(ms), cpu_ms: rounded(cpuMs - before.cpuMs), messages, bytes };
      all.push(measured);
      yield { round, workers, links, ...measured, ...site && await watch(lab) };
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

/** Checks of dead addresses continue after the mesh has formed, and may delay heartbeats. */
async function watch(lab: MeshLab): Promise<Measurement> {
  const before = totalsOf(await lab.facts());
  await setTimeout(WATCH_MS);
  const cpuMs = totalsOf(await lab.facts()).cpuMs - before.cpuMs;
  const lines = lab.workers.flatMap(({ program }) => program.lines);
  return {
    false_deaths: lines.filter(({ event }) => event === "peer_dead").length,
    later_core_percent: rounded(100 * cpuMs / WATCH_MS / lab.workers.length),
  };
}
