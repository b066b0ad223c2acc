/** Decides whether a client's request about a job is allowed, and words the refusal. */

import type { JobOwner, JobOwnership } from "../../../files/core/job_record.ts";
import { isMandateProof } from "../../../protocol/job/mandate.ts";
import { jobAccess } from "../../../protocol/member/job_access.ts";
import type { Refused } from "../slot/refusal.ts";
import type { JobLookup } from "./pending_request.ts";

/** Also the answer to a client without access, which must not learn that the job exists. */
export const UNKNOWN_JOB: Refused = {
  code: "unknown_job",
  reason: "The job is not on this worker, or belongs to someone else",
};

const SUPERVISION_ONLY: Refused = {
  code: "unsuitable",
  reason: "The job belongs to someone else. The room's owner can follow or cancel it, but " +
    "cannot stop it early or download its results.",
};

/** Why a request is allowed: as the job's submitter, a holder of its mandate, or the room's owner. */
export type JobGrant = "submitter" | "keeper" | "supervisor";

/** The grant under which `requester` may ask `question`, or the refusal. */
export function permit(
  requester: JobOwner,
  request: JobLookup,
  { owner, mandate, room }: JobOwnership,
  isRevoked: (owner: JobOwner) => boolean,
): JobGrant | Refused {
  const access = jobAccess(owner, requester, { isRevoked: isRevoked(owner), room });
  const { proof, type } = request;
  // A keeper may have the owner's invite, and its copy must not count as the owner's download.
  if (mandate && proof && isMandateProof(proof, mandate, requester.client_id)) return "keeper";
  if (access === "full") return "submitter";
  if (access === "none") return UNKNOWN_JOB;
  return type === "job_follow" || type === "job_cancel" ? "supervisor" : SUPERVISION_ONLY;
}
