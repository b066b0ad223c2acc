/** Gives lines their priority in systemd's journal, as sd-daemon(3) describes. */

import { fstatSync } from "node:fs";
import type { LogLevel } from "../base/log.ts";

const PREFIXES: Readonly<Record<LogLevel, string>> = {
  error: "<3>",
  warning: "<4>",
  info: "<6>",
  debug: "<7>",
};

/** Returns what a line on standard error must start with. Empty unless the journal reads it. */
export function journalPrefix(level: LogLevel, env: (name: string) => string | undefined): string {
  const stream = env("JOURNAL_STREAM");
  if (stream === undefined) return "";
  // A process that writes elsewhere may have inherited the variable.
  const { dev, ino } = fstatSync(2);
  return stream === `${dev}:${ino}` ? PREFIXES[level] : "";
}
