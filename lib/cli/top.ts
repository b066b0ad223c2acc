/** The `top` command: shows a room live in the terminal or a browser, or prints it once. */

import { merge, object } from "@optique/core/constructs";
import { message, text } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import { UsageError } from "../base/usage_error.ts";
import { defineCommand } from "./command/command.ts";
import { withJobs } from "./job/job_setup.ts";
import { clientOptions } from "./option/client_option.ts";
import { rtcOption } from "./option/rtc_option.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";
import { checkShareFlags, SHARED_PORT, shareOptions } from "./web/share_option.ts";

export const dashboardParser = merge(
  object("Dashboard", {
    port: optional(option("--port", integer({ min: 1, max: 65_535, metavar: "PORT" }), {
      description: message`Port to listen on (default: any free port, or ${
        text(String(SHARED_PORT))
      } with --share)`,
    })),
    readOnly: toggle("--read-only", message`Offer no way to stop, cancel, rerun or download jobs`),
  }),
  object({
    rtc: rtcOption,
    json: toggle("--json", message`Print JSON: one object per change, or the dashboard's URL`),
  }),
  shareOptions,
  clientOptions,
);

const topParser = merge(
  object({
    web: toggle("--web", message`Do the same as the dashboard command`),
    once: toggle("--once", message`Print once and exit (default if the output is not a terminal)`),
  }),
  dashboardParser,
);

export const dashboardCommand = defineCommand({
  examples: ["sleap-rtc dashboard", "sleap-rtc dashboard --share", "sleap-rtc dashboard --link"],
  exits: WORKER_EXITS,
  parser: dashboardParser,
  isLongRunning: () => true,
  run: (flags, io) => runTop({ ...flags, web: true, once: false }, io),
});

export const topCommand = defineCommand({
  examples: [
    "sleap-rtc top",
    "sleap-rtc top --once",
    "sleap-rtc top --json",
  ],
  exits: WORKER_EXITS,
  parser: topParser,
  isLongRunning: (args) => args.includes("--web"),
  run: runTop,
});

async function runTop(flags: InferValue<typeof topParser>, io: Io): Promise<number> {
  const { once, json, logLevel, web, port } = flags;
  if (web && once) {
    throw new UsageError("--web and --once cannot be used together. Remove one of them.");
  }
  checkShareFlags(flags);
  const isForLink = flags.link || flags.revokeLink;
  if (isForLink || (web && flags.share)) {
    const { printLink, shareDashboard } = await import("./web/shared_dashboard.ts");
    return await (isForLink ? printLink : shareDashboard)(flags, io);
  }
  if (web) return await (await import("./web/top_web.ts")).serveTop(flags, io);
  if (port !== undefined || flags.readOnly || flags.share) {
    const name = flags.share ? "--share" : port === undefined ? "--read-only" : "--port";
    throw new UsageError(
      `${name} only applies to the dashboard. Run \`sleap-rtc dashboard\`, or remove ${name}.`,
    );
  }
  const mode = json ? once ? "json_once" : "json" : once || !io.isTerminal ? "page_once" : "screen";
  // Log lines on the same terminal would garble the full-screen view.
  const quiet = mode === "screen" && io.isErrTerminal && logLevel === undefined && !flags.verbose;
  const sessionFlags = quiet ? { ...flags, logLevel: "error" as const } : flags;
  const { showTop } = await import("./watch/top_watch.ts");
  return await withJobs(sessionFlags, io, (options) => showTop(mode, options, io));
}
