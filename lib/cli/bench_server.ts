/** The `bench-server` command: load-tests a signaling server. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { float, integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { runLoad } from "../load/server_load.ts";
import { defineCommand } from "./command/command.ts";
import type { MemoryReport } from "../load/memory_curve.ts";
import { secondsValue } from "./option/duration_value.ts";
import { logOptions, openLog } from "./option/log_option.ts";
import { addressOf, metricsTokenOf } from "./option/signal_option.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { UsageError } from "../base/usage_error.ts";
import { toggle } from "./terminal/toggle.ts";

const parser = merge(
  object({
    server: argument(string({ metavar: "URL" }), {
      description: message`Server URL, such as http://127.0.0.1:8080`,
    }),
    rooms: withDefault(
      option("--rooms", integer({ min: 1, max: 1_000, metavar: "N" }), {
        description: message`Number of rooms to create`,
      }),
      100,
    ),
    workers: withDefault(
      option("--workers", integer({ min: 2, max: 10, metavar: "N" }), {
        description: message`Workers in each room`,
      }),
      10,
    ),
    seconds: withDefault(
      option("--seconds", secondsValue(1, 86_400), {
        description: message`Test duration after all workers have joined`,
      }),
      30,
    ),
    churnPercent: withDefault(
      option("--churn", float({ min: 0, max: 20, metavar: "PERCENT" }), {
        description:
          message`Percentage of workers replaced each second (half of the replacements are new workers)`,
      }),
      1,
    ),
    metricsTokenFile: optional(option("--metrics-token-file", path({ metavar: "FILE" }), {
      description: message`The server's file of that name, which is needed to measure its memory`,
    })),
    isOwn: toggle(
      "--yes-i-own-this-server",
      message`Required if the server is not on this computer`,
    ),
    json: toggle("--json", message`Print one JSON object`),
  }),
  logOptions,
);

export const benchServerCommand = defineCommand({
  examples: [
    "sleap-rtc bench-server http://127.0.0.1:8080",
    "sleap-rtc bench-server http://127.0.0.1:8080 --rooms 20 --seconds 10 --json",
    "sleap-rtc bench-server http://127.0.0.1:8080 --seconds 900 --metrics-token-file token",
  ],
  exits: ["serverUnreachable", "refused", "protocol"],
  parser,
  async run({ isOwn, json, metricsTokenFile, ...flags }, io) {
    const server = addressOf("the server", flags.server);
    if (!isOwn && !isLoopback(server)) {
      throw new UsageError(
        `${server} is not on this computer, and a load test would disrupt its users. ` +
          "If it is your server, add --yes-i-own-this-server.",
      );
    }
    const metricsToken = await metricsTokenOf(metricsTokenFile);
    using log = await openLog(flags, io, "warning");
    const { rooms, workers, seconds, churnPercent } = flags;
    io.err(`${rooms} rooms of ${workers} workers at ${server}, ${seconds} s`);
    const onMemory = (afterSeconds: number, memoryMb: number) =>
      io.err(`After ${afterSeconds} s, the server uses ${Math.round(memoryMb)} MB of memory`);
    const signal = io.interruption();
    const load = { ...flags, server, metricsToken, onMemory, signal, log };
    const { numbers, memory } = await runLoad(load);
    if (memory.curve_mb.length === 0) {
      io.err("The server's memory was not measured. Give both commands one --metrics-token-file.");
    }
    const report = { rooms, workers, seconds, churn_percent: churnPercent, ...numbers };
    if (json) io.out(JSON.stringify({ ...report, memory }));
    else for (const line of reportLines(report, memory)) io.out(line);
    return EXIT.ok;
  },
});

function reportLines(
  numbers: Readonly<Record<string, number>>,
  { curve_mb, slope_mb_per_min, first_third_mb, last_third_mb, verdict }: MemoryReport,
): string[] {
  return [
    ...Object.entries(numbers).map(([name, value]) => `${name.padEnd(15)} ${value}`),
    `${"memory".padEnd(15)} ${
      verdict === "too_short"
        ? "run for at least six minutes to measure growth"
        : `${verdict}: ${slope_mb_per_min} MB per minute, ${first_third_mb} MB at the start, ` +
          `${last_third_mb} MB at the end`
    }`,
    `${"each 30 s".padEnd(15)} ${curve_mb.join(" ")} MB`,
  ];
}

function isLoopback(server: string): boolean {
  const { hostname } = new URL(server);
  return hostname === "localhost" || hostname === "[::1]" || /^127\.\d+\.\d+\.\d+$/.test(hostname);
}
