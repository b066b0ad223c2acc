/** Defines the errors of failed operations, classified so that commands can react to them. */

import type { JobId } from "./id.ts";

/** The kind of a failure, which also determines the exit code. */
export type FailureKind =
  /** The signaling server does not respond. */
  | "server_unreachable"
  /** The server rejected the room, token or identity. */
  | "room_refused"
  /** The room has reached its limit of workers or clients. */
  | "room_full"
  /** No worker is suitable, or none is free. */
  | "no_worker"
  /** The worker rejected the job. */
  | "job_refused"
  /** The connection to the worker was lost during the operation. */
  | "worker_lost"
  /** The trainer failed. */
  | "job_failed"
  /** The job's owner cancelled it. */
  | "job_cancelled"
  /** Data cannot be stored here, for example because the folder is in use or the disk is full. */
  | "no_place"
  /** Data does not match its checksum or its announced size. */
  | "corrupt"
  /** The peer violated the protocol. */
  | "protocol";

interface FailureOptions extends ErrorOptions {
  readonly hasNoResult?: boolean | undefined;
}

/** A failed operation. The message names the problem and the next step. */
export class Failure extends Error {
  override readonly name = "Failure";
  readonly kind: FailureKind;
  /**
   * Set if following a submitted job has failed. While `isQueued`, the job has not ended and the room
   * may still finish it, so it must be followed again and not submitted again.
   */
  job?: { readonly id: JobId; readonly isQueued: boolean };
  /** Set if a job has failed only because `stop` came before it had any result. */
  readonly hasNoResult: boolean;

  constructor(kind: FailureKind, message: string, options?: FailureOptions) {
    super(message, options);
    this.kind = kind;
    this.hasNoResult = options?.hasNoResult === true;
  }
}

/** Returns whether an error says that a task was cancelled. */
export function isCancellation(error: unknown): boolean {
  return error instanceof Failure && error.kind === "job_cancelled";
}

/** Returns whether an error says that the connection to a worker was lost. */
export function isWorkerLoss(error: unknown): error is Failure & { readonly kind: "worker_lost" } {
  return error instanceof Failure && error.kind === "worker_lost";
}

/** A worker lets a prediction continue, because a stop would lose its frames. */
export class StopRefusal extends Failure {
  constructor(message: string) {
    super("job_refused", message);
  }
}

/** The next step after a prediction that was stopped or has failed. */
export const RESUME_ADVICE = "To complete the results, repeat the `track` command with --resume.";

/** A job that its worker has reported as failed. */
export class TrainerFailure extends Failure {
  /** The trainer's exit code, or null if it never ran or was killed by a signal. */
  readonly exitCode: number | null;
  /** Set if the job has left a partial result, from which `track --resume` can continue. */
  readonly hasFrames: boolean;

  constructor(
    message: string,
    exitCode: number | null,
    options?: FailureOptions & { readonly hasFrames?: boolean | undefined },
  ) {
    super("job_failed", message, options);
    this.exitCode = exitCode;
    this.hasFrames = options?.hasFrames === true;
  }
}

/** A run that its worker has reported as lost. */
export class LostRun extends Failure {
  /** The GPU or worker that seems to have made the trainer fail. */
  readonly suspect: string | undefined;
  /** The message without its advice, which does not apply to a run that is restarted. */
  readonly problem: string;

  constructor(problem: string, suspect?: string) {
    super("job_failed", `${problem}. Submit the job again.`);
    this.problem = problem;
    this.suspect = suspect;
  }
}

/** A disk that is full or cannot be written to. */
export class DiskFailure extends Failure {}

/** A run that a worker does not have, or does not show to this member. */
export class UnknownRun extends Failure {
  constructor(message: string) {
    super("job_refused", message);
  }
}

/** Returns the error for a job that has no run to download or stop yet. */
export function stillQueued(id: JobId): Failure {
  return new Failure(
    "no_worker",
    `${id} is still queued. Run \`sleap-rtc why ${id}\` to see why it is waiting.`,
  );
}

/** Causes that are reported. The limit also ends a chain that refers to itself. */
const CAUSES_MAX = 5;

/** Formats an error and its causes on one line, for a log. */
export function causeChain(error: unknown): string {
  const parts = [String(error)];
  for (let link = error; link instanceof Error && parts.length <= CAUSES_MAX; link = link.cause) {
    if (link.cause !== undefined) parts.push(String(link.cause));
  }
  return parts.join("; caused by ");
}

/** Returns whether an error only says that the room is out of reach, and nothing about a job. */
export function isOutage(error: unknown): boolean {
  return error instanceof Failure && ["server_unreachable", "room_full"].includes(error.kind);
}
