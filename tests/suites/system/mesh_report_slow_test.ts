/** Tests that workers' mesh reports appear in the server's metrics. */

import assert from "node:assert/strict";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { onStage } from "./harness/stage.ts";
import { fetchMetrics } from "../../support/server_metrics.ts";

Deno.test("e2e: the server's metrics count failed dials", () =>
  onStage("auto", async (stage) => {
    // The worker with the smaller ID dials.
    const [, frozen] = await stage.workers([{ name: "gpu-a" }, { name: "gpu-b" }]);
    assert.ok(frozen !== undefined);
    const failures = async () => {
      const text = await fetchMetrics(stage.lab.room.server);
      return Number(/^sleap_rtc_mesh_dial_failures_total (\d+)$/m.exec(text)?.[1]);
    };
    frozen.program.signal("SIGSTOP");
    try {
      await eventually(
        "a failed dial in the metrics",
        async () => await failures() > 0 ? true : undefined,
        HANG_MS,
      );
    } finally {
      frozen.program.signal("SIGCONT");
    }
  }));
