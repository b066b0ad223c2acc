/** A worker's refusal of a job, and its wire format. */

import type { JobId, RequestId } from "../../../base/id.ts";
import type { MissingFile } from "../../../protocol/job/mount.ts";
import type { JobMessage, JobRefusal } from "../../../protocol/link/job_message.ts";

export interface Refused {
  readonly code: JobRefusal;
  readonly reason: string;
  /** When to retry, if that can be estimated. */
  readonly retryAfterMs?: number;
  /** Set if the cause may pass although `code` names a lasting one. */
  readonly isTemporary?: boolean;
  /** Set if the job is reserved, and has not started yet. */
  readonly isEarly?: true;
  /** The videos that were not found, if that is the cause. */
  readonly missing?: MissingFile[];
}

export function refusalMessage(
  { request_id, job_id }: { readonly request_id: RequestId; readonly job_id: JobId },
  { code, reason, retryAfterMs, isTemporary, isEarly, missing }: Refused,
): Extract<JobMessage, { type: "job_refused" }> {
  return {
    type: "job_refused",
    request_id,
    job_id,
    code,
    reason,
    ...(retryAfterMs === undefined ? {} : { retry_after_ms: retryAfterMs }),
    ...(isTemporary === true && { is_temporary: true }),
    ...(isEarly && { is_early: true }),
    ...(missing === undefined ? {} : { missing }),
  };
}
