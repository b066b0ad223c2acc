/**
 * Converts workers' refusals into failures, which keep the reasons and the lists of missing files.
 */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { formatDuration } from "../../base/time.ts";
import type { MissingFile } from "../../protocol/job/mount.ts";
import type { JobRefusal } from "../../protocol/link/job_message.ts";
import type { JobRefusedAnswer } from "../core/job_requests.ts";
import { groupRemarks, type WorkerRemark } from "./message_groups.ts";

const LASTING_CODES: readonly JobRefusal[] = ["no_runner", "unsuitable", "too_large"];

/** The files that one worker cannot find. */
export interface WorkerMissing {
  readonly worker: PeerId;
  readonly missing: readonly MissingFile[];
}

/** A refusal by one worker or several. */
export class RefusedByWorkers extends Failure {
  /** Each worker's reason. */
  readonly reasons: readonly WorkerRemark[];
  /** The missing files of each worker, for display. */
  readonly lists: readonly WorkerMissing[];

  /** Whether asking the same workers again would be of no use. */
  readonly isLasting: boolean;

  constructor(
    message: string,
    reasons: readonly WorkerRemark[],
    lists: readonly WorkerMissing[],
    isLasting = false,
  ) {
    super("job_refused", message);
    this.isLasting = isLasting;
    this.reasons = reasons;
    this.lists = lists;
  }
}

/** Returns the reason for a refusal, with the retry delay if the worker gave one. */
export function refusalReason({ reason, retry_after_ms: afterMs }: JobRefusedAnswer): string {
  return afterMs === undefined ? reason : `${reason}; try again in ${formatDuration(afterMs)}`;
}

/** The refusal of `worker` as a failure. */
export function refusalFailure(worker: PeerId, refusal: JobRefusedAnswer): Failure {
  const { missing = [] } = refusal;
  const reasons = [{ worker, text: refusalReason(refusal) }];
  return new RefusedByWorkers(
    textOf(reasons),
    reasons,
    missing.length === 0 ? [] : [{ worker, missing }],
    isLastingRefusal(refusal),
  );
}

/** A lasting refusal that follows from what `worker` says about itself, without asking it. */
export function lastingRefusalBy(worker: PeerId, text: string): Failure {
  const reasons = [{ worker, text }];
  return new RefusedByWorkers(textOf(reasons), reasons, [], true);
}

/** Combines the failures of several workers into one. */
export function refusalOfAll(failures: readonly Failure[]): Failure {
  const refusals = failures.filter((failure) => failure instanceof RefusedByWorkers);
  const others = failures.filter((failure) => !(failure instanceof RefusedByWorkers));
  const reasons = refusals.flatMap((refusal) => refusal.reasons);
  const texts = [
    ...(reasons.length === 0 ? [] : [textOf(reasons)]),
    ...others.map(({ message }) => message),
  ];
  const message = `No worker accepted the job: ${texts.join("; ")}`;
  if (refusals.length > 0) {
    const isLasting = others.length === 0 && refusals.every((one) => one.isLasting);
    return new RefusedByWorkers(
      message,
      reasons,
      refusals.flatMap(({ lists }) => lists),
      isLasting,
    );
  }
  const allLost = failures.every(({ kind }) => kind === "worker_lost");
  return new Failure(allLost ? "worker_lost" : "job_refused", message);
}

function isLastingRefusal(refusal: JobRefusedAnswer): boolean {
  return LASTING_CODES.includes(refusal.code) && refusal.is_temporary !== true;
}

function textOf(reasons: readonly WorkerRemark[]): string {
  return groupRemarks(reasons).map(({ names, text }) => `${names}: ${text}`).join("; ");
}
