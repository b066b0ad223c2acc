/** Formats an error for `--json`: one object, on the last line of the output. */

import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Writers } from "../terminal/io.ts";
import type { FailureReport } from "./failure_report.ts";

/** Returns the JSON line. It has an `event` field, like every line of a streaming command. */
export function errorObject({ exitCode, kind, message, job }: FailureReport): string {
  const error = { event: "error", ok: false, error: kind, message, exit_code: exitCode };
  return jsonText({ ...error, ...(job && { job_id: job.id, is_queued: job.isQueued }) });
}

/** Prints a usage error as JSON if `args` contain `--json`, even if they do not parse. */
export function printUsageErrorJson(
  problem: string,
  args: readonly string[],
  { out }: Pick<Writers, "out">,
): void {
  const end = args.indexOf("--");
  if (!(end === -1 ? args : args.slice(0, end)).includes("--json")) return;
  const message = cleanText(problem.replace(/\s+/g, " ").trim().replace(/^Error: /, ""));
  out(errorObject({ exitCode: EXIT.usage, kind: "mistake", message }));
}
