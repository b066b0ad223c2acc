/** Checks the Grafana dashboard in `deploy/` against the metrics that the server exports. */

import assert from "node:assert/strict";
import board from "../../../deploy/grafana-dashboard.json" with { type: "json" };
import { Metrics } from "../../../signaling/metrics/metrics.ts";

const QUERIES = board.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));

Deno.test("dashboard: every query reads only metrics that the server exports", async () => {
  const text = await new Metrics().text({
    rooms: 0,
    registryRooms: 0,
    workers: 0,
    clients: 0,
    sockets: 0,
    bufferedBytes: 0,
    servers: 1,
    relayedLinks: 0,
  });
  const declared = [...text.matchAll(/^# TYPE (\w+) (\w+)$/gm)];
  const exported = declared.map(([, name, type]) => type === "histogram" ? `${name}_bucket` : name);
  for (const query of QUERIES) {
    const names = query.match(/\b(sleap_rtc|process)_\w+/g) ?? assert.fail(query);
    assert.deepEqual(names.filter((name) => !exported.includes(name)), []);
  }
});

Deno.test("dashboard: it shows mesh use, elections, conflicts, failures and discovery latency", () => {
  const wanted = [
    /registry_rooms\b.* \/ .*sleap_rtc_rooms\b/,
    /admin_elections_total/,
    /^[^/]*registry_conflicts_total/,
    /registry_conflict_seconds_total.* \/ .*registry_conflicts_total/,
    /mesh_dial_failures_total/,
    /quantile\(0\.5,.*discovery_seconds/,
    /quantile\(0\.95,.*discovery_seconds/,
    /quantile\(0\.99,.*discovery_seconds/,
  ];
  assert.deepEqual(wanted.filter((pattern) => !QUERIES.some((query) => pattern.test(query))), []);
});
