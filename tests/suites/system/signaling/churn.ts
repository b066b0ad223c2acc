/** Tests a server's memory for leaks while workers join and leave for many minutes. */

import { SILENT_LOG } from "../../../../lib/base/log.ts";
import { runLoad } from "../../../../lib/load/server_load.ts";
import type { MemoryListener } from "../../../../lib/load/memory_poller.ts";
import type { Finding } from "../harness/finding.ts";
import type { ServerLab } from "../harness/server_lab.ts";
import { METRICS_TOKEN } from "../../../support/server_metrics.ts";

/** The server's memory limit. */
const MEMORY_MB_MAX = 200;
/** The fraction of messages that may fail, because joins time out on an overloaded machine. */
const ERRORS_MAX = 0.01;

/**
 * Runs 100 rooms of ten workers for `minutes`, replacing `churnPercent` of the workers per second.
 * Calls `onMemory` every 30 s.
 */
export async function standChurn(
  server: ServerLab,
  minutes: number,
  churnPercent: number,
  onMemory: MemoryListener,
): Promise<Finding> {
  const { numbers, memory } = await runLoad({
    server: server.url,
    metricsToken: METRICS_TOKEN,
    rooms: 100,
    workers: 10,
    seconds: minutes * 60,
    churnPercent,
    onMemory,
    signal: new AbortController().signal,
    log: SILENT_LOG,
  });
  const { curve_mb, ...info } = memory;
  const errorsMax = ERRORS_MAX * numbers.messages_per_s * minutes * 60;
  const ok = memory.verdict === "flat" && numbers.rss_mb <= MEMORY_MB_MAX &&
    numbers.errors <= errorsMax;
  const churn_percent = churnPercent;
  const curve = curve_mb.map((megabytes) => Math.round(megabytes)).join(" ");
  return { ok, minutes, churn_percent, ...numbers, ...info, curve_mb: curve };
}
