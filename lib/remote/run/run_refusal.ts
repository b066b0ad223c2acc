/** Describes a failed attempt to place a job on a worker, after which another may be tried. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { JobRefusedAnswer } from "../core/job_requests.ts";
import { refusalFailure } from "./refusal.ts";

/** Why a worker did not take a job. */
export interface Rejection {
  readonly failure: Failure;
  /** Whether the cause may be temporary: the worker is busy, closed or unreachable. */
  readonly mayPass: boolean;
}

export function isRejection(result: object): result is Rejection {
  return "mayPass" in result;
}

/** Returns whether the worker is only busy or closed, and may take the same job later. */
export function isTemporaryRefusal({ code }: JobRefusedAnswer): boolean {
  return code === "busy" || code === "closed";
}

/** Returns the rejection for a refusal or a connection failure. */
export function rejectionBy(worker: PeerId, cause: JobRefusedAnswer | Failure): Rejection {
  if (cause instanceof Failure) return { failure: cause, mayPass: true };
  return { failure: refusalFailure(worker, cause), mayPass: isTemporaryRefusal(cause) };
}
