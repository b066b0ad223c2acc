/** Explains why no worker has given access to a job. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { groupRemarks, type WorkerRemark } from "../../remote/run/message_groups.ts";

/** A worker's refusal to show a job, or the reason that it could not be asked. */
export interface WorkerRefusal extends WorkerRemark {
  readonly kind: Failure["kind"];
}

/** @param owner The person who submitted the job, if that is known to be somebody else. */
export function missingJobFailure(
  id: JobId,
  refusals: readonly WorkerRefusal[],
  owner: string | undefined,
): Failure {
  const [first, ...others] = refusals;
  const kind = first !== undefined && others.length === 0 ? first.kind : "no_worker";
  if (owner !== undefined) {
    const who = owner.replace(/^@/, "the computer ");
    return new Failure(kind, `${id} belongs to someone else. Only ${who} can download it.`);
  }
  const reasons = groupRemarks(refusals).map(({ names, text }) => `${names}: ${text}`);
  return new Failure(kind, `Cannot find ${id}. ${reasons.join("; ") || "No worker is responding"}`);
}
