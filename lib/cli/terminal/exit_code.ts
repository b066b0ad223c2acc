/** Defines the exit codes of all commands. */

import type { FailureKind } from "../../base/failure.ts";
import type { UsageErrorKind } from "../../base/usage_error.ts";

/** Exit codes by name. Scripts depend on them, so they must not change. */
export const EXIT = {
  ok: 0,
  jobFailed: 1,
  usage: 2,
  badInput: 3,
  serverUnreachable: 4,
  refused: 5,
  noWorker: 6,
  workerLost: 7,
  protocol: 8,
  roomFull: 9,
  fault: 70,
  interrupted: 130,
  brokenPipe: 141,
  terminated: 143,
} as const;

export type ExitName = keyof typeof EXIT;

/** The exits of a command that connects to a room's workers. */
export const WORKER_EXITS = [
  "serverUnreachable",
  "refused",
  "noWorker",
  "workerLost",
  "protocol",
  "terminated",
] as const;

/** The description of each exit code in `--help`. */
export const EXIT_MEANINGS: Readonly<Record<ExitName, string>> = {
  ok: "done",
  jobFailed: "the job failed, was cancelled, or has no worker left",
  usage: "invalid arguments or settings",
  badInput: "the input file cannot be used",
  serverUnreachable: "cannot reach the signaling server",
  refused: "access to the room was denied, or sign-in failed",
  noWorker: "no suitable worker is available",
  workerLost: "the worker disconnected, or a transfer was corrupted",
  protocol: "protocol error",
  roomFull: "the room is full",
  fault: "a bug in sleap-rtc",
  interrupted: "interrupted with Ctrl-C",
  brokenPipe: "the reader of the output closed the pipe",
  terminated: "stopped by SIGTERM",
};

/** Returns the exit code for a kind of failure. */
export function exitCodeOf(kind: FailureKind | UsageErrorKind): number {
  switch (kind) {
    case "job_failed":
    case "job_cancelled":
      return EXIT.jobFailed;
    case "usage":
    case "no_place":
      return EXIT.usage;
    case "bad_input":
      return EXIT.badInput;
    case "interrupted":
      return EXIT.interrupted;
    case "server_unreachable":
      return EXIT.serverUnreachable;
    case "room_refused":
      return EXIT.refused;
    case "room_full":
      return EXIT.roomFull;
    case "no_worker":
    case "job_refused":
      return EXIT.noWorker;
    case "worker_lost":
    case "corrupt":
      return EXIT.workerLost;
    case "protocol":
      return EXIT.protocol;
    default:
      return kind satisfies never;
  }
}

/** Returns the exit code for an interruption: 143 for SIGTERM and 130 for Ctrl-C. */
export function exitCodeOfInterruption(signal: AbortSignal): number {
  return signal.reason === "SIGTERM" ? EXIT.terminated : EXIT.interrupted;
}
