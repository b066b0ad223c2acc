/** Tests what a worker reports to the server about its mesh, and how often. */

import assert from "node:assert/strict";
import type { PeerId } from "../../lib/base/id.ts";
import { instant, MINUTE_MS } from "../../lib/base/time.ts";
import { MeshTally } from "../../lib/mesh/mesh_tally.ts";
import { Outbox } from "../../lib/mesh/step/outbox.ts";
import { automergeReady } from "../suites/sim/base/automerge.ts";
import { World } from "../suites/sim/world/world.ts";
import { peer } from "./peers.ts";

await automergeReady();

/** Builds a tally with stub dependencies. */
function tallied() {
  const parts = {
    dials: { failures: 0 },
    state: { contested: new Set<PeerId>() },
    election: { leads: true },
    server: { reachable: true },
    outbox: new Outbox(),
  };
  const tally = new MeshTally(parts);
  const reports = (now: number) => {
    tally.reconcile(instant(now));
    return parts.outbox.take().flatMap((effect) => {
      if (effect.type !== "tell_server" || effect.message.type !== "mesh_report") return [];
      const { dials_failed, conflicts, conflict_ms, unknown_messages } = effect.message;
      return [[dials_failed, conflicts, conflict_ms, unknown_messages]];
    });
  };
  return { ...parts, tally, reports };
}

Deno.test("mesh report: an empty report is not sent", () => {
  const { reports } = tallied();
  assert.deepEqual([0, 1, 60].flatMap((minute) => reports(minute * MINUTE_MS)), []);
});

Deno.test("mesh report: the first failure is reported at once, and later ones every five minutes", () => {
  const { dials, reports } = tallied();
  const told: number[] = [];
  // The worst case: one failure per second.
  for (let second = 1; second <= 60 * 60; second++) {
    dials.failures++;
    told.push(...reports(second * 1_000).map(([failed = 0]) => failed));
  }
  assert.deepEqual(told, [1, ...Array.from({ length: 11 }, () => 300)]);
});

Deno.test("mesh report: a report of discoveries does not delay the first failure", () => {
  const { dials, tally, reports } = tallied();
  tally.countDiscovery(1);
  assert.deepEqual(reports(0), [[0, 0, 0, 0]]);
  dials.failures++;
  assert.deepEqual(reports(1_000), [[1, 0, 0, 0]]);
  dials.failures++;
  tally.countDiscovery(1);
  assert.deepEqual(reports(5 * MINUTE_MS), []);
  assert.deepEqual(reports(5 * MINUTE_MS + 1_000), [[1, 0, 0, 0]]);
});

Deno.test("mesh report: failures during a server outage are reported afterwards", () => {
  const { dials, server, reports } = tallied();
  server.reachable = false;
  dials.failures = 7;
  assert.deepEqual(reports(0), []);
  server.reachable = true;
  dials.failures = 9;
  assert.deepEqual(reports(1_000), [[9, 0, 0, 0]]);
});

Deno.test("mesh report: unknown messages are counted and reported once", () => {
  const { tally, reports } = tallied();
  for (let message = 0; message < 5; message++) tally.countUnknown();
  assert.deepEqual(reports(0), [[0, 0, 0, 5]]);
  assert.deepEqual(reports(6 * MINUTE_MS), []);
});

Deno.test("mesh report: every direct discovery is reported, early if a report is full", () => {
  const { tally, outbox } = tallied();
  for (let query = 0; query < 250; query++) {
    tally.countDiscovery(0.254);
    tally.reconcile(instant(query));
  }
  tally.reconcile(instant(6 * MINUTE_MS));
  const reported = outbox.take().map((effect) =>
    effect.type === "tell_server" && effect.message.type === "mesh_report" &&
    effect.message.discovery_ms
  );
  assert.deepEqual(reported, [1, 200, 49].map((length) => Array(length).fill(0.25)));
});

Deno.test("mesh report: only the admin counts conflicts and their duration", () => {
  const { election, state, reports } = tallied();
  state.contested.add(peer("w1"));
  assert.deepEqual(reports(1_000), [[0, 1, 0, 0]]);
  state.contested.add(peer("w2"));
  assert.deepEqual(reports(1_500), []);
  state.contested.clear();
  assert.deepEqual(reports(2_000), []);
  // w1's entry was in conflict for 1 s, and w2's for 0.5 s.
  assert.deepEqual(reports(6 * MINUTE_MS), [[0, 1, 1_500, 0]]);

  election.leads = false;
  state.contested.add(peer("w1"));
  assert.deepEqual(reports(20 * MINUTE_MS), []);
  election.leads = true;
  state.contested.clear();
  assert.deepEqual(reports(21 * MINUTE_MS), []);
});

Deno.test("mesh report: a restarted worker causes one short conflict with its old entry", () => {
  const told: { readonly by: string; readonly conflicts: number; readonly ms: number }[] = [];
  const world = new World({
    seed: 3,
    gpuMemoryMb: [24_000, 16_000, 8_000],
    latencyMs: 40,
    watcher: {
      stepped: (life, _input, effects) => {
        for (const effect of effects) {
          if (effect.type !== "tell_server" || effect.message.type !== "mesh_report") continue;
          const { conflicts, conflict_ms: ms } = effect.message;
          told.push({ by: life.name, conflicts, ms });
        }
      },
    },
  });
  const pass = (durationMs: number) => world.timeline.run(world.timeline.now + durationMs);
  try {
    world.startAll();
    pass(5_000);
    world.worker("w2").kill();
    pass(10_000);
    // The restarted worker writes its entry before any peer can send it the existing one.
    world.startAll();
    pass(6 * MINUTE_MS);
    assert.deepEqual(told.filter(({ conflicts }) => conflicts > 0).map(({ by }) => by), ["w0"]);
    assert.equal(told.reduce((sum, { conflicts }) => sum + conflicts, 0), 1);
    const ms = told.reduce((sum, report) => sum + report.ms, 0);
    assert.ok(ms > 0 && ms < 1_000, `resolved everywhere within a second, took ${ms} ms`);
  } finally {
    world.dispose();
  }
});
