/** The `top` command: shows a room live in the terminal or a browser, or prints it once. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { flag, option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import { defineCommand } from "./command/command.ts";
import { withJobs } from "./job/job_session.ts";
import { logOptions } from "./option/log_option.ts";
import { roomOptions } from "./option/room_option.ts";
import { rtcOption } from "./option/rtc_option.ts";
import { UsageError } from "../base/usage_error.ts";
import { checkShareFlags, shareOptions } from "./web/share_option.ts";

export const topParser = merge(
  object({
    web: withDefault(
      flag("--web", {
        description: message`Open a dashboard of jobs, models and results in your browser`,
      }),
      false,
    ),
    port: optional(option("--port", integer({ min: 1, max: 65_535, metavar: "PORT" }), {
      description: message`Port for --web (default: any free port, or 8800 with --share)`,
    })),
    readOnly: withDefault(
      flag("--read-only", {
        description: message`With --web, offer no way to stop, cancel, rerun or download jobs`,
      }),
      false,
    ),
    once: withDefault(
      flag("--once", {
        description: message`Print once and exit (default if the output is not a terminal)`,
      }),
      false,
    ),
    rtc: rtcOption,
    json: withDefault(
      flag("--json", {
        description:
          message`Print one JSON object per change (only one with --once; the URL with --web)`,
      }),
      false,
    ),
  }),
  shareOptions,
  roomOptions,
  logOptions,
);

export const topCommand = defineCommand({
  name: "top",
  purpose: "Watch workers, jobs and connections live",
  examples: [
    "sleap-rtc top",
    "sleap-rtc top --web",
    "sleap-rtc top --web --share",
    "sleap-rtc top --once",
    "sleap-rtc top --json",
  ],
  exits: ["serverUnreachable", "refused", "noWorker", "workerLost", "protocol", "terminated"],
  parser: topParser,
  async run(given, io) {
    const { once, json, logLevel, web, port } = given;
    if (web && once) {
      throw new UsageError("--web and --once cannot be used together. Remove one of them.");
    }
    checkShareFlags(given);
    if (given.link || given.revokeLink) {
      return await (await import("./web/shared_dashboard.ts")).printLink(given, io);
    }
    if (web && given.share) {
      return await (await import("./web/shared_dashboard.ts")).shareDashboard(given, io);
    }
    if (web) return await (await import("./web/top_web.ts")).serveTop(given, io);
    if (port !== undefined || given.readOnly || given.share) {
      const name = given.share ? "--share" : port === undefined ? "--read-only" : "--port";
      throw new UsageError(`${name} only applies to the dashboard. Add --web, or remove ${name}.`);
    }
    const mode = json
      ? once ? "json_once" : "json"
      : once || !io.isTerminal
      ? "page_once"
      : "screen";
    // Log lines on the same terminal would garble the full-screen view.
    const quiet = mode === "screen" && io.isErrTerminal && logLevel === undefined && !given.verbose;
    const flags = quiet ? { ...given, logLevel: "error" as const } : given;
    const { showTop } = await import("./watch/top_watch.ts");
    return await withJobs(flags, io, (options) => showTop(mode, options, io));
  },
});
