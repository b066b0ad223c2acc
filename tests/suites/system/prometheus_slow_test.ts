/**
 * Tests the alerts and the dashboard in `deploy/` with a real Prometheus that scrapes a real
 * server.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { lacks } from "../../requirements.ts";
import { enter, PeerKey } from "../../signaling/lab_peer.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { waitFor } from "./harness/condition.ts";
import { sparePort, startDaemon } from "./harness/daemon.ts";
import { METRICS_TOKEN } from "../../support/server_metrics.ts";

const ignore = lacks("prometheus", "promtool");
const pathOf = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const ALERTS = pathOf("deploy/prometheus-alerts.yml");

const boardSchema = z.object({
  panels: z.array(z.object({ targets: z.array(z.object({ expr: z.string() })).min(1) })).min(1),
});
const answerSchema = z.object({ data: z.object({ result: z.array(z.unknown()) }) });

Deno.test(
  "prometheus: each alert fires when it should, and not for a brief glitch",
  { ignore },
  async () => {
    const args = ["test", "rules", pathOf("tests/signaling/metrics/alerts_test.yml")];
    const { success, stderr } = await new Deno.Command("promtool", { args }).output();
    assert(success, new TextDecoder().decode(stderr));
  },
);

Deno.test(
  "prometheus: every dashboard query and every alert's metric has data",
  { ignore },
  () =>
    SignalingLab.with(async ({ room: { server, roomId: room_id, token } }) => {
      const { socket } = await enter(server, new PeerKey("ada"), { room_id, token });
      await socket.close();
      for (const path of ["/discover-workers", "/nowhere"]) {
        const body = JSON.stringify({ room_id, token });
        await (await fetch(`${server}${path}`, { method: "POST", body })).text();
      }

      await using held = new AsyncDisposableStack();
      const cwd = held.adopt(
        await Deno.makeTempDir(),
        (path) => Deno.remove(path, { recursive: true }),
      );
      const job = {
        job_name: "sleap-rtc",
        authorization: { credentials: METRICS_TOKEN },
        static_configs: [{ targets: [new URL(server).host] }],
      };
      const config = {
        global: { scrape_interval: "1s" },
        rule_files: [ALERTS],
        scrape_configs: [job],
      };
      await Deno.writeTextFile(join(cwd, "config.yml"), JSON.stringify(config));
      const port = sparePort();
      const args = [
        "--config.file=config.yml",
        "--storage.tsdb.path=data",
        `--web.listen-address=127.0.0.1:${port}`,
      ];
      held.adopt(
        await startDaemon(["prometheus"], { args, cwd, port }),
        async (it) => void await it.end(),
      );

      const board = boardSchema.parse(
        JSON.parse(await Deno.readTextFile(pathOf("deploy/grafana-dashboard.json"))),
      );
      const queries = board.panels.flatMap(({ targets }) => targets)
        .map(({ expr }) => expr.replaceAll("$instance", ".*").replaceAll("$__rate_interval", "1m"));
      const watched = (await Deno.readTextFile(ALERTS)).match(/\b(sleap_rtc|process)_\w+/g) ?? [];
      for (const query of [...queries, ...watched]) {
        await waitFor(`data for ${query}`, async () => {
          const response = await fetch(
            `http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query })}`,
          );
          const text = await response.text();
          return response.ok && answerSchema.parse(JSON.parse(text)).data.result.length > 0;
        });
      }
    }),
);
