/** Measures how long a new worker takes to join a room with a history of changes. */

import { setTimeout as pause } from "node:timers/promises";
import type { Line } from "../../lib/demo/lab/program.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import type { Bench } from "./bench.ts";
import {
  MESH_OPTIONS,
  MeshLab,
  meshOptions,
  type MeshWorker,
  SETTLE_MS,
  totalsOf,
} from "./lab/mesh_lab.ts";

/** Earlier status changes per worker: enough for one snapshot and half of the next. */
const CHANGES = 24;

/**
 * Times the new worker from its start until it knows every worker's status, and until it is linked
 * to all of them.
 */
export const bench: Bench = {
  summary: "Time until one more worker knows the room, and is linked to all",
  rounds: 3,
  options: MESH_OPTIONS,
  async *run({ rounds, options }) {
    const wanted = meshOptions(options);
    const all = [];
    for (let round = 1; round <= rounds; round++) {
      await using lab = await MeshLab.open(wanted);
      const measured = await joinLast(lab);
      all.push(measured);
      yield { round, workers: wanted.count, ...measured };
    }
    yield {
      workers: wanted.count,
      state_ms: median(all.map(({ state_ms }) => state_ms)),
      linked_ms: median(all.map(({ linked_ms }) => linked_ms)),
      cpu_ms: median(all.map(({ cpu_ms }) => cpu_ms)),
      rounds,
    };
  },
};

async function joinLast(lab: MeshLab) {
  const others = lab.workers.slice(0, -1);
  const newcomer = lab.workers.slice(-1);
  const formMs = await lab.form(others);
  for (const worker of others) await makeHistory(lab, worker, others);
  await pause(SETTLE_MS);
  const before = totalsOf(await lab.facts());
  const since = lab.now(newcomer);
  const startedAt = performance.timeOrigin + performance.now();
  const msUntil = (lines: readonly Line[]) =>
    rounded(Math.max(...lines.map(({ at }) => Number(at))) - startedAt);
  for (const { program } of newcomer) await program.say("go");
  const isWhole = ({ event, workers }: Line) =>
    event === "mesh_complete" && workers === lab.workers.length;
  const linked = await lab.after(since, isWhole, "mesh_complete");
  const sights = await Promise.all(
    others.map((other) => lab.after(since, isLastOf(other), "a status")),
  );
  const after = totalsOf(await lab.facts());
  return {
    form_ms: rounded(formMs),
    state_ms: msUntil(sights.flat()),
    linked_ms: msUntil(linked),
    // Summed over all workers.
    cpu_ms: rounded(after.cpuMs - before.cpuMs),
    bytes: after.bytes - before.bytes,
  };
}

async function makeHistory(lab: MeshLab, worker: MeshWorker, readers: readonly MeshWorker[]) {
  const since = lab.now(readers);
  for (let change = 1; change < CHANGES; change++) {
    await worker.program.say(`status ${change % 2 === 0 ? "available" : "busy"}`);
  }
  await worker.program.say("status maintenance");
  await lab.after(since, isLastOf(worker), "the last status");
}

function isLastOf({ peerId }: MeshWorker): (line: Line) => boolean {
  return ({ author, status }) => author === peerId && status === "maintenance";
}
