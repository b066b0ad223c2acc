/** Defines the logging options and formats log lines for a terminal. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import type { Log, LogLevel } from "../../base/log.ts";
import { journalPrefix } from "../../os/journal.ts";
import type { Notice } from "../../os/logging.ts";
import { cleanText, escapeHarmful, paint, type Style } from "../../text/terminal_text.ts";
import type { Io } from "../terminal/io.ts";
import { toggle } from "../terminal/toggle.ts";
import { wordValue } from "./typed_value.ts";

/** `--verbose` and `--log-level`. */
export const logOptions = object("Logging", {
  verbose: toggle(["-v", "--verbose"], message`Show detailed output and debug logs`),
  logLevel: optional(
    option("--log-level", wordValue(["debug", "info", "warning", "error"], { metavar: "LEVEL" }), {
      description: message`Minimum level to log`,
    }),
  ),
});

/** Hidden from readable logs unless a level is set, because they need no action. */
const ROUTINE_EVENTS: ReadonlySet<unknown> = new Set([
  "admin_elected",
  "demoted",
  "mesh_complete",
]);

const STYLES: Readonly<Record<LogLevel, Style>> = {
  debug: "dim",
  info: "cyan",
  warning: "yellow",
  error: "red",
};

/**
 * Starts logging to standard error. Unless `SLEAP_RTC_LOG` chooses, a redirected log is JSON, but
 * a command's occasional warnings have the form of its other output.
 */
export async function openLog(
  flags: {
    readonly verbose: boolean;
    readonly logLevel: LogLevel | undefined;
    readonly json?: boolean;
  },
  io: Io,
  defaultLevel: LogLevel,
): Promise<Log & Disposable> {
  const { jsonLine, startLogging } = await import("../../os/logging.ts");
  const wanted = io.env("SLEAP_RTC_LOG");
  const isLevelChosen = flags.verbose || flags.logLevel !== undefined;
  const isAmongText = defaultLevel === "warning" && !isLevelChosen && !flags.json;
  const isJson = wanted === "json" || (wanted !== "pretty" && !io.isErrTerminal && !isAmongText);
  const { log, stop } = startLogging({
    level: flags.verbose ? "debug" : flags.logLevel ?? defaultLevel,
    render: (notice) =>
      journalPrefix(notice.level, io.env) +
      (isJson ? escapeHarmful(jsonLine(notice)) : prettyLogLine(notice, io.isColored)),
    write: io.err,
  });
  const writeNotable: Log["write"] = (level, text, { event, ...fields } = {}) => {
    if (!ROUTINE_EVENTS.has(event)) log.write(level, text, fields);
  };
  const writeAll: Log["write"] = (...entry) => log.write(...entry);
  return { write: isJson || isLevelChosen ? writeAll : writeNotable, [Symbol.dispose]: stop };
}

/** Formats a log entry as its time, level, message and fields. */
export function prettyLogLine(notice: Notice, isColored: boolean): string {
  const time = new Date(notice.timeMs).toISOString().slice(11, 23);
  const info = Object.entries(notice.fields)
    .map(([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`);
  const level = paint(notice.level.padEnd(7), STYLES[notice.level], isColored);
  const tail = info.length === 0 ? "" : ` ${paint(cleanText(info.join(" ")), "dim", isColored)}`;
  return `${time} ${level} ${cleanText(notice.message)}${tail}`;
}
