/** Describes a failed attempt to place a job on a worker, after which another may be tried. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { JobRefusedAnswer } from "../core/job_requests.ts";
import { refusalFailure } from "./refusal.ts";

/** Why a worker did not take a job. */
export interface RunRefusal {
  readonly failure: Failure;
  /** Whether the cause may be temporary: the worker is busy, closed or unreachable. */
  readonly mayPass: boolean;
}

export function isRunRefusal(result: object): result is RunRefusal {
  return "mayPass" in result;
}

/** Returns whether the worker is only busy or closed, and may take the same job later. */
export function isTemporaryRefusal({ code }: JobRefusedAnswer): boolean {
  return code === "busy" || code === "closed";
}

/** Describes a worker's refusal, or a failure to connect to it. */
export function runRefusalBy(worker: PeerId, cause: JobRefusedAnswer | Failure): RunRefusal {
  if (cause instanceof Failure) return { failure: cause, mayPass: true };
  return { failure: refusalFailure(worker, cause), mayPass: isTemporaryRefusal(cause) };
}
