/** Maps an error to a message and an exit code. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { safeMessage } from "../../base/text.ts";
import { UsageError } from "../../base/usage_error.ts";
import { TextFileError } from "../../os/disk/text_file.ts";
import { shortageOf } from "../../os/disk_space.ts";
import { INVALID_BYTE, MISNAMED_ADVICE } from "../../os/misnamed_file.ts";
import { isSystemError, PLATFORM } from "../../os/platform/platform.ts";
import { isPrivacyDenial, privacyAdvice } from "../../os/platform/privacy.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { EXIT, exitCodeOf } from "../terminal/exit_code.ts";

export interface FailureReport {
  readonly exitCode: number;
  /** Machine-readable category: the kind of a failure, or the name of the exit code. */
  readonly kind: string;
  readonly message: string;
  readonly job?: { readonly id: JobId; readonly isQueued?: boolean };
}

/** Maximum depth of the `cause` chain included in a message. */
const CAUSES_MAX = 4;
/** System errors that a wrong path causes. */
const PATH_ERROR = /^E(NOENT|ACCES|NOTDIR|ISDIR|NAMETOOLONG|LOOP|ROFS|EXIST)$/;
/** Deno's error for a file under `/dev` after the process has dropped its permissions. */
const GUARDED_FILE = /^Requires all access to "\/dev\//;
const BUG_ADVICE =
  "This is a bug in sleap-rtc. Run the command again with --verbose and report the output.";

/** Classifies a command's error. Error classes of lazily loaded modules are imported on demand. */
export async function failureReportOf(error: unknown, platform = PLATFORM): Promise<FailureReport> {
  if (!(error instanceof Error)) {
    return { exitCode: EXIT.fault, kind: "fault", message: cleanText(String(error)) };
  }
  const report = await classify(error, safeMessage(messageWithCauses(error)));
  const { kind, message } = report;
  if (isPrivacyDenial(error, platform) && !message.includes(privacyAdvice())) {
    const problem = message.replace(BUG_ADVICE, "").replace(/\.? ?$/, "");
    return { ...report, message: `${problem}. ${privacyAdvice()}` };
  }
  const isPathProblem = error instanceof UsageError
    ? error.kind === "bad_input"
    : kind === "mistake";
  return isPathProblem && message.includes(INVALID_BYTE) && !message.includes(MISNAMED_ADVICE)
    ? { ...report, message: `${message.replace(/\.$/, "")}. ${MISNAMED_ADVICE}` }
    : report;
}

async function classify(error: Error, message: string): Promise<FailureReport> {
  if (error instanceof Failure) {
    return {
      exitCode: exitCodeOf(error.kind),
      kind: error.kind,
      message,
      ...(error.job && { job: error.job }),
    };
  }
  if (error instanceof UsageError) {
    return { exitCode: exitCodeOf(error.kind), kind: "mistake", message };
  }
  if (error instanceof TextFileError) return { exitCode: EXIT.usage, kind: "mistake", message };
  const { ConfigError } = await import("../../settings/config.ts");
  if (error instanceof ConfigError) return { exitCode: EXIT.usage, kind: "settings", message };
  const { IdentityError } = await import("../../settings/credentials.ts");
  if (error instanceof IdentityError) return { exitCode: EXIT.refused, kind: "identity", message };
  if (error instanceof Deno.errors.NotCapable && GUARDED_FILE.test(message)) {
    return {
      exitCode: EXIT.usage,
      kind: "mistake",
      message: `${message}. Move the file to an ordinary folder, or run the command in its folder.`,
    };
  }
  const shortage = shortageOf(error) ?? shortageOf(error.cause);
  if (shortage !== undefined) {
    const advice = shortage === "quota"
      ? "That disk has reached its quota. Free some space, for example with `sleap-rtc clean`, " +
        "and run the command again."
      : "Free some space on that disk, and run the command again.";
    return { exitCode: exitCodeOf("no_place"), kind: "no_place", message: `${message}. ${advice}` };
  }
  if ("code" in error && PATH_ERROR.test(String(error.code)) || isSystemError(error, "bad_path")) {
    const advice = "Check the path and its permissions.";
    return { exitCode: EXIT.usage, kind: "mistake", message: `${message}. ${advice}` };
  }
  return {
    exitCode: EXIT.fault,
    kind: "fault",
    message: `${message}. ${BUG_ADVICE}`,
  };
}

/** Joins the messages of `error` and its causes, skipping those that add nothing. */
function messageWithCauses(error: Error): string {
  const parts = [cleanText(error.message)];
  let cause = error.cause;
  for (let depth = 0; depth < CAUSES_MAX && cause instanceof Error; depth++) {
    const part = cleanText(cause.message);
    if (part !== "" && !parts.some((known) => known.includes(part))) parts.push(part);
    cause = cause.cause;
  }
  const [first = "", ...causes] = parts;
  const isSentence = first.endsWith(".") && causes.length > 0;
  return isSentence ? `${first} (${causes.join(": ")})` : parts.join(": ");
}
