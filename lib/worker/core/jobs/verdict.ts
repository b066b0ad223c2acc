/** Derives a job's verdict from its trainer's exit, any request to end it, and its results. */

import type { Manifest } from "../../../protocol/job/manifest.ts";
import type { EndRequest } from "../../../protocol/job/run.ts";
import type { Verdict } from "../slot/slot_input.ts";

/** Maximum length of the reason in `job_failed`. */
const REASON_LENGTH_MAX = 1_000;

/** The exit code after SIGTERM. */
export const TERMINATED = 143;
/** The exit code after SIGKILL. */
const KILLED = 137;
/**
 * The exit codes of a program that the system has told to end. Trainers that catch the signal, and
 * the shells and sandboxes around them, exit with the same codes as one that dies of it.
 */
const TERMINATIONS: ReadonlyMap<number, string> = new Map([
  [129, "SIGHUP"],
  [TERMINATED, "SIGTERM"],
  // DBG_TERMINATE_PROCESS, STATUS_CONTROL_C_EXIT and STATUS_DLL_INIT_FAILED_LOGOFF.
  [0x40010004, "Windows"],
  [0xC000013A, "Windows"],
  [0xC000026B, "Windows"],
]);

/** Returns whether an exit code says that the system has told the program to end. */
export function isTermination(exitCode: number): boolean {
  return TERMINATIONS.has(exitCode >>> 0);
}

/** The verdict of a run that ends because its worker or its machine shuts down. */
export const WORKER_STOPPED: Verdict = { type: "lost", reason: "The worker was stopped" };

/** How a trainer ended, according to its supervisor. */
export type TrainerEnd =
  | {
    readonly type: "exited";
    readonly exit_code: number;
    readonly signal: string | null;
    /** Its last error message, or empty. */
    readonly complaint: string;
  }
  /** It never started, or could not be monitored. */
  | { readonly type: "broken"; readonly reason: string }
  /** Its exit was not observed. */
  | { readonly type: "lost"; readonly reason: string };

/** A trainer that succeeded or was stopped on request. Its results decide the verdict. */
export interface Finished {
  readonly type: "finished";
  readonly exitCode: number;
  readonly isStoppedEarly: boolean;
}

/** Builds the verdict of a failed job. `exitCode` is null if the trainer gave none. */
export function failed(exitCode: number | null, reason: string): Verdict & { type: "failed" } {
  return { type: "failed", exitCode, reason: reason.slice(0, REASON_LENGTH_MAX) };
}

/**
 * Returns the verdict, or `Finished` if it depends on the results. The exit code of a training that
 * was asked to stop is ignored. A shutdown may reach the trainer before its supervisor, so the trainer's
 * own exit is enough to show one.
 *
 * @param request How the job was asked to end early; `quit` if the worker shut down.
 * @param prediction Set if a stop lets it save its frames, which may take hours. A shutdown or a failure
 *   meanwhile counts as it would without the stop.
 */
export function verdictByEnd(
  end: TrainerEnd,
  request: EndRequest | "quit" | undefined,
  prediction?: { readonly hasFrames: boolean },
): Verdict | Finished {
  if (request === "cancel") return { type: "cancelled" };
  if (request === "quit") return WORKER_STOPPED;
  switch (end.type) {
    case "broken":
      return failed(null, end.reason);
    case "lost":
      return { type: "lost", reason: end.reason.slice(0, REASON_LENGTH_MAX) };
    case "exited": {
      const { exit_code: exitCode, signal, complaint } = end;
      const isStoppedEarly = request === "stop";
      const cause = TERMINATIONS.get(exitCode >>> 0);
      const isCutShort = prediction !== undefined && (prediction.hasFrames || cause !== undefined);
      if (exitCode === 0 || (isStoppedEarly && !isCutShort)) {
        return { type: "finished", exitCode, isStoppedEarly };
      }
      if (cause !== undefined) return { type: "lost", reason: `The trainer was ended by ${cause}` };
      const ended = signal === null ? `exited with code ${exitCode}` : `was killed by ${signal}`;
      const last = complaint === "" ? "" : `. Last error: ${complaint}`;
      const failure = failed(exitCode, `The trainer ${ended}${last}`);
      return exitCode === KILLED ? { ...failure, isKilled: true } : failure;
    }
    default:
      return end satisfies never;
  }
}

/**
 * Returns the verdict of a finished trainer.
 *
 * @param lacking The required output that is missing, if any.
 * @param isUnfinished Whether its files are useless, because it did not exit cleanly.
 */
export function verdictByResults(
  { exitCode, isStoppedEarly }: Finished,
  results: Manifest,
  lacking: string | undefined,
  isUnfinished = false,
): Verdict {
  if (lacking === undefined) return { type: "done", results, isStoppedEarly };
  const how = isStoppedEarly ? "was stopped before it wrote a" : "finished but wrote no";
  const failure = failed(exitCode, `The trainer ${how} ${lacking}`);
  const isEmpty = isUnfinished || results.files.length === 0;
  return isStoppedEarly && isEmpty ? { ...failure, hasNoResult: true } : failure;
}
